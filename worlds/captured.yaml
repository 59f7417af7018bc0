file_version: 1
name: captured
description: Seven rovers agree on a meeting point. Two are Byzantine, including the first proposer, and sign conflicting proposals. The five honest rovers decide on one point and meet there.
bounds_m: [[-10, -7], [10, 7]]
radio: {range_m: 7.0, loss: 0.1, delay_s: 0.05}
robots:
  - {group: rover, vehicle: rover, count: 7, spawn: {polygon_m: [[-6, -3], [2, -3], [2, 3], [-6, 3]], spacing_m: 1.5}}
mission: {behaviour: rendezvous}
security: {seal: identity}
decisions:
  - {name: meeting, about: meeting_point, captured: [rover_1, rover_4], lures_m: [[3, 3], [-6, -3]]}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, decided_alike: true, met_within_m: 2.5, by_s: 24}
duration_s: 26
