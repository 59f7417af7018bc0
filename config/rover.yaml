# Robot node parameters for a ground robot (docs/specification/ros-interface.md).
# Commands are published as Twist or TwistStamped, whichever the base's driver subscribes to.
# Set `stamped: true` or `false` to force the type.
/**:
  ros__parameters: {}
