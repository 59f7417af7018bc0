# Faults that let a simulation, or a program without a key, move a robot.
a robot's ROS graph reaches the network by default:
  file: ros/reach.py
  old: given.get("on_board") is False
  new: given.get("on_board") is not True
  origin: docs/network.md
a robot on board answers a static peer:
  file: ros/confinement.py
  old: 'GraphReach.ON_BOARD: on_board_variables'
  new: 'GraphReach.ON_BOARD: unannounced_variables'
  origin: docs/network.md
a simulation keeps the user's peers:
  file: ros/environment.py
  old: for variable in _OPENING if
  new: for variable in _PROFILES if
  origin: docs/ros.md
a simulation starts beside a driver:
  file: ros/sim/hosting.py
  old: for robot in simulation.robots])
  new: for robot in ()])
  origin: docs/ros.md
a simulated robot commands a driver that starts later:
  file: ros/robot/foreign_subscribers.py
  old: found == self._checked and
  new: self._checked[0] is not None and
  origin: docs/ros.md
