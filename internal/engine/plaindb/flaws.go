package plaindb

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// The engine checks only the rows that a transaction writes, and lets the application decide about foreign keys. A merge, a revert or a
// restore makes a version that no application has written. This file writes such a version to a temporary file, and lets SQLite check it.

// A Flaw is something that is wrong with a file.
type Flaw struct {
	Text     string
	InSchema bool // other rows would not fix it
}

// flaws has the flaws of a file, by texts that identify them across versions.
type flaws map[string]Flaw

// maxFlaws bounds the result of NewFlaws.
const maxFlaws = 10

// NewFlaws returns what is wrong with the file of a version, and with none of the versions from which it comes. A version with an erased row
// has no file, and so no flaws.
func (v Version) NewFlaws(origins ...Version) ([]Flaw, error) {
	found, err := v.flaws()
	if err != nil {
		return nil, err
	}
	for _, origin := range origins {
		if len(found) == 0 || origin.Source == "" {
			continue
		}
		known, err := origin.flaws()
		if err != nil {
			return nil, err
		}
		maps.DeleteFunc(found, func(id string, _ Flaw) bool { return known[id].Text != "" })
	}

	list := slices.SortedFunc(maps.Values(found), func(a, b Flaw) int { return strings.Compare(a.Text, b.Text) })
	return list[:min(len(list), maxFlaws)], nil
}

func (v Version) flaws() (found flaws, err error) {
	conn, err := sqlite.OpenTemporary()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()

	found = flaws{}
	err = v.writeTo(conn)
	if fault.Is(err, fault.Erased) {
		return found, nil
	}
	if err != nil {
		return found, found.note(Flaw{Text: "the rows do not fit the schema"}, err)
	}

	for _, check := range []func(*sqlite.Conn, flaws) error{v.checkParentTables, v.checkForeignKeys, v.checkIndexes, v.checkViews, v.checkTriggers} {
		if err := check(conn, found); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// writeTo fills an empty database. That checks NOT NULL, CHECK and UNIQUE. Its transaction stays open.
func (v Version) writeTo(conn *sqlite.Conn) error {
	w, err := NewWriter(conn)
	if err != nil {
		return err
	}
	defer w.Release()
	if err := conn.Exec("PRAGMA journal_mode = OFF; BEGIN"); err != nil {
		return err
	}
	return w.Update(Missing(v.Name, v.Rows), v)
}

// note adds a flaw if the content of the database has caused an error. It returns any other error.
func (f flaws) note(flaw Flaw, err error) error {
	e, isSQLite := errors.AsType[*sqlite.Error](err)
	switch {
	case isSQLite && (e.Code.Judges() || e.Primary() == sqlite.CodeCorrupt):
		flaw.Text += ": " + e.Message
	case fault.Is(err, fault.UnstorableValue):
		flaw.Text += ": " + fault.Of(err).What + " has a value of another type, so both branches need the migration that has changed it"
	case fault.Is(err, fault.UnsupportedDatabase):
		flaw.Text += ": " + fault.Of(err).What
	default:
		return err
	}
	f[flaw.Text] = flaw
	return nil
}

// checkParentTables finds the foreign keys whose table, columns or UNIQUE index are missing.
func (v Version) checkParentTables(conn *sqlite.Conn, found flaws) error {
	for _, t := range v.Tables {
		err := conn.Each("PRAGMA foreign_key_list("+quote(t.Name)+")", func(row *sqlite.Stmt) error {
			if parent := row.ColumnText(2); v.Table(parent) == nil {
				text := fmt.Sprintf("a foreign key of %s refers to the table %s, which is missing", t.Name, parent)
				found["missing table "+parent] = Flaw{Text: text, InSchema: true}
			}
			return nil
		})
		if err != nil {
			return err
		}

		err = compile(conn, "PRAGMA foreign_key_check("+quote(t.Name)+")")
		if err := found.note(Flaw{"a foreign key of " + t.Name + " does not work", true}, err); err != nil {
			return err
		}
	}
	return nil
}

func (v Version) checkForeignKeys(conn *sqlite.Conn, found flaws) error {
	for _, t := range v.Tables {
		for _, p := range t.Parents {
			err := conn.Each("SELECT DISTINCT "+t.list(p.From, "", ",")+t.orphansOf(p), func(row *sqlite.Stmt) error {
				values := make([]any, len(p.From))
				for i := range values {
					values[i] = row.Column(i)
				}
				text := fmt.Sprintf("a row of %s breaks its foreign key, because %s has no row %.60s", t.Name, p.Table.Name, fmt.Sprint(values))
				found[fmt.Sprint(p.Table.Name, values)] = Flaw{Text: text}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (v Version) checkIndexes(conn *sqlite.Conn, found flaws) error {
	for _, x := range v.Virtual {
		flaw := Flaw{Text: "the index " + x.Name + " does not match its rows"}
		var err error
		switch {
		case x.Root != nil:
			err = conn.Exec("INSERT INTO " + quote(x.Name) + "(" + quote(x.Name) + ", rank) VALUES ('integrity-check', 1)")
		case strings.HasPrefix(x.Module, "rtree"):
			var result any
			if result, err = conn.Value("SELECT rtreecheck(?1)", x.Name); err == nil && result != "ok" {
				found[flaw.Text] = flaw
			}
		}
		if err := found.note(flaw, err); err != nil {
			return err
		}
	}
	return nil
}

func (v Version) checkViews(conn *sqlite.Conn, found flaws) error {
	for _, o := range v.Objects {
		if o.Type != "view" {
			continue
		}
		err := compile(conn, "SELECT * FROM main."+quote(o.Name))
		if err := found.note(Flaw{"the view " + o.Name + " does not work", true}, err); err != nil {
			return err
		}
	}
	return nil
}

// checkTriggers compiles the statements that fire the triggers of each table. It cannot see past a function that only the application has.
func (v Version) checkTriggers(conn *sqlite.Conn, found flaws) error {
	if err := conn.EnableTriggers(); err != nil {
		return err
	}
	for _, t := range v.Tables {
		if !slices.ContainsFunc(v.Objects, func(o sqlite.SchemaRow) bool { return o.Type == "trigger" && v.Table(o.Table) == t }) {
			continue
		}
		name := "main." + quote(t.Name)
		update := "UPDATE " + name + " SET " + t.list(slices.Concat(t.Key, t.Values), " = NULL", ", ")
		for _, sql := range []string{"INSERT INTO " + name + " DEFAULT VALUES", update, "DELETE FROM " + name} {
			err := compile(conn, sql)
			if err != nil && strings.Contains(err.Error(), "no such function") {
				continue
			}
			if err := found.note(Flaw{"a trigger of " + t.Name + " does not work", true}, err); err != nil {
				return err
			}
		}
	}
	return nil
}

func compile(conn *sqlite.Conn, sql string) error {
	st, _, err := conn.Prepare(sql)
	if err != nil {
		return err
	}
	st.Finalize()
	return nil
}
