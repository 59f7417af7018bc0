# Defaults of the world file and of the verdict.
an obstacle without a height is 3 m high:
  file: scenario/world.py
  old: ' height_m: Positive | None = None'
  new: ' height_m: Positive | None = 3.0'
  origin: docs/specification/keys.md
a contact fails only a run that expects none:
  file: evaluation/verdict.py
  old: 'if contacts or expect.contacts is not None:'
  new: 'if expect.contacts is not None:'
  origin: docs/specification/verdict.md
goals above each other need no stacked flight:
  file: flight/checks/stacking.py
  old: 'elif found := stacked_goals(scenario):'
  new: 'elif found := "":'
  origin: docs/specification/flight-safety.md
