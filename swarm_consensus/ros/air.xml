<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS profile for a robot: each frame is one multicast datagram. By default Fast DDS sends one copy per
     subscriber. The port is derived from the domain ID.
     The node receives only by UDP, even if the discovery range LOCALHOST adds shared memory. If it died with its
     shared-memory port locked, the base's driver would block while it publishes odometry. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <participant profile_name="robot" is_default_profile="true">
    <rtps>
      <defaultUnicastLocatorList><locator><udpv4/></locator></defaultUnicastLocatorList>
    </rtps>
  </participant>
  <data_reader profile_name="/swarm/air">
    <multicastLocatorList><locator><udpv4><address>239.255.0.1</address></udpv4></locator></multicastLocatorList>
  </data_reader>
</profiles>
