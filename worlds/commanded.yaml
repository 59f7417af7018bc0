file_version: 1
name: commanded
description: A commander sets a geofence that the robots enter and stay inside, then disarms and rearms them; an operator without that role is denied.
bounds_m: [[-9, -6], [9, 6]]
altitude_m: [0.3, 3.0]
radio: {range_m: 14.0, loss: 0.1, delay_s: 0.05}
robots:
  - {group: rover, vehicle: rover, count: 3, spawn: {polygon_m: [[-7, -4], [-3, -4], [-3, 4], [-7, 4]], spacing_m: 1.5}}
  - {group: drone, vehicle: multirotor, count: 3, spawn: {polygon_m: [[-7, -4], [-3, -4], [-3, 4], [-7, 4]], spacing_m: 1.5, altitude_m: 2.4}}
mission: {behaviour: coverage}
agreement: {voters: [rover, drone_1, drone_2], report_s: 1.0, message_bytes: 400}
security: {seal: identity}
operators:
  - {name: alice, role: administrator}
  - {name: carol, role: commander}
  - {name: bob, role: operator}
commands:
  - {at_s: 4, operator: bob, order: fence, polygon_m: [[0, -5], [8, -5], [8, 5], [0, 5]], heard_by: [rover_1]}  # denied by role
  - {at_s: 10, operator: carol, order: fence, polygon_m: [[0, -5], [8, -5], [8, 5], [4, 5], [4, 1], [0, 1]], altitude_m: [0.3, 1.6], heard_by: [rover_1]}
  - {at_s: 30, operator: carol, order: fence, polygon_m: [[0, -5], [12, -5], [12, 5]], heard_by: [drone_1]}  # denied, outside the bounds
  - {at_s: 32, operator: bob, order: disarm, heard_by: [drone_1]}  # denied by role
  - {at_s: 35, operator: carol, order: disarm, heard_by: [drone_1]}
  - {at_s: 45, operator: carol, order: fence, polygon_m: [[-8, -5], [0, -5], [0, 5], [-8, 5]], heard_by: [drone_2]}  # the disarmed robots stay stopped
  - {at_s: 55, operator: carol, order: arm, heard_by: [rover_2]}
expect: {links_kept: true, contacts: 0, inside_fence: true, one_log: true, orders_agree: true, disarmed_within_s: 8, fenced_within_s: 30}
duration_s: 90
