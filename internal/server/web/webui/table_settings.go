package webui

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
)

// TableSettings has the key and the columns of a table.
type TableSettings struct {
	Contract string          `json:"contract"`
	Table    string          `json:"table"`
	Columns  []ColumnSetting `json:"columns"`

	Refusal      *jsonview.Error   `json:"-"` // why the visitor cannot change them here
	OffersBranch bool              `json:"-"` // the visitor could propose a change on a branch
	Types        []edit.ColumnType `json:"-"`
}

// ColumnSetting is a column of a table.
type ColumnSetting struct {
	Name   string `json:"name"`
	Header string `json:"header"` // what pages call it
	Type   string `json:"type"`
	Key    bool   `json:"key"`
}

// Name returns contract.table.
func (s TableSettings) Name() string { return s.Contract + "." + s.Table }

func tableSettingsPage(v *visit) (page, error) {
	_, s, err := v.exploreTable()
	if err != nil {
		return page{}, err
	}
	settings := TableSettings{Contract: s.Contract.Name, Table: s.Table.Name, Types: edit.ColumnTypes()}
	for _, c := range s.Table.Columns {
		header, err := v.Header(s.Name(), c.Name)
		if err != nil {
			return page{}, err
		}
		settings.Columns = append(settings.Columns, ColumnSetting{c.Name, header, c.Type, slices.Contains(s.Table.KeyNames(), c.Name)})
	}

	refusal := edit.CheckSchema(v.repo, v.Account, v.ViewedBranch(), s.Contract.Name)
	if err := unlessRefusal(refusal); err != nil {
		return page{}, err
	}
	if refusal != nil {
		isWritable, err := v.Writable()
		if err != nil {
			return page{}, err
		}
		settings.Refusal = v.inlineProblem(refusal)
		settings.OffersBranch = isWritable && !fault.Is(refusal, fault.CallerNotAllowed)
	}
	return page{name: "table-settings", Title: "Settings of " + v.TableLabel(s.Name()), Data: settings, list: settings.Columns}, nil
}
