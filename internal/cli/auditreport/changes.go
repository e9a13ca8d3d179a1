package auditreport

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const kindImport = "import"

// kindOf says in which way a transaction writes outside an action, or returns "".
func kindOf(b *block, position int) (string, error) {
	h := b.txs[position].Header
	switch {
	case h.Kind == sqlcontract.KindDeploy && b.txs[position].Args[sqlcontract.RowsArg] != nil:
		return "schema and row changes", nil
	case h.Kind == sqlcontract.KindDeploy:
		return "deploy or migration", nil
	case h.OfMerge():
		return "merge by cell", nil
	case h.IsRevert():
		return "revert or restore", nil
	case h.HasRowChanges():
		return "row changes", nil
	case sqlcontract.IsTyped(h.Action):
		return "ad-hoc SQL", nil
	}
	c, _, err := b.contractAround(h.Contract, position)
	switch {
	case c == nil || !importer.IsGenerated(c, h.Action):
		return "", err
	case strings.HasPrefix(h.Action, "load_"):
		return kindImport, nil
	}
	return "edit of an imported table", nil
}

// addChange adds a transaction of b if it has changed rows outside an action. It has reached the branch with the block at.
func (c *collector) addChange(at branch.Block, b *block, position int, route string) error {
	if b.receipts[position].Status != sqlcontract.StatusOK {
		return nil
	}
	t := b.txs[position]
	kind, err := kindOf(b, position)
	isImport := kind == kindImport
	if owner := t.Header.ProposedTo(); owner != "" {
		kind, route = "proposal: "+cmp.Or(kind, "call"), strings.TrimSpace("Proposed to "+c.who(owner)+". "+route)
	}
	if kind == "" || err != nil {
		return err
	}
	if b.ID != at.ID { // the merge has its effect again, so sums must be able to leave it out
		kind += " on a merged branch"
	}
	ch := change{Number: len(c.Changes) + 1, Time: timeOf(at.Time), Block: int64(at.Number), BlockID: at.ID,
		Transaction: t.Id, Kind: kind, Message: t.Header.Message(), Route: route}
	if err := c.addRows(&ch, b, position); err != nil {
		return err
	}
	if t.Header.OfMerge() {
		if ch.Message = cmp.Or(ch.Message, b.record.Message()); t.Args == nil {
			c.missing(t.Id)
		} else if err := ch.addChoices(b, position); err != nil {
			return err
		}
	}
	if len(ch.Groups) == 0 {
		return nil
	}
	ch.Signer, ch.Text = c.who(t.Header.Account), ledger.ActionName(t.Header.Contract, t.Header.Action)
	if !isImport { // its argument would repeat the rows
		ch.Text = c.describe(t)
	}
	c.Changes = append(c.Changes, ch)
	return nil
}

// describe is Body.Text with whole statements and arguments.
func (c *collector) describe(t ledger.Body) string {
	h, text := t.Header, t.Text(nil)
	isCall := h.Kind == sqlcontract.KindCall && !h.HasRowChanges()
	if isCall && sqlcontract.IsTyped(h.Action) {
		text = h.Contract + ": " + sqlcontract.WithValues(strings.TrimSuffix(h.Action, ";"), t.Args)
	}
	if t.Args == nil {
		c.missing(t.Id)
		return text + " (arguments erased)"
	}
	lines := []string{text}
	if isCall && strings.Contains(text, "…") {
		for _, name := range slices.Sorted(maps.Keys(t.Args)) {
			lines = append(lines, keyText([]string{name}, []any{t.Args[name]}))
		}
	}
	return strings.Join(lines, "\n")
}

// addRows adds the rows that a transaction has changed, without those that the engine keeps for itself.
func (c *collector) addRows(ch *change, b *block, position int) error {
	for rows := sqlcontract.WithoutDerived(b.changes[position]); len(rows) > 0; {
		contract, stored, _, err1 := sqlcontract.RowKey(rows[0].Key)
		prefix, err2 := wire.AppendKey(nil, contract, stored)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		n := 1
		for n < len(rows) && bytes.HasPrefix(rows[n].Key, prefix) {
			n++
		}
		if !sqlcontract.IsSystem(contract) {
			before, after, err := b.contractAround(contract, position)
			if err == nil {
				err = c.addTable(ch, contract, b.layoutIn(before, stored), b.layoutIn(after, stored), rows[:n])
			}
			if err != nil {
				return err
			}
		}
		rows = rows[n:]
	}
	return nil
}

func (c *collector) addTable(ch *change, contract string, before, after layout, rows []sqlcontract.RowChange) error {
	changed, err := ledger.Changed(before.Table, after.Table, rows)
	if err != nil {
		return err
	}
	for _, row := range changed {
		diffs, err := row.Diffs(contract)
		if err := cmp.Or(err, c.ctx.Err()); err != nil {
			return err
		}
		for _, d := range diffs {
			d.Old, d.New = c.cells(d, d.Old, before, row.OldKey, row.Old), c.cells(d, d.New, after, row.NewKey, row.New)
			ch.addRow(d)
		}
	}
	return nil
}

// cells returns a cell for each column of one side of a row, which is stored with this key and value.
func (c *collector) cells(d ledger.RowDiff, side []any, l layout, key, value []byte) []any {
	if side == nil {
		return nil
	}
	if _, gone := wire.ErasedHash(value); gone {
		c.missing(sqlcontract.ValueID(key, value))
		side = side[:len(d.Key)]
	}
	cells := slices.Repeat([]any{erased}, len(d.Columns))
	for i, v := range side {
		cells[i] = l.cell(d.Columns[i], v)
	}
	return cells
}

var valueColumns = []string{"Row", "Column", "Old value", "New value"}

func (ch *change) addRow(d ledger.RowDiff) {
	ch.Rows++
	name := d.Contract + "." + d.Table
	switch {
	case d.Old == nil:
		ch.group(name, inserted, d.Columns, len(d.Key)).add(d.New...)
	case d.New == nil:
		ch.group(name, deleted, d.Columns, len(d.Key)).add(d.Old...)
	default:
		g, key := ch.group(name, updated, valueColumns, 0), keyText(d.Columns, d.New[:len(d.Key)])
		listed := len(g.Rows)
		for i, column := range d.Columns {
			if was, is := d.Old[i], d.New[i]; was == erased || sqlvalue.CellText(was) != sqlvalue.CellText(is) {
				g.add(key, column, was, is)
			} else if typeName(was) != typeName(is) {
				g.add(key, column, quoteIfText(was), quoteIfText(is))
			}
		}
		if len(g.Rows) == listed {
			g.add(key, mark("(stored again with equal values)"), nil, nil)
		}
	}
}

// group finds or adds a group. The rows of a table come together, so it searches only the last groups.
func (ch *change) group(name, verb string, columns []string, keys int) *group {
	for _, g := range slices.Backward(ch.Groups) {
		if g.Title != name {
			break
		}
		if g.Verb == verb && slices.Equal(g.Columns, columns) {
			return g
		}
	}
	g := &group{verb, keys, table{Title: name, Columns: columns}}
	ch.Groups = append(ch.Groups, g)
	return g
}

// addChoices adds the decisions about the conflicts of a merge, also those that left the row as it was.
func (ch *change) addChoices(b *block, position int) error {
	choices, err := ledger.ChosenIn(b.txs[position].Args)
	if err != nil {
		return err
	}
	for _, choice := range choices {
		_, contract, err := b.contractAround(choice.Contract, position)
		if err != nil {
			return err
		}
		name, key, value := choice.Table, keyLiterals(choice.Key), valueOf(choice.Value)
		if l := b.layoutIn(contract, choice.Table); l.Table != nil && len(choice.Key) <= len(l.Key) {
			name, key, value = l.Name, keyText(ledger.ColumnsOf(l.Table), choice.Key), l.cell(choice.Column, choice.Value)
		}
		if choice.Take != merge.Value {
			value = nil
		}
		ch.group(choice.Contract+"."+name, chosen, []string{"Row", "Column", "Choice", "Value"}, 0).add(key, choice.Column, choice.Take.String(), value)
	}
	return nil
}
