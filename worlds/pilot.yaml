file_version: 1
name: pilot
description: Six rectangular rovers with two lidars deliver between four stations, through a fire door, a slow walkway and a dead spot.
bounds_m: [[0, 0], [36, 22]]
obstacles:
  # The outer walls
  - {polygon_m: [[-0.2, -0.2], [36.2, -0.2], [36.2, 0], [-0.2, 0]]}
  - {polygon_m: [[-0.2, 22], [36.2, 22], [36.2, 22.2], [-0.2, 22.2]]}
  - {polygon_m: [[-0.2, 0], [0, 0], [0, 22], [-0.2, 22]]}
  - {polygon_m: [[36, 0], [36.2, 0], [36.2, 22], [36, 22]]}
  # The fire wall between the store and the shipping hall, with a door of 1.6 m and a walkway of 4.5 m
  - {polygon_m: [[21.9, 0], [22.1, 0], [22.1, 5.2], [21.9, 5.2]]}
  - {polygon_m: [[21.9, 6.8], [22.1, 6.8], [22.1, 17.5], [21.9, 17.5]]}
  # Racks
  - {polygon_m: [[6, 9.5], [17, 9.5], [17, 10.5], [6, 10.5]], height_m: 2}
  - {polygon_m: [[6, 15.5], [17, 15.5], [17, 16.5], [6, 16.5]], height_m: 2}
  # Conveyors
  - {polygon_m: [[0, 4.5], [1, 4.5], [1, 5.5], [0, 5.5]], height_m: 1}
  - {polygon_m: [[0, 18.5], [1, 18.5], [1, 19.5], [0, 19.5]], height_m: 1}
  - {polygon_m: [[35, 4.5], [36, 4.5], [36, 5.5], [35, 5.5]], height_m: 1}
  - {polygon_m: [[35, 16.5], [36, 16.5], [36, 17.5], [35, 17.5]], height_m: 1}
places:
  - {name: in_a, at_m: [1.65, 5], heading_rad: 3.142, within_m: 0.05, approach_m: 1}
  - {name: in_b, at_m: [1.65, 19], heading_rad: 3.142, within_m: 0.05, approach_m: 1}
  - {name: out_a, at_m: [34.35, 5], heading_rad: 0, within_m: 0.05, approach_m: 1}
  - {name: out_b, at_m: [34.35, 17], heading_rad: 0, within_m: 0.05, approach_m: 1}
  - {name: charger_1, at_m: [11, 0.7], heading_rad: -1.571, within_m: 0.05, approach_m: 1}
  - {name: charger_2, at_m: [29, 0.7], heading_rad: -1.571, within_m: 0.05, approach_m: 1}
  - {name: park_1, at_m: [7.5, 11.6], parking: true}
  - {name: park_2, at_m: [10.5, 11.6], parking: true}
  - {name: park_3, at_m: [13.5, 11.6], parking: true}
  - {name: park_4, at_m: [16.5, 11.6], parking: true}
  - {name: park_5, at_m: [23.4, 11], parking: true}
  - {name: park_6, at_m: [23.4, 14], parking: true}
zones:
  - {name: fire_door, polygon_m: [[21.9, 5.2], [22.1, 5.2], [22.1, 6.8], [21.9, 6.8]], door: true}
  - {name: walkway, polygon_m: [[21, 17.5], [23, 17.5], [23, 22], [21, 22]], speed_m_s: 0.5}
vehicles:
  amr:
    kind: rover
    footprint_m: [0.89, 0.58]
    speed_m_s: 1.2
    localisation_m: [0.05, 0]
    scanner:
      - {like: sick_tim, position_m: [0.40, 0.25], heading_rad: 0.785}
      - {like: sick_tim, position_m: [-0.40, -0.25], heading_rad: -2.356}
robots:
  - {name: amr_1, vehicle: amr, position_m: [7.5, 11.6], heading_rad: 3.142}
  - {name: amr_2, vehicle: amr, position_m: [10.5, 11.6], heading_rad: 1.571}
  - {name: amr_3, vehicle: amr, position_m: [13.5, 11.6], heading_rad: 1.571}
  - {name: amr_4, vehicle: amr, position_m: [16.5, 11.6]}
  - {name: amr_5, vehicle: amr, position_m: [23.4, 11]}
  - {name: amr_6, vehicle: amr, position_m: [23.4, 14]}
battery: {capacity_j: 3600000, idle_w: 60, motion_j_m: 100, charge_w: 1000}
docks: [{name: charger_1, place: charger_1, power_w: 1000}, {name: charger_2, place: charger_2, power_w: 1000}]
radio: {range_m: 14, loss: 0.05, access_points_m: [[11, 4], [27, 9]]}
control: {rate_hz: 10, starts: anywhere, separation: scanner}
mission: {behaviour: tasks}
agreement: {permits: {}, computers: [server]}
security: {seal: identity}
operators: [{name: office, role: administrator}]
tasks:
  - {name: order_1, stops: [{place: in_a, action: load, stay_s: 5}, {place: out_a, action: unload, stay_s: 5}]}
  - {name: order_2, stops: [{place: in_b, action: load, stay_s: 5}, {place: out_b, action: unload, stay_s: 5}]}
  - {name: order_3, stops: [{place: out_a, action: load, stay_s: 5}, {place: in_b, action: unload, stay_s: 5}]}
  - {name: order_4, stops: [{place: out_b, action: load, stay_s: 5}, {place: in_a, action: unload, stay_s: 5}]}
  - {name: order_5, stops: [{place: in_a, action: load, stay_s: 5}, {place: out_b, action: unload, stay_s: 5}]}
  - {name: order_6, stops: [{place: in_b, action: load, stay_s: 5}, {place: out_a, action: unload, stay_s: 5}]}
  - {name: order_7, at_s: 20, stops: [{place: in_a, action: load, stay_s: 5}, {place: out_a, action: unload, stay_s: 5}]}
  - {name: order_8, at_s: 40, stops: [{place: in_b, action: load, stay_s: 5}, {place: out_b, action: unload, stay_s: 5}]}
expect: {contacts: 0, inside_fence: true, one_log: true, tasks_done: 8}
duration_s: 280
