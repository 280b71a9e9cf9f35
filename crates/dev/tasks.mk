# The benchmark, and the tasks that write generated files. The Makefile includes this file.

# sizes `make bench` measures
SIZES ?= S,M
# further arguments of the benchmark, such as BENCH="--only http"
BENCH ?=

.PHONY: bench bench-actors fmt schemas docs dashboard pictures guests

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
