package compat_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// asProgram is set for every program that a shell starts. It makes the test binary act as a build with another SQLite.
const asProgram = "AERGO_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		sqlite.Source = "2031-01-01 00:00:00 " + strings.Repeat("0", 64)
		printShortFloats()
		cli.Main()
	}
	os.Exit(m.Run())
}

// refuses runs a line that must fail with an error code, and must accuse nobody.
func (s shell) refuses(line, code string) {
	s.Helper()
	if status, out := s.run(line); status == 0 || !strings.Contains(out, code) || accuses.MatchString(out) {
		s.Errorf("aergo %s: want %s and no accusation, got status %d\n%s", line, code, status, out)
	}
}

var accuses = regexp.MustCompile(`(?i)AG060\d|not valid|invalid|damaged|forged|trust|proves nothing`)

// TestAnotherSQLite uses a ledger with a build that has another SQLite. make other-sqlite gives it a real one. Otherwise only the
// source id and the digits of a REAL differ.
func TestAnotherSQLite(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newShell(t)
	other := s.with(must(os.Executable()))
	if real := os.Getenv("AERGO_OTHER_SQLITE"); real != "" {
		other = s.with(real)
	}
	s.write("library.sql", must(os.ReadFile("testdata/plans.sql")))
	s.write("towns.csv", []byte("id,name\n1,Bonn\n"))
	for line := range strings.Lines(`init town --engine 1
		-C town deploy ../library.sql --yes
		-C town call library.buy
		-C town call library.lend id=1 isbn=b1 --branch east -c
		-C town call library.survey --branch east
		-C town call library.restock
		-C town merge east
		-C town call library.lend id=2 isbn=b2 --branch west -c
		contract new coin --supply 1000
		-C town deploy ../coin.sql --yes
		-C town branch price main 0.001 --coin coin
		-C town call library.restock
		-C town request call library.restock -o ../restock.request`) {
		s.ok(line)
	}
	s.refuses("-C town call library.survey --gas 200", "AG0420") // its block records that it ran out of gas
	s.ok("-C town call library.survey")
	survey := s.field("-C town log -n 1", "transaction")
	s.ok("-C town bundle create ../town.bundle")

	before := s.ok("-C town branch --json")
	other.ok("version", "AG0940")
	other.ok("-C town dd show", "AG0940")
	other.ok("-C town status", "AG0940")
	other.refuses("init village --engine 1", "AG0940")
	for _, line := range []string{
		"call library.restock", "deploy ../library.sql --name second --yes", "sql UPDATE~library.book~SET~copies=9", "import ../towns.csv --yes",
		"merge west", "merge west --consistent", "cherry-pick west", "revert main", "submit ../restock.request", "put ../towns.csv /towns.csv",
	} {
		other.refuses("-C town "+line, "AG0940")
	}
	server := other.daemon("-C town serve")
	other.refuses("-C town call library.restock", "AG0940")
	s.ok("clone " + server.url + "/town honest --verify full")
	server.stop()
	if after := s.ok("-C town branch --json"); after != before {
		t.Errorf("a head has moved:\n%s\n%s", before, after)
	}

	other.ok("clone town.bundle copy --verify full", "gas of", "not recomputed")
	other.ok("init private --origin town")
	other.ok("-C copy query SELECT~n~FROM~library.figure~WHERE~name='lent' --format csv", "n\n1\n")
	other.ok("-C copy show " + survey + " --trace")
	other.ok("-C copy verify")
	for _, line := range []string{"-C copy verify --full", "-C town verify --full", "bundle verify town.bundle"} {
		other.refuses(line, "has not recomputed gas")
	}
	s.ok("-C town submit ../restock.request") // the other build has not refused it for good
	server = s.daemon("-C town serve")
	other.ok("-C copy pull "+server.url+"/town --verify full", "not recomputed")
	server.stop()
	s.ok("-C copy verify --full")

	// After the upgrade both builds write the ledger, and verify each other's blocks. Only the old gas is not recomputed.
	other.ok("-C town dd engine 2")
	other.ok("-C town call library.survey")
	other.ok("-C town call library.restock --branch west")
	s.ok("-C town call library.restock")
	s.ok("-C town verify --full")
	other.refuses("-C town verify --full", "has not recomputed gas")

	other.ok("init village")
	for i, line := range []string{"deploy ../library.sql --yes", "call library.buy", "call library.lend id=1 isbn=b1 --branch east -c", "call library.restock", "call library.survey", "merge east"} {
		[]shell{other, s}[i%2].ok("-C village " + line)
	}
	s.ok("-C village verify --full")
	other.ok("-C village verify --full")
}
