"""A world that uses most systems and whose robots never stop.

See ``bench/timing/long_runs.py``.
"""

from __future__ import annotations

BUSY = """
file_version: 1
name: busy
bounds_m: [[-6, -4], [6, 4]]
radio: {range_m: 12, loss: 0.1, delay_s: 0.05}
vehicles:
  lidar_rover: {kind: rover, like: rover, scanner: {range_m: 3, field_of_view_rad: 6.28, beams: 120, rate_hz: 5}}
robots:
  - {name: a, vehicle: lidar_rover, position_m: [-3, -2]}
  - {name: b, vehicle: rover, position_m: [0, -2]}
  - {name: c, vehicle: rover, position_m: [3, -2]}
pedestrians: [{path_m: [[-5.5, -3.5], [-5.5, 3.5]], speed_m_s: 1}]
mission: {behaviour: patrol, points_m: [[4, -2.5], [4, 2.5], [-4, 2.5], [-4, -2.5]]}
agreement:
  voters: [a, b, c]
  report_s: 1
  permits: {lease_s: 12, renew_s: 1, delay_s: 1.5}
  jobs: [{name: report, every_s: 10, missed: each}]
security: {seal: identity}
operators: [{name: ada, role: administrator}]
commands:
  - {at_s: 3, operator: ada, order: fence, polygon_m: [[-5, -3.5], [5, -3.5], [5, 3.5], [-5, 3.5]], heard_by: [a]}
battery: {capacity_j: 1000, idle_w: 1, motion_j_m: 5, charge_w: 50}
docks: [{name: middle, position_m: [0, 0], reach_m: 1.4, places: 2, power_w: 50}]
quantities: [{name: heat, law: mean, source: field, field: {base: 15, peaks: [{at_m: [2, 0], width_m: 2, weight: 9}]}}]
choices: [{name: cruise, kind: policy}]
expect: {contacts: 0, one_log: true, agreed_within: {heat: 5}, jobs_within_s: 6, by_s: 5}
duration_s: 60
"""
