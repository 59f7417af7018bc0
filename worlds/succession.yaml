file_version: 1
name: succession
description: Nine robots replicate a log with five voters; four voters fail in turn, learners replace them, and the log stays available.
bounds_m: [[-8, -6], [8, 6]]
radio: {range_m: 9.0, loss: 0.1, delay_s: 0.05}
robots:
  - {group: rover, vehicle: rover, count: 9, spawn: {polygon_m: [[-7, -4], [-1, -4], [-1, 4], [-7, 4]], spacing_m: 1.2}}
mission: {behaviour: rendezvous, goal_m: [3, 0]}
# Robots keep a wide margin around failed robots; a shorter max_age_s reduces it.
control: {max_age_s: 0.5}
agreement: {voters: [rover_1, rover_2, rover_3, rover_4, rover_5], report_s: 1, replace_s: 4}
faults:
  - {robot: rover_1, crash_s: 10}
  - {robot: rover_2, crash_s: 20}
  - {robot: rover_3, crash_s: 30}
  - {robot: rover_4, crash_s: 40}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 4.0, by_s: 50, one_log: true, commits_at_least: 300}
duration_s: 55
