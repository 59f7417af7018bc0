<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS profile for a swarm on one machine. It uses only UDP over loopback: no multicast, no packet leaves the
     machine, and no shared memory that a killed process could leak or leave locked. A participant announces itself
     to the first 32 participants of the domain, in an initial burst and then every 0.5 s, because they do not
     reply. Nodes therefore discover each other within 0.5 s, however late one starts.
     Readers send only negative acknowledgements, which saves a third of the packets in lockstep. A writer ignores
     NACKs for 1 s after a message; they come with the heartbeat, every 3 s, anyway. With Fast DDS's default of 0 s,
     each message wakes a thread that has nothing to do. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <transport_descriptors>
    <transport_descriptor>
      <transport_id>loopback</transport_id>
      <type>UDPv4</type>
      <maxInitialPeersRange>32</maxInitialPeersRange>
      <interfaceWhiteList><address>127.0.0.1</address></interfaceWhiteList>
    </transport_descriptor>
  </transport_descriptors>
  <participant profile_name="swarm" is_default_profile="true">
    <rtps>
      <userTransports><transport_id>loopback</transport_id></userTransports>
      <useBuiltinTransports>false</useBuiltinTransports>
      <builtin>
        <discovery_config>
          <initialAnnouncements>
            <count>5</count>
            <period><sec>0</sec><nanosec>100000000</nanosec></period>
          </initialAnnouncements>
          <leaseAnnouncement><sec>0</sec><nanosec>500000000</nanosec></leaseAnnouncement>
        </discovery_config>
        <metatrafficUnicastLocatorList><locator><udpv4/></locator></metatrafficUnicastLocatorList>
        <initialPeersList>
          <locator><udpv4><address>127.0.0.1</address></udpv4></locator>
        </initialPeersList>
      </builtin>
    </rtps>
  </participant>
  <data_writer profile_name="quiet_writer" is_default_profile="true">
    <times>
      <nackSupressionDuration><sec>1</sec></nackSupressionDuration>
    </times>
    <qos>
      <disablePositiveAcks><enabled>true</enabled><duration><sec>100</sec><nanosec>0</nanosec></duration></disablePositiveAcks>
    </qos>
  </data_writer>
  <data_reader profile_name="quiet_reader" is_default_profile="true">
    <qos>
      <disablePositiveAcks><enabled>true</enabled></disablePositiveAcks>
    </qos>
  </data_reader>
  <data_reader profile_name="service"/>  <!-- defaults, so that any client can call `halt` -->
  <data_reader profile_name="ros_discovery_info"/>  <!-- likewise, to learn the names of all nodes -->
</profiles>
