"""Random surveys with missed pictures, battery changes, lost drones and terrain, judged by the true pictures."""
