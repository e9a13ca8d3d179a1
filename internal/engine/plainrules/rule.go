package plainrules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// A Kind says what a rule does. The kinds for cells have the names that the MERGE RULE of a contract has.
type Kind string

const (
	Max           Kind = "MAX"
	Min           Kind = "MIN"
	Same          Kind = "SAME"         // two equal numbers are one change
	Delta         Kind = "DELTA"        // the changes of both sides add up
	DeltaFromZero Kind = "DELTA FROM 0" // they also add up in a row that both sides have inserted
	References    Kind = "REFERENCES"
	Renumber      Kind = "RENUMBER" // two new rows with one number are different rows
	Manual        Kind = "MANUAL"   // the column has no rule, and is no reference
)

// AddsUp tells whether the kind adds the changes of both sides.
func (k Kind) AddsUp() bool { return k == Delta || k == DeltaFromZero }

var kindsWithoutParent = []Kind{Max, Min, Same, Delta, DeltaFromZero, Renumber, Manual}

// A Column names a column of a table. Names are compared as SQLite compares them.
type Column struct{ Table, Name string }

// ParseColumn reads TABLE.COLUMN. A name that is more than one word needs quotes, as in SQL.
func ParseColumn(text string) (Column, error) {
	words := plaindb.Words(text)
	if len(words) != 3 || words[1] != "." {
		return Column{}, fault.New(fault.InvalidArgument, "Write TABLE.COLUMN, such as note.updated_at.", "%.80q names no column", text)
	}
	return Column{words[0], words[2]}, nil
}

func (c Column) String() string { return identifier(c.Table) + "." + identifier(c.Name) }

// Is tells whether two names mean one column.
func (c Column) Is(other Column) bool { return c.folded() == other.folded() }

func (c Column) folded() Column { return Column{aergosql.Fold(c.Table), aergosql.Fold(c.Name)} }

// A Rule belongs to one column.
type Rule struct {
	Column Column
	Kind   Kind
	Parent Column // for References
}

// Text returns the rule without its column, as ParseFor reads it.
func (r Rule) Text() string {
	if r.Kind != References {
		return string(r.Kind)
	}
	return fmt.Sprintf("%s %s (%s)", r.Kind, identifier(r.Parent.Table), identifier(r.Parent.Name))
}

// identifier returns a name in quotes, unless it is one word.
func identifier(name string) string {
	if _, isPlain := aergosql.PlainName(name); isPlain {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

const ruleForms = "A rule is MAX, MIN, SAME, DELTA, DELTA FROM 0, RENUMBER, MANUAL, or REFERENCES TABLE (COLUMN)."

// ParseFor reads the text of a rule for a column of a schema, and checks it.
func ParseFor(schema *plaindb.Schema, column Column, text string) (Rule, error) {
	rule, err := parse(column, text)
	if err != nil {
		return Rule{}, err
	}
	return rule, rule.Check(schema)
}

func parse(column Column, text string) (Rule, error) {
	kind := Kind(strings.ToUpper(strings.Join(strings.Fields(text), " ")))
	if slices.Contains(kindsWithoutParent, kind) {
		return Rule{Column: column, Kind: kind}, nil
	}

	words := plaindb.Words(text)
	hasParent := len(words) == 5 && words[2] == "(" && words[4] == ")"
	if hasParent && words[0] == "references" {
		return Rule{Column: column, Kind: References, Parent: Column{words[1], words[3]}}, nil
	}
	return Rule{}, fault.New(fault.InvalidArgument, ruleForms, "%.80q is no merge rule for %s", text, column)
}

// Check fails unless a rule can apply to a schema.
func (r Rule) Check(schema *plaindb.Schema) error {
	table, at, err := find(schema, r.Column)
	if err != nil {
		return err
	}
	isKey := slices.Contains(table.Key, at) || table.Columns[at].Hidden
	if r.Kind != Manual && hasForeignKey(table, at) {
		return fault.New(fault.InvalidArgument, "", "%s cannot have the rule %s, because it has a foreign key", r.Column, r.Kind)
	}
	if r.Kind.AddsUp() && table.Columns[at].Type == affinity.Text {
		return fault.New(fault.InvalidArgument, "", "%s needs numbers, but %s has texts", r.Kind, r.Column)
	}

	switch r.Kind {
	case Manual:
		return nil
	case References:
		return r.checkReference(schema)
	case Renumber:
		if table.Columns[at].Type != affinity.Rowid {
			return fault.New(fault.InvalidArgument, "", "RENUMBER needs an INTEGER PRIMARY KEY, and %s is none", r.Column)
		}
	default:
		if isKey {
			return fault.New(fault.InvalidArgument, "", "%s cannot decide %s, because that identifies a row", r.Kind, r.Column)
		}
	}
	return nil
}

func (r Rule) checkReference(schema *plaindb.Schema) error {
	parent, key, err := find(schema, r.Parent)
	if err != nil {
		return err
	}
	if r.Column.Is(r.Parent) {
		return fault.New(fault.InvalidArgument, "", "%s cannot refer to itself", r.Column)
	}
	if !parent.Columns[key].IsUnique() && !slices.Equal(parent.Key, []int{key}) {
		return fault.New(fault.InvalidArgument, "", "%s cannot refer to %s, because that is neither a key nor UNIQUE", r.Column, r.Parent)
	}
	return nil
}

func hasForeignKey(t *plaindb.Table, at int) bool {
	return slices.ContainsFunc(t.Parents, func(p plaindb.Parent) bool { return slices.Contains(p.From, at) })
}

// find returns the table of a stored column, and its place there.
func find(schema *plaindb.Schema, c Column) (*plaindb.Table, int, error) {
	table := schema.Table(c.Table)
	if table == nil || table.Derived {
		return nil, 0, fault.New(fault.UnknownName, "", "%s has no table %s", schema.Name, c.Table)
	}
	at := placeOf(table, c.Name)
	if at < 0 {
		return nil, 0, fault.New(fault.UnknownName, "", "the table %s of %s has no stored column %s", table.Name, schema.Name, c.Name)
	}
	return table, at, nil
}

// placeOf returns the place of a stored column in a table, or -1.
func placeOf(table *plaindb.Table, name string) int {
	return slices.IndexFunc(table.Columns, func(c plaindb.Column) bool { return !c.Generated && aergosql.Fold(c.Name) == aergosql.Fold(name) })
}

// Rules has at most one rule for each column.
type Rules []Rule

// With returns the rules with some others, which replace those of the same columns.
func (rules Rules) With(others ...Rule) Rules {
	result := slices.Clone(rules)
	places := map[Column]int{}
	for i, r := range result {
		places[r.Column.folded()] = i
	}

	for _, r := range others {
		if i, isReplaced := places[r.Column.folded()]; isReplaced {
			result[i] = r
			continue
		}
		places[r.Column.folded()] = len(result)
		result = append(result, r)
	}
	return result
}
