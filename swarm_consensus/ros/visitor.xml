<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS for who joins a swarm for a moment, on this machine or elsewhere. A simulated robot's readers, by
     discovery.xml, only say what they miss, and take no writer that wants to be told what they got. Readers of robots
     without that profile take either kind. Simulated robots hear no multicast, and announce themselves to the first 32
     participants only; so who joins announces itself to all that there may be, and to other machines as usual. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <transport_descriptors>
    <transport_descriptor>
      <transport_id>far</transport_id>
      <type>UDPv4</type>
      <maxInitialPeersRange>120</maxInitialPeersRange>
    </transport_descriptor>
  </transport_descriptors>
  <participant profile_name="visitor" is_default_profile="true">
    <rtps>
      <userTransports><transport_id>far</transport_id></userTransports>
      <useBuiltinTransports>false</useBuiltinTransports>
      <builtin>
        <initialPeersList>
          <locator><udpv4><address>239.255.0.1</address></udpv4></locator>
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
