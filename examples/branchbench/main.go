// Command branchbench runs the workloads of six agents on databases that support branches, checks the results, and prints the
// time and disk usage of each database. The workloads follow the public descriptions of the contest BranchBench 2.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// database is the interface that the contest requires: nine verbs, and SQL. A revision is a branch or a commit.
type database interface {
	Branch(name, from string) error
	Commit(branch string, sql ...string) (id string, err error) // all statements or none
	Diff(from, to string) (rows int, err error)
	Log(revision string) (commits []string, err error) // newest first
	Merge(into, source string) error
	Rebase(branch, onto string) error
	Revert(branch, commit string) error
	Reset(branch, commit string) error
	Delete(branch string) error

	Query(revision, sql string) (string, error) // as psql -At prints it
	Disk() (bytes int64, err error)
	Close() error
}

func main() {
	command := flag.String("aergo", "aergo", "the `command` aergo")
	postgres := flag.String("postgres", "", "also measure PostgreSQL with cloned databases, at this `URL`; %s stands for the database")
	dolt := flag.String("dolt", "", "also measure Dolt, with this `command`")
	rows := flag.Int("rows", 100_000, "rows of the table that all branches share, at least 100")
	agents := flag.Int("agents", 8, "agents, tasks or batches in each scenario")
	flag.Parse()
	if err := run(*command, *postgres, *dolt, *rows, *agents); err != nil {
		fmt.Fprintln(os.Stderr, "branchbench:", err)
		os.Exit(1)
	}
}

func run(command, postgres, dolt string, rows, agents int) error {
	dir, err := os.MkdirTemp("", "branchbench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	ledger, err := newLedger(command, dir)
	if err != nil {
		return err
	}
	defer ledger.Close()
	if err := play("aergo-git", ledger, rows, agents); err != nil {
		return err
	}
	if dolt != "" {
		home, err := os.MkdirTemp("", "dolt")
		if err != nil {
			return err
		}
		defer os.RemoveAll(home)
		server, err := newDolt(dolt, home)
		if err != nil {
			return err
		}
		if err := errors.Join(play("Dolt", server, rows, agents), server.Close()); err != nil {
			return err
		}
	}
	if postgres == "" {
		return nil
	}
	clones, err := newClones(postgres)
	if err != nil {
		return err
	}
	defer clones.Close()
	return play("PostgreSQL, cloned databases", clones, rows, agents)
}

// play runs all scenarios on a database, and prints what they took.
func play(name string, db database, rows, agents int) error {
	w := &work{db: db, rows: rows, agents: agents, took: map[string][]time.Duration{}}
	fmt.Printf("\n%s\n%s\n", name, strings.Repeat("-", len(name)))
	if err := w.seed(); err != nil {
		return err
	}
	before, err := db.Disk()
	if err != nil {
		return err
	}
	for _, s := range scenarios {
		w.total = 0
		s.run(w)
		if w.err != nil {
			return fmt.Errorf("%s, %s: %w", name, s.name, w.err)
		}
		fmt.Printf("%-20s %7.2f s\n", s.name, w.total.Seconds())
	}
	for _, verb := range slices.Sorted(maps.Keys(w.took)) {
		list := w.took[verb]
		slices.Sort(list)
		fmt.Printf("  %-8s %8.1f ms  %8.1f ms at most, %d times\n", verb, ms(list[len(list)/2]), ms(list[len(list)-1]), len(list))
	}
	fmt.Printf("disk: %d MB with the rows alone, %d MB at most\n", before>>20, w.disk>>20)
	fmt.Printf("%d of %d checks hold\n", w.checks-len(w.failed), w.checks)
	for _, what := range w.failed {
		fmt.Println(" ", what)
	}
	if _, byCell := db.(*dolt); len(w.failed) > 0 && !byCell { // a merge by cell takes two equal changes for one
		return fmt.Errorf("%s: %d checks fail", name, len(w.failed))
	}
	return nil
}

func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// wire keeps a PostgreSQL connection to each database that was used.
type wire struct {
	url  string // %s stands for the database
	open map[string]*pgconn.PgConn
}

// run runs statements as one transaction, and gives the rows of the last one.
func (w wire) run(name string, sql ...string) (string, error) {
	ctx := context.Background()
	conn := w.open[name]
	if conn == nil {
		var err error
		if conn, err = pgconn.Connect(ctx, fmt.Sprintf(w.url, name)); err != nil {
			return "", err
		}
		w.open[name] = conn
	}
	results, err := conn.Exec(ctx, strings.Join(sql, ";\n")).ReadAll()
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	var lines []string
	for _, row := range results[len(results)-1].Rows {
		lines = append(lines, string(bytes.Join(row, []byte("|"))))
	}
	return strings.Join(lines, "\n"), nil
}

// hangUp closes the connection to a database.
func (w wire) hangUp(name string) {
	if conn := w.open[name]; conn != nil {
		_ = conn.Close(context.Background())
		delete(w.open, name)
	}
}
