file_version: 1
name: relay_chain
description: Four rovers map an unknown building whose walls weaken the radio, and take turns as relays to the base at its entrance.
bounds_m: [[0, 0], [26, 10]]
vehicles:
  scout: {kind: rover, like: rover, speed_m_s: 1.0, tracking_m: 0.17, scanner: {range_m: 6.0, beams: 240, rate_hz: 5, thinnest_m: 0.16}}
obstacles:
  - {polygon_m: [[5, 1.0], [5.2, 1.0], [5.2, 0], [5, 0]], known: false}
  - {polygon_m: [[5, 2.6], [5.2, 2.6], [5.2, 7.4], [5, 7.4]], known: false}
  - {polygon_m: [[5, 9.0], [5.2, 9.0], [5.2, 10], [5, 10]], known: false}
  - {polygon_m: [[5.2, 4.9], [12, 4.9], [12, 5.1], [5.2, 5.1]], known: false}
  - {polygon_m: [[12, 0], [12.2, 0], [12.2, 2.0], [12, 2.0]], known: false}
  - {polygon_m: [[12, 3.6], [12.2, 3.6], [12.2, 6.4], [12, 6.4]], known: false}
  - {polygon_m: [[12, 8.0], [12.2, 8.0], [12.2, 10], [12, 10]], known: false}
  - {polygon_m: [[19, 0], [19.2, 0], [19.2, 1.0], [19, 1.0]], known: false}
  - {polygon_m: [[19, 2.6], [19.2, 2.6], [19.2, 7.4], [19, 7.4]], known: false}
  - {polygon_m: [[19, 9.0], [19.2, 9.0], [19.2, 10], [19, 10]], known: false}
  - {polygon_m: [[19.2, 4.9], [26, 4.9], [26, 5.1], [19.2, 5.1]], known: false}
radio: {range_m: 22.0, wall_loss_db: 7, loss: 0.1}
control: {rate_hz: 10}
robots:
  - {name: base, vehicle: scout, position_m: [1.0, 5.0]}
  - {name: scout_1, vehicle: scout, position_m: [3.6, 3.8]}
  - {name: scout_2, vehicle: scout, position_m: [3.6, 6.2]}
  - {name: scout_3, vehicle: scout, position_m: [2.2, 3.8]}
  - {name: scout_4, vehicle: scout, position_m: [2.2, 6.2]}
mission: {behaviour: explore, base: base}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, explored_share: 0.95}
duration_s: 45
