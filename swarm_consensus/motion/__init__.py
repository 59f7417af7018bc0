"""Motion control: behaviours, path planning, mapping and deadlock resolution. It only proposes velocities."""
