package rowproof

import (
	"errors"
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Table has all that is needed to read the stored rows of a table. Its encoding is hashed.
type Table struct {
	_           struct{} `cbor:",toarray"`
	Contract    string
	Name        string
	StoredAs    string   // its name in the keys of its rows
	Columns     []string // those of the key first, without generated ones
	Types       []string // of Columns
	Key         int      // the number of columns in the key
	KeyHasForms bool     // equal keys can be stored in different ways, such as 1.5 and 1.50
	Defaults    []byte   // a row with a cell for each column after the key
	Dropped     []int    // the cells of a stored row that belong to dropped columns, in ascending order
}

// check refuses a definition that no table can have. A dishonest producer can sign one.
func (t Table) check() error {
	if len(t.Types) != len(t.Columns) || t.Key < 1 || t.Key > len(t.Columns) {
		return errors.New("its columns, types and key do not fit each other")
	}
	return nil
}

// DefaultCells returns the default of each column after the key.
func (t Table) DefaultCells() ([]any, error) {
	defaults, err := wire.DecodeRow(t.Defaults)
	if err == nil && t.Key+len(defaults) != len(t.Columns) {
		err = errors.New("its table had other columns")
	}
	return defaults, err
}

// Cells returns a cell for each column of a stored row.
func (t Table) Cells(key []any, value []byte) ([]any, error) {
	stored, err1 := wire.DecodeRow(value)
	defaults, err2 := t.DefaultCells()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	var row []any
	for slot, cell := range stored {
		if _, dropped := slices.BinarySearch(t.Dropped, slot); !dropped {
			row = append(row, cell)
		}
	}
	if len(key) != t.Key || len(row) > len(defaults) {
		return nil, errors.New("its table had other columns")
	}
	return slices.Concat(key, row, defaults[len(row):]), nil
}

// checkAbsent fails unless the absence of these bytes from the state shows that the table has no row with an equal key. Otherwise the
// absence of the text '12.50' would pass for that of the number.
func (t Table) checkAbsent(key []any) error {
	if t.KeyHasForms {
		return UnprovableAbsence(t.Contract, t.Name)
	}
	for i, cell := range key {
		if !stores(t.Types[i], cell) {
			return fault.New(fault.NoSuchEntry, "Give "+t.Columns[i]+" a value of its type, "+t.Types[i]+".", "no row of %s.%s could have this key", t.Contract, t.Name)
		}
		if affinity.Type(t.Types[i]) == affinity.Blob && isAmbiguous(cell) {
			return UnprovableAbsence(t.Contract, t.Name)
		}
	}
	return nil
}

// stores reports whether a key column of a type stores a cell as it is.
func stores(typ string, cell any) bool {
	if affinity.IsLoose(typ) {
		return affinity.Type(typ).Holds(cell)
	}
	stored, ok := sqlvalue.Of(typ).Cell(cell)
	return ok && reflect.DeepEqual(stored, cell)
}

// isAmbiguous reports whether a column without a type can have a cell in a form that looks the same, such as 5, 5.0 and '5'.
func isAmbiguous(cell any) bool {
	switch v := cell.(type) {
	case []byte:
		return false
	case string:
		return affinity.Blob.Parse(v) != cell
	}
	return true
}

// UnprovableAbsence is the error for a missing row whose key has several forms.
func UnprovableAbsence(contract, table string) error {
	return fault.New(fault.NoSuchEntry, "Give a DECIMAL key a scale, such as DECIMAL(12,2). In a plain database, give the key a type and no collation.",
		"%s.%s has no row with this key, and that cannot be proven, because equal keys of its type have several forms, such as 1.5 and 1.50", contract, table)
}
