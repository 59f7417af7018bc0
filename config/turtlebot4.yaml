# Robot node parameters for a TurtleBot 4 on Jazzy, applied on top of rover.yaml (docs/bases.md). Its Raspberry Pi
# forwards a TwistStamped from cmd_vel to the base.
/**:
  ros__parameters:
    stamped: true
