"""ROS 2 nodes, which convert between messages and the core's values. No other package imports rclpy.

Imports point one way: ``sim`` and ``station`` use ``robot``, which uses ``drivers``; all use the modules beside them.
"""

import sys
from contextlib import suppress
from importlib import import_module

from swarm_consensus.utilities.installed import end_if_lacking

if sys.argv[:1] == ["-m"]:  # `python -m` is importing this package to run one of its nodes
    end_if_lacking(ros=True)

# Messages need one function of rosidl_generator_py. Importing it would also load a parser and a template engine, which
# only message builds need.
_UNUSED = "rosidl_generator_py.generate_py_impl"
if _UNUSED not in sys.modules:
    sys.modules[_UNUSED] = None  # type: ignore[assignment]  # blocks the import
    with suppress(ImportError):  # without ROS
        import_module("rosidl_generator_py")
    del sys.modules[_UNUSED]
