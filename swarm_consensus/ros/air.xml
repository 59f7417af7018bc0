<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS for a robot: one datagram for all who hear a frame. By itself Fast DDS sends each of them a copy. The port
     follows from the domain. All else stays as ROS has it. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <data_reader profile_name="/swarm/air">
    <multicastLocatorList><locator><udpv4><address>239.255.0.1</address></udpv4></locator></multicastLocatorList>
  </data_reader>
</profiles>
