package webui

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/rowedit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// sheet is what static/js/grid.js edits. All values are texts, so that JavaScript rounds no number.
type sheet struct {
	Branch     string        `json:"branch"`
	Contract   string        `json:"contract"`
	Table      string        `json:"table"`
	AppendOnly bool          `json:"appendOnly"`
	MaxEdits   int           `json:"maxEdits"`
	Columns    []sheetColumn `json:"columns"`
	Rows       [][]*string   `json:"rows"`
}

type sheetColumn struct {
	Name     string `json:"name"`
	Header   string `json:"header"`
	Type     string `json:"type"`
	Kind     string `json:"kind"`               // the type without its size
	NullText string `json:"nullText,omitempty"` // see Table.NullText
	Key      bool   `json:"key"`
	NotNull  bool   `json:"notNull"`
	ReadOnly bool   `json:"readOnly"`
}

// gridPage shows the rows of a table page in an editable grid. A visitor who cannot edit them gets the table, and the reason.
func gridPage(v *visit, t *tableView) (page, error) {
	p := page{name: "table", Title: v.TableLabel(t.Selection.Name()), Data: t, list: t.Table}
	err := edit.CheckRows(v.repo, v.Account, v.ViewedBranch(), t.Selection.Contract.Name)
	if err == nil {
		p.name = "grid"
	}
	return p, err
}

// Sheet returns the rows as the JSON of a sheet.
func (t *tableView) Sheet() (string, error) {
	s := t.Selection
	out := sheet{
		Branch: t.visit.ViewedBranch(), Contract: s.Contract.Name, Table: s.Table.Name, AppendOnly: s.Table.AppendOnly,
		MaxEdits: rowedit.MaxEdits, Rows: make([][]*string, len(t.Rows)),
	}
	for i, name := range t.Columns {
		c, err := s.Column(name)
		if err != nil {
			return "", err
		}
		column := sheetColumn{
			Name: c.Name, Header: t.Header(c.Name), Type: c.Type, Kind: sqlvalue.Of(c.Type).Kind.String(), NullText: t.NullText(i),
			Key: slices.Contains(t.Key, c.Name), NotNull: c.NotNull, ReadOnly: rowedit.ReadOnly(c),
		}
		if s.Units.Scale(s.Table.Name, name) > 0 {
			column.Type = sqlvalue.Decimal.String()
		}
		out.Columns = append(out.Columns, column)
		for r, row := range t.Rows {
			out.Rows[r] = append(out.Rows[r], s.Text(name, row[i]))
		}
	}
	data, err := json.Marshal(out)
	return string(data), err
}

// rowAction is an action with the arguments that a row gives it.
type rowAction struct {
	sqlcontract.ABIAction
	Contract string
	Args     map[string]string
}

// rowActions returns the actions that take the key of the first row of t.
func rowActions(s browse.Selection, t Table) (list []rowAction) {
	for _, a := range (Contract{ABI: s.Contract.ABI()}).Callable() {
		columns := rowedit.Arguments(s.Contract, s.Table, s.Contract.Action(a.Name))
		if columns == nil {
			continue
		}
		args := map[string]string{}
		for param, column := range columns {
			cell := t.Rows[0][browse.Index(t.Columns, column)]
			if text := sqlvalue.CellText(cell); cell != nil && !strings.ContainsAny(text, "\r\n") { // a field would drop line breaks
				args[param] = text
			}
		}
		list = append(list, rowAction{ABIAction: a, Contract: s.Contract.Name, Args: args})
	}
	return list
}
