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
	schema map[string][]string // what changed the schema on a branch since it began
	again  int                 // how often a branch had to begin again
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
	l := &ledger{dir: dir, server: aergo("serve --listen localhost:0 --sql localhost:0"), schema: map[string][]string{}}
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

// call runs a verb on a branch. It fails if a merge or rebase has excluded a commit, for another reason than except.
func (l *ledger) call(on, verb, argument string, except ...string) error {
	excluded, err := l.run(on, fmt.Sprintf("CALL aergo_branch.%s('%s')", verb, argument))
	for line := range strings.Lines(excluded) {
		if except == nil || !strings.Contains(line, except[0]) {
			err = errors.Join(err, fmt.Errorf("%s has left out %s", on, line))
		}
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
	if strings.HasPrefix(sql[0], "CREATE") || strings.HasPrefix(sql[0], "ALTER") {
		l.schema[branch] = append(l.schema[branch], sql...)
	}
	return l.run(branch, "SELECT block FROM log() LIMIT 1")
}

func (l *ledger) Diff(from, to string) (rows int, err error) {
	tables, err := l.run(to, "SELECT table_name FROM information_schema.tables WHERE table_schema = 'db'")
	for _, table := range strings.Fields(tables) {
		keys, e := l.run(to, fmt.Sprintf("SELECT key FROM diff('db.%s', '%s', '%s')", table, from, to))
		rows, err = rows+len(slices.Collect(strings.Lines(keys))), errors.Join(err, e)
	}
	return rows, err
}

func (l *ledger) Log(revision string) ([]string, error) {
	out, err := l.run(revision, "SELECT block FROM log()")
	return strings.Split(out, "\n"), err
}

func (l *ledger) Merge(into, source string) error { return l.call(into, "merge", source) }

func (l *ledger) Revert(branch, commit string) error { return l.call(branch, "revert", commit) }

// Rebase is the ledger's own, if that removes no block that another branch has, and the branch has kept its schema. Otherwise a new branch
// takes over the commits by a merge. If both sides have deployed a contract, a merge keeps the version of the target. So the branch's
// changes of the schema come first.
func (l *ledger) Rebase(branch, onto string) error {
	if l.schema[branch] == nil {
		if err := l.call(branch, "rebase", onto); !shared(err) {
			return err
		}
	}
	next := branch + ".next"
	err := l.Branch(next, onto)
	if err == nil && l.schema[branch] != nil {
		_, err = l.run(next, l.schema[branch]...)
	}
	if err == nil {
		err = l.call(next, "merge", branch, "AG0729") // a schema that was changed on both sides
	}
	if err == nil {
		err = l.begin(branch, next)
	}
	return errors.Join(err, l.Delete(next))
}

// Reset is the ledger's undo, if that removes no block that another branch has.
func (l *ledger) Reset(branch, commit string) error {
	if err := l.call(branch, "undo", commit); !shared(err) {
		return err
	}
	return l.begin(branch, commit)
}

// shared tells whether the ledger has refused to remove blocks, because they are not those of one branch alone.
func shared(err error) bool {
	return err != nil && (strings.Contains(err.Error(), "AG0725") || strings.Contains(err.Error(), "AG0726"))
}

// begin lets a new branch at a revision take the name of an old one.
func (l *ledger) begin(branch, at string) error {
	l.again++
	keep := branch + ".keep" // nobody can read a block that no branch has
	return errors.Join(l.Branch(keep, at), l.call(trunk, "delete", branch), l.Branch(branch, keep), l.Delete(keep))
}

func (l *ledger) Delete(branch string) error {
	l.hangUp(branch)
	delete(l.schema, branch)
	return l.call(trunk, "delete", branch)
}

func (l *ledger) Query(revision, sql string) (string, error) { return l.run(revision, sql) }

func (l *ledger) Disk() (size int64, err error) {
	err = filepath.WalkDir(l.dir, func(_ string, e fs.DirEntry, err error) error {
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
