package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// shell runs the built command in a folder, with its own folder for keys.
type shell struct {
	bin, dir string
	env      []string
}

func (s shell) run(args ...string) string {
	cmd := exec.Command(s.bin, args...)
	cmd.Dir, cmd.Env = s.dir, s.env
	out, err := cmd.CombinedOutput()
	if err != nil {
		check(fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, out))
	}
	return string(out)
}

func newShell(b *bench, bin string) shell {
	dir := b.fresh()
	s := shell{bin: bin, dir: dir, env: append(os.Environ(), "AERGO_KEYS="+filepath.Join(dir, "keys"), "HOME="+dir)}
	check(os.WriteFile(filepath.Join(dir, "money.sql"), []byte(transferSource), 0o600))
	return s
}

// build builds the command as for a release.
func build(b *bench) string { return buildProgram(b, "cmd/aergo-git") }

func buildProgram(b *bench, folder string) string {
	bin := filepath.Join(b.dir, filepath.Base(folder))
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", bin, "github.com/aergo-git/aergo-git/"+folder)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		check(fmt.Errorf("building the command: %w\n%s", err, out))
	}
	return bin
}

// commands measures the command as a process: start-up, one call, the first row and the first
// merge in a new repository. git does the same work for comparison.
func commands(b *bench) {
	bin := build(b)
	if info, err := os.Stat(bin); err == nil {
		figure("size of the command, stripped", fmt.Sprintf("%.1f MB", float64(info.Size())/1e6), "")
	}
	s := newShell(b, bin)
	start := repeat(15, func() { s.run("version") })
	git := shell{bin: "git", dir: s.dir, env: s.env}
	figure("start-up (version)", start.Round(time.Millisecond), beside("git version", "git", 15, func() { git.run("version") }))

	row := repeat(5, func() {
		s := newShell(b, bin)
		steps(s, "init .", "deploy money.sql --yes", "call money.fill from=0 n=10 balance=100")
	})
	figure("from nothing to the first row, 3 commands", row.Round(time.Millisecond), beside("git, 5 commands", "git", 5, func() {
		steps(newShell(b, "git"), "init -q", "config user.email a@b", "config user.name a", "add money.sql", "commit -qm one")
	}))

	merge := repeat(5, func() {
		s := newShell(b, bin)
		steps(s, "init .", "deploy money.sql --yes", "call money.fill from=0 n=10 balance=100",
			"call money.transfer from=0 to=1 n=60 --branch eu -c", "merge eu --no-ff")
	})
	figure("from nothing to the first merge, 5 commands", merge.Round(time.Millisecond), "")

	steps(s, "init .", "deploy money.sql --yes", "call money.fill from=0 n=10000 balance=1000")
	call := repeat(15, func() { s.run("call", "money.transfer", "from=1", "to=2", "n=1") })
	figure("call as a process, through aergo serve", served(s, func() { s.run("call", "money.transfer", "from=1", "to=2", "n=1") }), "the first one; the next ones are in brackets")
	query := repeat(15, func() { s.run("query", "SELECT sum(balance) FROM money.account") })
	figure("call as a process, 10k rows", call.Round(time.Millisecond), "")
	figure("query as a process, sum over 10k rows", query.Round(time.Millisecond), "")
	branch := repeat(15, func() { s.run("branch", fmt.Sprintf("b%d", time.Now().UnixNano())) })
	figure("new branch as a process", branch.Round(time.Millisecond), "")
}

func steps(s shell, lines ...string) {
	for _, l := range lines {
		s.run(strings.Fields(l)...)
	}
}

// served measures a command while a server has the ledger open: the first time, and the next ones.
func served(s shell, run func()) string {
	cmd := exec.Command(s.bin, "serve", "--listen", "off")
	cmd.Dir, cmd.Env = s.dir, s.env
	out := must(cmd.StdoutPipe())
	check(cmd.Start())
	defer func() { _ = cmd.Process.Signal(os.Interrupt); _ = cmd.Wait() }()
	_, err := bufio.NewReader(out).ReadString('\n') // wait for the server's first line
	check(err)
	first, next := repeat(1, run), repeat(15, run)
	return fmt.Sprintf("%v (%v)", first.Round(time.Millisecond), next.Round(time.Millisecond))
}

// writeOrders writes a CSV file whose rows are the same in every run.
func writeOrders(path string, rows int) {
	f := must(os.Create(path))
	w := bufio.NewWriter(f)
	fmt.Fprintln(w, "id,customer,day,amount")
	seed := uint64(1)
	for i := range rows {
		seed = seed*6364136223846793005 + 1442695040888963407
		x := seed >> 20
		fmt.Fprintf(w, "%d,customer %05d,2026-%02d-%02d,%d.%02d\n", i+1, x%50000, x%12+1, x%28+1, x%100000, x%100)
	}
	check(errors.Join(w.Flush(), f.Close()))
}
