<?xml version="1.0" encoding="UTF-8" ?>
<!-- Fast DDS profile for a robot that cannot multicast its frames: air.xml without its reader. -->
<profiles xmlns="http://www.eprosima.com/XMLSchemas/fastRTPS_Profiles">
  <participant profile_name="robot" is_default_profile="true">
    <rtps>
      <defaultUnicastLocatorList><locator><udpv4/></locator></defaultUnicastLocatorList>
    </rtps>
  </participant>
</profiles>
