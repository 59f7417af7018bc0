"""Running scenarios: runners, run folders, progress display, seed sweeps and benchmarks."""
