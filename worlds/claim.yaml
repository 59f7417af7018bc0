file_version: 1
name: claim
description: Six patrolling rovers lease two docks from the docks themselves, with a third of the packets lost; one fails while charging and one is cut off on a dock.
bounds_m: [[-7, -5], [7, 5]]
radio:
  range_m: 14.0
  loss: 0.3
  delay_s: 0.05
  jitter_s: 0.1
  duplicate: 0.05
  reorder: 0.05
  partitions:
    - {from_s: 14, until_s: 44, groups: [[cut]]}
robots:
  - {name: mortal, vehicle: rover, position_m: [-3, -2]}
  - {name: cut, vehicle: rover, position_m: [3, -2]}
  - {group: rover, vehicle: rover, count: 4, spawn: {polygon_m: [[-5, 1.5], [5, 1.5], [5, 4], [-5, 4]], spacing_m: 1.0}}
mission: {behaviour: patrol, points_m: [[5, -3.5], [5, 0], [5, 3.5], [0, 3.5], [-5, 3.5], [-5, 0], [-5, -3.5], [0, -3.5]]}
claims: {lease_s: 12, renew_s: 1, delay_s: 0.5}
battery:
  {capacity_j: 500, idle_w: 1, motion_j_m: 5, charge_w: 50, start: {mortal: 0.3, cut: 0.3, rover_1: 0.5, rover_2: 0.58, rover_3: 0.75}}
docks:
  - {name: west, position_m: [-2.4, 0], reach_m: 0.9, places: 1, power_w: 25}
  - {name: east, position_m: [2.4, 0], reach_m: 0.9, places: 1, power_w: 25}
faults: [{robot: mortal, crash_s: 14, restart_s: 48}]
expect:
  {connected: true, links_kept: true, contacts: 0, inside_fence: true, run_dry: 0, over_places: 0, stale_charges: 0, claim_back_s: 14, patrol_within_s: 100}
control: {rate_hz: 10, lost_after_s: 4, max_age_s: 0.5}
duration_s: 120
