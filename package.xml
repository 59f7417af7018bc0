<?xml version="1.0"?>
<?xml-model href="http://download.ros.org/schema/package_format3.xsd" schematypens="http://www.w3.org/2001/XMLSchema"?>
<package format="3">
  <name>swarm_consensus</name>
  <version>0.7.0</version>
  <description>Swarm control: robots that move together and agree, over an unreliable radio.</description>
  <maintainer email="maintainers@swarm-consensus.invalid">swarm_consensus maintainers</maintainer>
  <license>Apache-2.0</license>
  <license>BSD-2-Clause</license>

  <build_depend>python3-dev</build_depend>

  <exec_depend version_gte="7.1.4">rclpy</exec_depend>
  <exec_depend>builtin_interfaces</exec_depend>
  <exec_depend>rcl_interfaces</exec_depend>
  <exec_depend>std_msgs</exec_depend>
  <exec_depend>geometry_msgs</exec_depend>
  <exec_depend>lifecycle_msgs</exec_depend>
  <exec_depend>action_msgs</exec_depend>
  <exec_depend>unique_identifier_msgs</exec_depend>
  <exec_depend>nav_msgs</exec_depend>
  <exec_depend>sensor_msgs</exec_depend>
  <exec_depend>visualization_msgs</exec_depend>
  <exec_depend>diagnostic_msgs</exec_depend>
  <exec_depend>std_srvs</exec_depend>
  <exec_depend>rosgraph_msgs</exec_depend>
  <exec_depend>tf2_msgs</exec_depend>
  <exec_depend>launch</exec_depend>
  <exec_depend>launch_ros</exec_depend>
  <exec_depend>ros2launch</exec_depend>
  <exec_depend>rviz2</exec_depend>
  <exec_depend>python3-numpy</exec_depend>
  <exec_depend>python3-scipy</exec_depend>
  <exec_depend>python3-shapely</exec_depend>
  <exec_depend>python3-matplotlib</exec_depend>
  <exec_depend>python3-pil</exec_depend>
  <exec_depend>python3-yaml</exec_depend>
  <exec_depend>python3-rich</exec_depend>
  <exec_depend>python3-joblib</exec_depend>
  <exec_depend>python3-cloudpickle</exec_depend>
  <exec_depend>python3-aiohttp</exec_depend>
  <exec_depend>python3-serial</exec_depend>
  <!-- daqp, librt, mypy_extensions, msgspec, pynacl, rosbags, trimesh, pycollada and a newer shapely come from pip,
       into an environment (docs/ros.md): rosdep knows no names for most of them, and may install nothing by pip
       beside Ubuntu's or Debian's own packages -->
  <exec_depend>python3-venv</exec_depend>

  <test_depend>python3-pytest</test_depend>
  <test_depend>python3-hypothesis</test_depend>

  <export>
    <build_type>ament_python</build_type>
  </export>
</package>
