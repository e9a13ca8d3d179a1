package webui

import (
	"cmp"
	"crypto"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
)

// Life is the history of a row, or of one of its cells.
type Life struct {
	Table   string               `json:"table"`
	Key     []any                `json:"key"`
	Column  string               `json:"column,omitempty"` // of the cell
	Changes []jsonview.RowChange `json:"changes"`          // the newest first
	More    bool                 `json:"more"`             // there are older ones
	Code    *Code                `json:"code,omitempty"`   // if the visitor wants one

	LastChanges map[string]*jsonview.Cause `json:"-"` // by column, as far back as Changes go
	Current     *currentRow                `json:"-"` // nil if there is no such row
}

// currentRow is a row at the revision that the visitor sees.
type currentRow struct {
	linkedTable
	Computed  []string // generated columns
	Label     string
	Referrers []referrers
	Actions   []rowAction
	EditURL   string // empty if only actions can change the row
}

// referrers are the rows that refer to a row by one foreign key.
type referrers struct {
	Table, Columns, URL string
	Rows                int64
}

// rowPage shows a row with its history, and its proof as a printable QR code. The URL parameter column narrows the history to a cell.
func rowPage(v *visit) (page, error) {
	e, s, err := v.exploreTable()
	if err != nil {
		return page{}, err
	}
	key, err := s.Table.ParseKey(v.r.URL.Query()["key"], true)
	if err != nil {
		return page{}, err
	}
	l := Life{Table: s.Name(), Key: slicesx.Map(key, jsonview.Cell), Changes: []jsonview.RowChange{}}
	if name := v.Asked("column"); name != "" {
		column, err := s.Column(name)
		if err != nil {
			return page{}, err
		}
		if column.Generated {
			return page{}, fault.New(fault.InvalidArgument, "Look at the history of the whole row.", "column %s is computed from others, so it has no history of its own", column.Name)
		}
		l.Column = column.Name
	}
	if v.format == "" {
		l.Current, err = e.currentRow(s.Having(s.Table.KeyNames(), key))
		if err != nil {
			return page{}, err
		}
	}
	prove := func(by crypto.Signer) ([]byte, error) {
		return v.repo.ProveRow(v, by, v.At(), s.Contract.Name, s.Table.Name, key)
	}
	if err = e.readChanges(&l, key); err == nil && v.Asked("code") != "" {
		l.Code, err = v.code(prove)
	}
	return page{name: "row", Title: fmt.Sprint(v.TableLabel(l.Table), " ", l.Key), Data: l, list: l.Changes, proof: prove}, err
}

// readChanges fills in the newest changes of a row or cell.
func (e *explorer) readChanges(l *Life, key []any) error {
	v := e.visit
	l.LastChanges = map[string]*jsonview.Cause{}
	err := history.RowLog(v, v.Ledger, e.block.String(), l.Table, key, func(entry history.RowEntry) error {
		row := jsonview.Row(entry.Change)
		cause, err := jsonview.CauseWithAuthors(v, entry)
		if err != nil {
			return err
		}
		for _, column := range row.Columns {
			if l.LastChanges[column] == nil && changesCell(row, column) {
				l.LastChanges[column] = &cause
			}
		}
		if l.Column != "" && !changesCell(row, l.Column) {
			return nil
		}
		if l.More = len(l.Changes) == v.lines(historyLines); l.More {
			return fault.ErrEnough
		}
		l.Changes = append(l.Changes, jsonview.RowChange{Cause: cause, Row: row})
		return v.chargeBytes(row.Old, row.New)
	})
	return cmp.Or(fault.Enough(err), v.checkComplete(l.More))
}

// changesCell tells whether a change of a row creates, alters or removes a cell. If its values are erased, it may have.
func changesCell(change jsonview.Row, column string) bool {
	i := browse.Index(change.Columns, column)
	return i >= 0 && ledger.RowDiff(change).Differs(i)
}

// currentRow reads the one selected row, and counts the rows that refer to it.
func (e *explorer) currentRow(s browse.Selection) (*currentRow, error) {
	t, err := e.rows(s, 0, 1)
	if err != nil || len(t.Rows) == 0 {
		return nil, err
	}
	target, err := e.Find(s)
	if err != nil {
		return nil, err
	}
	row := &currentRow{Label: target.Label, Actions: rowActions(s, t)}
	if s.Contract.OwnerMay("WRITE") && !s.Table.AppendOnly {
		row.EditURL = e.visit.selectionURL(s) + "&edit=rows"
	}
	for _, c := range s.Table.Columns {
		if c.Generated {
			row.Computed = append(row.Computed, c.Name)
		}
	}
	if row.linkedTable, err = e.withLinks(s, t); err != nil {
		return nil, err
	}
	for _, ref := range s.References() {
		cells, ok := browse.Cells(t.Columns, t.Rows[0], ref.To)
		if ref.Parent.Table != s.Table || !ok {
			continue
		}
		children := ref.Child.Having(ref.From, cells)
		n, err := e.Count(children)
		if err != nil && !fault.Is(err, fault.InvalidArgument) { // no row has a value that does not fit its column
			return nil, err
		}
		row.Referrers = append(row.Referrers, referrers{Table: children.Table.Name, Columns: strings.Join(ref.From, ", "), URL: e.visit.selectionURL(children), Rows: n})
	}
	return row, nil
}
