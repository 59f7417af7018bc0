# Robot node parameters for a differential drive in Gazebo, applied on top of rover.yaml (docs/tutorials/gazebo.md).
# Gazebo's DiffDrive has no command timeout, so it needs the deadman node.
/**:
  ros__parameters:
    stamped: true  # as in the exported bridge.yaml
