# The steps of the suites in suites.toml, and the longer runs of tests. The Makefile includes this file.

# the tests' profile in .config/nextest.toml. The full searches can take longer than the usual limit of a test.
PROFILE ?= $(if $(CHARTER_TEST_FULL),long,default)
# the tests that `make tests` runs, as a filter of nextest
FILTER ?= all()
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
# what `make fuzz` runs, and for how long; without a target it lists them
TARGET ?=
SECONDS ?= 600

# What nextest needs to run the built tests. Suites that run side by side can differ in WITH, and so in their lists.
TEST_PROGRAMS = $(BUILT)/test-programs$(subst $() ,,$(WITH:%=-%)).json
TEST_METADATA := $(BUILT)/test-metadata.json
# runs a test on each chosen store, one after the other, with its output and without a time limit
LONG_RUN = $(MAKE) --no-print-directory tests PROFILE=long NEXTEST_FLAGS=--no-capture \
  FILTER='test(/^$(1)::on_$(if $(filter file,$(origin STORE)),,$(STORE))/)'
# the same around tests, without a server that is missing, or that the running suite does not have
SHARED_SERVICES = $(BUILT)/debug/charter-services $(SERVICES_LEFT_OUT) run --
SERVICES_MISSING = $(notdir $(wildcard $(addprefix target/tools/missing/,postgres nats)))
SERVICES_OF_OTHER_SUITES = $(if $(CHARTER_TEST_TOOLS),$(filter-out $(CHARTER_TEST_TOOLS),postgres nats))
SERVICES_LEFT_OUT = $(addprefix --without-,$(sort $(SERVICES_MISSING) $(SERVICES_OF_OTHER_SUITES)))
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

.PHONY: test-long release-check release-status release-check-test programs build test-programs test-artifacts \
  tests-alone tests faults soak doc-tests browser firefox sdks sdk-python sdk-typescript sdk-go sdk-plans sdk-gorm \
  sdk-versions snippets sdk-compat sdk-compat-rust sdk-rust packages charts keycloak compat rolling-upgrade year \
  short-year generated-clients fuzz oldest-rust go-module python-actor lint check lint-rust lint-bench \
  lint-dashboard lint-api lint-shell lint-sdks lint-sdk-python lint-sdk-typescript lint-sdk-go lint-python \
  lint-packaging lint-keycloak lint-dependencies lint-guests

test-long: ## `make test-all` with its whole searches, then `firefox`, `compat`, `oldest-rust` and `generated-clients`
	CHARTER_TEST_FULL=1 $(MAKE) test-all
	$(MAKE) firefox compat oldest-rust generated-clients

release-check: ## all that a release must pass; takes hours, and continues after an interruption. STEPS='year-*' selects
	set -f; tests/release/check.sh $(STEPS)

release-status: ## say which steps of `release-check` have passed on which commit
	@tests/release/check.sh --status

release-check-test:
	tests/release/test.sh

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
