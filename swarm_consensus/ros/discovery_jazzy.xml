<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS for a swarm on one machine. UDP over the loopback interface and nothing else: no multicast, no packet leaves
     the machine, no shared memory that a killed process would leave behind or leave locked. A participant announces
     itself to the first 32 participants of the domain, some times at once and then every 0.5 s, since those that it
     announces itself to do not answer: so nodes meet within half a second, however late one starts.
     Readers only say what they miss, not what they got: a third fewer packets in lockstep. For 1 s after a message a
     writer takes no complaint that it is missing, which comes with the heartbeat, every 3 s, anyway; with Fast DDS's own
     0 s each message wakes a thread at once that has nothing to do. -->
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
  <data_reader profile_name="service"/>  <!-- anybody may call one: `halt` from a terminal -->
</profiles>
