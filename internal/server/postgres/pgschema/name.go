package pgschema

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// quote writes a name for a source.
func quote(name string) string {
	if quoted := aergosql.Name(name); quoted != name {
		return quoted
	}
	return pgsql.Quote(name)
}

// unquote returns the name that a token stands for.
func unquote(token string) string {
	if token == "" || !strings.Contains("\"`[", token[:1]) {
		return aergosql.Fold(token)
	}
	return strings.ReplaceAll(token[1:len(token)-1], `""`, `"`)
}

func qualified(schema, name string) string { return quote(schema) + "." + quote(name) }

func (t *Table) path() string { return qualified(t.Schema, t.stored) }

func columnSQL(c *pgsql.Column) string { return quote(cmp.Or(c.Stored, c.Name)) }

func commas(list []string) string { return strings.Join(list, ", ") }

var (
	foreignLetters   = lazyregexp.New(`\W`)
	reservedColumn   = lazyregexp.New(`(?i)^(\d|aergo_|(rowid|oid|_rowid_|true|false|auto_increment)$)`)
	reservedRelation = lazyregexp.New(`(?i)^(\d|(aergo|sqlite|jsonb?|pragma)_|(main|temp|excluded|auto_increment)$)`)
)

// declare chooses the name of an object in the source, which has only ASCII names that differ in more than their case.
func declare(name string, reserved *regexp.Regexp, taken func(string) bool) declaration {
	base := foreignLetters().ReplaceAllString(name, "_")
	if reserved.MatchString(base) {
		base = "_" + base
	}
	stored := clip(base, aergosql.MaxName)
	for n := 2; taken(stored); n++ {
		suffix := fmt.Sprint("_", n)
		stored = clip(base, aergosql.MaxName-len(suffix)) + suffix
	}
	return declaration{stored: stored, notes: sqltext.Notes{sqltext.NameNote: unless(name, stored)}}
}

// unless returns a text, or "" if it is the usual one.
func unless(text, usual string) string {
	if text == usual {
		return ""
	}
	return text
}

// renamed returns the declaration with the name of another one.
func (d declaration) renamed(as declaration) declaration {
	return declaration{as.stored, d.body, d.notes.With(sqltext.NameNote, as.notes[sqltext.NameNote])}
}

// name returns the name for clients. A note does not count after somebody has given the object an unrelated name in the source.
func (d declaration) name() string {
	noted := d.notes[sqltext.NameNote]
	if noted == "" {
		return d.stored
	}
	stem := strings.TrimLeft(strings.TrimRight(d.stored, "_0123456789"), "_")
	if !strings.HasPrefix(strings.TrimLeft(foreignLetters().ReplaceAllString(noted, "_"), "_"), stem) {
		return d.stored
	}
	return noted
}

func (s *Schema) declare(name string) declaration {
	return declare(name, reservedRelation(), func(stored string) bool {
		return slices.ContainsFunc(s.Contract.Schema, func(o sqlcontract.Object) bool { return strings.EqualFold(o.Name, stored) })
	})
}

func (t *Table) declareColumn(name string) declaration {
	if slices.Contains([]string{"ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"}, name) && !t.View {
		panic(errorf("42701", "column name %q conflicts with a system column name", name))
	} else if t.Column(name) != nil {
		panic(errorf("42701", "column %q of relation %q already exists", name, t.Name))
	}
	return declare(name, reservedColumn(), func(stored string) bool { return t.storedColumn(stored) != nil })
}

func (t *Table) declareConstraint(name string) declaration {
	if t.constraint(name) != nil {
		panic(errorf("42710", "constraint %q for relation %q already exists", name, t.Name))
	}
	return declare(name, reservedColumn(), t.storesConstraint)
}

// clip shortens a name to whole characters of at most n bytes.
func clip(name string, n int) string { return strings.ToValidUTF8(name[:min(n, len(name))], "") }

// chooseName returns the name that PostgreSQL generates for an object of a table, such as item_sku_key.
func chooseName(table string, columns []string, label string, taken func(string) bool) string {
	middle := strings.Join(columns, "_")
	for n := 0; ; n++ {
		suffix := "_" + label + unless(strconv.Itoa(n), "0")
		a, b := len(table), len(middle)
		for a+b+min(b, 1)+len(suffix) > aergosql.MaxName {
			if a > b {
				a--
			} else {
				b--
			}
		}
		if name := clip(table, a) + unless("_"+clip(middle, b), "_") + suffix; !taken(name) {
			return name
		}
	}
}

func (s *Schema) hasRelation(name string) bool { return s.kindOf(name) != "" }

// claim fails if a relation has the name.
func (s *Schema) claim(name string) {
	if s.hasRelation(name) {
		panic(errorf("42P07", "relation %q already exists", name))
	}
}

// claimType fails if a type has the name. The rows of each table are a type.
func (s *Schema) claimType(name string) {
	if s.Enum(name) != nil || s.Table(name) != nil {
		panic(errorf("42710", "type %q already exists", name))
	}
}
