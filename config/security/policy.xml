<?xml version="1.0" encoding="UTF-8"?>
<!-- Access control policy for `ros2 security`: the topics that each node may publish and subscribe to. It is a
     second line of defence in front of signed frames (docs/specification/trust.md).
     Each robot needs two enclaves: copy the first two and replace `scout` with the robot's name. Topic names are
     those used on hardware, where `tx` and `rx` are both remapped to /swarm/air. Only a robot's driver may publish
     its odometry and scans, and only the robot node its commands. -->
<policy version="0.2.0">
  <enclaves>
    <enclave path="/swarm/scout">
      <profiles>
        <profile ns="/scout" node="robot">
          <topics publish="ALLOW" subscribe="ALLOW">
            <topic>/swarm/air</topic>
          </topics>
          <topics publish="ALLOW">
            <topic>cmd_vel</topic>
            <topic>status</topic>
            <topic>preflight</topic>
            <topic>discovered_map</topic>
            <topic>markers</topic>
            <topic>neighbours</topic>
            <topic>/swarm/markers</topic>
            <topic>/diagnostics</topic>
            <topic>told</topic>
            <topic>/rosout</topic>
            <topic>/parameter_events</topic>
          </topics>
          <topics subscribe="ALLOW">
            <topic>odom</topic>
            <topic>readings</topic>
            <topic>battery</topic>
            <topic>vehicle</topic>
            <topic>scan</topic>
            <topic>scan_2</topic>
            <topic>/tf</topic>
            <topic>/tf_static</topic>
            <topic>asked</topic>
            <topic>cmd_vel_in</topic>
            <topic>plan</topic>
            <topic>goal_pose</topic>
            <topic>/clock</topic>
            <topic>/parameter_events</topic>
          </topics>
          <services reply="ALLOW">
            <service>halt</service>
            <service>resume</service>
            <service>arm</service>
            <service>disarm</service>
            <service>land</service>
            <service>home</service>
            <service>bt_navigator/get_state</service>
            <service>~/describe_parameters</service>
            <service>~/get_parameter_types</service>
            <service>~/get_parameters</service>
            <service>~/get_type_description</service>
            <service>~/list_parameters</service>
            <service>~/set_parameters</service>
            <service>~/set_parameters_atomically</service>
          </services>
          <actions execute="ALLOW">
            <action>navigate_to_pose</action>
          </actions>
        </profile>
      </profiles>
    </enclave>
    <enclave path="/swarm/scout/driver">
      <profiles>
        <profile ns="/scout" node="driver">
          <topics publish="ALLOW">
            <topic>odom</topic>
            <topic>readings</topic>
            <topic>battery</topic>
            <topic>vehicle</topic>
            <topic>scan</topic>
            <topic>scan_2</topic>
            <topic>/tf</topic>
            <topic>/tf_static</topic>
            <topic>/rosout</topic>
            <topic>/parameter_events</topic>
          </topics>
          <topics subscribe="ALLOW">
            <topic>cmd_vel</topic>
            <topic>status</topic>
            <topic>/clock</topic>
            <topic>/parameter_events</topic>
          </topics>
          <services reply="ALLOW">
            <service>~/describe_parameters</service>
            <service>~/get_parameter_types</service>
            <service>~/get_parameters</service>
            <service>~/get_type_description</service>
            <service>~/list_parameters</service>
            <service>~/set_parameters</service>
            <service>~/set_parameters_atomically</service>
          </services>
        </profile>
      </profiles>
    </enclave>
    <enclave path="/swarm/ground_station">
      <profiles>
        <profile ns="/" node="ground_station">
          <topics publish="ALLOW" subscribe="ALLOW">
            <topic>/swarm/air</topic>
          </topics>
          <topics publish="ALLOW">
            <topic>ruling</topic>
            <topic>/swarm/map</topic>
            <topic>/rosout</topic>
            <topic>/parameter_events</topic>
          </topics>
          <topics subscribe="ALLOW">
            <topic>/goal_pose</topic>
            <topic>/scout/status</topic>
            <topic>/scout/markers</topic>
            <topic>/scout/neighbours</topic>
          </topics>
          <services request="ALLOW">
            <service>/scout/halt</service>
            <service>/scout/resume</service>
            <service>/scout/arm</service>
            <service>/scout/disarm</service>
            <service>/scout/land</service>
            <service>/scout/home</service>
          </services>
          <services reply="ALLOW">
            <service>~/describe_parameters</service>
            <service>~/get_parameter_types</service>
            <service>~/get_parameters</service>
            <service>~/get_type_description</service>
            <service>~/list_parameters</service>
            <service>~/set_parameters</service>
            <service>~/set_parameters_atomically</service>
          </services>
        </profile>
        <profile ns="/" node="preflight">
          <topics publish="ALLOW" subscribe="ALLOW">
            <topic>/swarm/air</topic>
          </topics>
          <topics publish="ALLOW">
            <topic>/parameter_events</topic>
          </topics>
          <topics subscribe="ALLOW">
            <topic>/scout/preflight</topic>
            <topic>/scout/status</topic>
          </topics>
          <services reply="ALLOW">
            <service>~/get_type_description</service>
          </services>
        </profile>
        <profile ns="/" node="asker">
          <topics publish="ALLOW">
            <topic>/scout/asked</topic>
            <topic>/parameter_events</topic>
          </topics>
          <topics subscribe="ALLOW">
            <topic>/scout/told</topic>
          </topics>
          <services reply="ALLOW">
            <service>~/get_type_description</service>
          </services>
        </profile>
      </profiles>
    </enclave>
  </enclaves>
</policy>
