# A multirotor on board: parameters of its robot node (swarm_consensus/ros/robot/robot_parameters.py).
# MAVROS (setpoint_velocity/cmd_vel) and most other bridges to autopilots want the time with a velocity. Velocities are in
# the robot's own frame: forward, left, up. MAVROS takes them for east, north, up unless its own parameter
# setpoint_velocity.mav_frame is BODY_NED; without it a multirotor that does not face east flies away.
/**:
  ros__parameters:
    stamped: true   # cmd_vel is a geometry_msgs/TwistStamped
