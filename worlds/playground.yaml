file_version: 1
name: playground
description: Four rovers with scanners and two ArduPilot drones patrol a walled yard; the default world of swarm play.
bounds_m: [[-10, -5.5], [10, 5.5]]
altitude_m: [1.6, 4.0]
radio: {range_m: 18.0, loss: 0.1, delay_s: 0.05}
control: {rate_hz: 10, lost_after_s: 4}
vehicles:
  scout: {kind: rover, like: jackal, radius_m: 0.28, speed_m_s: 0.9, scanner: {range_m: 4.0, beams: 180, rate_hz: 5, thinnest_m: 0.2}}
  quad: {kind: multirotor, like: crazyflie, radius_m: 0.2}
obstacles:  # the drones fly above all of them
  - {polygon_m: [[-10, -5.5], [10, -5.5], [10, 5.5], [9.8, 5.5], [9.8, -5.3], [-10, -5.3]], height_m: 0.5}
  - {polygon_m: [[9.8, 5.5], [-10, 5.5], [-10, -5.3], [-9.8, -5.3], [-9.8, 5.3], [9.8, 5.3]], height_m: 0.5}
  - {polygon_m: [[-6, 1.3], [-2.5, 1.3], [-2.5, 2.5], [-6, 2.5]], height_m: 0.5}
  - {polygon_m: [[2.5, -2.5], [6, -2.5], [6, -1.3], [2.5, -1.3]], height_m: 0.5}
  - {polygon_m: [[2.8, 1.3], [3.1, 1.3], [3.1, 2.2], [6, 2.2], [6, 2.5], [2.8, 2.5]], height_m: 0.5}
  - {polygon_m: [[-2.8, -1.3], [-3.1, -1.3], [-3.1, -2.2], [-6, -2.2], [-6, -2.5], [-2.8, -2.5]], height_m: 0.5}
robots:
  - {group: rover, vehicle: scout, count: 4, spawn: {polygon_m: [[-1.8, -4.3], [1.8, -4.3], [1.8, 4.3], [-1.8, 4.3]], spacing_m: 1.5}}
  - {group: drone, vehicle: quad, count: 2, spawn: {polygon_m: [[-8.8, -3], [-7.2, -3], [-7.2, 3], [-8.8, 3]], spacing_m: 2.0, altitude_m: 2.5}}
mission: {behaviour: patrol, points_m: [[8, -3.9], [8, 0], [8, 3.9], [0, 3.9], [-8, 3.9], [-8, 0], [-8, -3.9], [0, -3.9], [0, 0]]}
security: {seal: identity}
sortie: {boot_s: 0.5, flight_time_s: 1000000}  # the batteries last for 11 days
expect: {contacts: 0, inside_fence: true, patrol_within_s: 25}
duration_s: 30
