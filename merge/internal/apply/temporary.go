package apply

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction inserts a sale and deletes it again. The sale is in no merged change, but its triggers have written other rows, such as
// those of an audit table. So the statements repeat the writes of such a temporary row, and its triggers run on the target too.

func hasTrigger(c *sqlcontract.Contract, t *sqlcontract.Table) bool {
	return slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" && strings.EqualFold(o.Table, t.Name) })
}

// repeatTemporary adds a statement for each direct write of a temporary row, if its table has a trigger and no earlier log has had the row.
func (p *plan) repeatTemporary(logged *sqlcontract.Table, row *facts.Row, positions []int) error {
	table := p.contract.TableStoredAs(logged.StoredAs())
	if table == nil || !hasTrigger(p.contract, table) || p.temporary[string(row.Key())] {
		return nil
	}
	p.temporary[string(row.Key())] = true

	columns := matchColumns(table, logged)
	for i, w := range row.Writes {
		if w.Depth > 0 {
			continue
		}
		old, new, err := facts.Decode(logged, w)
		if err != nil {
			return err
		}

		s := Statement{Table: table, From: w.OldKey, To: w.NewKey, position: positions[i]}
		for column, at := range columns {
			switch {
			case new == nil: // a deletion assigns nothing
			case old == nil && at < 0:
				s.Values = append(s.Values, Assignment{Column: column, Value: table.Columns[table.Values[column]].Default})
			case old == nil, at >= 0 && !sqlcontract.SameCell(old[at], new[at]):
				s.Values = append(s.Values, Assignment{Column: column, Value: new[at]})
			}
		}
		if !s.isIdle() {
			p.statements = append(p.statements, s)
		}
	}
	return nil
}
