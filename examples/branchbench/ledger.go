package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// ledger is aergo-git. A commit is a block. SQL, commits and the log use the PostgreSQL protocol of aergo serve --sql.
// Operations that have no SQL form use the command, which aergo serve also answers.
type ledger struct {
	wire
	command, dir string
	server       *exec.Cmd
	schema       map[string][]string // statements that changed the schema, by branch
}

func newLedger(command, dir string) (*ledger, error) {
	l := &ledger{command: command, dir: dir, schema: map[string][]string{}}
	source := "DIALECT 1;\n" + schema + "ROLE (agent) MAY WRITE;\n"
	if err := os.WriteFile(filepath.Join(dir, "bench.sql"), []byte(source), 0o600); err != nil {
		return nil, err
	}
	for _, line := range []string{"init", "deploy bench.sql --yes"} {
		if _, err := l.aergo(strings.Fields(line)...); err != nil {
			return nil, err
		}
	}
	l.server = l.exec("serve", "--listen", "localhost:0", "--sql", "localhost:0")
	out, err := l.server.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := l.server.Start(); err != nil {
		return nil, err
	}
	address := ""
	for lines := bufio.NewScanner(out); address == "" && lines.Scan(); {
		if found := regexp.MustCompile(`postgres://NAME@([^/]+)/`).FindStringSubmatch(lines.Text()); found != nil {
			address = found[1]
		}
	}
	told, err := l.aergo("token", "new", "agent", "--call", "bench.*")
	secret := regexp.MustCompile(`only now: (\w+)`).FindStringSubmatch(told)
	if err != nil || address == "" || secret == nil {
		return nil, errors.Join(err, errors.New("aergo serve has not said where it listens"), l.Close())
	}
	l.wire = wire{"postgres://agent:" + secret[1] + "@" + address + "/%s", map[string]*pgconn.PgConn{}}
	for _, line := range []string{"grant agent --contract bench --to agent", "grant writer --to agent"} {
		if _, err := l.aergo(strings.Fields(line)...); err != nil {
			return nil, errors.Join(err, l.Close())
		}
	}
	return l, nil
}

func (l *ledger) exec(args ...string) *exec.Cmd {
	c := exec.Command(l.command, args...)
	c.Dir = l.dir
	c.Env = append(os.Environ(), "HOME="+l.dir, "XDG_CONFIG_HOME="+l.dir) // so the keys are deleted with the folder
	return c
}

// aergo runs the command.
func (l *ledger) aergo(args ...string) (string, error) {
	out, err := l.exec(args...).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("aergo %s: %s", strings.Join(args, " "), failed.Stderr)
	}
	return string(out), err
}

func (l *ledger) Branch(name, from string) error {
	_, err := l.aergo("branch", name, from)
	return err
}

func (l *ledger) Commit(branch string, sql ...string) (string, error) {
	if changesSchema(sql[0]) {
		if _, err := l.aergo("sql", "--branch", branch, strings.Join(sql, ";")); err != nil {
			return "", err
		}
		l.schema[branch] = append(l.schema[branch], sql...)
	} else if _, err := l.run(branch, sql...); err != nil {
		return "", err
	}
	return l.run(branch, "SELECT block FROM log() LIMIT 1")
}

func changesSchema(sql string) bool {
	return strings.HasPrefix(sql, "CREATE") || strings.HasPrefix(sql, "ALTER")
}

func (l *ledger) Diff(from, to string) (int, error) {
	out, err := l.aergo("diff", from, to, "--json")
	if err != nil {
		return 0, err
	}
	var diff struct{ Changes []json.RawMessage }
	err = json.Unmarshal([]byte(out), &diff)
	return len(diff.Changes), err
}

func (l *ledger) Log(revision string) ([]string, error) {
	out, err := l.run(revision, "SELECT block FROM log()")
	return strings.Split(out, "\n"), err
}

func (l *ledger) Merge(into, source string) error { return l.merge(into, source, "") }

// merge fails if the merge has excluded a commit, for another reason than except.
func (l *ledger) merge(into, source, except string) error {
	out, err := l.aergo("merge", source, "--into", into, "--json")
	if err != nil {
		return err
	}
	var merge struct {
		Verdicts []struct{ Verdict, Code, Call, Reason string }
	}
	err = json.Unmarshal([]byte(out), &merge)
	for _, v := range merge.Verdicts {
		if v.Verdict == "excluded" && v.Code != except {
			err = errors.Join(err, fmt.Errorf("%s does not count on %s: %s", v.Call, into, v.Reason))
		}
	}
	return err
}

// Rebase runs the commits of the branch again on a new branch, which then takes its name. aergo
// rebase does this in one step, but not for calls that somebody else has signed, such as a token.
//
// If both sides have deployed a contract, a merge keeps the version of the target. So the branch's
// changes of the schema come first.
func (l *ledger) Rebase(branch, onto string) error {
	return l.begin(branch, onto, func(next string) error {
		for _, sql := range l.schema[branch] {
			if _, err := l.aergo("sql", "--branch", next, sql); err != nil {
				return fmt.Errorf("schema conflict: %w", err)
			}
		}
		return l.merge(next, branch, "AG0729") // a schema that was changed on both sides
	})
}

func (l *ledger) Revert(branch, commit string) error {
	_, err := l.aergo("revert", commit, "--into", branch)
	return err
}

func (l *ledger) Reset(branch, commit string) error {
	return l.begin(branch, commit, func(string) error { return nil })
}

// begin resets a branch to a revision.
func (l *ledger) begin(branch, at string, then func(next string) error) error {
	next := branch + ".next"
	if err := l.Branch(next, at); err != nil {
		return err
	}
	if err := then(next); err != nil {
		return errors.Join(err, l.Delete(next))
	}
	if _, err := l.aergo("branch", "-D", branch); err != nil {
		return err
	}
	_, err := l.aergo("branch", "-m", next, branch)
	return err
}

func (l *ledger) Delete(branch string) error {
	l.hangUp(branch)
	delete(l.schema, branch)
	_, err := l.aergo("branch", "-D", branch)
	return err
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
