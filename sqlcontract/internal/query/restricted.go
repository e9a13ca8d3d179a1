package query

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/access"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// restricted is a Source for a restricted reader. Of a contract that hides anything, it attaches neither the file nor the state map, but
// the tables of package access.
type restricted struct {
	Source
	access  *access.Access
	readers *Readers
}

// restrict returns a source as the reader sees it.
func (o *opening) restrict(on Source) Source {
	if o.asker.Access == nil {
		return on
	}
	return &restricted{on, o.asker.Access, &o.cache.restricted}
}

// Readers implements Source.
func (r *restricted) Readers(c *ir.Contract) (*Readers, error) {
	if r.access.Restricts(c.Name) {
		return r.readers, nil
	}
	return r.Source.Readers(c)
}

// Attach implements Source.
func (r *restricted) Attach(conn *sqlite.Conn, name, query string) (bool, error) {
	if !r.access.Restricts(name) {
		return r.Source.Attach(conn, name, query)
	}
	c, err := r.Contract(name)
	if c == nil || err != nil {
		return false, err
	}
	if c.Plain() != nil {
		return false, r.access.Refuse("read a plain database that main does not have")
	}
	return true, access.Attach(conn, c)
}

// Search runs the search of an [access.Index], and returns the number of SQLite's steps. with is as for Open.
func (e States) Search(ctx context.Context, s access.Search, with func(open func(Source) error) error) (steps int64, err error) {
	o := &opening{Rows: Rows{ctx: ctx}, original: s.SQL, sql: s.SQL, bound: sqltype.Bound{SQL: s.SQL}, cache: e.Cache}
	o.asker = access.Query{Context: ctx, Index: e.Index}
	if err := with(func(on Source) error { return o.openSearch(on, s) }); err != nil {
		o.home = nil
		return 0, errors.Join(err, o.Close())
	}
	for err == nil && o.Next() {
		err = s.Row(o.Values())
	}
	steps = o.prepared.Steps(true)
	return steps, errors.Join(err, o.Err(), o.Close())
}

var errOtherVersion = errors.New("the working tree has another version of the contract")

func (o *opening) openSearch(on Source, s access.Search) error {
	name := s.Contract.Name
	if c, err := on.Contract(name); c == nil || c.Code != s.Contract.Code {
		return errors.Join(errOtherVersion, err)
	}
	o.on = on
	if err := o.connect([]string{name}); err != nil {
		return err
	}
	o.show(on)
	if err := o.attach(name); err != nil {
		return err
	}
	if err := o.showMain(s); err != nil {
		return err
	}
	key := statementKey{sql: s.SQL, search: true}
	if o.prepared = o.conn.statements[key]; o.prepared == nil {
		if err := o.prepare(); err != nil {
			return err
		}
		o.keep(key)
	}
	return o.start(s.Args)
}

// showMain gives the connection the tables of main that a search reads.
func (o *opening) showMain(s access.Search) error {
	r := o.conn
	r.visible.Show(&o.cache.Evaluators, o.asker, s.Main)
	for _, table := range s.FromMain {
		if slices.Contains(r.mainTables, table) {
			continue
		}
		if err := r.CreateModule(access.MainPrefix+table, oneTable{&r.visible, s.Contract.Name, table}); err != nil {
			return err
		}
		r.mainTables = append(r.mainTables, table)
	}
	return nil
}
