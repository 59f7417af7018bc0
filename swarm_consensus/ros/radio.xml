<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS profile for the radio's own process: as air.xml, and discovery by multicast too. By default a participant
     sends each announcement to every other one. Their period bounds the time to rediscover a robot that returns. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <participant profile_name="radio" is_default_profile="true">
    <rtps>
      <builtin>
        <avoid_builtin_multicast>false</avoid_builtin_multicast>
        <discovery_config><leaseAnnouncement><sec>2</sec></leaseAnnouncement></discovery_config>
      </builtin>
    </rtps>
  </participant>
  <data_reader profile_name="/swarm/air">
    <multicastLocatorList><locator><udpv4><address>239.255.0.1</address></udpv4></locator></multicastLocatorList>
  </data_reader>
</profiles>
