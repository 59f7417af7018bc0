file_version: 1
name: deadlock
description: Two rovers acquire two docks in opposite orders and deadlock; exactly one yields, and both complete their tours.
bounds_m: [[-6, -4], [6, 4]]
radio: {range_m: 10.0, loss: 0.2, delay_s: 0.05}
robots:
  - {name: eastbound, vehicle: rover, position_m: [-3, -1.8]}
  - {name: westbound, vehicle: rover, position_m: [3, -1.8]}
  - {name: watcher, vehicle: rover, position_m: [0, 2.5]}
mission: {behaviour: patrol, points_m: [[-4, 3], [0, 3], [4, 3]]}
agreement:
  permits: {lease_s: 10, tours: {eastbound: [west, east], westbound: [east, west]}}
battery: {capacity_j: 500, idle_w: 1, start: {eastbound: 0.7, westbound: 0.7}}
docks:
  - {name: west, position_m: [-2.5, 0], reach_m: 0.8}
  - {name: east, position_m: [2.5, 0], reach_m: 0.8}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, one_log: true, run_dry: 0, over_places: 0, stale_charges: 0, tours_done: true}
control: {rate_hz: 10}
duration_s: 60
