# Robot node parameters for a Clearpath ground robot on Jazzy, applied on top of rover.yaml (docs/bases.md). Its
# twist_mux subscribes to a TwistStamped on cmd_vel.
/**:
  ros__parameters:
    stamped: true
