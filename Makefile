# Each target installs its dependencies or prints the command that does.
# Build output is kept outside the clone, so that a fresh clone on the same machine builds quickly.

export RAFTPOOL_CACHE ?= $(HOME)/.cache/raftpool
export CARGO_TARGET_DIR ?= $(RAFTPOOL_CACHE)/target
export PATH := $(RAFTPOOL_CACHE)/monero-current/launchers:$(PATH):$(RAFTPOOL_CACHE)/tools/bin

# The environment depends on which RocksDB a target selects, so it is read when a recipe runs.
cargo := ops/bin/cargo.sh

.PHONY: generated help setup dashboard build release deb docs screenshots demo demo-kill lint-tools nextest test-programs monero test-tools previous-release check test test-ci test-full prepare-ci part-ci part-oldest-monero part-rest test-crate test-dashboard test-examples test-oldest-monero xelis-programs test-xelis browser lint rustdoc fix alerts openapi reference bench bench-parts soak sim mutants fuzz

help: ## list the targets
	@sed -n 's/^\([a-z-]*\):.*## \(.*\)/  make \1\t\2/p' $(MAKEFILE_LIST)

setup: ## check the toolchain, install missing dependencies and provide RocksDB
	@ops/setup/setup.sh
	@$(cargo) fetch --locked --quiet # the architecture test reads the graph offline

dashboard: setup ## build the dashboard that every node serves
	@ops/setup/dashboard.sh

# Every target selects the whole workspace, so cargo resolves features once and the binary, tests
# and benchmarks share one build. The tests run a separate binary with test-only switches, which
# cargo builds along with them.
build: setup dashboard ## build the debug binary
	$(cargo) build --locked --workspace --bin raftpool

# A release links the static RocksDB that is built from source.
release deb bench bench-parts: export RAFTPOOL_ROCKSDB := source

release: setup dashboard ## build the production binary
	@ops/setup/setup.sh # again, because an earlier goal may have run `setup` for development
	$(cargo) build --locked --release --workspace --bin raftpool

deb: release ## build a Debian package with the binary, service and documentation
	@ops/bin/debian-package.sh $(CARGO_TARGET_DIR)/debian

docs: ## build the manual and the runbooks as a site with search
	@ops/bin/docs-site.sh

screenshots: packages-browser build ## regenerate the manual's screenshots from the demo
	RAFTPOOL_PROGRAM=$(CARGO_TARGET_DIR)/debug/raftpool node dashboard/e2e/pictures.mjs

demo: build ## run a simulated XELIS network, three nodes and their miners in one terminal; COINS=xelis,monero adds Monero
	@ops/setup/demo.sh "$(COINS)"
	@$(CARGO_TARGET_DIR)/debug/raftpool demo $(if $(COINS),--coins "$(COINS)") $(DEMO_FLAGS)

demo-kill: ## kill a node of the running demo: make demo-kill NODE=1
	@$(CARGO_TARGET_DIR)/debug/raftpool demo kill $(or $(NODE),1)

lint-tools: setup
	@ops/setup/lint-tools.sh

nextest: setup
	@ops/setup/nextest.sh

# One invocation, so that the tests of small crates compile while the binary waits for the large ones.
test-programs: setup dashboard
	$(cargo) build --locked --workspace --bin raftpool --tests

# Comes first among a target's prerequisites, so that one question covers all of its system packages.
packages-%:
	@ops/setup/system-packages.sh $*

monero:
	@ops/setup/monero.sh

test-tools: packages-full lint-tools nextest monero ## install the dependencies of every test
	@ops/setup/test-tools.sh

previous-release: setup ## build the binary of the previous release, for the upgrade tests
	@ops/setup/previous-release.sh

stages := setup dashboard nextest test-programs test-dashboard

test: ## run the quick suite, which needs no root, service or browser
	@+ops/bin/run-stages.sh $(stages) test-rust-quick

check: ## run the lints, the type check and `make test`; required before a merge
	@+ops/bin/run-stages.sh lint test

test-ci: packages-ci ## run `make check`, then the tests with Monero, Chromium and other programs
	@+ops/bin/run-stages.sh lint test test-examples monero test-rust-ci

parts = $(shell ops/bin/test-suite.sh --print-parts)
selected_parts = $(or $(PART),$(parts))

test-full: ## run the parts of the full suite that these files have not been through; PART=months runs one
	$(if $(filter-out $(parts),$(selected_parts)),$(error invalid PART "$(PART)": expected one of $(parts)))
	@tree=$$(ops/bin/tree-id.sh) && \
	  $(MAKE) --no-print-directory --keep-going --jobs=1 $(selected_parts:%=target/test-full/$$tree/%.passed)

# A part that cannot be prepared, or is interrupted, has no result and starts again in the next run.
target/test-full/%.passed:
	@test ! -e $(@:passed=failed) || { echo "the part $(*F) has failed with these files: fix the cause" >&2; exit 1; }
	@$(MAKE) prepare-$(*F)
	@mkdir -p $(@D)
	@ops/bin/run-stages.sh part-$(*F) && result=passed || result=failed; \
	  test "$$(ops/bin/tree-id.sh)" = $(*D) || { echo "files have changed during the part $(*F)" >&2; exit 1; }; \
	  touch $(basename $@).$$result && test $$result = passed

prepare-ci: packages-ci lint-tools nextest monero dashboard
prepare-%: test-tools test-programs previous-release ;

part-ci: export RAFTPOOL_TEST_PERCENT := 100
part-ci: test-ci
part-oldest-monero: test-oldest-monero
part-rest: rustdoc test-rust-rest
part-%: test-rust-% ;

test-crate: nextest ## test one crate: make test-crate CRATE=cluster/ledger ARGS=scripts::
	@ops/bin/test-crate.sh "$(CRATE)" $(ARGS)

test-dashboard: dashboard
	cd dashboard && npm run --silent test

test-examples: setup dashboard
	$(cargo) test --locked --workspace --doc

test-rust-%: test-programs
	ops/bin/test-suite.sh $*

test-oldest-monero: test-programs ## test the clients and payouts with the oldest supported Monero release
	@ops/setup/monero.sh oldest
	RAFTPOOL_MONERO=oldest ops/bin/test-suite.sh oldest-monero

xelis-programs:
	@command -v xelis_daemon && command -v xelis_wallet && command -v xelis_miner || { \
	  echo "this test needs xelis_daemon, xelis_wallet and xelis_miner on the PATH: see https://github.com/xelis-project/xelis-blockchain/releases" >&2; \
	  exit 1; }

test-xelis: xelis-programs setup dashboard ## test pools with the XELIS programs on the PATH, on private chains
	$(cargo) test --locked --workspace --test system -- xelis::pool_ --ignored --nocapture

browser: packages-browser build ## test the dashboard in Chromium against three nodes; saves screenshots in dashboard/e2e/shots
	$(cargo) build --locked --workspace --bin raftpool-under-test
	cd dashboard && npm run --silent browser

lint: lint-tools dashboard ## check formatting and lints without changing any file
	cd dashboard && npm run --silent lint && npm run --silent check
	ops/validate.sh scripts
	$(cargo) fmt --all --check
	$(cargo) deny --locked check licenses bans sources
	$(cargo) clippy --locked --workspace --all-targets -- --deny warnings

rustdoc: setup dashboard ## build the documentation of the crates, and fail on a broken link
	RUSTDOCFLAGS="--deny warnings" $(cargo) doc --locked --workspace --lib --no-deps --document-private-items

fix: setup dashboard ## format the code and apply automatic lint fixes
	cd dashboard && npm run --silent fix
	$(cargo) clippy --locked --workspace --all-targets --fix --allow-dirty --allow-staged
	$(cargo) fmt --all

generated: alerts openapi reference ## regenerate all generated pages and documents

alerts: setup dashboard ## regenerate the simple Prometheus rules and the manual's table of alerts
	UPDATE_EXPECT=1 $(cargo) test --locked --workspace --test it --test notify -- committed_alert_

openapi: setup dashboard ## regenerate the OpenAPI documents in dashboard/ and their types
	UPDATE_EXPECT=1 $(cargo) test --locked --workspace --test it -- committed_openapi committed_panel_openapi committed_response_fixtures
	cd dashboard && npm run --silent gen

reference: setup dashboard ## regenerate the configuration, command and metric references, the list of rules and the recorded access
	UPDATE_EXPECT=1 $(cargo) test --locked --workspace --lib -- committed_reference committed_command_reference committed_command_properties committed_endpoint_access committed_rule_list
	UPDATE_EXPECT=1 $(cargo) test --locked --workspace --test system -- metrics_reference_lists

bench: release ## print a node's capacity table (optimised build)
	@$(cargo) bench --quiet --locked --workspace --bench capacity

bench-parts: release ## run the component benchmarks (optimised build)
	$(cargo) bench --locked --workspace --bench ledger_size
	$(cargo) bench --locked --workspace --bench distance
	$(cargo) bench --locked --workspace --bench connections
	$(cargo) bench --locked --workspace --bench memory
	$(cargo) bench --locked --workspace --bench archive
	$(cargo) bench --locked --workspace --bench large_pool
	$(cargo) bench --locked --workspace --bench reads
	$(cargo) bench --locked --workspace --bench visitors
	$(cargo) bench --locked --workspace --bench cluster

# BINARY names another binary to rehearse, and saves building the release.
soak: test-tools previous-release $(if $(BINARY),,release) ## rehearse a whole pool with operations and faults: make soak SEED=1 MINUTES=60
	RAFTPOOL_BENCH_BINARY=$(abspath $(or $(BINARY),$(CARGO_TARGET_DIR)/release/raftpool)) \
	RAFTPOOL_TEST_SEED=$(or $(SEED),1) RAFTPOOL_SOAK_MINUTES=$(or $(MINUTES),60) \
	$(cargo) test --locked --workspace --test system -- full::soak:: --nocapture

raft_assertions := $(foreach crate,openraft validit,--config profile.release.package.$(crate).debug-assertions=true)

# RELEASE=1 uses the optimised build, which is worth its build time from a few hundred seeds.
sim: export RAFTPOOL_ROCKSDB := $(if $(RELEASE),source,$(RAFTPOOL_ROCKSDB))
sim: $(if $(RELEASE),release,test-programs) ## simulate clusters under random faults: make sim SEEDS=100, or make sim ARGS="--seed=7 --log=info"
	$(if $(RELEASE),$(cargo) build --locked --release --workspace --bin raftpool-sim $(raft_assertions))
	@$(CARGO_TARGET_DIR)/$(if $(RELEASE),release,debug)/raftpool-sim $(if $(SEEDS),--seeds=$(SEEDS),$(if $(ARGS),,--seeds=100)) $(ARGS)

mutants: nextest dashboard ## check that the tests notice random changes to critical code: make mutants MUTANTS=100 SEED=1 FROM=safeguards SINCE=commit
	ops/bin/mutants.sh "$(FROM)" "$(SINCE)" --count=$(or $(MUTANTS),100) --seed=$(or $(SEED),1) $(ARGS)

fuzz: setup ## fuzz miner input for the given time per target: make fuzz SECONDS=3600
	RAFTPOOL_FUZZ_SECONDS=$(or $(SECONDS),3600) $(cargo) test --locked --workspace --test it -- --nocapture fuzz::$(TARGET)
