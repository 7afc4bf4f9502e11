# `make quickstart` builds the minimal lab, checks it and writes the report; `make run` does so for the whole platform.
# `make test` needs no lab. `make help` lists the targets.
SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

PYTHON ?= $(if $(shell command -v python3.15),python3.15,python3)
VENV := .venv
RUN := $(VENV)/bin/python
# pytest's options for the specification, for example: make bootstrap OPTIONS="-n 3 --keep".
OPTIONS ?= -n auto
# Where the lab runs. docker, podman, or 1 for either: in a container. 0: on this machine, which is the default for root.
CONTAINER :=
IN_CONTAINER := $(filter-out 0,$(or $(CONTAINER),$(shell id -u)))
# Not from the environment: zsh sets HOST.
HOST := workstation
COMMAND :=
quote = '$(subst ','\'',$(1))'
SHELL_ARGUMENTS = $(call quote,$(HOST)) $(if $(value COMMAND),sh -c $(call quote,$(value COMMAND)))
# A process that was killed, or left by os._exit(0), cannot report its own end.
FINISHED = $(RUN) -m clusterspec report --require-finished $(patsubst --run-dir=%,%,$(filter --run-dir=%,$(OPTIONS)))
OWN := -n auto --forks --dist loadfile --no-loadscope-reorder
# `check`, `verify` and `run` against a real API server: `make test` runs these, and `make test-integration` does not.
COMMAND_TESTS := \
	tests/apiserver/test_one_engine.py::test_a_check_lists_each_kind_once \
	tests/apiserver/test_one_engine.py::test_run_reports_the_same_findings \
	tests/apiserver/verify/test_verify.py::test_an_unused_change_is_unknown_until_accepted_and_its_arguments_are_not_recorded \
	tests/apiserver/verify/test_verify.py::test_new_problem_stays_red_until_a_change_fixes_it
# Workers take whole files in this order, the longest first.
INTEGRATION_TESTS := tests/apiserver tests/corpus tests/collection tests/architecture tests/repository tests/integration
REPOSITORY_CHECKS := -q -m decision --repository=provisioning --no-report
# A running lab would only take CPU time from these. The killed builds share a lab name, and so one process.
WITHOUT_LAB := -n 2 --dist loadfile --no-loadscope-reorder -k 'not two_labs' tests/lab/test_kill.py tests/rebuild tests/root
PROOF := tests/proof/test_blinding.py tests/proof/test_matrix.py::test_fault_fails_its_conformance_scenarios
# With these, CI would exceed its time limit on a slow host.
WITH_LAB := -k 'not test_kill.py or two_labs' tests/lab
# It checks the rebuild of the whole specification; after `make run` it would have to rebuild the lab itself.
REHEARSAL := tests/lab/test_rehearsal.py::test_killed_rebuild_resumes_and_keeps_retained_data
# The tests start hundreds of processes, each of which would compile the project again.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: artifacts bench bootstrap corpus coverage help image lab-down lab-purge lab-shell lab-up lint lock mutation pictures pin plan proof proof-all proof-builds proof-changed proof-faults proof-lab proof-variants quick quickstart reference report rights run setup setup-image setup-lab setup-minimal setup-test setup-unit test test-all test-elsewhere test-integration test-own

##@ Everyday

test: setup-unit ## run ruff, the unit tests, and check, verify and run against a real API server; needs no root
	$(VENV)/bin/ruff check .
	$(VENV)/bin/ruff format --check .
	$(RUN) -m pytest $(OWN) -q $(COMMAND_TESTS) tests/unit

lint: setup ## check style, types, spelling, imports, and dead code
	$(VENV)/bin/ruff check .
	$(VENV)/bin/ruff format --check .
	$(VENV)/bin/pyright
	$(VENV)/bin/codespell
	$(VENV)/bin/lint-imports >/dev/null || $(VENV)/bin/lint-imports
	$(VENV)/bin/vulture

test-integration: setup-test test-elsewhere ## run the remaining tests that need no lab; they start Chromium, PowerDNS and other programs
	$(RUN) -m pytest $(REPOSITORY_CHECKS)
	$(RUN) -m pytest $(OWN) $(INTEGRATION_TESTS) $(addprefix --deselect=,$(COMMAND_TESTS))

ifdef IN_CONTAINER

bootstrap lab-down lab-purge lab-up quickstart run:
	@exec .devcontainer/lab.sh $(call quote,$(CONTAINER)) $@ $(call quote,KEEP=$(KEEP)) $(call quote,OPTIONS=$(value OPTIONS))

lab-shell:
	@exec .devcontainer/lab.sh $(call quote,$(CONTAINER)) $@ $(SHELL_ARGUMENTS)

else

quickstart: setup-minimal ## build the minimal lab from prebuilt packages, check it, write reports/out/index.html; KEEP=1: keep the lab
	@$(RUN) -m clusterspec lab run --variant=minimal $(if $(KEEP),--keep) -- --suite=examples/gitea $(OPTIONS)
	@$(FINISHED)

run: setup-lab ## build the full lab from scratch, test it, write reports/out/index.html; KEEP=1: keep the lab
	@$(RUN) -m clusterspec lab run $(if $(KEEP),--keep) -- $(OPTIONS)
	@$(FINISHED)

##@ Lab

lab-up: setup-lab ## build the lab and keep it running
	$(RUN) -m clusterspec lab up

lab-shell: ## open a shell on the lab's workstation, or on HOST; COMMAND: run that instead
	@PATH="$(abspath $(VENV))/bin:$$PATH" clusterspec lab shell $(SHELL_ARGUMENTS)

lab-down: ## remove the lab, but keep its persistent keys (layer 00)
	$(RUN) -m clusterspec lab down

lab-purge: ## remove every lab on this machine, including the persistent keys and the cache
	$(RUN) -m clusterspec lab purge --yes

bootstrap: setup-lab ## build the lab, destroy and rebuild it, run the whole specification, write reports/out/index.html
	$(RUN) -m pytest $(OPTIONS)
	$(FINISHED)

endif

plan: setup ## print the steps of the lab's bootstrap
	@$(RUN) -m clusterspec lab plan

artifacts: setup-lab ## build the programs and images of the lab (cached by content)
	$(RUN) -m clusterspec lab cache

report: ## re-evaluate the latest run and write its report
	$(RUN) -m clusterspec report

##@ More tests without a lab

quick: setup-test lint ## run the style and type checks, the unit tests and the architecture tests
	$(RUN) -m pytest $(OWN) tests/unit tests/architecture -q

# The repository checks compile the package once for all workers.
test-own: setup-test ## run the unit and integration tests together
	$(RUN) -m pytest $(REPOSITORY_CHECKS)
	$(RUN) -m pytest $(OWN) $(INTEGRATION_TESTS) tests/unit

test-elsewhere: setup-test ## run selected tests, or TESTS, with another path, time zone and locale, not as root; DAY: leap, new-years-eve or a date
	$(RUN) -m tests.elsewhere $(if $(DAY),--day=$(DAY)) -q $(if $(TESTS),$(OWN) $(TESTS))

coverage: setup ## print the branch coverage of the unit tests, or of TESTS, for each package
	$(RUN) -m coverage erase
	$(RUN) -m coverage run -m pytest -p tests.branch_coverage $(OWN) -q $(or $(TESTS),tests/unit)
	$(RUN) -m tests.branch_coverage

mutation: setup ## check that the unit tests kill 90 % of the mutants; AREA=NAME or SAMPLE=N: test fewer; SURVIVORS=1: only earlier survivors
	@$(RUN) -m tests.mutation $(AREA) $(if $(SURVIVORS),--survivors) $(if $(SAMPLE),--sample=$(SAMPLE))

corpus: setup ## replay recorded incidents and healthy clusters; print the results per rule; VERBOSE=1: list each miss
	@$(RUN) -m bench.corpus $(if $(VERBOSE),-v)

##@ End-to-end tests

proof-changed: setup ## run the end-to-end tests affected by changes since main, or BASE; DRY=1: only list them
	@$(RUN) -m tests.proof.changed $(if $(BASE),--base='$(BASE)') $(if $(DRY),--dry-run)

proof: proof-builds proof-faults proof-lab ## run the short end-to-end tests: proof-builds, proof-faults and proof-lab

proof-builds: artifacts ## kill builds and rebuilds, and check what they leave behind; needs no running lab
	$(RUN) -m pytest $(WITHOUT_LAB)

proof-faults: artifacts ## block the suite's observations and inject selected faults; check the resulting verdicts
	$(RUN) -m pytest $(PROOF)

proof-lab: artifacts ## test check, verify, the read-only role, the history and the infrastructure steps on the full lab
	$(RUN) -m pytest $(WITH_LAB) --deselect $(REHEARSAL)

proof-all: artifacts ## inject every fault; check that the right scenarios fail; RESUME=1: only the runs that have not passed
	CLUSTERSPEC_PROOF=all $(if $(RESUME),CLUSTERSPEC_PROOF_RESUME=1) $(RUN) -m pytest -v --durations=0 -p tests.proof.resuming tests/proof

proof-variants: setup-lab ## run the end-to-end tests that are too heavy for CI; NAME: select tests/products/test_NAME.py
	$(RUN) -m pytest tests/products $(if $(NAME),-k test_$(NAME))

test-all: setup-lab test lint test-integration artifacts ## run the linters, the project's tests, the whole specification and the short end-to-end tests
	$(RUN) -m pytest $(WITHOUT_LAB)
	trap '$(RUN) -m clusterspec lab down' EXIT; \
	$(RUN) -m pytest $(OPTIONS) --keep; \
	$(FINISHED); \
	$(RUN) -m pytest $(WITH_LAB) $(PROOF)

##@ Generated files

reference: setup ## generate the references of the rules, the steps and the inventory, its JSON schema, and the table of plugins
	$(RUN) -m clusterspec.target.inventory.reference
	$(RUN) -m clusterspec.cli.results.reference

pin: setup ## save the expected result of every scenario next to INVENTORY; FROM_RUN=1: use the latest run
	$(RUN) -m pytest --no-header -q $(if $(FROM_RUN),--pin-from-run,--pin) $(if $(INVENTORY),--inventory=$(INVENTORY))

rights: setup ## update the permissions and roles in deploy/rbac from the latest run, or from RUN_DIR
	$(RUN) -m clusterspec report rights --save $(RUN_DIR)

pictures: setup-test ## regenerate the example snapshot and the README screenshots; uses the latest lab run, or RUN_DIR
	$(RUN) -m bench.corpus.example
	$(RUN) -m bench.pictures $(RUN_DIR)

lock: setup ## pin the dependencies of pyproject.toml in requirements.lock; UPGRADE=1: to their newest versions
	$(VENV)/bin/uv pip compile --quiet --no-header --generate-hashes --universal --python-version 3.15 \
		$(if $(UPGRADE),--upgrade) pyproject.toml --all-extras --group dev --output-file requirements.lock

##@ Setup and other targets

# For another target, only the environment. By itself, also the packages that this user can get on this machine.
setup: ## create the Python environment; as root, also build the lab's Debian system
	@./setup.sh $(PYTHON) $(VENV) $(if $(filter setup,$(MAKECMDGOALS)),,python)

setup-image setup-minimal setup-test:
	@./setup.sh $(PYTHON) $(VENV) $(@:setup-%=%)

# Another CPU compiles the package meanwhile; pytest would do that on one CPU, before it starts its workers.
setup-unit:
	@$(PYTHON) -m compileall -q clusterspec >/dev/null 2>&1 & trap wait EXIT; ./setup.sh $(PYTHON) $(VENV) unit

# Other targets build the lab's Debian system beside the rest of its artifacts, which saves a minute.
setup-lab: ## check that this machine can run the lab, then build its Debian system in the cache
	@./setup.sh $(PYTHON) $(VENV) lab
	@$(if $(filter setup-lab proof-variants,$(MAKECMDGOALS)),$(RUN) -m clusterspec lab cache --system)

$(VENV)/.ready: setup

image: setup-image ## build the OCI image for nightly runs in Kubernetes; PUSH=REGISTRY/NAME:TAG: also push it
	$(RUN) -m clusterspec lab image $(if $(PUSH),--push=$(PUSH))

bench: artifacts ## measure the build time and the API outage three times; print the medians
	$(RUN) -m bench

# It prints the headings (##@) and the descriptions (##) in the order of this file.
help: ## list the targets
	@awk -F ':.*## ' '/^##@ / { printf "%s%s:\n", gap, substr($$0, 5); gap = "\n" } \
		/^[a-z-]+:.*## / { printf "  %-18s%s\n", $$1, $$2 }' $(MAKEFILE_LIST)
