# The manual: `make docs` builds it into build/site. It needs no network and works from file://.
site_name: swarm_consensus
site_description: A decentralised swarm control stack on ROS 2
site_dir: build/site
use_directory_urls: false
exclude_docs: |
  hooks.py
  key_reference.py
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
  - Tutorials:
      - tutorials/first-run.md
      - tutorials/your-world.md
      - tutorials/your-behaviour.md
      - tutorials/python.md
      - tutorials/your-robot.md
      - tutorials/nav2.md
      - tutorials/radio.md
      - tutorials/gazebo.md
  - How-to:
      - fleet.md
      - network.md
      - how-to/deliveries.md
      - how-to/survey.md
      - how-to/scanner.md
      - how-to/explore.md
      - how-to/apart.md
      - how-to/relays.md
      - how-to/external.md
      - how-to/learning.md
      - how-to/docks.md
      - how-to/jobs.md
      - how-to/operators.md
      - how-to/member.md
      - flying.md
      - autopilots.md
      - crazyflie.md
      - bases.md
      - calibration.md
      - console.md
      - how-to/flight-recorder.md
      - behaviours.md
  - Explanation:
      - concepts.md
      - design.md
      - specification/guarantees.md
      - specification/vehicles.md
      - specification/tasks.md
      - specification/traffic.md
      - specification/airtime.md
      - specification/averaging.md
      - specification/graphs.md
      - specification/optimization.md
      - benchmarks.md
      - specification/flight-tests.md
  - Reference:
      - installation.md
      - worlds.md
      - maps.md
      - vehicles.md
      - ros.md
      - command-line.md
      - python.md
      - report.md
      - glossary.md
  - Protocols:
      - specification/ros-interface.md
      - specification/keys.md
      - specification/verdict.md
      - specification/plugins.md
      - specification/frames.md
      - specification/agreement.md
      - specification/trust.md
