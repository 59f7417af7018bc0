file_version: 1
name: three_wings
description: Three rovers with scanners part to map one wing of a building each, and exchange their maps when they meet.
bounds_m: [[-9, -1.5], [9, 9]]
vehicles:
  scout: {kind: rover, like: rover, tracking_m: 0.1, scanner: {range_m: 4.0, beams: 180, rate_hz: 5, thinnest_m: 0.14}}
obstacles:
  - {polygon_m: [[-9, 1.5], [-1.5, 1.5], [-1.5, 9], [-9, 9]], height_m: 2.0}
  - {polygon_m: [[1.5, 1.5], [9, 1.5], [9, 9], [1.5, 9]], height_m: 2.0}
  - {polygon_m: [[-5.2, -1.5], [-5, -1.5], [-5, 0], [-5.2, 0]], height_m: 2.0, known: false}
  - {polygon_m: [[5, 0], [5.2, 0], [5.2, 1.5], [5, 1.5]], height_m: 2.0, known: false}
  - {polygon_m: [[-1.5, 5], [0, 5], [0, 5.2], [-1.5, 5.2]], height_m: 2.0, known: false}
radio: {range_m: 5.0, walls: block, loss: 0.1}
control: {rate_hz: 10, apart_s: 60}
agreement: {}
robots:
  - {name: west, vehicle: scout, position_m: [-1, -0.3]}
  - {name: east, vehicle: scout, position_m: [1, -0.3]}
  - {name: north, vehicle: scout, position_m: [0, 1]}
mission: {behaviour: explore}
expect: {connected: true, contacts: 0, inside_fence: true, explored_share: 0.99, map_known_share: 0.95}
duration_s: 35
