<?xml version="1.0"?>
<robot name="cart">
  <link name="base_link">
    <collision>
      <origin xyz="-0.04 0 0.04"/>
      <geometry><box size="0.3 0.22 0.12"/></geometry>
    </collision>
    <collision>
      <origin xyz="-0.15 0 -0.04"/>
      <geometry><sphere radius="0.019"/></geometry>
    </collision>
    <inertial>
      <origin xyz="-0.05 0 0.02"/>
      <mass value="4"/>
      <inertia ixx="0.021" ixy="0" ixz="0" iyy="0.035" iyz="0" izz="0.046"/>
    </inertial>
  </link>
  <joint name="left_wheel_joint" type="continuous">
    <parent link="base_link"/>
    <child link="left_wheel"/>
    <origin xyz="0 0.13 0" rpy="-1.5708 0 0"/>
    <axis xyz="0 0 1"/>
    <limit effort="0.25" velocity="8.5"/>
  </joint>
  <link name="left_wheel">
    <collision><geometry><cylinder radius="0.06" length="0.03"/></geometry></collision>
    <inertial>
      <mass value="0.2"/>
      <inertia ixx="0.0002" ixy="0" ixz="0" iyy="0.0002" iyz="0" izz="0.00036"/>
    </inertial>
  </link>
  <joint name="right_wheel_joint" type="continuous">
    <parent link="base_link"/>
    <child link="right_wheel"/>
    <origin xyz="0 -0.13 0" rpy="-1.5708 0 0"/>
    <axis xyz="0 0 1"/>
    <limit effort="0.25" velocity="8.5"/>
  </joint>
  <link name="right_wheel">
    <collision><geometry><cylinder radius="0.06" length="0.03"/></geometry></collision>
    <inertial>
      <mass value="0.2"/>
      <inertia ixx="0.0002" ixy="0" ixz="0" iyy="0.0002" iyz="0" izz="0.00036"/>
    </inertial>
  </link>
</robot>
