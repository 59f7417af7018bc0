"""The data of tasks, as world files, the log, frames, statuses and a robot's disk hold them."""
