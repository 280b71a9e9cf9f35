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
# the tests' profile in .config/nextest.toml. The full searches can take longer than the usual limit of a test.
PROFILE ?= $(if $(CHARTER_TEST_FULL),long,default)
# the tests that `make tests` runs, as a filter of nextest
FILTER ?= all()
# the suite of tests/suites.toml that `make test` runs
SUITE ?= basic
# how many rounds `make faults` has on each store; each kind of fault once when it is empty
ROUNDS ?=
# what chooses their order, and the jobs of `make year`
SEED ?= 1
# the kinds of fault, such as FAULTS=Kill,Failover; all when it is empty
FAULTS ?=
# how long `make soak` loads each store
MINUTES ?= 60
# the steps that `make release-check` runs, as patterns; all that remain when it is empty
STEPS ?=
# sizes `make bench` measures
SIZES ?= S,M
# further arguments of the benchmark, such as BENCH="--only http"
BENCH ?=
# what `make fuzz` runs, and for how long; without a target it lists them
TARGET ?=
SECONDS ?= 600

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
# What nextest needs to run the built tests. Suites that run side by side can differ in WITH, and so in their lists.
TEST_PROGRAMS = $(BUILT)/test-programs$(subst $() ,,$(WITH:%=-%)).json
TEST_METADATA := $(BUILT)/test-metadata.json
# runs a test on each chosen store, one after the other, with its output and without a time limit
LONG_RUN = $(MAKE) --no-print-directory tests PROFILE=long NEXTEST_FLAGS=--no-capture \
  FILTER='test(/^$(1)::on_$(if $(filter file,$(origin STORE)),,$(STORE))/)'
# PostgreSQL and NATS on loopback, around a command or by themselves
SERVICES := $(QUICK)/charter-services
# the same around tests, without a server that is missing, or that the running suite does not have
SHARED_SERVICES = $(BUILT)/debug/charter-services $(SERVICES_LEFT_OUT) run --
SERVICES_MISSING = $(notdir $(wildcard $(addprefix target/tools/missing/,postgres nats)))
SERVICES_OF_OTHER_SUITES = $(if $(CHARTER_TEST_TOOLS),$(filter-out $(CHARTER_TEST_TOOLS),postgres nats))
SERVICES_LEFT_OUT = $(addprefix --without-,$(sort $(SERVICES_MISSING) $(SERVICES_OF_OTHER_SUITES)))
# where `make run` keeps the data of those it starts
SERVICES_FOLDER := target/services
SPECTRAL := $(TOOLS)/node_modules/.bin/spectral
GUEST_TOOLCHAIN := target/tools/guest-compiler
GUESTS := $(if $(JOBS),CARGO_BUILD_JOBS=$(JOBS)) $(TOOLS)/guests.sh
COMPONENTIZE := python-with-componentize target/tools/componentize/bin/componentize-py --quiet
ROOM := crates/extensions/actors/examples/room
GO_MODULE := $(BUILT)/debug/charter-module-echo
CERBOS := target/tools/cerbos/node_modules/@cerbos/cerbos-linux-x64/cerbos-linux-x64
DASHBOARD := npm --prefix dashboard run --silent
# runs the cases of all SDKs, for the drivers that follow
SDK_CASES := python3 sdks/cases/run.py
# PostgreSQL, MySQL and MariaDB on loopback, around a command
SDK_DATABASES = $(BUILT)/debug/charter-services --without-nats run -- $(TOOLS)/with-mysql.sh
CHARTER := $(QUICK)/charter
# The selection decides the features, and so what the bills of materials have to list.
BUILD_SHIPPED := $(CARGO) build $(FLAGS) --profile dist \
  $(addprefix --package ,$(shell cat packaging/charter/shipped-crates.txt))

# Builds the named programs into $(QUICK). The compiled crates are shared with the tests, but the programs have a folder
# of their own, because the tests' `charter` obeys seeded bugs.
define build-programs
CARGO_BUILD_BUILD_DIR=$(BUILT) $(CARGO) build $(FLAGS) --target-dir $(BUILT)/run $(addprefix --bin ,$(1))
@mkdir -p $(QUICK)
@rm -f $(addprefix $(QUICK)/,$(1))
@ln $(addprefix $(BUILT)/run/debug/,$(1)) $(QUICK)
endef

.PHONY: help run run-sqlite-none run-with-services services minetest kubernetes actors package bench \
  images package-charts charts lint-packaging example package-sdks sdks sdk-python sdk-typescript sdk-go sdk-rust \
  sdk-plans sdk-gorm sdk-versions sdk-compat sdk-compat-rust snippets \
  lint-sdks lint-sdk-python lint-sdk-typescript lint-sdk-go \
  test test-all test-long suite-runner setup programs build test-programs test-artifacts tests-alone lint lint-bench \
  tests faults soak doc-tests browser firefox packages compat oldest-rust \
  release-check release-status release-check-test rolling-upgrade year short-year keycloak lint-keycloak \
  bench-actors go-module python-actor check lint-rust lint-dashboard lint-api lint-shell lint-dependencies lint-guests \
  lint-python generated-clients fuzz fmt schemas docs dashboard pictures guests \
  need-cargo need-cc need-postgres need-nats need-none need-sqlite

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
	$(call build-programs,charter $(PROGRAMS_connector))

actors: need-cargo need-cc ## build the node that runs actors, beside the program of `make run`
	$(call build-programs,$(PROGRAMS_actor-node))

services: need-cargo need-cc need-postgres need-nats ## start a throw-away PostgreSQL and NATS; prints their URLs
	$(call build-programs,charter-services)
	@$(SERVICES)

example: need-cargo need-cc need-postgres ## start examples/documents, with a throw-away Charter and PostgreSQL
	$(call build-programs,charter charter-services)
	CHARTER_PROGRAM=$(abspath $(BUILT))/quick/charter $(SERVICES) --without-nats run -- \
	  env -u DATABASE_URL examples/documents/run.sh --port $(PORT)

package: need-cargo need-cc ## build Debian packages, archives and a wheel of the program, in target/packages
	$(SETUP) python
	$(BUILD_SHIPPED)
	packaging/charter/package.sh $(BUILT)/dist/charter target/packages
	packaging/agent/package.sh $(BUILT)/dist/charter target/packages
	packaging/kubernetes/package.sh $(BUILT)/dist/charter target/packages
	python3 packaging/charter/build_wheel.py $(BUILT)/dist/charter target/packages

images: need-cargo need-cc ## build the images of the server and the connector, in target/images; needs no engine
	$(SETUP) python
	$(BUILD_SHIPPED) $(addprefix --bin ,charter charter-module-acl charter-module-minetest charter-kubernetes)
	python3 packaging/charter/build_images.py $(BUILT)/dist target/images

package-charts: ## pack the Helm charts, in target/packages
	$(SETUP) helm
	helm package --destination target/packages packaging/charter/chart packaging/kubernetes/chart

package-sdks: ## build the packages of the SDKs, in target/packages
	$(SETUP) python node sdk-typescript
	for sdk in python typescript go; do sdks/$$sdk/check.sh package $(CURDIR)/target/packages; done

bench: need-cargo need-cc ## measure against the goals and the peers; writes target/bench/report.md
	@$(MAKE) --no-print-directory --silent $(CERBOS) || echo "NOT MEASURED: Cerbos, which needs npm and Linux on x86-64"
	$(CARGO) build $(FLAGS) --profile dist --package charter-cli --package charter-bench --features charter-bench/peers
	$(BUILT)/dist/charter-bench --sizes $(SIZES) $$([ ! -x $(CERBOS) ] || echo --cerbos $(CERBOS)) $(BENCH)
	$(if $(BENCH),,$(MAKE) --no-print-directory bench-actors && cat target/bench/actors.md >> target/bench/report.md)

bench-actors: need-cargo need-cc ## only the part of `bench` for the actor node; writes target/bench/actors.md
	@$(SETUP) seaweedfs || echo "NOT MEASURED: writes to SeaweedFS"
	@$(SETUP) componentize && $(MAKE) --no-print-directory python-actor || echo "NOT MEASURED: the Python example"
	$(CARGO) build $(FLAGS) --profile dist --package charter-actors --bin charter-actors --example actor-bench
	@mkdir -p target/bench
	$(BUILT)/dist/examples/actor-bench --node $(BUILT)/dist/charter-actors \
	  --counter crates/extensions/actors/examples/counter.wasm \
	  $$([ ! -f target/guests/room.wasm ] || echo --room target/guests/room.wasm) | tee target/bench/actors.md

$(CERBOS):
	npm install --silent --no-save --ignore-scripts --prefix target/tools/cerbos @cerbos/cerbos-linux-x64@0.55.0

test: suite-runner ## run the tests that need only Rust and curl; SUITE=kubernetes installs and runs another suite
	@$(SUITES) one $(SUITE)

test-all: suite-runner ## run every suite and linter, apart from the long suites; installs the tools in target/tools
	@$(SUITES) all

test-long: ## `make test-all` with its whole searches, then `firefox`, `compat`, `oldest-rust` and `generated-clients`
	CHARTER_TEST_FULL=1 $(MAKE) test-all
	$(MAKE) firefox compat oldest-rust generated-clients

release-check: ## all that a release must pass; takes hours, and continues after an interruption. STEPS='year-*' selects
	set -f; tests/release/check.sh $(STEPS)

release-status: ## say which steps of `release-check` have passed on which commit
	@tests/release/check.sh --status

release-check-test:
	tests/release/test.sh

suite-runner: need-cargo need-cc
	@$(BUILD_TESTED) --example suites

setup: need-cargo need-cc ## put the tools of all suites into target/tools, without root
	$(SETUP)

# The steps of the suites follow. By themselves, they need their suite to have run once, or `make setup`.

# With the example, the programs get the same features as in `build`.
programs:
	$(BUILD_TESTED) $(PROGRAM_TARGETS) --example suites

build:
	$(BUILD_TESTED) $(PROGRAM_TARGETS) --tests

# Each file is replaced in one step, because another suite may be reading it.
test-programs:
	$(CARGO) metadata --locked --format-version 1 --filter-platform host-tuple >$(TEST_METADATA).$$$$ && \
	  mv $(TEST_METADATA).$$$$ $(TEST_METADATA)
	cargo-nextest nextest list --locked $(TESTED) --tests --list-type binaries-only --message-format json \
	  >$(TEST_PROGRAMS).$$$$ && mv $(TEST_PROGRAMS).$$$$ $(TEST_PROGRAMS)

# the same for the runner of the suites, which asks each test program for its tests
test-artifacts:
	$(CARGO) test $(FLAGS) $(TESTED) --tests --no-run --message-format json

# what a suite has already done before it runs `tests`
tests-alone: build
	$(SETUP) nextest
	$(SETUP) --if-possible python postgres nats

# Some tests open two thousand connections.
tests: $(if $(CHARTER_TEST_RECORDS),,tests-alone) test-programs ## run some Rust tests: FILTER='test(/^oidc::/)'
	ulimit -Sn 4096 2>/dev/null || echo "The limit of open files stays at $$(ulimit -n)."; \
	$(SHARED_SERVICES) cargo-nextest nextest run --profile $(PROFILE) --run-ignored all $(NEXTEST_FLAGS) \
	  --cargo-metadata $(TEST_METADATA) --binaries-metadata $(TEST_PROGRAMS) --filterset "$$FILTER"
tests: export FILTER := $(value FILTER)
tests: NEXTEST_FLAGS = --test-threads $(TEST_SLOTS)
tests: TEST_SLOTS = $$((6 * $(or $(JOBS),$$(getconf _NPROCESSORS_ONLN))))

faults: ## run servers under load through every kind of fault: ROUNDS=250 SEED=7 STORE=postgres
	CHARTER_TEST_FAULTS_ROUNDS=$(ROUNDS) CHARTER_TEST_FAULTS_SEED=$(SEED) CHARTER_TEST_FAULTS_ONLY=$(FAULTS) \
	  $(call LONG_RUN,faults)

soak: ## load servers for an hour, and see whether their memory and open files grow: MINUTES=60 STORE=sqlite
	CHARTER_TEST_SOAK_MINUTES=$(MINUTES) $(call LONG_RUN,faults::soak)

doc-tests:
	$(CARGO) test $(FLAGS) $(TESTED) --doc --quiet | sed -E '/^$$|^running 0 tests| 0 passed; 0 failed/d'

browser: programs ## drive the dashboard in Chromium; TESTS="sharing --project mouse" selects some tests
	$(SHARED_SERVICES) $(DASHBOARD) test -- $(TESTS)

firefox: ## walk the journeys of `browser` in Firefox
	$(SETUP) node dashboard-tools firefox
	$(MAKE) --no-print-directory browser TESTS="--config playwright.firefox.config.ts $(TESTS)"

sdks: sdk-python sdk-typescript sdk-go sdk-rust snippets ## test the SDKs and the example

SDK_STEPS := sdk-python sdk-typescript sdk-go sdk-rust sdk-plans sdk-gorm sdk-versions sdk-compat snippets
$(SDK_STEPS): programs
$(SDK_STEPS): export CHARTER_PROGRAM := $(abspath $(BUILT))/debug/charter

sdk-python:
	$(SDK_CASES) --driver 'python=sdks/python/check.sh driver' --driver 'asyncio=sdks/python/check.sh driver --async'
	$(SDK_DATABASES) sdks/python/check.sh test

sdk-typescript sdk-go: sdk-%:
	$(SDK_CASES) --driver '$*=sdks/$*/check.sh driver'
	$(SDK_DATABASES) sdks/$*/check.sh test

sdk-plans:
	$(SDK_DATABASES) sdks/python/check.sh plans

sdk-gorm:
	$(SDK_DATABASES) sdks/go/check.sh gorm

sdk-versions:
	for node in oldest-node newest-node; do \
	  SDK_TOOLCHAIN=$(CURDIR)/target/tools/$$node $(MAKE) --no-print-directory sdk-typescript; \
	done
	SDK_TOOLCHAIN=$(CURDIR)/target/tools/newest-go $(MAKE) --no-print-directory sdk-go

snippets:
	tests/snippets.sh

sdk-compat:
	$(SDK_DATABASES) tests/compat/sdks.sh --sdks previous --parts '*-cases'
	$(SDK_DATABASES) tests/compat/sdks.sh --sdks current

sdk-compat-rust:
	tests/compat/rust-sdk.sh $(FLAGS) $(TESTED)

sdk-rust:
	$(SDK_CASES) --driver 'rust=$(BUILT)/debug/charter-sdk-driver'

packages charts: WITH := actor-node connector

packages: programs
	tests/package.sh $(BUILT)/debug/charter
	tests/maintainer-scripts.sh

charts: programs ## install the charts and run the images; TESTS="-k sqlite" selects some
	tests/charts/run.sh $(BUILT)/debug $(TESTS)

keycloak: programs ## sign in at a real Keycloak; TESTS="-k sign_out" selects some tests
	CHARTER_TEST_BINARY=$(abspath $(BUILT))/debug/charter \
	  python-for-charts -B -m pytest --quiet --tb=short -p no:cacheprovider tests/keycloak $(TESTS)

OLD_PROGRAM ?= target/earlier/$(file <tests/compat/previous-release)/charter
target/earlier/%/charter:
	tests/compat/build.sh charter

# Clients are upgraded before the servers, so the current SDKs also have to work with the previous server.
compat: $(if $(CHARTER_TEST_RECORDS),,setup) build ## run the programs of the previous release with those of this build
	tests/compat/run.sh
	CHARTER_PROGRAM=$(OLD_PROGRAM) tests/compat/sdks.sh --sdks current --parts '*-cases'

rolling-upgrade: programs $(OLD_PROGRAM)
	$(BUILT)/debug/charter-services run -- \
	  tests/compat/rolling-upgrade.sh $(OLD_PROGRAM) $(BUILT)/debug/charter

YEAR = $(BUILT)/debug/charter-services run -- tests/year/run.sh $(BUILT)/debug/charter
year: programs $(OLD_PROGRAM) ## play a company's year, from the previous release on, beside a naive model: SEED=7
	$(SETUP) python postgres nats api-clients
	$(YEAR) --old $(OLD_PROGRAM) --seed $(SEED)

short-year: programs
	$(YEAR) --short --seed $(SEED)
	$(YEAR) --short --seed $(SEED) --plant each

generated-clients: programs ## generate clients in Go, TypeScript and Java from the API's document, and try them
	$(SETUP) python postgres go java node dashboard-tools
	$(BUILT)/debug/charter-services --without-nats run -- tests/generated-clients/run.sh $(BUILT)/debug/charter

fuzz: need-cargo need-cc ## search for input that breaks a parser: TARGET=acl SECONDS=600
	$(if $(JOBS),CARGO_BUILD_JOBS=$(JOBS)) tests/fuzz/run.sh "$(TARGET)" "$(SECONDS)"

# The compiler of the example actors has this version.
oldest-rust: ## check the libraries that others depend on with Rust 1.94
	$(SETUP) guest-compiler
	PATH="$(CURDIR)/$(GUEST_TOOLCHAIN)/bin:$$PATH" CARGO_TARGET_DIR=target/oldest-rust cargo check $(FLAGS) \
	  --package charter-follower --package charter-bus-nats --package charter-module-sdk

go-module: $(GO_MODULE)

$(GO_MODULE): tests/go-module/main.go tests/go-module/screens.json crates/extensions/module-protocol/proto/module.proto
	mkdir -p target/go/src
	protoc -I crates/extensions/module-protocol/proto --go_out=plugins=grpc:target/go/src module.proto
	gofmt $< | diff $< -
	go build -o $@ $<
	go vet $<

python-actor: target/guests/room.wasm

# It contains a Python interpreter, which is too large to commit.
target/guests/room.wasm: $(ROOM)/room.py $(ROOM)/ruff.toml crates/extensions/actors/wit/actor.wit $(TOOLS)/guests.txt
	rm -rf $(@D)/room
	$(COMPONENTIZE) --wit-path $(ROOM)/wit --world actor bindings $(@D)/room
	ruff format --quiet --no-cache --diff $<
	ruff check --quiet --no-cache $<
	MYPYPATH=$(@D)/room python-with-componentize -m mypy --strict --follow-imports silent --no-site-packages \
	  --cache-dir $(@D)/mypy $<
	@# from a copy, because Python writes its cache beside the source
	mkdir -p $(@D)/room/source
	cp $< $(@D)/room/source
	$(COMPONENTIZE) --wit-path $(ROOM)/wit --world actor componentize --stub-wasi -p $(@D)/room/source room -o $@

lint: need-cargo lint-rust doc-tests ## check the format, run clippy, and run the examples in comments

check: need-cargo lint-rust ## without running tests: format, clippy, layers, tidiness, generated files, breaks
	$(CARGO) xtask layers
	$(CARGO) xtask tidy
	$(CARGO) xtask schemas --check
	$(CARGO) xtask openapi --check
	$(CARGO) xtask asyncapi --check
	$(CARGO) xtask manual --check
	$(CARGO) xtask compat

lint-rust:
	$(CARGO) fmt --all --check
	rustfmt --edition 2024 --check tests/fuzz/main.rs
	$(CARGO) clippy --quiet $(FLAGS) $(SELECTED) --lib --bins --examples --tests -- -D warnings

# The benchmark's peers change the features of other packages, so clippy checks most crates again. This time the guards
# can't be taken out, as in the product.
lint-bench:
	$(CARGO) clippy --quiet $(FLAGS) --package charter-bench --all-features --all-targets -- -D warnings

# The server is built from the committed files, so they have to be what the sources give.
lint-dashboard:
	$(DASHBOARD) lint
	$(DASHBOARD) build -- --logLevel warn --emptyOutDir --outDir $(abspath $(BUILT))/dashboard
	@diff -rq dashboard/dist $(BUILT)/dashboard || { echo "dashboard/dist is outdated: run 'make dashboard'" >&2; exit 1; }

lint-api:
	$(SPECTRAL) lint --fail-severity=warn --ruleset $(TOOLS)/spectral.yaml crates/server/openapi.json
	$(SPECTRAL) lint --fail-severity=warn --ruleset $(TOOLS)/spectral-asyncapi.yaml event-schemas/asyncapi.yaml

lint-shell:
	shellcheck --external-sources .ci/run tests/*.sh tests/*/*.sh packaging/*/*.sh packaging/*/debian/* \
	  crates/cli/tests/cli/transcripts/company.sh \
	  crates/cli/tests/cli/directories/*.sh sdks/*/*.sh examples/*/*.sh

lint-sdks: lint-sdk-python lint-sdk-typescript lint-sdk-go ## lint the SDKs and the example, and check their types

lint-sdk-python lint-sdk-typescript lint-sdk-go: lint-sdk-%:
	sdks/$*/check.sh lint

# mypy takes the types of the NATS client from the Python that runs the example.
lint-python: FLEET_TESTS := tests/compat/rolling_upgrade tests/year
lint-python:
	ruff format --quiet --no-cache --diff docs/examples tests/fleet $(FLEET_TESTS)
	ruff check --quiet --no-cache docs/examples tests/fleet $(FLEET_TESTS)
	for test in $(FLEET_TESTS); do \
	  MYPYPATH=sdks/python/src python-with-componentize -m mypy --strict --no-error-summary \
	    --cache-dir $(BUILT)/mypy-$${test##*/} --python-executable "$${CHARTER_TEST_PYTHON:-python-with-clients}" \
	    tests/fleet $$test; \
	done
	MYPYPATH=sdks/python/src python-with-componentize -m mypy --strict --no-error-summary --cache-dir $(BUILT)/mypy \
	  --config-file docs/examples/mypy.ini --python-executable "$${CHARTER_TEST_PYTHON:-python-with-clients}" docs/examples

lint-packaging: SOURCES := packaging/charter tests/charts
lint-packaging:
	ruff format --quiet --no-cache --diff $(SOURCES)
	ruff check --quiet --no-cache $(SOURCES)
	python-with-componentize -m mypy --strict --no-error-summary --cache-dir $(BUILT)/mypy-packaging \
	  --python-executable python-for-charts $(SOURCES)

# These tests have modules with the same names as those of the charts, so mypy can't read both at once.
lint-keycloak:
	ruff format --quiet --no-cache --diff tests/keycloak
	ruff check --quiet --no-cache tests/keycloak
	python-with-componentize -m mypy --strict --no-error-summary --cache-dir $(BUILT)/mypy-keycloak \
	  --python-executable python-for-charts tests/keycloak

# Advisories change without a commit and need the network, so they are not checked here: `cargo deny check advisories`.
lint-dependencies:
	cargo-deny --locked --log-level error check licenses bans sources

# The tests run the committed components, so they have to be what the sources give.
lint-guests:
	$(GUESTS) check $(GUEST_TOOLCHAIN)

fmt: ## format the sources
	$(CARGO) fmt --all

schemas: ## write the event schemas, the documents of the API and the stream, and the tables in docs
	$(CARGO) xtask schemas
	$(CARGO) xtask openapi
	$(CARGO) xtask asyncapi
	$(CARGO) xtask manual

docs: need-cargo need-cc ## write the manual as a site that needs no server: open target/docs/index.html
	rm -rf target/docs
	$(CARGO) run --quiet $(FLAGS) --package charter-manual --example write-manual -- target/docs

dashboard: ## build the dashboard again, into dashboard/dist, which is committed
	$(SETUP) node dashboard-tools
	$(DASHBOARD) format
	$(DASHBOARD) build

# Takes the pictures of the manual. Some names are in Korean and Arabic, for which the Chromium of `make setup` has no
# fonts. So use the system's Chromium, and install fonts-noto-cjk and fonts-noto-core first.
pictures:
	PICTURES=$(CURDIR)/docs/pictures $(MAKE) --no-print-directory browser \
	  TESTS="quickstart demo map.spec first-day review.spec --project mouse --project company --project journeys-mouse"

guests: need-cc ## build the example actors and the probe again; those in Rust are committed
	$(SETUP) guest-compiler python componentize
	$(GUESTS) write $(GUEST_TOOLCHAIN)
	@$(MAKE) --no-print-directory python-actor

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
