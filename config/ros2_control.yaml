# Robot node parameters for ros2_control's diff_drive_controller on Jazzy or later, applied on top of rover.yaml
# (docs/bases.md). The controller subscribes to a TwistStamped, and drops one that is older than cmd_vel_timeout.
/**:
  ros__parameters:
    stamped: true
