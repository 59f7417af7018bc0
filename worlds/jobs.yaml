file_version: 1
name: jobs
description: Five robots send a report every ten seconds and an alarm at high temperature. The leader crashes just after sending a report; each occurrence takes effect once.
bounds_m: [[-8, -6], [8, 6]]
radio: {range_m: 12.0, loss: 0.1, delay_s: 0.05}
robots:
  - {group: rover, vehicle: rover, count: 5, spawn: {polygon_m: [[-7, -3], [-3, -3], [-3, 3], [-7, 3]], spacing_m: 1.2}}
mission: {behaviour: rendezvous, goal_m: [2, 0]}
quantities: [{name: heat, unit: °C, law: maximum, source: field, field: {base: 15, peaks: [{at_m: [2, 0], width_m: 2, weight: 20}]}}]
agreement:
  voters: [rover]
  jobs:
    - {name: report, every_s: 10, missed: each}
    - {name: alarm, when: {quantity: heat, above: 30, quiet_s: 100}}
faults:
  - {robot: rover_2, crash_s: 20.2, restart_s: 35}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 3.0, by_s: 55, one_log: true, jobs_within_s: 6, job_effects: {alarm: 1}}
duration_s: 60
