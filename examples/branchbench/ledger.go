package main

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// ledger is aergo-git. A commit is a block. The command starts the server and makes a token; all else goes over the wire.
type ledger struct {
	wire
	dir    string
	server *exec.Cmd
	work   map[string][]string // the statements that were committed on each branch
}

func newLedger(command, dir string) (*ledger, error) {
	aergo := func(line string) *exec.Cmd {
		c := exec.Command(command, strings.Fields(line)...)
		c.Dir = dir
		c.Env = append(os.Environ(), "HOME="+dir, "XDG_CONFIG_HOME="+dir) // its keys go with the folder
		return c
	}
	var told []byte
	for _, line := range []string{"init", "token new agent --call *", "grant writer --to agent --branch *"} {
		out, err := aergo(line).CombinedOutput()
		if told = append(told, out...); err != nil {
			return nil, fmt.Errorf("aergo %s: %w\n%s", line, err, out)
		}
	}
	l := &ledger{dir: dir, work: map[string][]string{}, server: aergo("serve --listen localhost:0 --sql localhost:0")}
	out, err := l.server.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := l.server.Start(); err != nil {
		return nil, err
	}
	var address []string
	for lines := bufio.NewScanner(out); address == nil && lines.Scan(); {
		address = regexp.MustCompile(`postgres://NAME@([^/]+)/`).FindStringSubmatch(lines.Text())
	}
	secret := regexp.MustCompile(`only now: (\w+)`).FindStringSubmatch(string(told))
	if address == nil || secret == nil {
		return nil, errors.Join(errors.New("aergo serve has not said where it listens"), l.Close())
	}
	l.wire = wire{"postgres://agent:" + secret[1] + "@" + address[1] + "/%s", map[string]*pgconn.PgConn{}}
	if err := l.Branch(trunk, "main"); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// call runs a verb on a branch. It fails if a merge or rebase has excluded a commit.
func (l *ledger) call(on, verb, argument string) error {
	excluded, err := l.run(on, fmt.Sprintf("CALL aergo_branch.%s('%s')", verb, argument))
	if excluded != "" {
		return fmt.Errorf("%s has left out %s", on, excluded)
	}
	return err
}

func (l *ledger) Branch(name, from string) error {
	if len(from) == 64 { // a commit
		defer l.hangUp(from)
	}
	return l.call(from, "create", name)
}

func (l *ledger) Commit(branch string, sql ...string) (string, error) {
	if _, err := l.run(branch, sql...); err != nil {
		return "", err
	}
	l.work[branch] = append(l.work[branch], sql...)
	return l.run(branch, "SELECT block FROM log() LIMIT 1")
}

func (l *ledger) Diff(from, to string) (rows int, err error) {
	tables, err := l.run(to, "SELECT table_name FROM information_schema.tables WHERE table_schema = 'public'")
	for _, table := range strings.Fields(tables) {
		keys, e := l.run(to, fmt.Sprintf("SELECT key FROM diff('public.%s', '%s', '%s')", table, from, to))
		rows, err = rows+len(slices.Collect(strings.Lines(keys))), errors.Join(err, e)
	}
	return rows, err
}

func (l *ledger) Log(revision string) ([]string, error) {
	out, err := l.run(revision, "SELECT block FROM log()")
	return strings.Split(out, "\n"), err
}

// Merge lets the source win where both branches have set a cell. The SQL port cannot answer a conflict, so the agent then repeats its work
// on the target.
func (l *ledger) Merge(into, source string) error {
	err := l.call(into, "merge", source)
	if err == nil || !strings.Contains(err.Error(), "on one branch, and") {
		return err
	}
	_, err = l.Commit(into, l.work[source]...)
	return err
}

func (l *ledger) Revert(branch, commit string) error { return l.call(branch, "revert", commit) }

func (l *ledger) Rebase(branch, onto string) error { return l.call(branch, "rebase", onto) }

func (l *ledger) Reset(branch, commit string) error { return l.call(branch, "reset", commit) }

func (l *ledger) Delete(branch string) error {
	l.hangUp(branch)
	delete(l.work, branch)
	return l.call(trunk, "delete", branch)
}

func (l *ledger) Query(revision, sql string) (string, error) { return l.run(revision, sql) }

func (l *ledger) Disk() (int64, error) { return sizeOf(l.dir) }

// sizeOf returns the bytes of all files in a folder.
func sizeOf(dir string) (size int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) { // the server has just removed it
			return nil
		}
		size += info.Size()
		return err
	})
	return size, err
}

func (l *ledger) Close() error {
	err := l.server.Process.Kill() // nobody needs the ledger any more
	_ = l.server.Wait()
	return err
}
