# The verbs of the house. Each is a script in scripts/, short enough to read.

.PHONY: help run test test-web test-upgrade test-packages deploy-check drill check build docs install deb bench compat sim mutants rules fuzz clean

help:
	@echo "make run      three nodes on this machine, two funded accounts, a market maker"
	@echo "make test     every test, from a clean clone on"
	@echo "make test-web the page in a browser: every view, twenty nodes killed and frozen under it"
	@echo "make test-upgrade  replaces the last release by this program node by node, under load"
	@echo "make deploy-check  what deploy/ holds: alerts, dashboard, Terraform, Kubernetes, package; PARTS=\"moto root\": the long ones"
	@echo "make drill    restores a backup into three new nodes and trades: PLACE=s3://... SECRET=FILE"
	@echo "make test-packages  package, archive, image and library in a new Debian, where nothing else is"
	@echo "make check    formatting and house rules"
	@echo "make build    exnode, exctl and exbench in release (.build/release)"
	@echo "make docs     regenerates docs/reference from the help of the binaries"
	@echo "make install  programs, manual pages and unit below PREFIX (/usr/local); DESTDIR goes in front"
	@echo "make deb      a Debian package, an archive that needs no package, and checksums (dist)"
	@echo "make bench    latency, failover, engine, memory: ten minutes; PARTS=\"load engine\" chooses"
	@echo "make sim      simulated clusters under faults: SEEDS=n or A..B, JOBS=n"
	@echo "make mutants  plants every known bug in turn; each must be caught"
	@echo "make rules    takes out each rule that guards logins and money; its test has to fail: CASES=\"6 21\""
	@echo "make fuzz     libFuzzer over what reads bytes of strangers: SECONDS=n"
	@echo "make compat   client libraries against a live cluster; ALL=1 adds whole bots"
	@echo "make clean    removes what was built; data/ stays"

run:
	@exec scripts/demo.sh

test:
	@exec scripts/test.sh

test-web:
	@bash -c '. scripts/common.sh && need_build_packages && build_products'
	@CASTLE_WEB_ROUNDS=10 CASTLE_WEB_SECONDS=600 exec scripts/web.sh

test-upgrade:
	@exec scripts/upgrade.sh

deploy-check:
	@exec scripts/deploy-check.sh $(PARTS)

drill:
	@PLACE="$(PLACE)" SECRET="$(SECRET)" TO="$(TO)" exec scripts/drill.sh

test-packages:
	@exec scripts/test-packages.sh $(PARTS)

check:
	@exec scripts/check.sh

build:
	@bash -c '. scripts/common.sh && need_build_packages && build_products'

docs: $(if $(CASTLE_BUILD),,build)
	@exec python3 -B scripts/reference.py

install:
	@PREFIX="$(PREFIX)" DESTDIR="$(DESTDIR)" exec scripts/install.sh

deb:
	@exec scripts/package.sh

bench:
	@exec scripts/bench.sh

compat:
	@ALL=$(ALL) exec scripts/test.sh compat

sim:
	@SEEDS=$(SEEDS) JOBS=$(JOBS) exec scripts/sim.sh run

mutants:
	@SEEDS=$(SEEDS) JOBS=$(JOBS) exec scripts/sim.sh mutants

rules:
	@bash -c '. scripts/common.sh && need_build_packages python3'
	@exec scripts/rules.py $(CASES)

fuzz:
	@exec scripts/fuzz.sh parsers $(SECONDS)

clean:
	@rm -rf .build .venv dist
