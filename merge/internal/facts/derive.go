package facts

import "github.com/aergo-git/aergo-git/sqlcontract"

// Derive returns the change of a call without running it again, or nil if its program leaves a doubt. There is none if no key can change,
// and each table has one kind of writer: the statements, or the triggers and foreign-key actions. The writes are not in their order.
func Derive(p *Program, list []sqlcontract.RowChange) (*Change, error) {
	if p.own == nil || p.triggers == nil || p.hasUnboundCalls {
		return nil, nil
	}
	tables, err := p.byTable(list)
	if err != nil {
		return nil, err
	}

	var writes []sqlcontract.RowWrite
	hasDirect := false
	for _, t := range p.Contract.Tables {
		if len(tables[t]) == 0 {
			continue
		}
		isDirect := p.NamesTable(t)
		mayFollow := p.TriggersWrite(t) || p.mayCascadeTo(t, tables)
		if p.mayMove(t) || isDirect == mayFollow {
			return nil, nil
		}

		hasDirect = hasDirect || isDirect
		for _, change := range tables[t] {
			w := writeOf(change)
			if !isDirect {
				w.Depth = 1
			}
			writes = append(writes, w)
		}
	}
	if !hasDirect || len(writes) < len(list) { // see sqlcontract.RowWrite.Depth; other contracts have other programs
		return nil, nil
	}
	return FromNet(writes), nil
}
