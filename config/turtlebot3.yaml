# Robot node parameters for a TurtleBot 3 on Jazzy, applied on top of rover.yaml (docs/bases.md). This base has no
# command timeout, so it needs the deadman node.
/**:
  ros__parameters:
    stamped: true        # enable_stamped_cmd_vel of turtlebot3_node
    battery_full: 100.0  # the driver reports percent
