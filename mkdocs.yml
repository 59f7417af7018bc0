# The manual: `make docs` builds it into build/site. It needs no network and works from file://.
site_name: swarm_consensus
site_description: A decentralised swarm control stack on ROS 2
site_dir: build/site
use_directory_urls: false
exclude_docs: |
  hooks.py
  key_reference.py
  refused_pairs.py
  __pycache__
hooks: [docs/hooks.py]

theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, search.highlight, toc.follow]

extra:
  # Written by docs/hooks.py. The name must contain "iframe-worker", or the offline plugin loads a script from a CDN.
  polyfills: [assets/iframe-worker-substitute.js]

validation:
  omitted_files: warn
  anchors: warn
  unrecognized_links: warn

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 4
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # the same anchors as on GitHub

plugins:
  - search
  - offline
  - mkdocstrings:
      handlers:
        python:
          paths: [.]
          options:
            allow_inspection: false
            docstring_style: numpy
            docstring_section_style: list
            filters: ["!^_"]
            heading_level: 3
            members_order: source
            merge_init_into_class: true
            separate_signature: true
            show_root_heading: true
            show_signature_annotations: true
            show_source: false

nav:
  - Home: index.md
  - Start:
      - installation.md
      - tutorials/first-run.md
      - tutorials/your-world.md
      - tutorials/your-robot.md
      - guarantees.md
  - Swarm control:
      - laws.md
      - tutorials/paper.md
      - how-to/paper-laws.md
      - how-to/lab.md
      - how-to/formation.md
      - how-to/agree.md
      - how-to/learning.md
  - Jobs:
      - how-to/deliveries.md
      - how-to/building.md
      - how-to/gateway.md
      - how-to/survey.md
      - how-to/explore.md
      - how-to/patrol.md
      - how-to/external.md
      - tutorials/nav2.md
  - Sites and robots:
      - worlds.md
      - maps.md
      - vehicles.md
      - physics.md
      - calibration.md
      - bases.md
      - how-to/scanner.md
      - flying.md
      - how-to/field-day.md
      - autopilots.md
      - crazyflie.md
  - Operation:
      - ros.md
      - fleet.md
      - network.md
      - console.md
      - how-to/operators.md
      - how-to/docks.md
      - how-to/apart.md
      - how-to/relays.md
      - how-to/flight-recorder.md
  - Simulation:
      - report.md
      - tutorials/python.md
      - tutorials/gazebo.md
  - Extension:
      - tutorials/your-behaviour.md
      - behaviours.md
      - how-to/jobs.md
      - how-to/member.md
  - Reference:
      - concepts.md
      - benchmarks.md
      - command-line.md
      - python.md
      - research.md
      - glossary.md
  - Specification:
      - specification/index.md
      - specification/guarantees.md
      - specification/connectivity.md
      - specification/collisions.md
      - specification/flight-safety.md
      - specification/unmapped-obstacles.md
      - specification/membership.md
      - specification/design.md
      - specification/core.md
      - specification/order-to-wheels.md
      - specification/laws.md
      - specification/vehicles.md
      - specification/calibration.md
      - specification/scanners.md
      - specification/keys.md
      - specification/refused-pairs.md
      - specification/maps.md
      - specification/surveys.md
      - specification/terrain.md
      - specification/verdict.md
      - specification/sweeps.md
      - specification/videos.md
      - specification/ros-interface.md
      - specification/external-inputs.md
      - specification/nav2.md
      - specification/plugins.md
      - specification/learning.md
      - specification/frames.md
      - specification/transport.md
      - specification/airtime.md
      - specification/agreement.md
      - specification/trust.md
      - specification/tasks.md
      - specification/stations.md
      - specification/zones.md
      - specification/dead-spots.md
      - specification/site-updates.md
      - specification/gateway.md
      - specification/traffic.md
      - specification/autopilots.md
      - specification/flight-tests.md
      - specification/flight-recorder.md
      - specification/averaging.md
      - specification/graphs.md
      - specification/optimization.md
