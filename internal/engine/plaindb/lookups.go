package plaindb

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// maxLookups is the number of statements that Lookups keeps.
const maxLookups = 64

// Lookups keeps the statements that read a row by its key, for the comparisons of one connection. Closing the connection frees them.
// The zero value is empty, and nil keeps nothing.
type Lookups struct {
	idle map[string]*sqlite.Stmt // by their text
}

// take returns a statement that the caller must give back.
func (l *Lookups) take(conn *sqlite.Conn, sql string) (*sqlite.Stmt, error) {
	if l != nil && l.idle[sql] != nil {
		st := l.idle[sql]
		delete(l.idle, sql)
		return st, nil
	}
	st, _, err := conn.Prepare(sql)
	return st, err
}

// giveBack keeps a statement from take, or frees it.
func (l *Lookups) giveBack(sql string, st *sqlite.Stmt) error {
	if l == nil {
		return st.Finalize()
	}
	if err := st.Reset(); err != nil {
		return errors.Join(err, st.Finalize())
	}
	if l.idle == nil {
		l.idle = map[string]*sqlite.Stmt{}
	}
	l.idle[sql] = st
	if len(l.idle) > maxLookups { // some may be for tables that no longer exist
		return l.clear()
	}
	return nil
}

func (l *Lookups) clear() (err error) {
	for _, st := range l.idle {
		err = errors.Join(err, st.Finalize())
	}
	l.idle = nil
	return err
}
