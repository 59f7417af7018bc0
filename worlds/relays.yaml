file_version: 1
name: relays
description: Three relays keep a rover connected to a mast beyond radio range. One fails, and the spare restores the chain.
bounds_m: [[-3, -5], [22, 5]]
radio: {range_m: 9, loss: 0.1}
robots:
  - {name: mast, vehicle: rover, position_m: [0, 0]}
  - {name: worker, vehicle: rover, position_m: [6, 0]}
  - {name: relay_1, vehicle: rover, position_m: [2, 1]}
  - {name: relay_2, vehicle: rover, position_m: [3.5, -1]}
  - {name: relay_3, vehicle: rover, position_m: [4.5, 1]}
mission: {behaviour: go_to, base: mast, relays: [relay], goal_m: [19, 0]}
faults:
  - {robot: relay_1, crash_s: 26}
expect: {links_kept: true, contacts: 0, inside_fence: true, arrived_within_m: 0.3}
duration_s: 55
