"""``ros2 launch PACKAGE FILE NAME:=VALUE...`` without `launch`, which has no wheel. It prints the nodes instead.

Like ros2launch 0.26.6, it runs the launch file in its own process.
"""

import json
import os
import runpy
import sys
from types import SimpleNamespace
from unittest.mock import MagicMock

_, package, file, *arguments = sys.argv[1:]
values = dict(argument.split(":=", 1) for argument in arguments)
launch = MagicMock()
launch.DeclareLaunchArgument = lambda name, default_value=None, **_: values.setdefault(name, default_value)
launch.LaunchConfiguration = lambda name: SimpleNamespace(perform=lambda _: values[name])
launch.OpaqueFunction = lambda function: function(None)
launch.Node = lambda executable, namespace="", **_: print(json.dumps([executable, namespace]))
for name in ("actions", "event_handlers", "events", "events.process", "launch_description_sources", "substitutions"):
    sys.modules[f"launch.{name}"] = launch
for name in ("launch", "launch_ros.actions", "launch_ros.parameter_descriptions"):
    sys.modules[name] = launch
runpy.run_path(f"{os.environ['AMENT_PREFIX_PATH']}/share/{package}/launch/{file}")["generate_launch_description"]()
