# Nav2 on a round robot of 0.22 m radius. What is not listed has Nav2's default.
/**/controller_server:
  ros__parameters:
    controller_frequency: 20.0
    failure_tolerance: 0.3
    progress_checker_plugins: [progress_checker]
    goal_checker_plugins: [general_goal_checker, precise_goal_checker]
    controller_plugins: [FollowPath]
    progress_checker: {plugin: "nav2_controller::SimpleProgressChecker"}
    general_goal_checker: {plugin: "nav2_controller::SimpleGoalChecker", yaw_goal_tolerance: 3.2}
    precise_goal_checker: {plugin: "nav2_controller::SimpleGoalChecker", xy_goal_tolerance: 0.05}
    FollowPath:
      plugin: "nav2_regulated_pure_pursuit_controller::RegulatedPurePursuitController"
      desired_linear_vel: 0.5
/**/local_costmap:
  ros__parameters:
    global_frame: odom
    rolling_window: true
    width: 3
    height: 3
    resolution: 0.05
    robot_radius: 0.22
    publish_frequency: 2.0
    plugins: [obstacle_layer, inflation_layer]
    obstacle_layer:
      plugin: "nav2_costmap_2d::ObstacleLayer"
      observation_sources: scan
      scan: {topic: /scan, data_type: LaserScan, clearing: true, max_obstacle_height: 2.0}
    inflation_layer: {plugin: "nav2_costmap_2d::InflationLayer", cost_scaling_factor: 3.0, inflation_radius: 0.7}
/**/velocity_smoother:
  ros__parameters:
    max_velocity: [0.7, 0.0, 1.9]
/**/collision_monitor:
  ros__parameters:
    base_frame_id: base_link
    polygons: [approach]
    approach: {type: circle, radius: 0.22, action_type: approach, time_before_collision: 0.6, min_points: 2}
    observation_sources: [scan]
    scan: {type: scan, topic: /scan}
/**/docking_server:
  ros__parameters:
    undock_angular_tolerance: 0.1
    max_retries: 0
    dock_plugins: [station]
    station: {plugin: "opennav_docking::SimpleNonChargingDock"}
    controller: {v_linear_min: 0.15, v_linear_max: 0.15}
