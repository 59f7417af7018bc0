<?xml version="1.0" encoding="UTF-8" ?>
<!-- visitor.xml restricted to loopback, for users who have limited ROS to this machine. Fast DDS cannot disable
     part of a profile, and a profile with its own transport ignores ROS's discovery range. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <transport_descriptors>
    <transport_descriptor>
      <transport_id>far</transport_id>
      <type>UDPv4</type>
      <maxInitialPeersRange>120</maxInitialPeersRange>
      <interfaceWhiteList><address>127.0.0.1</address></interfaceWhiteList>
    </transport_descriptor>
  </transport_descriptors>
  <participant profile_name="visitor" is_default_profile="true">
    <rtps>
      <userTransports><transport_id>far</transport_id></userTransports>
      <useBuiltinTransports>false</useBuiltinTransports>
      <builtin>
        <initialPeersList>
          <locator><udpv4><address>127.0.0.1</address></udpv4></locator>
        </initialPeersList>
      </builtin>
    </rtps>
  </participant>
  <data_writer profile_name="quiet_writer" is_default_profile="true">
    <qos>
      <disablePositiveAcks><enabled>true</enabled><duration><sec>100</sec><nanosec>0</nanosec></duration></disablePositiveAcks>
    </qos>
  </data_writer>
  <data_reader profile_name="/swarm/air">  <!-- as in air.xml -->
    <multicastLocatorList><locator><udpv4><address>239.255.0.1</address></udpv4></locator></multicastLocatorList>
  </data_reader>
</profiles>
