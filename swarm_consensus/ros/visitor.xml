<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS profile for a short-lived client, on this machine or another. The readers of a simulated robot
     (discovery.xml) send only negative acknowledgements, and do not match a writer that expects positive ones.
     Readers without that profile match either kind. Simulated robots receive no multicast and announce themselves
     only to the first 32 participants, so the client announces itself to every possible local participant, and to
     other machines as usual. -->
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
