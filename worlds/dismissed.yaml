file_version: 1
name: dismissed
description: An operator's role is revoked during a network partition. Both parts deny that operator's orders, and all follow the same orders after the partition heals.
bounds_m: [[-8, -6], [8, 6]]
altitude_m: [0.3, 3.0]
radio:
  range_m: 8.0
  loss: 0.1
  delay_s: 0.05
  partitions:
    - {from_s: 14, until_s: 40, groups: [[rover]]}
robots:
  - {group: rover, vehicle: rover, count: 2, spawn: {polygon_m: [[-6, -2], [-3, -2], [-3, 2], [-6, 2]], spacing_m: 1.2}}
  - {group: drone, vehicle: multirotor, count: 3, spawn: {polygon_m: [[-6, -2], [-3, -2], [-3, 2], [-6, 2]], spacing_m: 1.2, altitude_m: 1.5}}
mission: {behaviour: rendezvous, goal_m: [-4, 0]}
agreement: {voters: [rover, drone], report_s: 1.0, message_bytes: 240}
security: {seal: identity}
operators:
  - {name: alice, role: administrator}
  - {name: bob, role: operator}
commands:
  - {at_s: 4, operator: bob, order: goto, goal_m: [-1, 0], heard_by: [rover_1]}
  - {at_s: 16, operator: bob, order: goto, goal_m: [-1, 2.5], heard_by: [drone_1]}  # reaches only the drones
  - {at_s: 20, operator: alice, order: revoke, who: bob, heard_by: [drone_2]}
  - {at_s: 26, operator: bob, order: goto, goal_m: [-4, -3], heard_by: [rover_2]}  # denied, since this robot's copy of the roles is stale
  - {at_s: 30, operator: bob, order: goto, goal_m: [-4, -3], heard_by: [drone_1, drone_3]}
  - {at_s: 50, operator: alice, order: goto, goal_m: [3, 0], heard_by: [rover]}
expect: {links_kept: true, contacts: 0, inside_fence: true, one_log: true, dismissed_obeyed_s: 2.1, orders_agree: true}
duration_s: 75
