package compat_test

import (
	"cmp"
	"encoding/json"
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

// TestAnotherSQLite uses the ledgers of the releases with a build that has another SQLite. make other-sqlite gives it a real one. Otherwise only the
// source id and the digits of a REAL differ.
func TestAnotherSQLite(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	program := cmp.Or(os.Getenv("AERGO_OTHER_SQLITE"), must(os.Executable()))
	t.Run("folders", func(t *testing.T) { upgradeReleasedFolders(t, program) })
	t.Run("samples", func(t *testing.T) { cloneSamples(unpack(t), program) })
	t.Run("plans", func(t *testing.T) { shareTown(unpackEngine1(t), program) })
}

// cloneSamples executes the blocks of release 1.0, among them the deploy of a script.
func cloneSamples(s shell, program string) {
	other := s.with(program)
	other.ok("clone shop.bundle copy --verify full", "gas of", "not recomputed")
	other.ok("-C copy "+items, stock)
	other.ok("-C copy verify --full", "gas was not recomputed")
}

// shareTown lets both builds use a contract whose gas on engine 1 depends on query plans.
func shareTown(s shell, program string) {
	other := s.with(program)
	other.ok("clone town.bundle copy --verify full", "gas of", "not recomputed")
	other.ok("init private --origin town")
	other.ok("-C copy query SELECT~n~FROM~library.figure~WHERE~name='lent' --format csv", "n\n1\n")
	other.ok("-C copy show " + s.field("-C town log -n 1", "transaction") + " --trace")
	for _, line := range []string{"-C copy verify --full", "-C town verify --full", "bundle verify town.bundle"} {
		other.ok(line, "was not recomputed")
	}
	var verified struct {
		OK         bool
		WithoutGas int `json:"without_gas"`
	}
	check(json.Unmarshal([]byte(other.ok("-C town verify --full --json")), &verified))
	if !verified.OK || verified.WithoutGas == 0 {
		s.Errorf("verify --full --json: %+v", verified)
	}

	// After the upgrade both builds write the ledger, and verify each other's blocks. Only the old gas is not recomputed.
	other.refuses("-C town call library.restock", "aergo migrate")
	other.ok("-C town migrate --yes")
	other.ok("-C town call library.survey")
	other.ok("-C town call library.restock --branch west")
	s.ok("-C town call library.restock")
	if out := s.ok("-C town verify --full"); strings.Contains(out, "not recomputed") {
		s.Errorf("the SQLite of engine 1 has not recomputed all gas:\n%s", out)
	}
	other.ok("-C town verify --full", "gas was not recomputed")

	// A merge first executes the old blocks that have arrived unexecuted.
	other.ok("clone town.bundle unexecuted --verify state")
	other.ok("-C unexecuted branch restore --all --yes")
	other.ok("-C unexecuted migrate --yes")
	other.refuses("-C unexecuted merge west --consistent", "1 conflict")
	other.ok("-C unexecuted resolve --theirs")
	s.ok("-C unexecuted verify --full")

	other.ok("init village")
	for i, line := range []string{"deploy ../library.sql --yes", "call library.buy", "call library.lend id=1 isbn=b1 --branch east -c", "call library.restock", "call library.survey", "merge east"} {
		[]shell{other, s}[i%2].ok("-C village " + line)
	}
	s.ok("-C village verify --full")
	other.ok("-C village verify --full")
}
