<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS profile for a robot: each frame is one multicast datagram. By default Fast DDS sends one copy per
     subscriber. The port is derived from the domain ID. All other settings keep ROS's defaults. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <data_reader profile_name="/swarm/air">
    <multicastLocatorList><locator><udpv4><address>239.255.0.1</address></udpv4></locator></multicastLocatorList>
  </data_reader>
</profiles>
