package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// killedImports is the number of moments at which an import is killed. They are spread over the time that a whole one takes.
const killedImports = 10

// TestKilledImports kills imports of 10,000 rows. With AERGO_SOAK they have 300,000, and the wide ones need a side branch to reach a host.
func TestKilledImports(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	isLong := os.Getenv("AERGO_SOAK") != ""
	rows := 10_000
	if isLong {
		rows = 300_000
	}

	t.Run("folder", func(t *testing.T) {
		m := &team{T: t, dir: t.TempDir()}
		m.runs("ann", "init", "shop")
		m.killsImports(rows, 20)
	})
	onHost := func(width int) func(*testing.T) {
		return func(t *testing.T) {
			m, first := newTeam(t)
			m.runs("ann", "join", first, "--name", "ann")
			m.runs("ann", "init", "shop")
			m.runs("ann/shop", "publish", m.host+"/ann/shop")
			m.killsImports(rows, width, "--server", m.host+"/ann/shop")
		}
	}
	t.Run("host", onHost(20))
	if isLong {
		t.Run("side branch", onHost(70))
	}
}

// killsImports imports a file into a new contract again and again, and counts its rows with the flags of a query.
func (m *team) killsImports(rows, width int, flags ...string) {
	file := filepath.Join(m.dir, "rows.csv")
	text := bytes.NewBufferString("id,note\n")
	for id := range rows {
		fmt.Fprintf(text, "%d,n%0*d\n", id+1, width, id)
	}
	if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
		m.Fatal(err)
	}
	arguments := func(contract string) []string { return []string{"import", file, "--as", contract, "--yes"} }

	began := time.Now()
	m.runs("ann/shop", arguments("first")...)
	whole := time.Since(began)
	if !m.hasAllRows("first", rows, flags) {
		m.Fatal("an import that was not killed has left nothing")
	}

	complete := 0
	for moment := 1; moment <= killedImports; moment++ {
		contract := fmt.Sprint("killed", moment)
		m.kills(whole*time.Duration(moment)/killedImports, arguments(contract))
		if m.hasAllRows(contract, rows, flags) {
			complete++
		}
	}
	m.Logf("an import takes %v; %d of %d killed ones were complete, and the others left nothing", whole, complete, killedImports)

	m.runs("ann/shop", arguments("killed1")...)
	if !m.hasAllRows("killed1", rows, flags) {
		m.Error("a repeated import has left nothing")
	}
}

func (m *team) kills(after time.Duration, arguments []string) {
	cmd := m.command("ann/shop", arguments...)
	if err := cmd.Start(); err != nil {
		m.Fatal(err)
	}
	killer := time.AfterFunc(after, func() { _ = cmd.Process.Kill() }) // it fails only if the import has just ended
	defer killer.Stop()
	if err := cmd.Wait(); err != nil && cmd.ProcessState.Exited() {
		m.Fatalf("aergo %v has failed by itself: %v", arguments, err)
	}
}

// hasAllRows reports whether a contract has all rows. It fails the test unless the contract has them, or does not exist.
func (m *team) hasAllRows(contract string, rows int, flags []string) bool {
	m.Helper()
	query := append([]string{"query", "SELECT count(*) FROM " + contract + ".rows", "--format", "csv", "-q"}, flags...)
	out, err := m.command("ann/shop", query...).CombinedOutput()
	if err != nil && strings.Contains(string(out), "there is no contract") {
		return false
	}
	if lines := strings.Fields(string(out)); err != nil || len(lines) != 2 || lines[1] != fmt.Sprint(rows) {
		m.Fatalf("%s has neither all rows nor none: %v\n%s", contract, err, out)
	}
	return true
}
