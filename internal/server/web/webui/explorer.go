package webui

import (
	"context"
	"fmt"
	"net/url"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// explorer reads tables for a visit. All its queries see the same block, even if the branch moves meanwhile.
type explorer struct {
	browse.Reader
	visit *visit
	block objectstore.Hash
	links map[string]*link // by table and filters, because many rows refer to the same one
}

func (v *visit) explorer() (*explorer, error) {
	block, err := v.Resolve(v.At())
	if err != nil {
		return nil, err
	}
	state, err := v.StateOf(block.String())
	if err != nil {
		return nil, err
	}
	directory, err := v.DirectoryHead() // an erasure changes what a state shows, but not its root
	if err != nil {
		return nil, err
	}
	e := &explorer{visit: v, block: block, links: map[string]*link{}}
	e.Reader = browse.Reader{
		Context: v,
		Query:   e.query,
		Total: func(s browse.Selection) (int64, error) {
			if v.access.HidesRows(s.Contract.Name, s.Table) {
				return e.CountByQuery(browse.All(s.Contract, s.Table))
			}
			return v.Engine().CountTable(state, s.Contract.Name, s.Table)
		},
		Cache: v.caches.tables,
		Scope: fmt.Sprint(v.ID(), state, directory.Number, v.reader),
	}
	return e, nil
}

// query returns all rows of a query.
func (e *explorer) query(ctx context.Context, sql string, args ...any) (list [][]any, err error) {
	defer activity.Query(ctx, sql)()
	rows, err := e.visit.repo.Query(ctx, e.block.String(), sql, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		cells, err := e.visit.readCells(rows)
		if err != nil {
			return nil, err
		}
		list = append(list, cells)
	}
	return list, rows.Err()
}

// exploreTable selects all rows of the table that the path names.
func (v *visit) exploreTable() (*explorer, browse.Selection, error) {
	e, err := v.explorer()
	if err != nil {
		return nil, browse.Selection{}, err
	}
	contract, _, err := v.Contract(e.block.String(), v.r.PathValue("contract"))
	if err != nil {
		return nil, browse.Selection{}, err
	}
	table := contract.Table(v.r.PathValue("table"))
	if table == nil {
		return nil, browse.Selection{}, ledger.NoTable(contract, v.r.PathValue("table"))
	}
	return e, browse.All(contract, table), nil
}

// tables selects each table that has people's data. Files have a page of their own.
func (e *explorer) tables() (list []browse.Selection, err error) {
	contracts, err := e.visit.Contracts(e.block.String())
	if err != nil {
		return nil, err
	}
	for _, info := range contracts {
		if !info.Current || info.Name == "aergofs" {
			continue
		}
		contract, _, err := e.visit.Contract(e.block.String(), info.Name)
		if err != nil {
			return nil, err
		}
		s := browse.All(contract, nil)
		for _, s.Table = range contract.Tables {
			if !s.Table.Internal {
				list = append(list, s)
			}
		}
	}
	return list, nil
}

// emptyTable returns the Table into which the rows of a selection are read.
func emptyTable(s browse.Selection) Table {
	return Table{Table: s.Name(), Key: s.Table.KeyNames(), name: s.Table.Name, units: s.Units, headers: s.Headers()}
}

// rows reads at most limit of the selected rows, after the first offset.
func (e *explorer) rows(s browse.Selection, offset, limit int) (Table, error) {
	sql, args, err := e.PageSQL(s, offset, limit)
	if err != nil {
		return Table{}, err
	}
	return e.visit.queryAt(e.block, 0, emptyTable(s), sql, args...)
}

// link leads to another page.
type link struct{ Text, URL string }

// linkedTable has rows, and the links of their foreign keys.
type linkedTable struct {
	Table
	Links [][]*link `json:"-"` // by row and column; nil if the cell names no row
}

// withLinks follows the foreign keys in rows of a selection. A key of several columns has its link at the last one.
func (e *explorer) withLinks(s browse.Selection, t Table) (linkedTable, error) {
	links := make([][]*link, len(t.Rows))
	for i := range links {
		links[i] = make([]*link, len(t.Columns))
	}
	for _, ref := range s.References() {
		if ref.Child.Table != s.Table {
			continue
		}
		column := browse.Index(t.Columns, ref.From[len(ref.From)-1])
		for i, row := range t.Rows {
			cells, ok := browse.Cells(t.Columns, row, ref.From)
			if !ok {
				continue
			}
			var err error
			if links[i][column], err = e.linkTo(ref.Parent.Having(ref.To, cells)); err != nil {
				return linkedTable{}, err
			}
		}
	}
	t.hidden = e.visit.hiddenColumns(s)
	return linkedTable{Table: t, Links: links}, nil
}

// linkTo returns the link to the selected row, with its name as text. It returns nil if there is no such row.
func (e *explorer) linkTo(s browse.Selection) (*link, error) {
	id := fmt.Sprintf("%s %#v", s.Name(), s.Filters)
	if known, ok := e.links[id]; ok {
		return known, nil
	}
	target, err := e.Find(s)
	if fault.Is(err, fault.InvalidArgument) { // in a plain database, a foreign key can hold a value of any type
		return nil, nil
	}
	if err != nil || target.Key == nil {
		return nil, err
	}
	e.links[id] = &link{Text: target.Label, URL: e.visit.Row(s.Name(), target.Key)}
	return e.links[id], nil
}

// selectionURL returns the address of the table page that shows a selection with facets. parseSelection reads it.
func (v *visit) selectionURL(s browse.Selection, facets ...string) string {
	q := url.Values{"facet": facets}
	for _, f := range s.Filters {
		q.Add("column", f.Column)
		q.Add("sign", f.Sign)
		q.Add("value", f.Value)
	}
	if s.Search != "" {
		q.Set("search", s.Search)
	}
	if s.Sort != "" {
		q.Set("sort", s.Sort)
	}
	return address(v.Place+"/tables/"+s.Contract.Name+"/"+s.Table.Name, q, v.At())
}
