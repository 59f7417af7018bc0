file_version: 1
name: site
bounds_m: [[-5, -4], [7, 4]]
radio: {range_m: 20}
robots:
  - {name: rover_1, vehicle: rover, position_m: [-3, -1.5]}
  - {name: rover_2, vehicle: rover, position_m: [-3, 0]}
mission: {behaviour: rendezvous, goal_m: [4, 0]}
duration_s: 40
