# Entry points for building, testing and packaging. Most targets run a script in scripts/.

.PHONY: help run test test-all unit test-chain test-web test-upgrade test-packages test-kubernetes test-network deploy-check drill soak check build docs site manifests install deb bench compat sim mutants rules fuzz clean

help:
	@echo "make run            start a local three-node demo with funded accounts and a market maker"
	@echo "                    CHAIN=regtest adds a Litecoin node, for deposits and withdrawals of real coins"
	@echo "                    CHAIN=ethereum puts ETH and USDT on an Ethereum test chain"
	@echo "make test           install missing dependencies, and run the Swift tests and a sample of the others"
	@echo "make test-all       add the remaining cluster, browser, client and deployment tests (make test FULL=1)"
	@echo "make unit           build and run the Swift tests of one module (MODULE=Raft, optionally FILTER=regex)"
	@echo "make test-chain     run all tests of the connectors on litecoind, an Ethereum test chain and any bitcoind"
	@echo "make test-web       test the web pages in Chromium and Firefox, with every login and fault"
	@echo "make test-upgrade   test a rolling upgrade from the last release under load"
	@echo "make test-packages  test the package, archive, image and library on a clean Debian system"
	@echo "make test-kubernetes  follow the Kubernetes guide on a real cluster in namespaces; needs root"
	@echo "make test-network   test packet loss, delays, hung disks, DNS faults and three regions; needs root (ONLY=words)"
	@echo "make deploy-check   check the files in deploy/; PARTS=\"moto root\" runs the slow checks"
	@echo "make drill          restore a backup into three new nodes and trade (PLACE=s3://... SECRET=FILE)"
	@echo "make soak           run for 30 minutes under load with every feature on, killing nodes (MINUTES=n)"
	@echo "make check          check formatting, lint and project rules, without building the product"
	@echo "make build          build exnode, exctl, excustody and exbench in release mode (.build/release)"
	@echo "make docs           regenerate docs/reference from the help output of the binaries"
	@echo "make site           build the manual as a website with search, in .build/site"
	@echo "make manifests      regenerate deploy/kubernetes from the Helm chart"
	@echo "make install        install binaries, man pages and systemd unit (PREFIX=/usr/local, DESTDIR)"
	@echo "make deb            build a Debian package, a standalone archive and checksums in dist/"
	@echo "make bench          run the benchmarks, about 50 minutes; select with PARTS=\"load engine\""
	@echo "make sim            simulate clusters with injected faults (SEEDS=n or A..B, JOBS=n)"
	@echo "make mutants        inject each known bug and check that it is detected"
	@echo "make rules          remove each login or funds check and expect its test to fail (CASES=\"6 21\")"
	@echo "make fuzz           send extreme request sequences to a cluster, then fuzz the parsers (SECONDS=n)"
	@echo "make compat         test client libraries against a live cluster; ALL=1 adds trading bots"
	@echo "make clean          remove build output and .venv; data/ is kept"

run:
	@$(if $(CHAIN),CASTLE_CHAIN="$(CHAIN)") exec demo/demo.sh

test:
	@exec scripts/test.sh $(if $(FULL),,--quick)

test-all:
	@exec scripts/test.sh

unit:
	@exec scripts/unit.sh '$(MODULE)' '$(FILTER)'

test-chain: $(if $(CASTLE_BUILD),,build)
	@exec scripts/chain.sh

test-web: $(if $(CASTLE_BUILD),,build)
	@CASTLE_WEB_ROUNDS=10 CASTLE_WEB_SECONDS=600 exec scripts/web.sh

test-upgrade:
	@exec scripts/upgrade.sh

deploy-check:
	@exec scripts/deploy-check.sh $(PARTS)

drill:
	@PLACE="$(PLACE)" SECRET="$(SECRET)" TO="$(TO)" exec scripts/drill.sh

soak:
	@MINUTES=$(MINUTES) exec scripts/soak.sh

test-packages:
	@exec scripts/test-packages.sh $(PARTS)

test-kubernetes:
	@exec scripts/test-kubernetes.sh $(PARTS)

test-network:
	@RATE="$(RATE)" exec scripts/network.sh $(if $(ONLY),-k '$(ONLY)')

check:
	@exec scripts/check.sh

build:
	@exec scripts/build.sh

docs: $(if $(CASTLE_BUILD),,build)
	@exec python3 -B scripts/reference.py

site:
	@SOURCE_URL="$(SOURCE_URL)" exec scripts/site.sh

manifests:
	@exec scripts/manifests.sh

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
	@exec scripts/fuzz.sh requests $(SECONDS)

clean:
	@rm -rf .build .venv dist
