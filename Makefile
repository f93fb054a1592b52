# The commands of this repository; `make help` lists them. They find a JDK 25 by themselves (JAVA_HOME, /usr/lib/jvm) and install
# missing packages with tools/install-deps, so a bare Debian with a JDK 25 is enough.
SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: help build packages package-check check digest rule-map test long-tests demo bench sim chaos containers kubernetes day backup-check pooler-check upgrade-check upgrade-bench citus-check watchdog-vm systemd-check lint format clean

ifneq ($(filter build packages package-check check digest rule-map test long-tests demo bench sim chaos containers kubernetes day backup-check pooler-check upgrade-check upgrade-bench citus-check watchdog-vm systemd-check lint format clean,$(MAKECMDGOALS)),)
export JAVA_HOME := $(shell . packaging/lib/find-java && find_java jdk)
ifeq ($(JAVA_HOME),)
$(error no JDK 25, see above)
endif
endif
MVN := mvn -B -ntp

# make sim SEEDS=2000 FROM=1 | make sim SEED=17; MODE=failsafe and others, see Simulation.Mode
SEEDS ?= 2000
FROM ?= 1
sim_args = $(if $(SEED),--seed $(SEED),--seeds $(SEEDS) --from $(FROM)) $(if $(MODE),--mode $(MODE))

# make chaos MINUTES=10 MODE=async|sync|strict|quorum|failsafe SEED=17 (random by default)
MINUTES ?= 10
chaos_args = --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(if $(MODE),--mode $(MODE)) \
    $(if $(INCIDENT_EVERY),--incident-every $(INCIDENT_EVERY)) $(if $(filter yes,$(PATRONI)),--patroni "$$(tools/fetch-patroni4)")

help: ## this list
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' Makefile | expand -t 15

build: ## the distribution in target/kumki (bin/kumki, bin/kumkictl, lib/)
	tools/install-deps build
	tools/make-distribution

packages: ## a .deb and a tarball in target/packages, each with its own Java runtime; COMPRESSION=fast saves time
	tools/install-deps build packages
	tools/make-distribution
	rm -rf target/packages
	tools/make-packages

package-check: packages ## follow the manual on fresh Debian hosts: install, upgrade, remove; as root; SUITES="bookworm trixie"
	tools/install-deps package-check
	for suite in $(or $(SUITES),bookworm trixie); do tools/package-check $$suite || exit; done

check: ## before each commit: format, unit tests and a few seeds of the simulation
	tools/install-deps build
	tools/run-check

digest: ## checksums of the simulation's decisions; a change that only moves code keeps them
	tools/run-simulation --digest 10 --mode all

rule-map: ## generate docs/dev/rule-map.md
	$(MVN) -q -Dquick -pl agent -am test -Dtest=RuleMapTest -Dkumki.write-rules=true -Dsurefire.failIfNoSpecifiedTests=false

test: ## the main tests of all modules, with real etcd and PostgreSQL; what CI runs
	tools/install-deps test
	tools/install-deps browser || echo "NO CHROMIUM: the dashboard's test is skipped" >&2
	tools/install-deps containers || echo "NO DOCKER: the tests of image and compose clusters are skipped" >&2
	tools/fetch-patroni4 >/dev/null || echo "NO PATRONI 4: the mixed cluster's test is skipped" >&2
	tools/fetch-postgres-majors >/dev/null || echo "NOT ALL POSTGRESQL MAJORS: the tests of the missing ones are skipped" >&2
	tools/fetch-etcd-new >/dev/null || true
	tools/fetch-clients
	tools/fetch-upgrade-programs 17 || echo "NO POSTGRESQL 17: the tests of the major upgrade are skipped" >&2
	tools/fetch-kubernetes helm >/dev/null || echo "NO HELM: the chart's tests are skipped" >&2
	tools/run-tests

long-tests: ## what make test has no time for: the tests in tools/long-tests.txt, and all seeds of SimulationTest
	tools/install-deps test
	tools/fetch-upgrade-programs 17
	$(MVN) -q -Dquick -pl agent -am verify -Dtest=SimulationTest "-Dit.test=$$(paste -sd, tools/long-tests.txt)" \
	    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

demo: ## three nodes and an etcd on this machine until Ctrl-C; ARGS=--check kills the primary, checks the failover and exits
	tools/install-deps demo
	tools/make-distribution
	tools/demo $(ARGS)

bench: ## Kumki beside Patroni 4.1 on this machine; ARGS= chooses parts, see docs/bench.md
	tools/install-deps bench
	tools/make-distribution
	bench/run $(ARGS)

sim: ## the simulation: SEEDS=2000 FROM=1, or SEED=17 for one with its trace; MODE=all or some of those in docs/dev/simulation.md
	tools/install-deps build
	tools/run-simulation $(sim_args)

chaos: ## faults for MINUTES=10 on hosts made of network namespaces, as root; SEED=, MODE=async, sync, strict, quorum, failsafe
	tools/install-deps build chaos
	tools/make-distribution
	tools/run-chaos $(chaos_args)

containers: ## image and compose clusters under faults, with a Docker engine that it starts by itself as root; TEST=HaClusterIT
	tools/install-deps build containers
	tools/make-distribution
	KUMKI_TEST_SLOW=yes tools/run-containers $(TEST)

# KUBECONFIG counts only as an argument of make, because the environment's may name a production cluster.
kubernetes: ## the chart under faults on three real nodes, as root; STEPS=; KUBECONFIG=FILE drains a node of that test cluster instead
ifeq ($(origin KUBECONFIG),command line)
	tools/run-kubernetes --kubeconfig "$(KUBECONFIG)" $(STEPS)
else
	tools/install-deps build containers kubernetes
	tools/make-distribution
	tools/run-kubernetes $(STEPS)
endif

day: ## stops, restarts, a lost etcd and a lost backup repository under a writer; LAYOUT=single, async, sync or quorum; KEEP=yes keeps the logs
	tools/install-deps test
	$(MVN) -q -Dquick -pl agent -am verify -Dtest=None -Dit.test=OperatorsDayIT -Dkumki.day=$(or $(LAYOUT),all) \
	    $(if $(filter yes,$(KEEP)),-Dkumki.it.keep=true) -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

backup-check: ## backups and restores with pgBackRest, under faults and to S3; needs micromamba
	tools/install-deps test
	tools/fetch-s3-server
	$(MVN) -q -Dquick -pl agent -am verify -Dtest=ScheduleTest -Dit.test=BackupIT,RestoreFaultsIT,S3BackupIT -Dkumki.backup-check=true \
	    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

pooler-check: ## pgbench through PgBouncer 1.18 and 1.24 under 40 switchovers, 10 restarts and a killed primary
	tools/install-deps test
	tools/fetch-debian-program pgbouncer /var/tmp/kumki-pgbouncer-new
	$(MVN) -q -Dquick -pl agent -am verify -Dtest=AccessRulesTest '-Dit.test=Pooler*IT' -Dkumki.pooler-check=true \
	    -Dkumki.pgbouncer=/var/tmp/kumki-pgbouncer-new/pgbouncer -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

upgrade-check: ## major upgrades to 17 and 18 under pgbench, an undo, and agents killed at each step; needs micromamba
	tools/install-deps test
	tools/fetch-upgrade-programs 17 18
	$(MVN) -q -Dquick -pl agent -am verify -Dtest=BundleTest -Dit.test=UpgradeIT,UpgradeFaultsIT,VolumeUpgradeIT -Dkumki.upgrade-check=true -Dit.forks=1 \
	    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

upgrade-bench: ## the time without writes in a major upgrade of 100 MB and of 5 GB; needs 20 GB of disk
	tools/install-deps test
	tools/fetch-upgrade-programs 17
	$(MVN) -q -Dquick -pl agent -am verify -Dtest=None -Dit.test=UpgradeBenchIT -Dkumki.upgrade-bench=true \
	    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

citus-check: ## switchovers, failovers and shard moves on the real Citus, which you install for PostgreSQL 15; ROUNDS=10
	tools/install-deps test
	$(MVN) -q -Dquick -pl agent -am verify -Dtest=TransitionTest '-Dit.test=Citus*IT' -Dkumki.citus.rounds=$(or $(ROUNDS),1) \
	    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false

watchdog-vm: ## the agent's watchdog code with real drivers in a virtual machine, which is reset when it freezes
	tools/install-deps build watchdog-vm
	tools/make-distribution
	tools/watchdog-vm

systemd-check: ## the unit file under a real systemd in namespaces of its own, as root
	tools/install-deps build
	tools/make-distribution
	tools/systemd-check

lint: ## the format check and the static analysis of all modules; a part of make test
	tools/lint

format: ## google-java-format over all sources
	$(MVN) -q spotless:apply

clean: ## remove everything that was built
	$(MVN) -q clean
	rm -rf target
