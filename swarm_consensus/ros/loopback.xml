<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS profile for a process that no other computer can reach: its sockets are bound to 127.0.0.1. ROS's
     discovery range LOCALHOST does not achieve that, since it listens on every interface and answers any computer
     that lists it in ROS_STATIC_PEERS.
     It has no multicast address, on which it would also receive from the network, and no shared memory that a killed
     process could leave locked. It therefore announces itself to every possible local participant, so that programs
     with the default settings find it. Its writers also match the readers of discovery.xml. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <transport_descriptors>
    <transport_descriptor>
      <transport_id>loopback</transport_id>
      <type>UDPv4</type>
      <maxInitialPeersRange>120</maxInitialPeersRange>
      <interfaceWhiteList><address>127.0.0.1</address></interfaceWhiteList>
    </transport_descriptor>
  </transport_descriptors>
  <participant profile_name="loopback" is_default_profile="true">
    <rtps>
      <userTransports><transport_id>loopback</transport_id></userTransports>
      <useBuiltinTransports>false</useBuiltinTransports>
      <builtin>
        <discovery_config><leaseAnnouncement><sec>1</sec></leaseAnnouncement></discovery_config>
        <metatrafficUnicastLocatorList><locator><udpv4/></locator></metatrafficUnicastLocatorList>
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
</profiles>
