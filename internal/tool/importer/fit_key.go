package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// NoKey, as the only column of a key, asks for a key that counts the rows. A column of that name comes first.
const NoKey = "none"

// meansNoKey tells whether the columns that the user has named for the key are NoKey.
func (t *Table) meansNoKey(named []string) bool {
	return len(named) == 1 && strings.EqualFold(named[0], NoKey) && t.index(NoKey) < 0
}

// keyChange says how the import replaces the key of a deployed table.
type keyChange struct {
	changesKey     bool
	droppedCounter string // the column that has counted the rows until now, or ""
}

// isCounter tells whether an import has added a column to number the rows, or a person after its example.
func isCounter(c sqlcontract.Column) bool {
	return strings.HasPrefix(c.Name, importactions.RowNumber) || strings.HasPrefix(c.StoredAs(), importactions.RowNumber)
}

// countingKey returns the key of a deployed table if it only numbers the rows and the file lacks it, and otherwise "". The SQL port hides
// such a key in a table that was declared without one.
func (t *Table) countingKey(c *sqlcontract.Contract, table *sqlcontract.Table) string {
	key := table.Columns[table.Key[0]]
	if len(table.Key) > 1 || t.hasColumn(table, key.Name) {
		return ""
	}
	_, isGenerated := sqlcontract.SequenceOf(c, table, table.Key[0])
	if isCounter(key) || isGenerated && strings.HasPrefix(key.StoredAs(), "_row") {
		return key.Name
	}
	return ""
}

// hasColumn tells whether the file has a column of a deployed table.
func (t *Table) hasColumn(table *sqlcontract.Table, name string) bool {
	return slices.ContainsFunc(t.Columns, func(c Column) bool {
		kept := columnNamed(table, c.Name)
		return kept != nil && kept.Name == name
	})
}

// fitKey returns the key that a deployed table has after the import. If that counts the rows, it becomes the first column.
func (t *Table) fitKey(d *Draft, c *sqlcontract.Contract, table *sqlcontract.Table) ([]string, error) {
	key, counter := table.KeyNames(), t.countingKey(c, table)
	if t.hiddenKey != "" {
		counter = t.hiddenKey
	}
	if t.sheet != nil && t.fixed {
		return t.askedKey(d, table, counter)
	}
	if t.keyless && counter == "" && !isCounter(table.Columns[table.Key[0]]) {
		return nil, fault.New(fault.ImportMismatch, "To number its rows instead: "+sqlCommand(c.Name, table.Name, numberingActions(table)),
			"%s has the key %s, and an import cannot take a key away", table.Name, strings.Join(key, ", "))
	}

	if counter != "" {
		t.numberRows("")
		t.Columns[0].Name = counter
		if counter != table.Columns[0].Name {
			t.hiddenKey = counter
		}
	} else if generated := t.lackedGeneratedKey(table); generated != "" {
		t.numberRows("")
		t.Columns[0].Name, t.Columns[0].isComputedDefault = generated, true
		d.noteOnce(table.Name+"."+generated, "is not in the file, so the table generates it for new rows, and rows are compared by their other values")
	}
	return key, nil
}

// askedKey returns the key that the user has named, and plans the change if the table has another one.
func (t *Table) askedKey(d *Draft, table *sqlcontract.Table, counter string) (key []string, err error) {
	for _, name := range t.Key {
		kept := columnNamed(table, name)
		if kept == nil {
			return nil, fault.New(fault.ImportMismatch, "Add that column and fill it first, or choose another key.",
				"%s cannot be the key of %s, because the stored rows have no such column", name, table.Name)
		}
		key = append(key, kept.Name)
	}
	if slices.Equal(key, table.KeyNames()) {
		return key, nil
	}

	t.deployed.keyChange = keyChange{changesKey: true, droppedCounter: counter}
	d.noteOnce(table.Name, "its key changes from %s to %s", strings.Join(table.KeyNames(), ", "), strings.Join(key, ", "))
	if counter != "" {
		d.noteOnce(table.Name+"."+counter, "is dropped, because it has only numbered the rows")
	}
	return key, nil
}

// keyActions returns the actions of ALTER TABLE that give the deployed table its new key.
func (t *Table) keyActions() string {
	actions := "DROP PRIMARY KEY, ADD PRIMARY KEY (" + aergosql.Names(t.Key...) + ")"
	if counter := t.deployed.droppedCounter; counter != "" {
		actions += ", DROP COLUMN " + aergosql.Name(counter)
	}
	return actions
}

// numberingActions returns the actions of ALTER TABLE that give a table a key that counts its rows.
func numberingActions(table *sqlcontract.Table) string {
	if i := slices.IndexFunc(table.Columns, isCounter); i >= 0 {
		return "DROP PRIMARY KEY, ADD PRIMARY KEY (" + aergosql.Name(table.Columns[i].Name) + ")"
	}
	return "DROP PRIMARY KEY, ADD COLUMN " + importactions.RowNumber + " INTEGER" + identity + " PRIMARY KEY"
}

// sqlCommand returns the command line for an ALTER TABLE.
func sqlCommand(contract, table, actions string) string {
	return "aergo sql 'ALTER TABLE " + aergosql.Name(contract) + "." + aergosql.Name(table) + " " + actions + "'"
}
