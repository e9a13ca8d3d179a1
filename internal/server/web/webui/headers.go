package webui

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
)

// Header returns what people call a column at the revision of the page: the header that it had in an imported file, or else its name.
// table is contract.table.
func (v *visit) Header(table, column string) (string, error) {
	return v.HeaderAt(v.At(), table, column)
}

// Header returns what people call a column of the table.
func (t Table) Header(column string) string { return t.headers.Shown(column) }

// HeaderAt is Header for another revision, such as the source of a comparison.
func (v *visit) HeaderAt(revision, table, column string) (string, error) {
	key := [2]string{revision, table}
	if known, ok := v.headers[key]; ok {
		return known.Shown(column), nil
	}

	contractName, tableName, _ := strings.Cut(table, ".")
	contract, _, err := v.Contract(revision, contractName)
	if fault.Is(err, fault.NotDeployed) || fault.Is(err, fault.NoSuchAction) { // only another revision has it
		return column, nil
	}
	if err != nil {
		return "", err
	}

	if v.headers == nil {
		v.headers = map[[2]string]headers.Table{}
	}
	v.headers[key] = headers.Of(contract.Source, tableName)
	return v.headers[key].Shown(column), nil
}
