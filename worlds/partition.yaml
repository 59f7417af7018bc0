file_version: 1
name: partition
description: Five robots replicate a log over a lossy radio that is twice partitioned three to two; each part loses its leader once.
bounds_m: [[-8, -6], [8, 6]]
altitude_m: [0.3, 3.0]
radio:
  range_m: 6.0
  loss: 0.2
  delay_s: 0.05
  jitter_s: 0.05
  duplicate: 0.05
  reorder: 0.05
  partitions:
    - {from_s: 15, until_s: 24, groups: [[rover_1, rover_2], [rover_3, drone]]}
    - {from_s: 34, until_s: 43, groups: [[drone_1, drone_2]]}
robots:
  - {group: rover, vehicle: rover, count: 3, spawn: {polygon_m: [[-7, -3], [-3, -3], [-3, 3], [-7, 3]], spacing_m: 1.2}}
  - {group: drone, vehicle: multirotor, count: 2, spawn: {polygon_m: [[-7, -3], [-3, -3], [-3, 3], [-7, 3]], spacing_m: 1.2, altitude_m: 1.5}}
mission: {behaviour: rendezvous, goal_m: [4, 0]}
agreement: {voters: [rover, drone], election_s: 1.5, heartbeat_s: 0.4, report_s: 1.0}
# An election takes up to 3 s; allow for two retries after packet loss.
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 55, one_log: true, minority_commits: 0, commits_at_least: 200, resumes_within_s: 10}
duration_s: 60
