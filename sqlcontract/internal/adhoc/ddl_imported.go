package adhoc

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Suspended has the unedited actions that an import has generated for some tables of a contract, while placeholders stand in for them.
type Suspended struct {
	Source string // of the contract, with the placeholders
	tables []importedTable
}

type importedTable struct {
	*ir.Table
	actions []importactions.Drafted
}

// Suspend takes the generated actions of some tables out of a contract.
func Suspend(c *ir.Contract, tables ...*ir.Table) Suspended {
	s := Suspended{Source: c.Source}
	if len(c.Actions) == 0 {
		return s
	}

	actions := importactions.In(c.Source)
	for _, t := range tables {
		drafted := actions.Drafted(forActions(t))
		for _, d := range drafted {
			s.Source = d.Suspend(s.Source)
		}
		if len(drafted) > 0 {
			s.tables = append(s.tables, importedTable{t, drafted})
		}
	}
	return s
}

// IsEmpty tells whether the tables have no generated actions.
func (s Suspended) IsEmpty() bool { return len(s.tables) == 0 }

// Resume replaces the placeholders in a source with actions for the tables of the changed contract.
func (s Suspended) Resume(source string, changed *ir.Contract) string {
	for _, before := range s.tables {
		after := changed.TableStoredAs(before.StoredAs())
		if after == nil {
			continue
		}
		for _, d := range before.actions {
			source = d.Follow(source, forActions(before.Table), forActions(after))
		}
	}
	return source
}

// forActions describes a table for its generated actions.
func forActions(t *ir.Table) importactions.Table {
	table := importactions.Table{Name: t.Name}
	for i, c := range t.Columns {
		if c.Generated {
			continue
		}
		table.Columns = append(table.Columns, importactions.Column{
			Name: c.Name, Type: c.Type, NotNull: c.NotNull, InKey: slices.Contains(t.Key, i), Default: c.Default,
			StoredAs: c.StoredAs(), IsFilled: c.Default != nil || isComputed(c),
		})
	}
	return table
}

// alterWithActions is alter, after which the generated actions and comments of an imported table fit it again.
func (s *ddl) alterWithActions() (string, error) {
	before := s.old.Table(s.object)
	if s.kind != "table" || before == nil {
		return s.alter()
	}
	suspended := Suspend(s.old, before)
	if suspended.IsEmpty() {
		return s.alter()
	}

	var err error
	if s.old, err = s.state.Compile(s.contract, suspended.Source); err != nil {
		return "", err
	}
	text, err := s.alter()
	if err != nil {
		return "", err
	}
	changed, err := s.state.Compile(s.contract, text)
	if err != nil {
		return "", s.needed(text, err)
	}

	after := changed.TableStoredAs(before.StoredAs())
	text = importactions.RenameInComments(text, before.Name, after.Name)
	if !slices.Equal(keyIdentities(before), keyIdentities(after)) {
		text = importactions.WithoutKeyComment(text, after.Name)
	}
	return suspended.Resume(text, changed), nil
}

// withoutImport returns the source of a contract without the unedited actions and the comments that an import has generated for a table.
func withoutImport(c *ir.Contract, t *ir.Table) string {
	source := c.Source
	if len(c.Actions) == 0 {
		return source
	}
	for _, d := range importactions.In(source).Drafted(forActions(t)) {
		source = d.Remove(source)
	}
	return importactions.WithoutComments(source, t.Name)
}
