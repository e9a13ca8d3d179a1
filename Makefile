# CONTRIBUTING.md says when to run which job. A newcomer container needs only: make quick
export CGO_ENABLED ?= 0

.PHONY: frontend frontend-bundles frontend-check build quick test race race-short served processes limits spreadsheet judges applications outside regression evm languages starlark modules engines released freeze other-sqlite kills drill restore-drill vulnerabilities fuzz soak weeks torture sabotage services corpus expressions cross bench scale release newcomer abroad ci

build: ## both names of the command, and aergo-sim, in bin/
	go build -trimpath -ldflags '-s -w' -o bin/ ./cmd/...

# npm works on a copy in .frontend, where Go's tools do not look. There the scripts' imports from ../lib find typed sources.
WEBUI = internal/server/web/webui
.frontend/node_modules: $(WEBUI)/frontend/package.json $(WEBUI)/frontend/package-lock.json
	mkdir -p .frontend && cp $^ .frontend && cd .frontend && npm ci --ignore-scripts --no-audit --no-fund

frontend-bundles: .frontend/node_modules
	rm -rf .frontend/js .frontend/lib .frontend/dist
	cp -R $(WEBUI)/frontend/. $(WEBUI)/static/js clients/aergo.d.ts .frontend
	cd .frontend && node build.js

frontend: frontend-bundles ## rebuilds the JavaScript libraries of the pages; needs npm
	rm -rf $(WEBUI)/static/lib && cp -R .frontend/dist $(WEBUI)/static/lib

frontend-check: frontend-bundles ## compares those libraries with their sources, and runs ESLint and tsc on the pages' scripts
	diff -rq .frontend/dist $(WEBUI)/static/lib
	cd .frontend && npx eslint js lib *.js && npx tsc

quick: ## the fast tests of all packages; starts no other program, and leaves vet to make ci
	go test -vet=off -short ./...

test: ## all tests
	go test -timeout 1h ./...

.PHONY: long
long: ## all checks that make ci leaves out, which take many hours; JOBS='race fuzz' selects some
	@MAKE='$(MAKE)' VULNDB='$(VULNDB)' bash .ci/long $(JOBS)

.PHONY: stories
stories: ## a part of make test: scripts, guides, one story in a browser, the library, and the stored data of the releases
	go test -timeout 30m -run '^Test(Scripts|Docs|AdviceInSource|ATeamFinishesItsFirstMergeRequest)$$' ./internal/cli
	go test ./internal/testing/archtest $(FROZEN) .

# Only code that runs at once can race, so the race detector gets the tests of such code. SQLite is 40 times slower under
# it, so of repo it gets a few short ones. TestModules is left out, because the detector needs more memory than its sandbox allows.
# Compiling repo takes longer than these tests, and is faster without inlining.
RACE = CGO_ENABLED=1 go test -vet=off -race -gcflags='./repo/...=-l -dwarf=false'
race-short: ## the part of make race that make ci runs
	$(RACE) -run 'TestSockets|TestFindEachOther' ./internal/server/peers/gossip
	$(RACE) -short -run 'TestDB/OneWriterWins|TestMachinesComeAndGo|TestFollowersReadOn' ./objectstore
	$(RACE) -short -run 'Batch|ReadersWhileEditing' ./internal/base/sign ./internal/base/prolly

race: race-short ## the tests of what runs at once, with the race detector
	$(RACE) -run LongCall ./repo/internal/commit/paralleltest
	$(RACE) -skip TestModules ./internal/server/peers/gossip ./internal/server/hook
	$(RACE) -short ./objectstore
	$(RACE) -short -run 'TheSameStock|TestSubmit|TestObserve|ManyAtOnce|CallersShare|WatchWaits' ./repo

served: ## all stories of the command once more, with a daemon in each repository
	AERGO_SOAK=1s go test -count=1 -timeout 1h -run 'TestScriptsServed' ./internal/cli

processes: ## the stories and guides with a new process for each command; the usual run has one worker for a story's short commands
	AERGO_PROCESSES=1 go test -count=1 -timeout 1h -run 'TestScripts|TestDocs|TestHabits' ./internal/cli

.PHONY: matrix
OPERATIONS ?= 1
matrix: ## each operation in each deployment; OPERATIONS=merge/ selects some, and DEPLOYMENT=member one deployment
	AERGO_MATRIX=$(OPERATIONS) go test -count=1 -timeout 1h -run 'TestMatrix$(if $(DEPLOYMENT),/^$(DEPLOYMENT)$$)' ./internal/cli

# It needs soffice, and Debian's python3-xlsxwriter and python3-openpyxl.
spreadsheet: ## LibreOffice reads the workbook of an auditor's report, and the import reads workbooks of LibreOffice, XlsxWriter and openpyxl
	AERGO_SPREADSHEET=1 go test -count=1 -run 'TestLibreOffice|TestWorkbooksOfOtherPrograms' ./internal/cli/auditreport ./internal/tool/tablefile

limits: ## the stories that reach a large limit or a long timeout
	AERGO_SOAK=1s go test -count=1 -timeout 1h -run 'TestLimits|TestLargestValues' ./internal/cli ./clients

# It needs the npm package standardwebhooks, 1.4 or later, in NODE_PATH.
judges: engines languages evm ## PostgreSQL's tools, rclone, litmus, LibreOffice and Firefox read and write a ledger, OpenLDAP lets people in, nginx proxies, Varnish caches and Mosquitto carries messages; says which program is missing
	AERGO_REQUIRE_ALL_JUDGES=1 go test -count=1 -run 'TestFirefox|TestBehindNginx|TestDocs/use-the-http-api' -v ./internal/cli
	AERGO_REQUIRE_ALL_JUDGES=1 AERGO_REQUIRE_JUDGES=1 go test -count=1 -run 'TestJudges|TestQuestions' -v ./internal/server/postgres/pgwire ./internal/server/auth/sso ./internal/server/hook/stdwebhook ./internal/server/web/webdav ./internal/tool/importer

.PHONY: logins
OIDC_PROVIDER = bin/oidc-provider-9.17.0
$(OIDC_PROVIDER)/node_modules:
	npm install --silent --ignore-scripts --no-audit --no-fund --prefix $(OIDC_PROVIDER) oidc-provider@9.17.0

logins: $(OIDC_PROVIDER)/node_modules ## Chromium and aergo login at the certified oidc-provider, with and without its optional parts; needs npm
	AERGO_OIDC_PROVIDER=1 AERGO_REQUIRE_JUDGES=1 NODE_PATH=$(CURDIR)/$< go test -vet=off -count=1 -run TestLoginsAtACertifiedProvider -v ./internal/cli

# It needs Debian's python3-django, python3-psycopg2 and alembic, Gitea, and the npm packages knex and pg in NODE_PATH.
applications: ## unmodified applications run on working copies, the Go driver and the SQL port; says which program is missing
	AERGO_REQUIRE_ALL_JUDGES=1 go test -count=1 -run TestApplication -v ./internal/cli ./internal/server/postgres/pgwire ./internal/server/postgres/pgcatalog
	go -C examples/orm test -count=1 ./...

outside: ## fetches the last commit from a Git URL; the installed command plays the README, and a module of its own runs examples/van
	packaging/outside.sh

regression: ## the tests of others, on the SQL port and on PostgreSQL 15: make regression POSTGRESQL_TESTS=src/test/regress/sql DJANGO_SOURCE=DIR
	@[ -n '$(POSTGRESQL_TESTS)$(DJANGO_SOURCE)' ] || { echo 'Name POSTGRESQL_TESTS, DJANGO_SOURCE or both.'; exit 1; }
	AERGO_REQUIRE_JUDGES=1 POSTGRESQL_TESTS=$(abspath $(POSTGRESQL_TESTS)) DJANGO_SOURCE=$(abspath $(DJANGO_SOURCE)) go test -count=1 -run 'TestRegressionFiles|TestDjangosOwnTests' -v ./internal/server/postgres/pgwire

languages: starlark modules ## the pages on functions, with Go, npm, clang and rustc; the whole WebAssembly test suite
	AERGO_REQUIRE_ALL_JUDGES=1 AERGO_REQUIRE_JUDGES=1 go test -count=1 -run 'TestDocs/write-functions' -v ./internal/cli
	AERGO_SOAK=1s go test -count=1 -run 'TestSpecification|TestGolden' -v ./internal/engine/wasm ./internal/engine/function

# Every byte of these modules decides gas, so the version of Go is fixed. UPDATE=1 embeds other modules: that makes a new engine.
FUNCTION = internal/engine/function
BUILD_STARLARK = GOTOOLCHAIN=go1.26.8 GOOS=wasip1 GOARCH=wasm GOWASM= GOEXPERIMENT= GOFLAGS= \
  go build -buildmode=c-shared -trimpath -buildvcs=false -ldflags='-s -w -buildid='
starlark: ## builds the interpreters of scripts from their source, and compares them with the embedded ones
	cd $(FUNCTION)/starlark && $(BUILD_STARLARK) -mod=readonly -o $(CURDIR)/bin/starlark.wasm
	work=$$(mktemp -d) && trap 'rm -r "$$work"' EXIT && cp -R $(FUNCTION)/starlark/. "$$work" && cd "$$work" && go mod vendor && \
	  cp dialect2/characters.go vendor/go.starlark.net/starlark && patch -p1 < dialect2/characters.patch && \
	  $(BUILD_STARLARK) -mod=vendor -o $(CURDIR)/bin/starlark2.wasm
	for m in starlark.wasm starlark2.wasm; do \
	  $(if $(UPDATE),gzip -9n < bin/$$m > $(FUNCTION)/$$m.gz &&) gzip -dc $(FUNCTION)/$$m.gz | cmp - bin/$$m && \
	  grep "$$(sha256sum < bin/$$m | cut -c1-64)" $(FUNCTION)/script.go || exit 1; \
	done

modules: ## assembles the modules of the tests with wabt, and compares them; UPDATE=1 writes them
	for f in internal/engine/wasm/testdata/hostile internal/engine/function/testdata/sample; do \
	  wat2wasm $$f.wat -o $(if $(UPDATE),$$f.wasm,/dev/stdout | cmp - $$f.wasm) || exit 1; \
	done

# ETHEREUM_TESTS names the folder GeneralStateTests of github.com/ethereum/tests. Without it those tests are skipped.
evm: ## installs the EVM module, and runs OpenZeppelin's tokens, hostile contracts and Ethereum's state tests on it; needs npm
	go -C evm run ./install
	go -C evm test ./...
	cd evm/solidity && npm install --silent --no-package-lock && npx solcjs --standard-json --base-path . --include-path node_modules <input.json >output.json
	AERGO_SOLIDITY=$(CURDIR)/evm/solidity/output.json go test -count=1 -p 1 -timeout 1h -run 'TestSolidity|TestDocs/run-solidity' ./internal/engine/evm ./internal/cli ./internal/testing/compat
	ETHEREUM_TESTS=$(abspath $(ETHEREUM_TESTS)) go -C evm/statetest test -count=1 -timeout 2h -v

# The programs of Versity, SeaweedFS and Ceph. The usual tests take MinIO.
ENGINES ?= versitygw weed radosgw
engines: ## ledgers on other S3 engines, behind a proxy that spoils requests
	for e in $(ENGINES); do \
	  AERGO_ENGINE=$$e go test -count=1 -p 1 -timeout 1h -run '(S3|NoVersionIsLeft|TestRemote|ShareAStore)$$/s3' ./objectstore/... ./repo ./internal/server/host/tenant || exit 1; \
	done

# See docs/reference/compatibility.md. The package is found by a file of its own, so it may move.
FROZEN = ./$(dir $(shell find internal -name frozen_test.go))
FIRST_RELEASE = 8e4403e7
LATER_RELEASES = 7b43f767 3e22f973 634e2403
COMMITS ?= $(HOME)/.cache/aergo/commits
LATEST_RELEASE = $(COMMITS)/$(lastword $(LATER_RELEASES))

# The source of a commit with its program, which is built with the Go that its release script names. This needs the Git history.
$(COMMITS)/%/bin/aergo:
	git cat-file -e '$*^{commit}' || { echo 'This clone lacks commit $*. Get the history: git fetch --unshallow'; exit 1; }
	rm -rf $(COMMITS)/$* && mkdir -p $(COMMITS)/$* && git archive $* | tar -x -C $(COMMITS)/$*
	cd $(COMMITS)/$* && env "$$(grep -o 'GOTOOLCHAIN=go[0-9.]*' packaging/release.sh)" go build -o bin/aergo ./cmd/aergo

released: $(patsubst %,$(COMMITS)/%/bin/aergo,3e22f973 $(FIRST_RELEASE) $(LATER_RELEASES)) ## continues the hosts, open merges and waiting work of each release; makes a ledger of release 1.2 the team's
	AERGO_FIRST_RELEASE=$(COMMITS)/$(FIRST_RELEASE) AERGO_LATER_RELEASES='$(LATER_RELEASES:%=$(COMMITS)/%)' \
	  go test -count=1 -run 'Test(Hosts|OpenMerges|WaitingWork)OfEveryRelease' -v $(FROZEN)
	ln -sf aergo $<-1.2
	PATH='$(<D)':"$$PATH" go test -count=1 -v -run TestScripts/team_upgrade ./internal/cli

# It only adds files. The line of a new golden vector goes to the end of testdata/SHA256SUMS by hand.
freeze: ## records the folders of a new release: make freeze RELEASE=1.1 COMMIT=HASH
	@[ -n '$(RELEASE)' ] && [ -n '$(COMMIT)' ] || { echo 'Name the new release and its commit: make freeze RELEASE=1.1 COMMIT=HASH'; exit 1; }
	@! grep -qF '  testdata/releases/$(RELEASE)/' testdata/SHA256SUMS || { echo 'Release $(RELEASE) is recorded, and what is released does not change.'; exit 1; }
	c=$$(git rev-parse --verify '$(COMMIT)^{commit}') && $(MAKE) $(COMMITS)/$$c/bin/aergo && \
	  AERGO_FREEZE=$(COMMITS)/$$c AERGO_RELEASE='$(RELEASE)' go test -count=1 -run TestRecordRelease $(FROZEN)
	go test -count=1 $(FROZEN)

OTHER_SQLITE ?= v1.60.1
other-sqlite: ## builds the command with another SQLite, which must make the same blocks, and upgrade the ledgers of all releases; the first build takes minutes
	mkdir -p bin && cp go.mod bin/other-sqlite.mod && cp go.sum bin/other-sqlite.sum
	go mod edit -replace modernc.org/sqlite=modernc.org/sqlite@$(OTHER_SQLITE) bin/other-sqlite.mod
	go build -mod=mod -modfile bin/other-sqlite.mod -o bin/aergo-other-sqlite ./cmd/aergo
	AERGO_OTHER_SQLITE=$(CURDIR)/bin/aergo-other-sqlite go test -count=1 -timeout 1h -run TestAnotherSQLite -v $(FROZEN)
	go test -mod=mod -modfile bin/other-sqlite.mod -count=1 -v ./internal/testing/corpus

VULNDB ?= https://vuln.go.dev
vulnerabilities: ## known vulnerabilities in the Go code that the programs call; VULNDB=file:///DIR reads a copy of the database
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 -db $(VULNDB) ./cmd/...

KILLS ?= 1000
kills: $(LATEST_RELEASE)/bin/aergo ## a server is killed under transfers and a job queue, for SOAK; imports of 300,000 rows are killed; the machine that writes to an S3 engine is killed and replaced, KILLS times
	AERGO_SOAK=$(SOAK) AERGO_LATER_RELEASES=$(LATEST_RELEASE) go test -count=1 -timeout 6h -run 'TestTransfersAndJobs' -v ./internal/cli
	AERGO_SOAK=$(SOAK) go test -count=1 -timeout 6h -run 'TestKilledImports' -v ./internal/cli
	AERGO_KILLS=$(KILLS) go test -count=1 -timeout 6h -run 'TestKilledMachinesAreReplaced' -v ./repo

# It needs minio, nginx, slapd, prometheus, promtool and openssl, and root on Linux, to mount a small tmpfs.
restore-drill: build ## restores an older backup of a host under clients that went on working, and prints the commands and the lost writes
	AERGO=bin/aergo bash internal/testing/drill/restore.sh

drill: restore-drill ## also: four validators under load meet the failures of the runbook, and promtool fires each alert; some minutes
	AERGO_REQUIRE_JUDGES=1 AERGO_DRILL=$(CURDIR)/bin/aergo go test -count=1 -timeout 30m -v ./internal/testing/drill

.PHONY: overload
OVERLOAD ?= 1m
overload: build ## one owner overloads a host that has 1 GB, for OVERLOAD; prints the p99 of another owner's calls; Linux
	AERGO_OVERLOAD=$(CURDIR)/bin/aergo AERGO_OVERLOAD_TIME=$(OVERLOAD) go test -count=1 -timeout 1h -v ./internal/testing/overload

# Go shrinks each new input for a minute unless told otherwise, and that minute
# counts as fuzzing.
FUZZTIME ?= 10s
fuzz: ## every decoder, FUZZTIME each
	@grep -ro --include='*_test.go' '^func Fuzz[A-Za-z0-9]*' . | sort | while IFS=: read -r file func; do \
	  p=$$(dirname $$file); f=$${func#func }; echo "$$p $$f"; \
	  go -C $$p test -vet=off -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1x </dev/null || exit 1; \
	done

SOAK ?= 2m
WORLDS ?= 100000
soak torture weeks merges devices organisations expressions kills services directory-worlds: export AERGO_SEEDS ?= fresh
soak: race ## the race detector, and all tests with fresh seeds; then random histories and contracts, for SOAK each
	go test -count=1 -timeout 1h ./...
	AERGO_SOAK=$(SOAK) go test -count=1 -timeout 6h -run 'FilesLikeFolders|SameBlocks|RandomMerges|RandomCells|BruteMerges|BerkaBranches|TakenBackLater|TakeOversS' ./repo
	AERGO_SOAK=$(SOAK) AERGO_WORLDS=$(WORLDS) go test -count=1 -timeout 6h -run 'Worlds|Stories|Planted' ./internal/bft/simplex
	AERGO_SOAK=$(SOAK) go test -count=1 -timeout 6h -run 'RandomContracts' ./sqlcontract
	AERGO_SOAK=$(SOAK) go test -count=1 -timeout 6h -run 'SameAsSQLite' ./internal/server/sqlsession
	AERGO_SOAK=$(SOAK) go test -count=1 -timeout 6h -run 'RandomModules' ./internal/engine/wasm

WEEKS ?= 10000
weeks: ## WEEKS random weeks of a team, which SQLite judges; about a second each
	AERGO_WEEKS=$(WEEKS) go test -count=1 -timeout 0 -run TestATeamsWeek ./repo

.PHONY: merges
HISTORIES ?= 5000
merges: $(LATEST_RELEASE)/bin/aergo ## HISTORIES random histories of edits and merges in a folder, as many of a tracked file and of related tables, and a fifth as many each through a server and a host; nobody's work may get lost
	AERGO_HISTORIES=$(HISTORIES) AERGO_LATER_RELEASES=$(LATEST_RELEASE) go test -count=1 -timeout 0 -v ./internal/testing/mergeoracle

.PHONY: devices
RUNS ?= 300
devices: ## RUNS runs in which five devices and an office write and sync at the same time, go offline and are killed; no write may get lost
	AERGO_RUNS=$(RUNS) go test -count=1 -timeout 0 -v ./internal/testing/devices

.PHONY: organisations
LIVES ?= 200
organisations: ## LIVES random histories of an organisation on a host, against a table of who may do what; about 20 seconds each
	AERGO_LIVES=$(LIVES) go test -count=1 -timeout 0 -v -run TestAnOrganisationsLife ./internal/cli

.PHONY: peer-stories
STORIES ?= 30
peer-stories: ## STORIES random stories of twelve real servers with stops and a partition; about a minute each
	AERGO_SEEDS=fresh go test -count=$(STORIES) -timeout 0 -v -run TestTwelvePeers ./internal/cli

.PHONY: directory-worlds
directory-worlds: ## the directory's validators in WORLDS simulated networks
	AERGO_WORLDS=$(WORLDS) go test -count=1 -timeout 1h -v -run TestWorlds ./internal/bft/directory

# See docs/explanation/reliability.md. The pattern leaves the results and the counts on the screen.
TORTURE = Torture|Killed|Kills|Power|Crash|Damage|Disk|MakeRoom|Clock|TimesThatJump|Partition|IsCut|CopiesSettle|Storm|TestWorlds|Chaos
torture: ## kills, power cuts, bad disks, bit rot, wrong clocks, limits and partitions, for SOAK each; all output is in bin/torture.log
	@mkdir -p bin
	AERGO_SOAK=$(SOAK) go test -count=1 -p 1 -timeout 0 -v -run '$(TORTURE)' ./keys ./objectstore ./files ./dd ./sync ./repo \
	  ./internal/bft/simplex ./internal/server/peers/gossip ./internal/server/hook ./internal/server/web/httpapi ./internal/server/web/gitbridge ./internal/cli 2>&1 | tee bin/torture.log | grep --text --line-buffered -E '^(--- |ok|FAIL|panic)|counted:'
	@! grep -q '^FAIL' bin/torture.log

sabotage: ## breaks each promise of that page on purpose, and wants its tests to fail; also plants faults in sync and in the planner of merges
	AERGO_SABOTAGE=1 go test -count=1 -timeout 0 -v -run TestSabotage ./internal/testing/archtest
	AERGO_SOAK=1s go test -count=1 -timeout 0 -v -run TestPlantedBugs ./sync ./merge

.PHONY: gas
gas: ## measures the time that a unit of gas buys, for each kind of statement
	AERGO_GASFIT=3000000 go test -count=1 -timeout 0 -v -run TestGasFit ./sqlcontract

services: ## 20 hooks on two hosts that fail, for SOAK (1h has the end of summer time); ten nodes with 1,000 ledgers
	AERGO_SOAK=$(SOAK) go test -count=1 -timeout 6h -run 'TestHookOnTwoHosts|TestHorde' -v ./internal/cli ./internal/server/host/horde

corpus: ## every record of SQLite's own test corpus: some minutes; SLT_DIR=… for another
	AERGO_SOAK=1s go test -count=1 -timeout 6h -run 'SQLLogic' -v ./sqlcontract

EXPRESSIONS ?= 100000
expressions: ## PostgreSQL 15 judges EXPRESSIONS random expressions over the types of dialect 2
	AERGO_REQUIRE_ALL_JUDGES=1 AERGO_EXPRESSIONS=$(EXPRESSIONS) go test -count=1 -timeout 1h -run 'SameAsPostgreSQL|GeneratedStatements' -v ./internal/engine/sqlvalue ./internal/engine/pgvalue ./sqlcontract ./internal/server/postgres/pgwire

CROSS = -count=1 -run 'Vectors|Golden' ./internal/base/wire ./internal/base/prolly ./internal/base/sign ./internal/engine/wasm ./internal/engine/function ./internal/engine/sqlvalue ./dd ./sqlcontract ./repo ./internal/testing/corpus ./internal/server/web/gitbridge ./internal/tool/bridge $(FROZEN)
cross: ## golden vectors on other processors, a big-endian one too; needs qemu-user, takes some minutes
	GOOS=linux GOARCH=s390x go test -exec qemu-s390x $(CROSS)
	GOOS=linux GOARCH=arm64 go test -exec qemu-aarch64 $(CROSS)
	GOOS=linux GOARCH=arm64 AERGO_SOAK=1s go test -exec qemu-aarch64 -count=1 -timeout 1h -run 'Golden|Specification' ./internal/engine/function ./internal/engine/wasm

bench: ## figures, with ratios against named alternatives of the same run
	go run ./bench

.PHONY: results
results: $(COMMITS)/3e22f973/bin/aergo ## measures bench/RESULTS.md again, in about an hour on a quiet machine; run make evm first, and let DOLT name that program
	AERGO_OTHER=$< bench/results.sh

scale: ## new cost tables for aergo-sim, and the real run that checks them; Linux, some minutes
	AERGO_TABLES=internal/tool/sim/tables.json go run ./bench costs scale 10000

# packaging/README.md has the steps of a release.
release: ## archives, Debian packages, OCI images, client libraries, SBOMs and signed checksums in dist/: make release VERSION=1.0.0 KEY=FILE
	packaging/release.sh

newcomer: ## installs dist/ on two bare Debian machines, plays the README and the tutorials, serves and clones; as root, some minutes
	packaging/newcomer.sh

container: ## serves from the OCI image in dist/, as its user; as root, with skopeo and umoci
	packaging/container.sh

abroad: ## the tutorial on contracts, a server and clones with the programs in dist/ for Windows and arm64; needs Wine 10 and qemu-user
	packaging/abroad.sh

ci: ## all tests, the linters and the type checkers; .ci/setup installs what they need
	bash .ci/run
