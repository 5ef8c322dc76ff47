# The front door. `make help` lists what there is.
SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: help demo demo-down cluster cluster-down test test-unit test-all soak build fmt lint check proto bench sim rollouts leases faults coverage install package reference screenshot site size clean deps

PREFIX ?= /usr/local
SWIFT ?= scripts/swift.sh
# One flag set for every release build: another one would compile all of it again (docs/adr/0002-binary-size.md).
# `make build STRIP=` keeps the symbols, for a profiler, and only links again.
STRIP := -Xlinker -s
FRONTEND_FLAGS := -disable-concrete-type-metadata-mangled-name-accessors -function-sections -internalize-at-link
# It has a directory of its own, because SwiftPM locks one for each build, and test-all runs both kinds at once.
RELEASE_FLAGS := -c release --scratch-path .build-optimized --static-swift-stdlib --disable-local-rpath \
  -debug-info-format none $(STRIP) -Xlinker --no-export-dynamic \
  $(foreach flag,$(FRONTEND_FLAGS),-Xswiftc -Xfrontend -Xswiftc $(flag))

help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

demo: ## run Warren on this machine, and deploy a Compose file with a web service and Redis
	@scripts/demo.sh up

demo-down: ## stop the demo and remove everything it made
	@scripts/demo.sh down

cluster: ## five hosts made of namespaces, with a cluster on them, to play with; as root
	@scripts/cluster.sh up

cluster-down: ## remove these hosts and every trace of them
	@scripts/cluster.sh down

test: ## the gate that CI runs: lint, strict build, unit, simulator, integration and end-to-end tests; as root
	@scripts/test.sh

test-unit: ## the Swift tests that need neither root nor containers; FILTER=SchedulerTests builds and runs only those
	@scripts/dependencies.sh build
	@scripts/test-unit.sh '$(FILTER)'

test-all: ## the gate and the slow tests; PARTS="upgrade mutants" runs only those (docs/testing/gate.md)
	@scripts/test-all.sh $(PARTS)

soak: ## the long random and repeated runs; PARTS="data chaos" runs only those
	@scripts/soak.sh $(PARTS)

build: deps ## the binary, at bin/warren: a release build that needs no Swift on the machine it runs on
	$(SWIFT) build $(RELEASE_FLAGS) --product warren
	@install -D "$$($(SWIFT) build $(RELEASE_FLAGS) --show-bin-path)/warren" bin/warren

fmt: ## format the sources in place
	@scripts/swift-files.sh | xargs -0 $(SWIFT) format format --in-place --parallel

lint: ## swift-format, file sizes, C warnings, Biome, shellcheck, ruff, mypy, the Lima template and the manual's links
	@scripts/lint.sh

check: lint ## lint and a strict build (warnings are errors)
	@scripts/dependencies.sh build test
	scripts/build-tests.sh

proto: ## regenerate the committed protobuf code
	@scripts/dependencies.sh build test
	@api/generate.sh

bench: build ## measure (release build); see docs/testing/benchmarks.md
	$(SWIFT) build $(RELEASE_FLAGS) --product warren-bench
	@scripts/bench.sh bin/warren "$$($(SWIFT) build $(RELEASE_FLAGS) --show-bin-path)/warren-bench"

sim: ## simulate Raft: SEED=n replays a run with its trace, RUNS=n soaks
	@scripts/sim.sh run --seed $(or $(SEED),1) --runs $(or $(RUNS),1) $(if $(RUNS),,--trace)

leases: ## simulate leases and failovers: SEED=n replays a run with its trace, RUNS=n soaks
	@scripts/sim.sh leases --seed $(or $(SEED),1) --runs $(or $(RUNS),1) $(if $(RUNS),,--trace)

rollouts: ## simulate updates and rollbacks: SEED=n replays a run with its trace, RUNS=n soaks
	@scripts/sim.sh rollouts --seed $(or $(SEED),1) --runs $(or $(RUNS),1) $(if $(RUNS),,--trace)

faults: deps ## break machines of a real cluster under load and judge it: SEED=n, MINUTES=n (one seed a minute)
	@scripts/dependencies.sh run
	scripts/debug-build.sh --product warren && scripts/debug-build.sh --product warren-faults
	@test/faults/run.sh "$$($(SWIFT) build --show-bin-path)" 60 $$(seq $(or $(SEED),1) $$(($(or $(SEED),1) + $(or $(MINUTES),2) - 1)))

coverage: ## which lines the unit, integration and end-to-end tests reach: .build/coverage/lcov.info and summary.txt
	@scripts/coverage.sh

ifeq ($(filter-out $(shell dpkg --print-architecture 2>/dev/null),$(ARCH)),)
package: build ## a .deb and a tarball with their checksums, in dist/
	@command -v python3 >/dev/null || scripts/dependencies.sh node
	@scripts/library-floor.sh bin/warren
	@scripts/package.sh bin/warren dist
else ifeq ($(ARCH),arm64)
package: deps
	@command -v python3 >/dev/null || scripts/dependencies.sh node
	@scripts/cross-build.sh $(RELEASE_FLAGS)
	@scripts/package.sh bin/arm64/warren dist
else
package:
	$(error this machine cannot build for $(ARCH); leave ARCH out, or use ARCH=arm64)
endif

reference: ## regenerate docs/reference/cli.md
	scripts/debug-build.sh --product warren
	@scripts/manual.py "$$($(SWIFT) build --show-bin-path)/warren" --markdown >docs/reference/cli.md

screenshot: ## regenerate docs/images/dashboard.png; as root
	@scripts/dependencies.sh run test browser
	scripts/debug-build.sh --product warren
	test/e2e/run.sh .build/debug/warren 1 dashboard-power-cut
	cp .build/screenshots/readme.png docs/images/dashboard.png

site: ## the manual as a site with search, in .build/site/html; REPOSITORY_URL is where its links to source files lead
	@scripts/site.sh

size: ## hand-written lines and bytes by target; AT=COMMIT for those of a commit
	@scripts/size.sh $(AT)

install: ## build if needed, and install the binary, completions, man page and systemd unit (PREFIX=/usr/local)
	@scripts/install.sh "$(PREFIX)" "$(DESTDIR)"

deps:
	@scripts/dependencies.sh build

clean: ## remove what builds made
	rm -rf .build .build-optimized .build-arm64 bin dist
