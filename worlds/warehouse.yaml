file_version: 1
name: warehouse
description: Six rovers share out 24 orders from the shelves to two packing stations; one fails on its way to a shelf, and its order is assigned again.
bounds_m: [[0, 0], [20, 11]]
radio: {range_m: 30.0, loss: 0.1}
obstacles:
  - {polygon_m: [[4, 3], [9, 3], [9, 4], [4, 4]], height_m: 2}
  - {polygon_m: [[4, 6.5], [9, 6.5], [9, 7.5], [4, 7.5]], height_m: 2}
  - {polygon_m: [[11, 3], [16, 3], [16, 4], [11, 4]], height_m: 2}
  - {polygon_m: [[11, 6.5], [16, 6.5], [16, 7.5], [11, 7.5]], height_m: 2}
robots:
  - {group: bot, vehicle: rover, count: 6, spawn: {polygon_m: [[3, 9.2], [17, 9.2], [17, 10.2], [3, 10.2]], spacing_m: 1.5}}
mission: {behaviour: tasks}
agreement: {}
tasks:
  - {name: order_1, stops: [{at_m: [8.5, 5.9], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_2, stops: [{at_m: [15.5, 4.6], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_3, stops: [{at_m: [8.5, 2.4], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_4, stops: [{at_m: [13.5, 5.9], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_5, stops: [{at_m: [7.5, 8.1], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_6, stops: [{at_m: [12.5, 5.9], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_7, stops: [{at_m: [8.5, 8.1], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_8, stops: [{at_m: [4.5, 2.4], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_9, stops: [{at_m: [6.5, 2.4], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_10, stops: [{at_m: [14.5, 4.6], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_11, stops: [{at_m: [14.5, 8.1], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_12, stops: [{at_m: [6.5, 5.9], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_13, at_s: 5, stops: [{at_m: [5.5, 4.6], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_14, at_s: 10, stops: [{at_m: [6.5, 8.1], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_15, at_s: 15, stops: [{at_m: [14.5, 4.6], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_16, at_s: 20, stops: [{at_m: [15.5, 4.6], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_17, at_s: 25, stops: [{at_m: [6.5, 5.9], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_18, at_s: 30, priority: 1, stops: [{at_m: [15.5, 2.4], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_19, at_s: 35, stops: [{at_m: [15.5, 2.4], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_20, at_s: 40, stops: [{at_m: [8.5, 8.1], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
  - {name: order_21, at_s: 45, stops: [{at_m: [11.5, 2.4], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_22, at_s: 50, stops: [{at_m: [14.5, 5.9], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_23, at_s: 55, stops: [{at_m: [11.5, 4.6], action: load}, {at_m: [18.5, 5], stay_s: 1, action: unload}]}
  - {name: order_24, at_s: 60, stops: [{at_m: [4.5, 8.1], action: load}, {at_m: [1.5, 5], stay_s: 1, action: unload}]}
faults: [{robot: bot_6, crash_s: 5, restart_s: 60}]
expect: {contacts: 0, inside_fence: true, one_log: true, tasks_done: 24, makespan_s: 170}
control: {rate_hz: 10}
duration_s: 180
