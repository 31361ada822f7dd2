# All targets work in a fresh clone: `setup` installs missing dependencies.
NODE := node_modules/.bin/node
SHELL := /bin/sh

.PHONY: help setup setup-tests setup-browser demo test test-all test-hosts check docs site screenshot sim mutants bench build deb npm clean

help: ## print this help
	@sed -n 's/^\([a-z-]*\):.*## /  make \1\t/p' Makefile

setup: ## install what tesserad needs: Debian packages, npm packages and the pinned Node
	@scripts/setup.sh

setup-tests: setup
	@scripts/setup.sh tests

setup-browser:
	@scripts/setup.sh browser

demo: setup-tests build ## start three hosts on this machine and an application with HTTPS (KEEP=1 keeps them running)
	@$(NODE) scripts/demo.ts

test: setup-tests ## run the gate: checks and quick tests (PARTS='check unit sim e2e')
	@$(NODE) scripts/test.ts $(PARTS)

test-all: setup-tests setup-browser ## run the gate and the long tests: charts, upgrades, chaos, random seeds
	@$(NODE) scripts/test.ts check unit sim e2e long

test-hosts: ## test the Debian package on virtual machines (SUITES='trixie bookworm', SCENARIO=survival, KEEP=1 keeps them running)
	@scripts/setup.sh hosts
	@$(NODE) test/hosts/run.ts $(SUITES)

check: ## check types, lint, shell scripts, import rules, format and dead code
	@scripts/setup.sh check
	@$(NODE) scripts/check.ts $(ONLY)

docs: setup ## write the generated pages of docs/reference from the code
	@$(NODE) scripts/generate-docs.ts

site: setup ## build the manual as a static site with search: build/site (SITE_BASE=/PATH/ if it is served there)
	@scripts/setup.sh site
	@$(NODE) scripts/build-site.ts

screenshot: setup-browser ## make the README's screenshot of the dashboard: docs/guides/dashboard.png
	@$(NODE) test/_support/dashboard/screenshots.ts --as docs/guides/dashboard.png /::wait=30000

sim: setup ## run the simulator (SEEDS=100 SEED=1 WORLD=raft)
	@$(NODE) test/sim/run.ts $(if $(SEEDS),--seeds $(SEEDS)) $(if $(SEED),--seed $(SEED)) $(if $(WORLD),--world $(WORLD))

mutants: setup-tests ## mutation tests: the tests must detect each known bug (ONLY='NAME ...')
	@$(NODE) scripts/mutants.ts $(ONLY)

bench: setup-tests $(if $(ONLY),$(if $(findstring dashboard,$(ONLY)),setup-browser),setup-browser) build ## run benchmarks, compared with peers if installed (ONLY=services,scheduler)
	@$(NODE) scripts/make-image.ts
	@ONLY="$(ONLY)" $(NODE) test/bench/run.ts

build: setup ## bundle tsctl, tesserad and the dashboard into build/ for a faster start
	@$(NODE) scripts/build.ts

deb: setup ## build Debian packages for amd64 and arm64: build/tessera_VERSION_ARCH.deb
	@$(NODE) scripts/build-deb.ts $(ARCH)

npm: setup ## build the npm packages of tsctl, tesserad and raft-ts: build/*.tgz
	@$(NODE) scripts/pack-npm.ts

clean: ## remove build output
	rm -rf build coverage
