package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	_ "github.com/go-sql-driver/mysql"
)

// dolt is a server of Dolt, with one session. Each verb is one of its procedures.
type dolt struct {
	dir    string
	server *exec.Cmd
	pool   *sql.DB
	conn   *sql.Conn
}

func newDolt(command, dir string) (*dolt, error) {
	dir = filepath.Join(dir, "db")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	run := func(args ...string) *exec.Cmd {
		c := exec.Command(command, args...)
		c.Dir, c.Env = dir, append(os.Environ(), "DOLT_ROOT_PATH="+filepath.Dir(dir), "DOLT_DISABLE_EVENT_FLUSH=1")
		return c
	}
	for _, line := range []string{"config --global --add user.name agent", "config --global --add user.email agent@example.org", "config --global --add metrics.disabled true", "init -b " + trunk} {
		if out, err := run(strings.Fields(line)...).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("dolt %s: %w\n%s", line, err, out)
		}
	}
	const port = "33067"
	d := &dolt{dir: dir, server: run("sql-server", "--host", "localhost", "--port", port)}
	var err error
	if d.pool, err = sql.Open("mysql", "root@tcp(localhost:"+port+")/db?multiStatements=true"); err != nil {
		return nil, err
	}
	if err := d.server.Start(); err != nil {
		return nil, err
	}
	for range 600 {
		if d.conn, err = d.pool.Conn(context.Background()); err == nil {
			_, err = d.run(trunk, "SET dolt_allow_commit_conflicts = 1, cte_max_recursion_depth = 10000")
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// mysql translates the statements of the scenarios.
var mysql = strings.NewReplacer("TEXT PRIMARY KEY", "VARCHAR(100) PRIMARY KEY", "ON CONFLICT (day) DO UPDATE SET", "ON DUPLICATE KEY UPDATE",
	"excluded.amount", "VALUES(amount)", "AS (VALUES (", "AS (SELECT (", " / ", " DIV ", "WHERE table_name =", "WHERE table_schema = database() AND table_name =")

// run runs statements on a revision, and gives the rows of the last one.
func (d *dolt) run(revision string, list ...string) (answer string, err error) {
	for _, text := range append([]string{"USE `db/" + revision + "`"}, list...) {
		if answer, err = d.ask(mysql.Replace(text)); err != nil {
			return "", fmt.Errorf("%s: %.80s: %w", revision, text, err)
		}
	}
	return answer, nil
}

func (d *dolt) ask(text string) (string, error) {
	rows, err := d.conn.QueryContext(context.Background(), text)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	var lines []string
	for err == nil && rows.Next() {
		cells, into := make([]sql.NullString, len(columns)), make([]any, len(columns))
		for i := range cells {
			into[i] = &cells[i]
		}
		err = rows.Scan(into...)
		var line []string
		for _, c := range cells {
			line = append(line, c.String)
		}
		lines = append(lines, strings.Join(line, "|"))
	}
	return strings.Join(lines, "\n"), errors.Join(err, rows.Err())
}

func (d *dolt) call(on, verb string, args ...string) (string, error) {
	return d.run(on, fmt.Sprintf("CALL dolt_%s('%s')", verb, strings.Join(args, "', '")))
}

func (d *dolt) Branch(name, from string) error {
	_, err := d.call(trunk, "branch", name, from)
	return err
}

func (d *dolt) Commit(branch string, list ...string) (string, error) {
	return d.run(branch, append(append([]string{"BEGIN"}, list...), "CALL dolt_commit('-Am', 'work')")...)
}

func (d *dolt) Diff(from, to string) (rows int, err error) {
	sum, err := d.run(trunk, fmt.Sprintf("SELECT coalesce(sum(rows_added + rows_deleted + rows_modified), 0) FROM dolt_diff_stat('%s', '%s')", from, to))
	if err == nil {
		_, err = fmt.Sscan(sum, &rows)
	}
	return rows, err
}

func (d *dolt) Log(revision string) ([]string, error) {
	out, err := d.run(revision, "SELECT commit_hash FROM dolt_log")
	return strings.Split(out, "\n"), err
}

func (d *dolt) Merge(into, source string) error {
	_, err := d.call(into, "merge", source)
	if had, e := d.settle(into); err != nil || e != nil || !had {
		return errors.Join(err, e)
	}
	_, err = d.call(into, "commit", "-Am", "merge")
	return err
}

func (d *dolt) Rebase(branch, onto string) error {
	_, err := d.call(branch, "rebase", onto)
	for err != nil && dataConflict.MatchString(err.Error()) {
		if _, err = d.settle("dolt_rebase_" + branch); err == nil {
			_, err = d.ask("CALL dolt_add('.'); CALL dolt_rebase('--continue')")
		}
	}
	return err
}

var dataConflict = regexp.MustCompile(`(?i)data conflict`)

// settle does what an agent must do about conflicts: it adds up the changes of a number, and takes the newer text.
func (d *dolt) settle(branch string) (had bool, err error) {
	tables, err := d.run(branch, "SELECT `table` FROM dolt_conflicts")
	for _, table := range strings.Fields(tables) {
		set, known := map[string]string{
			"task":    "our_status = their_status, our_version = our_version + their_version - base_version",
			"revenue": "our_amount = our_amount + their_amount - coalesce(base_amount, 0)",
		}[table]
		list := []string{"CALL dolt_conflicts_resolve('--theirs', '" + table + "')"}
		if known {
			list = []string{"UPDATE dolt_conflicts_" + table + " SET " + set, "DELETE FROM dolt_conflicts_" + table}
		}
		if _, err := d.run(branch, list...); err != nil {
			return true, err
		}
	}
	return tables != "", err
}

func (d *dolt) Revert(branch, commit string) error {
	_, err := d.call(branch, "revert", commit)
	return err
}

func (d *dolt) Reset(branch, commit string) error {
	_, err := d.call(branch, "reset", "--hard", commit)
	return err
}

func (d *dolt) Delete(branch string) error {
	_, err := d.call(trunk, "branch", "-D", branch)
	return err
}

func (d *dolt) Query(revision, text string) (string, error) { return d.run(revision, text) }

func (d *dolt) Disk() (int64, error) { return sizeOf(d.dir) }

func (d *dolt) Close() error {
	err := d.server.Process.Kill() // nobody needs the database any more
	_ = d.server.Wait()
	return errors.Join(err, d.pool.Close())
}
