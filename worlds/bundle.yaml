file_version: 1
name: bundle
description: A map spreads from one rover to a formation of twelve, over three hops with 10 % packet loss. One relay corrupts every chunk and another crashes. All receive the map intact and activate it at the same log entry.
bounds_m: [[-12, -8], [12, 8]]
radio: {range_m: 5.0, loss: 0.1, delay_s: 0.05}
robots:
  - {name: rover_1, vehicle: rover, position_m: [-6, 0]}
  - {name: rover_2, vehicle: rover, position_m: [-3, -3]}
  - {name: rover_3, vehicle: rover, position_m: [-3, -1]}
  - {name: rover_4, vehicle: rover, position_m: [-3, 1]}
  - {name: rover_5, vehicle: rover, position_m: [-3, 3]}
  - {name: rover_6, vehicle: rover, position_m: [1, -3]}
  - {name: rover_7, vehicle: rover, position_m: [1, -1]}
  - {name: rover_8, vehicle: rover, position_m: [1, 1]}
  - {name: rover_9, vehicle: rover, position_m: [1, 3]}
  - {name: rover_10, vehicle: rover, position_m: [5, -2]}
  - {name: rover_11, vehicle: rover, position_m: [5, 0]}
  - {name: rover_12, vehicle: rover, position_m: [5, 2]}
mission:
  behaviour: formation
  slots_m: [[-6, 0], [-3, -3], [-3, -1], [-3, 1], [-3, 3], [1, -3], [1, -1], [1, 1], [1, 3], [5, -2], [5, 0], [5, 2]]
security: {seal: identity}
operators: [{name: ada, role: administrator}]
agreement: {}
bundle: {name: map, source: rover_1, signed_by: ada, bytes: 30000, corrupting: [rover_2]}
faults: [{robot: rover_7, crash_s: 4, restart_s: 7}]
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, one_log: true, active_by_s: 22}
duration_s: 24
