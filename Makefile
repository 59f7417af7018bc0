# Every target installs what it needs into .venv, once.
# .python-version names the latest Python for which there are ROS 2 wheels.
PYTHON ?= $(shell command -v python$(shell cat .python-version) || command -v python3)
VENV := .venv
BIN := $(VENV)/bin
# What pip installs: the checkout in editable mode, or the path of a wheel (as in CI).
PACKAGE := -e .
# The physics engine: pybullet, which is compiled where it has no wheel, or mujoco.
ENGINE := pybullet
$(if $(filter pybullet mujoco,$(ENGINE)),,$(error ENGINE is '$(ENGINE)', must be pybullet or mujoco))
# ROS 2 wheels exist for x86-64 Linux only, up to that Python. Elsewhere `swarm run` uses the in-memory transport.
HAS_WHEELS = $(shell $(PYTHON) -c 'import sys; print(sys.version_info < (3, 15))')
ROS = $(if $(filter Linux-x86_64-True,$(shell uname -s)-$(shell uname -m)-$(HAS_WHEELS)),ros)
EMPTY := $(VENV)/.created
STAMP := $(VENV)/.installed
EXTRAS := $(VENV)/.extras
RECORD := runs/clusters.jsonl
SOURCES := setup.cfg setup.py pyproject.toml constraints/jazzy.txt

# Further arguments for pytest, such as a folder or --store-times.
ARGS :=
# A worker takes a whole file at a time, in the order and with the exception of test/support/case_times.py.
PYTEST := $(BIN)/pytest -n 2 --dist loadfile --no-loadscope-reorder --max-worker-restart 0
# Runs each test of a marker expression once: on the compiled package, or on the source if it patches compiled code.
# After an edit of a compiled module, both invocations run the source. Status 5 means that ARGS selects no such test.
define pytest
$(PYTEST) -m "not source and $(1)" $(ARGS)
SWARM_COMPILED=0 $(PYTEST) -m "source and $(1)" $(ARGS) || [ $$? = 5 ]
endef

# Installs the package's dependencies and those of some extras by name: `pip install .[extra]` would compile again.
# Python writes the bytecode of the few modules that are imported, which is faster than pip writing it for all.
define require
@$(BIN)/python -c 'import configparser, sys; c = configparser.ConfigParser(); c.read("setup.cfg"); \
    print(c["options"]["install_requires"], *map(c["options.extras_require"].get, sys.argv[1:]))' $(1) > $@.txt
@$(BIN)/python -m pip install -qq --no-compile -c constraints/jazzy.txt -r $@.txt
endef

# pip hides the output of a build that succeeds, and the build succeeds without compiled code, so the result is checked.
define build
@$(BIN)/python -m pip install -qq --no-deps $(PACKAGE)
@$(BIN)/swarm --version
@if $(BIN)/swarm --version | grep -q 'compilation failed'; then \
    echo "warning: compilation failed, so simulations are about 3 times slower"; \
    echo "For the compiler's output, run: $(BIN)/pip install -v --no-deps $(PACKAGE)"; fi
endef

# Containers often disable the bytecode cache. Every worker and every child process would then compile all modules again.
export PYTHONDONTWRITEBYTECODE =

.PHONY: help demo engine install compile full test slow long test-all test-source other-seeds release-test
.PHONY: lint docs bench figures mutants campaign worlds clusters clean

help: ## this list
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed 's/:.*##/\t/'

$(EMPTY):
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11) and "Python 3.11 or later is needed; 3.14 is recommended")'
	@echo "[1/3] Creating the virtual environment $(VENV)"
	@$(if $(ROS),:,echo "note: there are no ROS 2 wheels for this platform and Python; robots will communicate in memory")
	@$(PYTHON) -m venv $(VENV)
	@$(BIN)/python -m pip install -qq --upgrade pip
	@touch $@

$(STAMP): $(SOURCES) | $(EMPTY)
	@echo "[2/3] Installing dependencies, with the extras $(ROS) console"
	$(call require,$(ROS) console)
	@echo "[3/3] Compiling the control loop (some minutes)"
	$(build)
	@touch $@

$(VENV)/wheels/.pybullet: | $(EMPTY)
	@$(BIN)/python tools/pybullet_wheel.py $(@D)
	@touch $@

$(VENV)/.pybullet: $(VENV)/wheels/.pybullet | $(STAMP)
	@$(BIN)/python -m pip install -qq --no-compile $(VENV)/wheels/pybullet-*.whl
	@touch $@

$(VENV)/.mujoco: $(STAMP)
	$(call require,mujoco)
	@touch $@

# Installs the package, and meanwhile compiles PyBullet.
engine:
	@$(if $(filter pybullet,$(ENGINE)),[ -e $(VENV)/.pybullet ] || $(PYTHON) tools/pybullet_wheel.py --announce)
	@$(MAKE) -s -j2 $(VENV)/.$(ENGINE)

$(EXTRAS): $(STAMP)
	@echo "Installing the extras for tests, lint, MuJoCo and video"
	$(call require,mujoco video test lint)
	@touch $@

# mypy reads the types of the last NumPy for Python 3.11. Those of NumPy 2.6 have so many overloads that it needs 12 minutes.
$(VENV)/stubs/numpy: | $(STAMP)
	@$(BIN)/python -m pip install -qq --no-compile --no-deps --target $(VENV)/stubs numpy==2.4.6

$(VENV)/.docs: $(STAMP)
	@echo "Installing the tools that build the manual"
	$(call require,docs)
	@touch $@

demo: engine ## rendezvous of twelve robots in PyBullet, one ROS 2 process each; ENGINE=mujoco is quicker to install
	$(BIN)/swarm run worlds/rendezvous.yaml --physics $(ENGINE)
	@echo "Next: $(BIN)/swarm play"

install: engine $(EXTRAS) ## add the optional dependencies and the developer tools to the demo's installation

compile: $(STAMP) ## compile again, after an edit of a compiled module
	@echo "Compiling$(if $(SWARM_COMPILED), with SWARM_COMPILED=$(SWARM_COMPILED))"
	$(build)

full: export SWARM_COMPILED ?= full
full: $(EXTRAS) ## compile with more optimisation, for benchmarks (some minutes, once)
	@$(BIN)/swarm --version | grep -q 'full build' || $(MAKE) --no-print-directory compile

test: engine $(EXTRAS) ## the quick tests (about 3 minutes)
	$(call pytest,not slow and not release)

slow: engine $(EXTRAS) ## the other tests of CI: the campaign, longer simulations, real nodes and the browser
	$(call pytest,slow and not release)

long: engine $(EXTRAS) ## the tests that CI leaves out, on this installation
	$(call pytest,release)

test-all: test slow long ## all three

test-source: $(EXTRAS) ## the tests of CI that patch compiled code, and so need no build
	SWARM_COMPILED=0 $(PYTEST) -m "source and not release" $(ARGS)

other-seeds: export SWARM_SEED_OFFSET ?= 1
other-seeds: export PYTHONPATH := $(CURDIR)/test/support/seed_offset
other-seeds: engine $(EXTRAS) ## the tests of CI, with 1 or SWARM_SEED_OFFSET added to every seed
	$(call pytest,not release)

release-test: ## everything that CI leaves out (hours; resumable; STAGES selects some)
	.ci/release $(STAGES)

lint: $(EXTRAS) $(VENV)/stubs/numpy ## style and types
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	PYTHONPATH=$(VENV)/stubs $(BIN)/mypy

docs: $(VENV)/.docs ## build the manual into build/site; a warning is an error
	$(BIN)/mkdocs build --strict --site-dir $(CURDIR)/build/site

bench: full ## all benchmark tables
	$(BIN)/swarm bench

figures: engine $(EXTRAS) ## measure the tables of docs/benchmarks.md again (up to eight hours; resumable; DATA has the data sets)
	$(BIN)/python bench/measure.py $(if $(DATA),--data $(DATA))

mutants: $(EXTRAS) ## run the tests of CI against each mutant of test/mutants
	$(BIN)/python bench/campaigns/source_mutants.py $(ARGS)

# Stored records need bit-identical trajectories. These differed between processors, probably because of AVX-512.
campaign worlds: export OPENBLAS_CORETYPE = Haswell
campaign worlds: export NPY_DISABLE_CPU_FEATURES = X86_V4 AVX512_ICL AVX512_SPR

campaign: full ## 2,000 new mixed worlds, 11,000 flights, 2,000 crossings and 100,000 logs (over a day; resumable)
	$(BIN)/python bench/campaigns/mixed.py 2000 --first 138 --record runs/records/mixed.jsonl
	$(BIN)/python bench/campaigns/standstill.py 100 --record runs/records/standstill.jsonl
	$(BIN)/python bench/campaigns/safety.py 1000 10000 --record runs/records/safety.jsonl
	$(BIN)/python bench/campaigns/clusters.py 100000 --jobs 2 --record $(RECORD)

worlds: engine full ## every world with 20 seeds and both kinds of physics (some hours; resumable)
	$(BIN)/python bench/campaigns/worlds.py 20 --record runs/records/worlds.jsonl

clusters: full ## another half hour of the 100,000 simulated logs (resumable)
	$(BIN)/python bench/campaigns/clusters.py 100000 --minutes 30 --record $(RECORD)

clean: ## remove the environment and all build and test output
	rm -rf $(VENV) build *.egg-info .pytest_cache .mypy_cache .ruff_cache .hypothesis
