file_version: 1
name: lab
description: Two carts and two Crazyflies cross a lab. The room is an SDF file, and the cart a URDF file.
map: lab.sdf
bounds_m: [[-4, -3], [4, 3]]
altitude_m: [0.3, 2.0]
vehicles:
  cart: {kind: rover, urdf: cart.urdf, radius_m: 0.24}
robots:
  - {name: cart_1, vehicle: cart, position_m: [-3, -1.8]}
  - {name: cart_2, vehicle: cart, position_m: [2.4, 1.8], heading_rad: 3.14}
  - {name: drone_1, vehicle: crazyflie, position_m: [-3, 0.6, 1.3]}
  - {name: drone_2, vehicle: crazyflie, position_m: [2.4, -0.4, 1.3]}
radio: {range_m: 20, loss: 0.1}
mission:
  behaviour: go_to
  goals_m: {cart_1: [2.2, 0.8], cart_2: [-3, -0.6], drone_1: [2.8, -2.2, 1.3], drone_2: [-2.4, 1.4, 1.3]}
expect: {arrived_within_m: 0.2, contacts: 0, inside_fence: true}
duration_s: 30
