# Robot node parameters for a multirotor (swarm_consensus/ros/robot/robot_parameters.py). MAVROS
# (setpoint_velocity/cmd_vel) and most other autopilot bridges need a stamped velocity. Velocities are in the body
# frame: forward, left, up. With MAVROS, the robot waits until the parameter setpoint_velocity.mav_frame is BODY_NED.
/**:
  ros__parameters:
    stamped: true   # cmd_vel is a geometry_msgs/TwistStamped
