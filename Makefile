# `make help` lists the commands. Each installs what it needs with tools/deps/install, so a bare Debian is enough.
SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: help deps build packages demo check test test-all sim digest chaos bench pages format clean

MVN := . tools/build/jdk && mvn -B -ntp -q

SEEDS ?= 2000
FROM ?= 1
sim_args = $(if $(SEED),--seed $(SEED),--seeds $(SEEDS) --from $(FROM)) $(if $(MODE),--mode $(MODE))

MINUTES ?= 10
chaos_args = --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(if $(MODE),--mode $(MODE)) \
    $(if $(INCIDENT_EVERY),--incident-every $(INCIDENT_EVERY)) $(if $(filter yes,$(PATRONI)),--patroni "$$(tools/deps/fetch-patroni4)") $(ARGS)

# KUBECONFIG counts only as an argument of make, because the environment's may name a production cluster.
test_kubeconfig = $(if $(filter command line,$(origin KUBECONFIG)),$(KUBECONFIG))

help: ## this list
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' Makefile | expand -t 10

deps: ## install what demo and test need; it starts no service
	tools/deps/install test

build: ## the distribution in target/kumki
	tools/deps/install build
	tools/build/make-distribution

packages: build ## a .deb, an RPM and a tarball in target/packages, each with its own Java runtime; COMPRESSION=fast saves time
	tools/deps/install packages
	rm -rf target/packages
	tools/build/make-packages

demo: build ## three nodes, an etcd and HAProxy on this machine until Ctrl-C; ARGS=--check kills the primary, checks the failover and exits
	tools/deps/install demo
	tools/demo $(ARGS)

check: ## before each commit: format, unit tests and a few seeds of the simulation
	tools/deps/install build
	tools/test/run-tests check

test: deps ## the unit tests, and the main scenarios with a real etcd and PostgreSQL
	tools/test/run-tests smoke

test-all: deps ## everything that CI runs, as root; ONLY= chooses parts, see CONTRIBUTING.md
	TEST_KUBECONFIG="$(test_kubeconfig)" $(if $(ONLY),tools/test/run-tests $(ONLY),.ci/run)

sim: ## the simulation: SEEDS=2000 FROM=1, or SEED=17 for one with its trace; MODE=all or some of those in docs/dev/simulation.md
	tools/deps/install build
	tools/test/run-simulation $(sim_args)

digest: ## checksums of the simulation's decisions; a change that only moves code keeps them
	tools/test/run-simulation --digest 10 --mode all

chaos: build ## faults for MINUTES=10 on hosts made of network namespaces, as root; SEED=, MODE=default, async, strict, quorum, lease
	tools/deps/install chaos
	tools/test/run-chaos $(chaos_args)

bench: build ## Kumki beside Patroni 4.1 on this machine; ARGS= chooses parts, see docs/bench.md
	tools/deps/install bench
	bench/run $(ARGS)

pages: ## write the manual's generated pages, and compose's files for HAProxy
	$(MVN) -Dquick -pl agent -am test '-Dtest=*DocumentTest,ImageConventionsTest' -Dsurefire.failIfNoSpecifiedTests=false \
	    -Dkumki.write-routes=true -Dkumki.write-settings=true -Dkumki.write-variables=true -Dkumki.write-files=true

format: ## google-java-format over all sources
	$(MVN) spotless:apply

clean: ## remove everything that was built
	rm -rf target ./*/target
