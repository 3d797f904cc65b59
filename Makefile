# Each target builds its prerequisites and skips those that are up to date. `make` lists the everyday targets, and `make help` all.
.DEFAULT_GOAL := everyday
SHELL := /bin/bash
ARGS ?=
# The server to run against: testserver, or real (the QuestDB in QUESTDB_JAR or QUESTDB_IMAGE).
SERVER ?= testserver
export SERVER
# Packages are installed without bytecode. If Python cannot cache it, every process compiles pandas and PySpark again.
unexport PYTHONDONTWRITEBYTECODE
PROVE = . tools/env.sh && .venv/bin/python -m integration.proofs $@ $(ARGS)
.PHONY: $(shell sed -n 's/^\([a-z-]*\):.*/\1/p' Makefile)

##@ Everyday targets

build: setup ## build the jars and the wheel, and print their paths
	@tools/build.sh

test: ## run the quick tests; ARGS=catalog runs all tests of one subject
	@tools/setup.sh system python
	@. tools/env.sh && .venv/bin/python tools/run_tests.py $(or $(ARGS),fast)

lint: ## check the format, style and types of the code, and the links of the docs
	@$(MAKE) --no-print-directory test ARGS="lint java-lint"

format: setup ## format the Java and Python sources
	@tools/format.sh

server: setup ## start the local development server on QUESTDB_ADDR, by default localhost:9000
	@tools/server.sh $(ARGS)

demo: build ## stream flights into QuestDB through an outage; ARGS=--help lists the options
	@.venv/bin/python examples/demo/run.py $(ARGS)

##@ More tests

test-slow: ## the rest of what a change must pass: all on Spark or QuestDB, Java's linters, restarts, earlier releases, docs, the wheel, Spark 3.5
	@$(MAKE) --no-print-directory test ARGS=slow

test-all: ## both of the above, and the nightly tests: more clusters, more installs, and all of Spark 3.5
	@$(MAKE) --no-print-directory test ARGS="fast slow nightly"

test-versions: build ## test the same jar on Spark 3.5.0, 3.5.9, 4.0, 4.1, 4.2 and 4.3
	@tools/setup.sh spark 3.5.0 spark 3.5 spark 4.0 spark 4.1 spark 4.2 spark 4.3
	@tools/setup.sh wheel 3.5.0 wheel 3.5 wheel 4.0 wheel 4.1 wheel 4.2 wheel 4.3
	@$(PROVE)

audit: build ## check the bundled libraries for known vulnerabilities; exits 3 if OSV is unavailable
	@.venv/bin/python tools/audit.py $(ARGS)

##@ Proofs; ARGS=--help lists the options of each

proofs: build ## run a short sample of every long proof but platforms, as root; SERVER=real; ARGS="fit reads" selects proofs
	@$(PROVE)

selftest: build ## inject faults into copies of the engine and check that tests fail; ARGS="--list", "--fault CRC"
	@tools/docker.sh ready
	@$(PROVE)

simulate: build ## run delivery and the driver against models through 120,000 histories of faults; SERVER=real checks the model; ARGS="--trace 7"
	@$(PROVE)

conformance: build ## run the tests that talk to a server; SERVER=real or QUESTDB_IMAGE=… selects a real QuestDB
	@tools/setup.sh delta dbt
	@$(PROVE)

integration: build ## test the sink against QuestDB in a container; SERVER=real or QUESTDB_IMAGE=… selects the image
	@tools/docker.sh ready
	@$(PROVE)

kills: build ## SIGKILL the driver, executors and server mid-stream, and restore backups; SERVER=real; ARGS="--scenario driver --runs 2", "--scenario losses --setup local"
	@$(PROVE)

soak: build ## stream on a cluster through packet loss, partitions and kills, as root; SERVER=real; ARGS="--minutes 30"
	@tools/setup.sh network
	@$(PROVE)

clusters: build ## run the manual's command lines on Kafka, YARN, Kubernetes, and with proxies and S3, as root; SERVER=real; ARGS="cloud" selects one
	@tools/setup.sh maven network
	@$(PROVE)

crowd: build ## run more lanes than the server accepts connections; SERVER=real; ARGS="executors" or "lanes"
	@$(PROVE)

far: build ## count requests and compare values behind a relay of 80 ms; SERVER=real; ARGS="--only flush --tables 20"
	@$(PROVE)

aged: build ## play a year of writes beside a grown database, and measure what grows; SERVER=real; ARGS="--only year --days 30 --tables 100 --hours 500"
	@$(PROVE)

drops: build ## drop, rename, truncate and alter tables under full load; SERVER=real; ARGS="--rounds 20"
	@$(PROVE)

fit: build ## write every pair of source type and column type through every way in; SERVER=real; ARGS="--cases 300 --seed 7"
	@$(PROVE)

combinations: build ## run streams with every pair of the usual choices through an outage and a repeated batch; SERVER=real; ARGS="--seed 7 --only job_03"
	@$(PROVE)

plans: build ## write joins, windows and other queries under a cluster's settings, and compare with Parquet; SERVER=real; ARGS="--seed 7 --only q35_12", "--jar FILE"
	@tools/setup.sh spark 3.5 wheel 3.5
	@$(PROVE)

appends: build ## append in each way through retries, speculation, cancellation and lost connections and executors; SERVER=real; ARGS="--only 3.5-cluster", "--jar FILE"
	@tools/setup.sh spark 3.5 wheel 3.5
	@$(PROVE)

reads: build ## compare reads of many kinds of table, TPC-H, TPC-DS and Spark's SQL tests with Parquet; SERVER=real; ARGS="--spark 3.5 --parts tpcds --queries q64"
	@tools/setup.sh maven spark 3.5 wheel 3.5
	@tools/install.sh build/venvs/3.5/bin/python -r tools/requirements-reads.txt
	@tools/install.sh .venv/bin/python -r tools/requirements-reads.txt
	@$(PROVE)

reruns: build ## replace days, overwrite and append through failed tasks and kills; SERVER=real; ARGS="--sequences 8 --steps rename"
	@$(PROVE)

interop: build ## drain the slots of QuestDB's Python and Java clients, and let them drain ours; SERVER=real; ARGS="--only java"
	@$(PROVE)

torture: build ## damage slots and read them with both the engine and the Python package; ARGS="--each 100"
	@. tools/env.sh && run_gradle -q :questdb-sf-engine:testClasses
	@export PYTHONPATH=python/src && $(PROVE)

hostile: setup ## test against a misbehaving server; ARGS="floods" selects modes by name
	@. tools/env.sh && run_gradle -q :questdb-sf-engine:hostile $(if $(ARGS),-Pmodes="$(ARGS)")

mistakes: build ## make user mistakes on Spark, follow the advice and compare the rows; SERVER=real; ARGS="--only json"
	@$(PROVE)

ui: build ## watch the tab in Spark's UI in Chromium, through outages and failures; SERVER=real; ARGS="--only outage"
	@tools/setup.sh browser spark 3.5 wheel 3.5
	@$(PROVE)

platforms: build ## run on Windows under Wine, on ARM under QEMU, and with Spark's internals failing; SERVER=real; ARGS="--only arm"
	@$(PROVE)

##@ Speed

bench: setup ## measure the published ratios against JDBC, QuestDB's clients and Delta; SERVER=real; ARGS="--all", "--only KEY --profile", "--jmh"
	@tools/bench.sh $(ARGS)

scale: setup ## measure the cost of many lanes, tables and symbols, and of recovery; ARGS="tables" selects curves
	@. tools/env.sh && run_gradle -q :questdb-sf-bench:scale -Pcurves="$(ARGS)"

##@ Pages and releases

docs: setup ## build the HTML docs in build/docs; warnings are errors
	@.venv/bin/python -m sphinx -W --keep-going -q -b html docs build/docs && echo build/docs/index.html

reference: setup ## regenerate the reference pages and Python tables from the code
	@. tools/env.sh && run_gradle -q :questdb-sf-spark:reference

screenshots: build docs ## regenerate the screenshots in docs/images; needs prometheus and grafana
	@tools/setup.sh browser
	@.venv/bin/python tools/screenshots.py

release: setup ## dry-run a release and check that the build is reproducible; ARGS=--publish signs, uploads and tags
	@tools/release.sh $(ARGS)

##@ The machine

setup: ## install the JDKs, Gradle 9 and .venv if they are missing
	@tools/setup.sh system venv

docker: build ## start Docker if needed and build the image for `make integration`
	@tools/docker.sh image

docker-pull: ## download the QuestDB image that QUESTDB_IMAGE names
	@tools/docker.sh up
	@docker pull "$${QUESTDB_IMAGE:?name an image, such as questdb/questdb:latest}"

docker-stop: ## stop everything that `make docker` started
	@tools/docker.sh down

clean: ## remove build output but keep downloads
	rm -rf jvm/*/build build/m2 build/dist build/bench build/docs build/test-results out .gradle \
	  python/src/questdb_sf/jars dist spark-warehouse metastore_db derby.log
	rm -rf .pytest_cache .mypy_cache .ruff_cache .hypothesis
	find python tests integration examples tools -name __pycache__ -prune -exec rm -rf {} + 2>/dev/null || true

distclean: clean docker-stop ## also remove .venv and build/, and stop the engine that `make docker` started
	rm -rf .venv build

LIST = awk -v groups=$(1) '/^\#\#@ /{if (groups-- == 0) exit; print substr($$0, 5)} /^[a-z-]+:.*\#\# /{name = $$1; sub(/:.*/, "", name); sub(/.*\#\# /, ""); printf "  %-15s%s\n", name, $$0}' Makefile

everyday:
	@$(call LIST,1)
	@echo 'Run `make help` to list the other targets.'

help: ## list all targets
	@$(call LIST,-1)
