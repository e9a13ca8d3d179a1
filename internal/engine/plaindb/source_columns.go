package plaindb

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// The engine merges schemas by whole objects, see MergeSources. This file is for a merge that signs its result: it follows renames, and
// merges the declaration of a table column by column.

// A Renaming gives a column another name, or with an empty Column the table.
type Renaming struct{ Table, Column, To string }

// Renamed returns the source after some renames, which SQLite also applies to indexes, views, triggers and foreign keys. It skips a rename
// whose table or column is missing. All of them name the tables as they are before.
func (v Version) Renamed(renames []Renaming) (source string, err error) {
	if len(renames) == 0 {
		return v.Source, nil
	}
	virtual := slicesx.Map(v.Virtual, func(x *Virtual) string { return quote(x.Name) }) // a rename opens those that triggers name
	conn, _, err := v.Excerpt(strings.Join(virtual, " "))
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()

	renamed := &Schema{definition: definition{settings: v.settings, byRowid: maps.Clone(v.byRowid)}}
	var columns, tables []string
	for _, r := range renames {
		t := v.Table(r.Table)
		switch {
		case t != nil && r.Column == "":
			tables = append(tables, "ALTER TABLE "+quote(t.Name)+" RENAME TO "+quote(r.To))
			renamed.byRowid[aergosql.Fold(r.To)] = v.byRowid[aergosql.Fold(t.Name)]
		case t != nil && t.column(r.Column) >= 0:
			columns = append(columns, "ALTER TABLE "+quote(t.Name)+" RENAME COLUMN "+quote(r.Column)+" TO "+quote(r.To))
		}
	}
	for _, sql := range slices.Concat(columns, tables) {
		if err := conn.Exec(sql); err != nil {
			return "", judged(err, "the result of "+sql)
		}
	}

	d, err := definitionOf(conn, renamed)
	return d.text(), err
}

// MergeByColumn is MergeSources, but also joins the changes that both sides have made to different columns and constraints of one table.
// Differences in spacing, case and quotes are no changes.
func MergeByColumn(base, ours, theirs string) (merged string, conflicts []string, err error) {
	var versions [3]definition
	for i, source := range []string{base, ours, theirs} {
		if versions[i], err = readDefinition(source); err != nil {
			return "", nil, err
		}
	}
	b, o, t := versions[0], versions[1], versions[2]

	was, here, there := b.texts(), o.texts(), t.texts()
	for id, sql := range here {
		switch {
		case sameSQL(there[id], was[id]), sameSQL(there[id], sql):
			was[id] = there[id]
		case sameSQL(sql, was[id]):
			was[id] = sql
		case strings.HasPrefix(id, "table ") && was[id] != "" && there[id] != "":
			if joined, ok := mergeTable(was[id], sql, there[id], here["table "+LayoutTable] == LayoutSQL); ok {
				was[id], there[id] = sql, joined
			}
		}
	}
	for id, sql := range there {
		if here[id] == "" && sameSQL(sql, was[id]) {
			was[id] = sql
		}
	}
	return MergeSources(b.withTexts(was, t).text(), ours, t.withTexts(there, t).text())
}

// withTexts returns a definition whose objects have other SQL. It takes those that it lacks from another one.
func (d definition) withTexts(texts map[string]string, other definition) definition {
	known := d.texts()
	added := slices.DeleteFunc(slices.Clone(other.Objects), func(o sqlite.SchemaRow) bool { return known[identity(o)] != "" })
	d.Objects = slices.Concat(d.Objects, added)
	for i, o := range d.Objects {
		d.Objects[i].SQL = texts[identity(o)]
	}
	d.Objects = slices.DeleteFunc(d.Objects, func(o sqlite.SchemaRow) bool { return o.SQL == "" })
	return d
}

// normalized returns SQL without what does not matter for its meaning.
func normalized(sql string) string {
	words := wordsOf(sql)
	for i, word := range words {
		if !strings.HasPrefix(word, "'") {
			words[i] = aergosql.Fold(unquote(word))
		}
	}
	return strings.Join(words, "\x00")
}

func sameSQL(a, b string) bool { return normalized(a) == normalized(b) }

// A declaration is a CREATE TABLE in its parts.
type declaration struct {
	head, tail           string   // before and after the list of columns, with the parentheses
	columns, constraints []string // the ids of its items, in order
	items                map[string]string
}

// declarationOf splits a CREATE TABLE. ok is false for a virtual table.
func declarationOf(sql string) (d declaration, ok bool) {
	if virtualOf(sqlite.SchemaRow{SQL: sql}) != nil {
		return d, false
	}
	d.items = map[string]string{}

	tokens, depth, first := aergosql.Split(sql), 0, 0
	for i, token := range tokens {
		switch sql[token.Start:token.End] {
		case "(":
			depth++
			if depth == 1 {
				d.head, first = sql[:token.End], i+1
			}
		case ",":
			if depth == 1 && first < i {
				d.add(sql[tokens[first].Start:tokens[i-1].End])
				first = i + 1
			}
		case ")":
			if depth--; depth == 0 && first < i {
				d.add(sql[tokens[first].Start:tokens[i-1].End])
				d.tail = sql[token.Start:]
				return d, true
			}
		}
	}
	return d, false
}

// add adds a column, whose id is its name, or a constraint, whose id is its name or else its text.
func (d *declaration) add(item string) {
	words := wordsOf(item)
	id := "constraint " + normalized(item)
	switch first := aergosql.Fold(words[0]); {
	case first == "constraint" && len(words) > 1:
		id = "constraint " + normalized(words[1])
		d.constraints = append(d.constraints, id)
	case slices.Contains([]string{"primary", "unique", "check", "foreign"}, first):
		d.constraints = append(d.constraints, id)
	default:
		id = "column " + aergosql.Fold(unquote(words[0]))
		d.columns = append(d.columns, id)
	}
	d.items[id] = item
}

// mergeTable merges three versions of a CREATE TABLE. The columns of ours keep their places, unless it is that of a table file.
// ok is false if both sides have changed one part in different ways.
func mergeTable(base, ours, theirs string, isFile bool) (merged string, ok bool) {
	b, isBase := declarationOf(base)
	o, isOurs := declarationOf(ours)
	t, isTheirs := declarationOf(theirs)
	if !isBase || !isOurs || !isTheirs {
		return "", false
	}

	columns := slices.Concat(o.columns, t.columns)
	if isFile {
		columns = fileOrder(b.columns, o.columns, t.columns)
	}

	var items []string
	done := map[string]bool{}
	for _, id := range slices.Concat(columns, o.constraints, t.constraints) {
		item, ok := mergeText(b.items[id], o.items[id], t.items[id])
		if !ok && isFile {
			item, ok = widerColumn(o.items[id], t.items[id])
		}
		if !ok {
			return "", false
		}
		if item != "" && !done[id] {
			items = append(items, item)
		}
		done[id] = true
	}

	tail, ok := mergeText(b.tail, o.tail, t.tail)
	return o.head + strings.Join(items, ", ") + tail, ok
}

func mergeText(base, ours, theirs string) (merged string, ok bool) {
	if sameSQL(theirs, base) || sameSQL(theirs, ours) {
		return ours, true
	}
	return theirs, sameSQL(ours, base)
}
