file_version: 1
name: office
description: Seven rovers explore an office whose walls block the radio, forming a relay chain into each room.
bounds_m: [[-8, -6], [8, 6]]
obstacles:
  - {polygon_m: [[-8, 1.8], [-6, 1.8], [-6, 2.0], [-8, 2.0]], height_m: 2.0}
  - {polygon_m: [[-4.4, 1.8], [-0.8, 1.8], [-0.8, 2.0], [-4.4, 2.0]], height_m: 2.0}
  - {polygon_m: [[0.8, 1.8], [4.4, 1.8], [4.4, 2.0], [0.8, 2.0]], height_m: 2.0}
  - {polygon_m: [[6, 1.8], [8, 1.8], [8, 2.0], [6, 2.0]], height_m: 2.0}
  - {polygon_m: [[-2.7, 2.0], [-2.5, 2.0], [-2.5, 6], [-2.7, 6]], height_m: 2.0}
  - {polygon_m: [[2.5, 2.0], [2.7, 2.0], [2.7, 6], [2.5, 6]], height_m: 2.0}
  - {polygon_m: [[-8, -2.0], [-5, -2.0], [-5, -1.8], [-8, -1.8]], height_m: 2.0}
  - {polygon_m: [[-3.4, -2.0], [3.4, -2.0], [3.4, -1.8], [-3.4, -1.8]], height_m: 2.0}
  - {polygon_m: [[5, -2.0], [8, -2.0], [8, -1.8], [5, -1.8]], height_m: 2.0}
  - {polygon_m: [[-0.1, -6], [0.1, -6], [0.1, -2.0], [-0.1, -2.0]], height_m: 2.0}
radio: {range_m: 9.0, walls: block, loss: 0.1, delay_s: 0.05}
robots:
  - {group: rover, vehicle: rover, count: 7, spawn: {polygon_m: [[-5, -1.2], [3, -1.2], [3, 1.2], [-5, 1.2]], spacing_m: 0.9}}
mission: {behaviour: explore, base: rover_1}
expect: {connected: true, links_kept: true, contacts: 0, inside_fence: true, explored_share: 0.99}
duration_s: 130
