package webui

import (
	"net/url"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
)

// tableView is one page of the selected rows of a table.
type tableView struct {
	linkedTable
	Matching int64   `json:"matching"` // rows that pass the filters and the search
	Total    int64   `json:"total"`    // rows of the table
	Facets   []facet `json:"facets,omitempty"`

	Uncounted    bool             `json:"-"` // more rows match than Matching says
	Selection    browse.Selection `json:"-"`
	FacetColumns []string         `json:"-"`
	visit        *visit
}

// tablePage shows the rows of a table, some or all, in an order that the visitor chooses.
func tablePage(v *visit) (page, error) {
	e, all, err := v.exploreTable()
	if err != nil {
		return page{}, err
	}
	if v.format == ".json" { // it has stored numbers, and so have its filters
		all.Units = nil
	}
	s, err := parseSelection(all, v.r.URL.Query())
	if err != nil {
		return page{}, err
	}
	if v.format == ".xlsx" {
		file, err := e.workbookOf(s)
		return page{workbook: file}, err
	}
	if v.format == ".csv" {
		sql, args, err := s.SQL()
		if err != nil {
			return page{}, err
		}
		rows, err := v.query(emptyTable(s), sql, args...)
		return page{list: rows}, err
	}
	view := &tableView{Selection: s, FacetColumns: v.r.URL.Query()["facet"], visit: v}
	err = view.read(e, all) // after an error the page still has its filters, so that the visitor can correct them
	if err == nil && v.Asked("edit") != "" {
		return gridPage(v, view)
	}
	return page{name: "table", Title: v.TableLabel(s.Name()), Data: view, list: view.Table}, err
}

// parseSelection narrows s as URL parameters ask. The n-th column, sign and value make the n-th filter.
func parseSelection(s browse.Selection, q url.Values) (browse.Selection, error) {
	s.Search, s.Sort = strings.TrimSpace(q.Get("search")), q.Get("sort")
	columns, signs, values := q["column"], q["sign"], q["value"]
	if values == nil {
		values = make([]string, len(columns))
	}
	for i, column := range columns {
		if column == "" {
			continue
		}
		if len(signs) != len(columns) || len(values) != len(columns) {
			return s, fault.New(fault.InvalidArgument, "Give each filter the parameters column, sign and value.", "the address has an incomplete filter")
		}
		s.Filters = append(s.Filters, browse.Filter{Column: column, Sign: signs[i], Value: values[i]})
	}
	return s, nil
}

// read fills in the rows, counts and facets. all selects the whole table.
func (t *tableView) read(e *explorer, all browse.Selection) error {
	offset := (t.visit.Number() - 1) * tableLines
	rows, err := e.rows(t.Selection, offset, tableLines+1)
	if err != nil {
		return err
	}
	if t.linkedTable, err = e.withLinks(t.Selection, rows); err != nil {
		return err
	}
	if t.Total, err = e.Count(all); err != nil {
		return err
	}
	if err := t.countMatches(e, offset); err != nil {
		return err
	}
	return t.readFacets(e)
}

// countMatches sets Matching. A web page waits for a slow count only if the visitor has asked for it, or for facets.
func (t *tableView) countMatches(e *explorer, offset int) (err error) {
	t.Matching = int64(offset + len(t.Rows))
	if !t.More && (offset == 0 || len(t.Rows) > 0) { // the last match is on this page
		return nil
	}
	if !t.More || t.visit.format != "" || t.visit.Asked("count") != "" || len(t.FacetColumns) > 0 {
		t.Matching, err = e.Count(t.Selection)
		return err
	}
	n, ok, err := e.QuickCount(t.Selection)
	if ok {
		t.Matching = n
	}
	t.Uncounted = !ok
	return err
}

// LastPage returns the number of pages.
func (t *tableView) LastPage() int { return max(1, int((t.Matching+tableLines-1)/tableLines)) }

// Signs lists the comparisons of a filter.
func (t *tableView) Signs() []string { return browse.Signs() }

// Describe words a filter with the header of its column.
func (t *tableView) Describe(f browse.Filter) string {
	f.Column = t.Selection.Headers().Shown(f.Column)
	return f.String()
}

// ToggleFilter returns the address of the view without a filter that it has, or with one that it lacks.
func (t *tableView) ToggleFilter(f browse.Filter) string {
	s := t.Selection
	s.Filters = toggle(s.Filters, f)
	return t.visit.selectionURL(s, t.FacetColumns...)
}

// ToggleFacet is like ToggleFilter, for the facet of a column.
func (t *tableView) ToggleFacet(column string) string {
	return t.visit.selectionURL(t.Selection, toggle(t.FacetColumns, column)...)
}

// toggle returns a copy of a list, with an item removed if it is there, and added if not.
func toggle[T comparable](list []T, item T) []T {
	if i := slices.Index(list, item); i >= 0 {
		return slices.Concat(list[:i], list[i+1:])
	}
	return append(slices.Clone(list), item)
}
