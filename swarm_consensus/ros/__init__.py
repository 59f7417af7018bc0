"""ROS 2 nodes, which convert between messages and the core's values. No other package imports rclpy.

Imports point one way: ``sim`` and ``station`` use ``robot``, which uses ``drivers``; all use the modules beside them.
"""

import sys
from contextlib import suppress
from importlib import import_module

from swarm_consensus.installed import end_if_lacking

if sys.argv[:1] == ["-m"]:  # Python looks for a node of this room, to run it; its first lines import all of that
    end_if_lacking(ros=True)

# Messages ask rosidl_generator_py for one function, and it would load a parser and a template engine beside that, which
# only builds of messages need.
_UNUSED = "rosidl_generator_py.generate_py_impl"
if _UNUSED not in sys.modules:
    sys.modules[_UNUSED] = None  # type: ignore[assignment]  # so that it can't be imported
    with suppress(ImportError):  # without ROS
        import_module("rosidl_generator_py")
    del sys.modules[_UNUSED]
