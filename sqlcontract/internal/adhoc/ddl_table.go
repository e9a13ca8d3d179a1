package adhoc

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// A declaredTable edits one CREATE TABLE of a source, and keeps its comments and layout.
type declaredTable struct {
	*sqltext.Editor
	sqltext.Declaration
	definitions []sqltext.Definition
}

// tableIn finds a table that the source declares.
func tableIn(contract, source, name string) declaredTable {
	return tableAmong(sqltext.NewEditor(contract, source), name)
}

// tableOnly is tableIn for an edit that reads no other table or index.
func tableOnly(contract, source, name string) declaredTable {
	follows := false // the next token limits the comments of the table
	isNeeded := func(s sqltext.Section) bool {
		needed := follows
		follows = s.Kind == "" || s.Name == aergosql.Fold(name)
		return needed || follows
	}
	return tableAmong(sqltext.NewPartialEditor(contract, source, isNeeded), name)
}

func tableAmong(ed *sqltext.Editor, name string) declaredTable {
	t := declaredTable{Editor: ed}
	for _, d := range t.Declarations() {
		if d.Kind == "table" && d.Name == aergosql.Fold(name) {
			t.Declaration, t.definitions = d, sqltext.Definitions(t.Source, d.From, d.To)
		}
	}
	return t
}

func (t declaredTable) column(name string) (sqltext.Definition, bool) {
	return sqltext.Column(t.Source, t.definitions, name)
}

func (t declaredTable) columnNames() (names []string) {
	for _, d := range t.definitions {
		if !d.Constraint {
			names = append(names, aergosql.NameOf(t.Val(d.From)))
		}
	}
	return names
}

// options returns the tokens between the columns and the semicolon.
func (t declaredTable) options() (from, to int) {
	return t.definitions[len(t.definitions)-1].To + 1, t.To - 1
}

// lastColumn returns the last column, which may be a dropped one.
func (t declaredTable) lastColumn() (last sqltext.Definition) {
	for _, d := range t.definitions {
		if !d.Constraint || d.Dropped {
			last = d
		}
	}
	return last
}

// identity returns the name under which a column is stored.
func (t declaredTable) identity(d sqltext.Definition) string {
	if d.Dropped {
		return aergosql.NameOf(t.Val(d.From + 2))
	}
	if c, ok := t.clause(d, sqltext.StoredAs); ok {
		return aergosql.NameOf(t.Val(c.From + 2))
	}
	return aergosql.NameOf(t.Val(d.From))
}

// identities returns the identities of all columns, also of the dropped ones.
func (t declaredTable) identities() (names []string) {
	for _, d := range t.definitions {
		if !d.Constraint || d.Dropped {
			names = append(names, t.identity(d))
		}
	}
	return names
}

func (t declaredTable) clause(d sqltext.Definition, kind string) (sqltext.Clause, bool) {
	for _, c := range sqltext.Clauses(t.Source, d) {
		if c.Kind == kind {
			return c, true
		}
	}
	return sqltext.Clause{}, false
}

// addClause adds a clause to a column, before its notes and the clauses that say how it is stored.
func (t declaredTable) addClause(d sqltext.Definition, text string) {
	end := d.To
	for _, c := range slices.Backward(sqltext.Clauses(t.Source, d)) {
		if c.Kind == sqltext.StoredAs || c.Kind == sqltext.StoredDefault || c.Kind == sqltext.Note {
			end = c.From
		}
	}
	t.Append(end-1, " "+text)
}

func (t declaredTable) cutClauses(d sqltext.Definition, kind string) {
	for _, c := range sqltext.Clauses(t.Source, d) {
		if c.Kind == kind {
			t.Cut(c.From, c.To)
		}
	}
}

// cut removes constraints and whole definitions, with the commas that they needed.
func (t declaredTable) cut(constraints []sqltext.Constraint, whole ...sqltext.Definition) {
	for _, c := range constraints {
		if c.From == c.Of.From && c.To == c.Of.To {
			whole = append(whole, c.Of)
		} else {
			t.Cut(c.From, c.To)
		}
	}
	last := true // no later definition stays
	for _, d := range slices.Backward(t.definitions) {
		switch stays := !slices.Contains(whole, d); {
		case !stays && t.Op(d.To, ","):
			t.Cut(d.From, d.To+1)
		case !stays:
			t.Cut(d.From, d.To)
		case last:
			if last = false; t.Op(d.To, ",") {
				t.Replace(d.To, d.To+1, "")
			}
		}
	}
}

// addAfter adds a definition after another one. It gets a line of its own if a comment ends the line of the other one, or if
// ownLine is set and nothing follows on that line.
func (t declaredTable) addAfter(d sqltext.Definition, text string, ownLine bool) {
	last := d.To - 1
	end, comment := t.LineEnd(last)
	comma := end < 0 && t.Op(d.To, ",")
	if comma {
		end, comment = t.LineEnd(d.To)
	}
	line := t.Text[t.LineStart(t.Line(d.From)):t.Offset(d.From)]
	indent := "\n" + line[:len(line)-len(strings.TrimLeft(line, " \t"))]
	switch start, stop := t.unit(d); {
	case end < 0 && start < stop: // the comment stands after the end of the table
		t.Append(last, ", "+t.Text[start:stop]+indent+"  "+text)
		t.removeUnit(d)
	case end < 0 || !comment && !ownLine:
		t.Append(last, ", "+text)
	case comma:
		t.Insert(end, indent+text+",")
	case t.Op(d.To, ","):
		t.Insert(end, indent+", "+text)
	default:
		t.Append(last, ",")
		t.Insert(end, indent+text)
	}
}

// scale returns the number of decimals that the unit comment of a column gives it, or 0.
func (t declaredTable) scale(d sqltext.Definition) int {
	end := len(t.Text)
	if t.To < len(t.Tokens) {
		end = t.Offset(t.To)
	}
	return aergosql.UnitsOf(t.Text[t.Offset(t.From):end]).Scale(t.Declaration.Name, aergosql.NameOf(t.Val(d.From)))
}

// unit returns the offsets of the unit comment of a column. They are equal if it has none.
func (t declaredTable) unit(d sqltext.Definition) (start, end int) {
	if d.Constraint || t.scale(d) == 0 {
		return 0, 0
	}
	from := t.Tokens[d.From].End
	end = from + strings.Index(t.Text[from:], aergosql.Unit(t.scale(d))) + len(aergosql.Unit(t.scale(d)))
	return strings.LastIndex(t.Text[:end], "--"), end
}

func (t declaredTable) removeUnit(d sqltext.Definition) {
	if start, end := t.unit(d); start < end {
		t.Splice(len(strings.TrimRight(t.Text[:start], " \t")), end, "")
	}
}

// storeAs makes the name under which a table is stored part of its declaration, or removes it if name is "". The declaration ends at
// token end, with its semicolon.
func storeAs(m *sqltext.Editor, open, end int, name string) {
	closing := sqltext.Closing(m.Source, open)
	for i := closing + 1; i < end-1; i++ {
		switch {
		case !m.Has(i, "STORED", "AS"):
			continue
		case name != "":
		case m.Op(i-1, ","):
			m.Cut(i-1, i+3)
		case m.Op(i+3, ","):
			m.Cut(i, i+4)
		default:
			m.Cut(i, i+3)
		}
		return
	}
	if name == "" {
		return
	}
	text := " STORED AS " + aergosql.Name(name)
	if closing < end-2 && !sqltext.IsNote(m.Source, closing+1) {
		text += ","
	}
	m.Append(closing, text)
}
