package compat_test

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// unpackEngine1 returns a shell in a copy of ledgers that release 1.3 has written on engine 1:
//
//	office  has an open merge of side with one of two conflicts resolved, and the unmerged branch later. bob owns its contract bobs.
//	van     is bob's clone of office. Two calls, an ALTER TABLE and an INSERT wait in it.
//	books   has an imported table in hundredths, a script, and a contract that uses version 1 of another one.
//	town    has the contract library.sql, whose gas depends on query plans, a price, and a call that ran out of gas.
//	host    serves acme/web, which has an open merge request.
func unpackEngine1(t *testing.T) shell {
	s := unzip(t, stored("ledgers-engine1.zip"))
	s.makePrivate()
	return s
}

// allRowsQuery returns the command that prints all tables on the current branch of a folder.
func (s shell) allRowsQuery(dir string) string {
	var queries []string
	s.inside(dir, func(l *ledger.Ledger) {
		for _, info := range must(l.Contracts("")) {
			c, _, err := l.Contract("", info.Name)
			check(err)
			for _, t := range c.Tables {
				if !t.Internal {
					queries = append(queries, fmt.Sprintf(`SELECT~'%[1]s.%[2]s',*~FROM~%[1]s."%[2]s"`, c.Name, t.Name))
				}
			}
		}
	})
	if len(queries) == 0 {
		s.Fatalf("%s has no tables to compare", dir)
	}
	return "-C " + dir + " sql -q --format csv " + strings.Join(queries, ";")
}

// sortedLines returns the output of a command in an order that no query plan decides.
func (s shell) sortedLines(line string) string {
	return strings.Join(slices.Sorted(strings.Lines(s.ok(line))), "")
}

// upgradeFolder checks that a ledger takes a write, after aergo migrate if it has engine 1. Its rows must stay those that this code reads first.
func (s shell) upgradeFolder(dir string) {
	s.Helper()
	query := s.allRowsQuery(dir)
	before := s.with("").sortedLines(query)
	wantRows := func(when string) {
		if rows := s.sortedLines(query); rows != before {
			s.Errorf("%s has, %s, the rows\n%s\ninstead of\n%s", dir, when, rows, before)
		}
	}
	wantRows("as stored")
	s.ok("-C " + dir + " branch restore --all --yes") // an unpacked folder is a copy

	if strings.Contains(s.ok("-C "+dir+" dd show"), ", engine 1") {
		s.refuses("-C "+dir+" sql --yes CREATE~TABLE~early.note~(id~INTEGER~PRIMARY~KEY)", "aergo migrate")
	} else {
		s.ok("-C " + dir + " sql --yes CREATE~TABLE~early.note~(id~INTEGER~PRIMARY~KEY)")
	}
	s.ok("-C "+dir+" migrate --yes", "The ledger has engine 3, and is the team's.")
	s.ok("-C "+dir+" migrate", "Nothing to do")
	wantRows("after migrate")

	s.ok("-C " + dir + " sql --yes CREATE~TABLE~probe.note~(id~INTEGER~PRIMARY~KEY)")
	s.ok("-C " + dir + " sql INSERT~INTO~probe.note~VALUES~(7)")
	s.ok("-C "+dir+" query SELECT~id~FROM~probe.note --format csv", "id\n7\n")
	verify := "-C " + dir + " verify --full --accept-erased"
	if dir == "mine" { // this private ledger has never fetched the files of its origin
		verify += " --accept-missing-files"
	}
	s.ok(verify)
}

// upgradeReleasedFolders runs upgradeFolder on the folders of all releases and on the samples of release 1.0. An empty program is this code.
func upgradeReleasedFolders(t *testing.T, program string) {
	archives := map[string][]string{stored("ledgers-1.0.zip"): {"shop", "club", "mine"}}
	for _, release := range releases(t) {
		archives[filepath.Join(release, "folders.zip")] = []string{"shop", "club", "mine", "copy", "mill", "ledgers/acme/shop"}
	}
	for archive, folders := range archives {
		t.Run(must(filepath.Rel(stored(""), archive)), func(t *testing.T) {
			t.Parallel()
			s := unzip(t, archive)
			s.makePrivate()
			for _, dir := range folders {
				s.with(program).upgradeFolder(dir)
			}
		})
	}
}

func TestFoldersOfEveryReleaseTakeAWrite(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	upgradeReleasedFolders(t, "")
}

func TestEngine1IsReadOnly(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpackEngine1(t)
	s.write("towns.csv", []byte("id,name\n1,Bonn\n"))
	before := s.ok("-C office branch --json")
	for _, line := range []string{
		"call shop.sell sku=tea n=1", "request call shop.sell sku=tea n=1", "deploy ../shop.sql --name second --yes", "sql UPDATE~note~SET~body='x'",
		"sql BEGIN;UPDATE~note~SET~body='x';COMMIT", "sql --yes ALTER~TABLE~town~ADD~size~INTEGER", "import ../towns.csv --as more --yes",
		"track ../towns.csv", "put ../towns.csv /towns.csv", "merge main --into later", "merge main --into later --consistent",
		"cherry-pick main --into later", "rebase later --into side", "revert later --into later", "resolve --theirs",
	} {
		s.refuses("-C office "+line, "aergo migrate")
	}
	s.refuses("-C van call shop.sell sku=tea n=1", "aergo migrate") // it would wait for ever
	if after := s.ok("-C office branch --json"); after != before {
		t.Errorf("a head has moved:\n%s\n%s", before, after)
	}

	s.ok("-C office status", "AG0449", "aergo migrate")
	s.ok("-C office sql BEGIN;SELECT~stock~FROM~item;COMMIT", "10")
	s.ok("-C office query SELECT~count(*)~FROM~log()")
	s.ok("-C office proof row shop.item tea -o ../tea.proof")
	s.ok("-C books call names.measure name=émile", "6")
	server := s.daemon("-C office serve")
	s.refuses("-C office call shop.sell sku=tea n=1", "aergo migrate")
	s.ok("clone " + server.url + "/office copy --verify full")
	s.ok("-C copy pull")

	// A private branch is a new ledger.
	s.ok("init private --origin copy")
	s.ok("-C private call shop.sell sku=tea n=1")

	s.ok("-C office migrate --yes", "engine 3") // the server runs it
	s.ok("-C copy pull --verify full")
	s.ok("-C copy dd show", "engine 3")
}

func TestMigrateKeepsAnOpenMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpackEngine1(t)
	s.refuses("migrate office", "aergo -C office migrate")
	s.refuses("-C office migrate --key bob", "AG0501")
	s.ok("-C office dd engine 2") // as after an interruption
	s.ok("-C office migrate --yes", "Moved to dialect 2: notes, shop, towns.",
		"bobs stays in dialect 1, because only its owner",
		"stats stays in dialect 1, because its deploy would be refused", "column clerk can have several values")
	s.ok("-C office contract show shop", "DIALECT 2;")
	s.ok("-C office call stats.rank")

	s.ok("-C office resolve --theirs")
	s.ok("-C office merge later")
	s.ok("-C office query SELECT~*~FROM~note~ORDER~BY~id --format csv", "1,main\n2,side\n3,c\n5,later\n")
	s.ok("-C office query SELECT~sku,stock~FROM~item~ORDER~BY~sku --format csv", "rum,5\ntea,9\n")
	s.ok("-C office verify --full")
}

func TestMigrateChangesNoResult(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpackEngine1(t)
	var done struct {
		Engine  int
		Moved   []string
		Staying []struct{ Contract, Reason string }
	}
	check(json.Unmarshal([]byte(s.ok("-C books migrate --yes --json")), &done))
	if done.Engine != 3 || !slices.Equal(done.Moved, []string{"cost", "desk"}) || len(done.Staying) != 2 {
		t.Fatalf("%+v", done)
	}
	if names, rates := done.Staying[0], done.Staying[1]; !strings.Contains(names.Reason, "characters") || !strings.Contains(rates.Reason, "desk uses exactly version 1") {
		t.Errorf("%+v", done.Staying)
	}

	s.ok("-C books call names.measure name=émile", "6")
	s.ok("-C books call desk.quote id=1")
	s.write("feb.csv", []byte("id,amount,day\n2,9,2026-02-02\n"))
	s.ok("-C books import ../feb.csv --as cost --yes")
	s.ok("-C books query SELECT~sum(amount)~FROM~cost.jan --format csv", "2150")
}

func TestMigrateWaitsForOtherAdmins(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpackEngine1(t)
	s.ok("-C office identity add ann ann")
	s.ok("-C office grant admin --to ann")
	s.ok("-C office dd threshold 2")

	for range 2 { // an engine follows only the one before it
		s.refuses("-C office migrate --yes", "other admins must sign")
		request := s.field("-C office request", "id")
		s.ok("-C office request sign --yes --key ann " + request)
		s.ok("-C office submit " + request)
	}
	s.ok("-C office migrate --yes", "Moved to dialect 2", "engine 3")
	s.ok("-C office call shop.sell sku=tea n=1")
}

func TestMigrateInTheCloneOfAServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpackEngine1(t)
	s.ok("-C office identity add ann ann")
	s.ok("-C office grant writer --to ann")
	s.ok("-C office grant admin --to ann")
	server := s.daemon("-C office serve")
	s.ok("clone --key ann " + server.url + "/office anns")

	s.ok("-C anns migrate --yes", "Moved to dialect 2: towns.", "next push")
	s.ok("-C anns push")
	s.ok("-C office contract show towns", "DIALECT 2;")
}

func TestMigrateOnAHost(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpackEngine1(t)
	host := s.daemon("serve --root host")
	for _, clone := range []string{"first", "second"} {
		s.ok("clone " + host.url + "/acme/web " + clone)
	}
	s.ok("-C first request list", "More")
	s.refuses("-C first sql INSERT~INTO~note~VALUES~(3)", "aergo migrate")
	s.refuses("-C first request merge 1", "aergo migrate")

	s.ok("-C first migrate --yes", "Moved to dialect 2: db.")
	s.ok("-C second migrate", "Nothing to do")
	s.ok("-C second sql INSERT~INTO~note~VALUES~(3)")
	s.ok("-C second request merge 1", "is merged")
	s.ok("clone " + host.url + "/acme/web third --verify full")
	s.ok("-C third query SELECT~id~FROM~note~ORDER~BY~id --format csv", "1\n2\n3\n")
}

// TestUpgradeFromGo plays on the day of the archive, because the writes that wait in the van expire.
func TestUpgradeFromGo(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s, ctx := unpackEngine1(t), t.Context()
	made, start := must(time.Parse(time.RFC3339, string(s.read("made")))), time.Now()
	clock := repo.Options{Now: func() time.Time { return made.Add(time.Since(start)) }}

	office := must(aergo.Open(ctx, s.path("office"), aergo.Options{Key: owner, Repo: clock}))
	defer func() { check(office.Close()) }()
	server := httptest.NewServer(office.Handler())
	defer server.Close()
	van := must(aergo.Open(ctx, s.path("van"), aergo.Options{Key: ledgertest.Key("bob"), Remote: server.URL + "/office", Repo: clock}))
	defer func() { check(van.Close()) }()

	_, err := office.SQL().Exec("UPDATE notes.note SET body = 'x'")
	if !fault.Is(err, fault.NeedsEngine2) || !strings.Contains(aergo.Hint(err), "DB.Upgrade") {
		t.Errorf("a write before the upgrade: %v; %s", err, aergo.Hint(err))
	}
	if _, err := van.Sync(ctx); !fault.Is(err, fault.NeedsEngine2) {
		t.Errorf("a sync before the upgrade, which must leave the writes waiting: %v", err)
	}

	done := must(office.Upgrade(ctx))
	if !slices.Equal(done.Moved, []string{"notes", "shop", "towns"}) || !strings.Contains(done.Staying["bobs"], "owner") {
		t.Errorf("%+v", done)
	}
	if again := must(office.Upgrade(ctx)); len(again.Moved) > 0 {
		t.Errorf("the second upgrade: %+v", again)
	}
	// The program starts as before, with its source of dialect 1.
	check(office.Migrate(ctx, fstest.MapFS{"shop.sql": {Data: must(os.ReadFile(s.path("shop.sql")))}}))

	must(van.Sync(ctx))
	if bobs := must(van.Upgrade(ctx)); !slices.Equal(bobs.Moved, []string{"bobs"}) {
		t.Errorf("bob's upgrade: %+v", bobs)
	}
	var stock, seen int
	var body string
	const arrived = "SELECT stock, (SELECT body FROM notes.note WHERE id = 3), (SELECT seen FROM bobs.diary) FROM shop.item"
	check(office.SQL().QueryRow(arrived).Scan(&stock, &body, &seen))
	if stock != 8 || body != "van" || seen != 1 {
		t.Errorf("the writes of the van have not all arrived: stock %d, note %q, seen %d", stock, body, seen)
	}
}
