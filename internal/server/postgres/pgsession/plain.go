package pgsession

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsqlite"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A plain database has SQLite's rules, so a statement that names one has SQLite's meaning. It need not even have PostgreSQL's syntax.

func (s *session) hasPlain() bool {
	n, err := s.namespace() // the statement reports the error
	return err == nil && slices.ContainsFunc(n.List, func(c *sqlcontract.Contract) bool { return c.Plain() != nil })
}

func (s *session) isPlain(schema string) bool {
	n, err := s.namespace()
	return err == nil && n.contract(schema) != nil && n.contract(schema).Plain() != nil
}

// inPlain reports whether a name stands for a table of a plain database, where case does not matter.
func (s *session) inPlain(schema, name string) bool {
	n, err := s.namespace()
	if err != nil || schema != "" {
		return s.isPlain(schema)
	} else if r, _ := s.Relation("", name, ""); r != nil { // the statement reports the error
		return s.isPlain(r.Schema)
	}
	return slices.ContainsFunc(slices.Concat(s.derived.path, s.beyondPath(n.List)), func(schema string) bool {
		return s.isPlain(schema) && slices.ContainsFunc(n.contract(schema).Plain().Objects, func(o sqlite.SchemaRow) bool { return strings.EqualFold(o.Name, name) })
	})
}

// withPlain hands the statements on plain databases to package pgsqlite. list and syntax are the results of PostgreSQL's grammar for the script.
func (s *session) withPlain(script string, list []pgclient.Statement, syntax error) (mixed []pgclient.Statement, err error) {
	if syntax != nil {
		if list, err = pgsqlite.Split(s.client, script); err != nil || !slices.ContainsFunc(list, s.namesPlain) {
			return nil, syntax
		}
	}
	for _, st := range list {
		same := []pgclient.Statement{st}
		if s.namesPlain(st) {
			same, err = pgsqlite.Split(s.client, st.String())
		} else if syntax != nil {
			same, err = s.Split(st.String())
		}
		if err != nil {
			return nil, err
		}
		mixed = append(mixed, same...)
	}
	return mixed, nil
}

// beforeTable has the words after which a statement names a table or another object of a schema.
var beforeTable = slicesx.Set(strings.Fields("FROM JOIN INTO UPDATE TABLE INDEX VIEW TRIGGER EXISTS COPY"))

// ofSession has the first words of the statements about the session. Their FROM or TABLE reads no table.
var ofSession = slicesx.Set(strings.Fields("LOCK FETCH MOVE SET"))

func (s *session) namesPlain(st pgclient.Statement) bool {
	words := aergosql.PlainText("statement", st.String())
	words.Tokens = aergosql.Split(words.Text)
	if ofSession[words.Upper(0)] {
		return false
	}
	if outline, _ := sqltype.OutlineOf(words.Text, nil); len(outline.Tables) > 0 {
		for _, t := range outline.Tables {
			if s.inPlain(t.Schema, t.Name) {
				return true
			}
		}
		return false
	}

	creates, target := words.Has(0, "CREATE"), targetOfDefinition(words)
	for _, i := range objectPositions(words) {
		name := aergosql.NameOf(words.Val(i))
		if words.Op(i+1, ".") {
			return s.isPlain(name)
		}
		decides := !creates || i == target
		if decides && s.inPlain("", name) {
			return true
		}
	}
	return false
}

// objectPositions returns the positions at which the name of a table or of another object of a schema begins.
func objectPositions(words *aergosql.Source) (positions []int) {
	target := targetOfDefinition(words)
	for i := 1; i < len(words.Tokens); i++ {
		followsKeyword := beforeTable[words.Upper(i-1)] && !isOperatorFrom(words, i-1)
		if followsKeyword || i == target {
			positions = append(positions, i)
		}
	}
	return positions
}

// targetOfDefinition returns the position of the table in a CREATE INDEX or CREATE TRIGGER, or else -1. After any other ON, a name before a dot is an alias.
func targetOfDefinition(words *aergosql.Source) int {
	kind := 1
	for slices.Contains([]string{"UNIQUE", "TEMP", "TEMPORARY"}, words.Upper(kind)) {
		kind++
	}
	hasTarget := words.Has(0, "CREATE") && (words.Has(kind, "INDEX") || words.Has(kind, "TRIGGER"))
	for i := kind; hasTarget && i < len(words.Tokens); i++ {
		if words.Has(i, "ON") {
			return i + 1
		}
	}
	return -1
}

// fromInArguments has the functions that have the word FROM between their arguments.
var fromInArguments = slicesx.Set(strings.Fields("EXTRACT SUBSTRING TRIM OVERLAY"))

// isOperatorFrom reports whether word i is a FROM before a value, as in IS DISTINCT FROM p.x and EXTRACT(year FROM p.day).
func isOperatorFrom(words *aergosql.Source, i int) bool {
	if !words.Has(i, "FROM") {
		return false
	}
	if words.Has(i-2, "IS", "DISTINCT") || words.Has(i-2, "NOT", "DISTINCT") {
		return true
	}
	for depth := 0; i > 0; i-- {
		switch {
		case words.Op(i, ")"):
			depth++
		case words.Op(i, "(") && depth == 0:
			return fromInArguments[words.Upper(i-1)]
		case words.Op(i, "("):
			depth--
		}
	}
	return false
}
