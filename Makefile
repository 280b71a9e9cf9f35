# Charter: what people type. `make help` lists it.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

# further arguments of `charter serve`, such as SERVE="--listen 127.0.0.1:8080"
SERVE ?=
# what `make run` keeps its data in: sqlite or postgres. `make faults` and `make soak` take both, unless it is given
STORE ?= sqlite
# what it publishes on: none or nats
BUS ?= none
# where `make example` listens
PORT ?= 8000
# how many compilers at once; cargo decides when it is empty
JOBS ?=
# the suite of tests/suites.toml that `make test` runs
SUITE ?= basic

CARGO := cargo
FLAGS := --locked $(if $(JOBS),-j$(JOBS))
TOOLS := tests/tools
# installs the named tools of tests/tools/tools.sh, or all
SETUP := $(TOOLS)/setup.sh
export PATH := $(CURDIR)/target/tools/bin:$(PATH)
BUILT := $(or $(CARGO_TARGET_DIR),target)
# Every build for development selects these packages. Without crates/dev/shared-features among them, dependencies would
# get other features, and most crates would compile again.
SELECTED := --workspace --exclude charter-bench
# The programs that tests start. The actor node and the connector are left to their suites, because Wasmtime and kube
# take minutes to compile.
MODULE_PROGRAMS := charter-agent $(addprefix charter-module-,acl minetest notes) \
  $(addprefix charter-runtime-,acl minetest)
PROGRAMS := charter charter-services charter-sdk-driver $(MODULE_PROGRAMS)
PROGRAMS_actor-node := charter-actors charter-runtime-actors
PROGRAMS_connector := charter-kubernetes kubectl-escalate
# Which of the two to build as well. Once one is built it is kept current, so that no test starts an outdated program.
WITH ?= $(foreach name,actor-node connector,$(if $(wildcard $(BUILT)/debug/$(firstword $(PROGRAMS_$(name)))),$(name)))
PROGRAM_TARGETS = $(addprefix --bin ,$(PROGRAMS) $(foreach name,$(WITH),$(PROGRAMS_$(name))))
PACKAGE_actor-node := charter-actors
PACKAGE_connector := charter-kubernetes
TESTED = $(SELECTED) $(foreach name,$(filter-out $(WITH),actor-node connector),--exclude $(PACKAGE_$(name)))
BUILD_TESTED = $(CARGO) build $(FLAGS) --profile test $(TESTED)
# where `make run` and the targets beside it put their programs
QUICK := $(BUILT)/quick
# runs the suites; see crates/dev/suites
SUITES := $(BUILT)/debug/examples/suites
# PostgreSQL and NATS on loopback
SERVICES := $(QUICK)/charter-services
# where `make run` keeps the data of those it starts
SERVICES_FOLDER := target/services
CHARTER := $(QUICK)/charter

# Builds the named programs into $(QUICK). The compiled crates are shared with the tests, but the programs have a folder
# of their own, because the tests' `charter` obeys seeded bugs. The second argument selects further packages.
define build-programs
CARGO_BUILD_BUILD_DIR=$(BUILT) $(CARGO) build $(FLAGS) $(2) --target-dir $(BUILT)/run $(addprefix --bin ,$(1))
@mkdir -p $(QUICK)
@rm -f $(addprefix $(QUICK)/,$(1))
@ln $(addprefix $(BUILT)/run/debug/,$(1)) $(QUICK)
endef

.PHONY: help run run-sqlite-none run-with-services minetest kubernetes actors services example test test-all \
  suite-runner setup need-cargo need-cc need-sqlite need-none need-postgres need-nats

help: ## what there is
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 18

ifeq ($(filter sqlite postgres,$(STORE)),)
$(error STORE is sqlite or postgres, not `$(STORE)`)
endif
ifeq ($(filter none nats,$(BUS)),)
$(error BUS is none or nats, not `$(BUS)`)
endif

run: need-cargo need-cc need-$(STORE) need-$(BUS) ## build and start the server (STORE=postgres BUS=nats: with both)
	@$(MAKE) --no-print-directory $(if $(filter sqlite-none,$(STORE)-$(BUS)),run-sqlite-none,run-with-services)

run-sqlite-none:
	$(call build-programs,charter)
	$(CHARTER) serve $(SERVE)

# Both are started on loopback, keep their data in $(SERVICES_FOLDER), and end with the server.
run-with-services:
	$(call build-programs,charter charter-services)
	@echo "The data is kept in $(SERVICES_FOLDER): delete that folder to start with an empty installation."
	$(if $(filter postgres,$(STORE)),export CHARTER_DATA=$${CHARTER_DATA:-$(SERVICES_FOLDER)/charter}; \
	  export CHARTER_BACKUPS=$${CHARTER_BACKUPS:-$$CHARTER_DATA/backups};) \
	$(SERVICES) --folder $(SERVICES_FOLDER) $(if $(filter sqlite,$(STORE)),--without-postgres) \
	  $(if $(filter none,$(BUS)),--without-nats) run -- \
	  bash -c '$(if $(filter postgres,$(STORE)),$(CHARTER) system migrate && )exec $(CHARTER) serve $(SERVE)'

minetest: need-cargo need-cc ## build the modules, their runtimes and the agent, beside the program of `make run`
	$(call build-programs,charter $(MODULE_PROGRAMS))

kubernetes: need-cargo need-cc ## build the connector and `kubectl escalate`, beside the program of `make run`
	$(call build-programs,charter $(PROGRAMS_connector),$(SELECTED))

actors: need-cargo need-cc ## build the node that runs actors, beside the program of `make run`
	$(call build-programs,$(PROGRAMS_actor-node),$(SELECTED))

services: need-cargo need-cc need-postgres need-nats ## start a throw-away PostgreSQL and NATS; prints their URLs
	$(call build-programs,charter-services)
	@$(SERVICES)

example: need-cargo need-cc need-postgres ## start examples/documents, with a throw-away Charter and PostgreSQL
	$(call build-programs,charter charter-services)
	CHARTER_PROGRAM=$(abspath $(BUILT))/quick/charter $(SERVICES) --without-nats run -- \
	  env -u DATABASE_URL examples/documents/run.sh --port $(PORT)

test: suite-runner ## run the tests that need only Rust and curl; SUITE=kubernetes installs and runs another suite
	@$(SUITES) one $(SUITE)

test-all: suite-runner ## run every suite and linter, apart from the long suites; installs the tools in target/tools
	@$(SUITES) all

suite-runner: need-cargo need-cc
	@$(BUILD_TESTED) --example suites

setup: need-cargo need-cc ## put the tools of all suites into target/tools, without root
	$(SETUP)

need-cargo:
	@command -v cargo >/dev/null || { \
	  echo "cargo is missing: install Rust 1.95 or newer with rustup (its page says how), then try again" >&2; exit 1; }

need-cc:
	@command -v cc >/dev/null || { echo "cc is missing: install a C compiler, then try again" >&2; exit 1; }

need-sqlite need-none:

need-postgres:
	@$(SETUP) postgres

need-nats:
	@[ -n "$${CHARTER_NATS_SERVER:-}" ] || $(SETUP) python nats

include tests/steps.mk packaging/packages.mk crates/dev/tasks.mk
