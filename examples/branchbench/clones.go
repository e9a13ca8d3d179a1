package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// clones is PostgreSQL, which has no branches. A branch is a clone of a database, and so is each
// commit, as in the contest's own baseline. This program remembers the statements of the commits,
// and runs them again for a merge, a rebase and a revert.
type clones struct {
	wire
	lines map[string][]commit // of each branch, oldest first
	count int
}

type commit struct {
	id  string // name of its clone
	sql []string
}

// admin is the database from which the others are made and dropped.
const admin = "postgres"

func newClones(url string) (*clones, error) {
	c := &clones{wire: wire{url, map[string]*pgconn.PgConn{}}, lines: map[string][]commit{}}
	return c, c.copy(trunk, "template1")
}

// copy clones a database. Nobody may be connected to it meanwhile.
func (c *clones) copy(name, from string) error {
	c.hangUp(from)
	_, err := c.run(admin, fmt.Sprintf(`CREATE DATABASE "%s" TEMPLATE "%s"`, name, from))
	return err
}

func (c *clones) drop(name string) error {
	c.hangUp(name)
	_, err := c.run(admin, fmt.Sprintf(`DROP DATABASE "%s"`, name))
	return err
}

// line returns the commits of a revision.
func (c *clones) line(revision string) []commit {
	if line, ok := c.lines[revision]; ok {
		return line
	}
	for _, line := range c.lines {
		if i := slices.IndexFunc(line, func(x commit) bool { return x.id == revision }); i >= 0 {
			return line[:i+1]
		}
	}
	return nil
}

func (c *clones) Branch(name, from string) error {
	c.lines[name] = slices.Clone(c.line(from))
	return c.copy(name, from)
}

func (c *clones) Commit(branch string, sql ...string) (string, error) {
	if _, err := c.run(branch, sql...); err != nil {
		return "", err
	}
	c.count++
	id := fmt.Sprint("commit", c.count)
	c.lines[branch] = append(c.lines[branch], commit{id, sql})
	return id, c.copy(id, branch)
}

// Diff compares all rows of all tables.
func (c *clones) Diff(from, to string) (int, error) {
	count := map[string]int{} // by table and key
	for _, revision := range []string{from, to} {
		tables, err := c.run(revision, "SELECT table_name FROM information_schema.tables WHERE table_schema = 'public'")
		if err != nil {
			return 0, err
		}
		for _, table := range strings.Fields(tables) {
			rows, err := c.run(revision, "SELECT * FROM "+table)
			if err != nil {
				return 0, err
			}
			for row := range strings.Lines(rows) {
				count[table+"|"+strings.TrimSpace(row)]++
			}
		}
	}
	differ := map[string]bool{}
	for row, n := range count {
		if n == 1 {
			key := strings.SplitN(row, "|", 3)
			differ[key[0]+"|"+key[1]] = true
		}
	}
	return len(differ), nil
}

func (c *clones) Log(revision string) (ids []string, err error) {
	for _, x := range slices.Backward(c.line(revision)) {
		ids = append(ids, x.id)
	}
	return ids, nil
}

func (c *clones) Merge(into, source string) error {
	if len(c.missing(into, source)) == 0 { // fast-forward
		return c.Reset(into, source)
	}
	for _, x := range c.missing(source, into) {
		if _, err := c.Commit(into, x.sql...); err != nil {
			return err
		}
	}
	return nil
}

// missing gives the commits that a has and b does not have.
func (c *clones) missing(a, b string) []commit {
	has := map[string]bool{}
	for _, x := range c.line(b) {
		has[x.id] = true
	}
	return slices.DeleteFunc(slices.Clone(c.line(a)), func(x commit) bool { return has[x.id] })
}

func (c *clones) Rebase(branch, onto string) error {
	return c.begin(branch, onto, c.missing(branch, onto))
}

func (c *clones) Revert(branch, id string) error {
	line := c.lines[branch]
	i := slices.IndexFunc(line, func(x commit) bool { return x.id == id })
	return c.begin(branch, line[i-1].id, line[i+1:])
}

func (c *clones) Reset(branch, commit string) error { return c.begin(branch, commit, nil) }

// begin resets a branch to a revision and replays commits on it.
func (c *clones) begin(branch, at string, again []commit) error {
	next := branch + ".next"
	if err := c.Branch(next, at); err != nil {
		return err
	}
	for _, x := range again {
		if _, err := c.Commit(next, x.sql...); err != nil {
			return errors.Join(err, c.Delete(next))
		}
	}
	if err := c.Delete(branch); err != nil {
		return err
	}
	c.lines[branch] = c.lines[next]
	delete(c.lines, next)
	c.hangUp(next)
	_, err := c.run(admin, fmt.Sprintf(`ALTER DATABASE "%s" RENAME TO "%s"`, next, branch))
	return err
}

// Delete drops a branch, with the commits that no other branch has.
func (c *clones) Delete(branch string) error {
	line := c.lines[branch]
	delete(c.lines, branch)
	for _, x := range line {
		if c.line(x.id) == nil {
			if err := c.drop(x.id); err != nil {
				return err
			}
		}
	}
	return c.drop(branch)
}

func (c *clones) Query(revision, sql string) (string, error) { return c.run(revision, sql) }

func (c *clones) Disk() (size int64, err error) {
	out, err := c.run(admin, "SELECT sum(pg_database_size(datname)) FROM pg_database")
	if err == nil {
		_, err = fmt.Sscan(out, &size)
	}
	return size, err
}

func (c *clones) Close() (err error) {
	for branch := range c.lines {
		err = errors.Join(err, c.Delete(branch))
	}
	c.hangUp(admin)
	return err
}
