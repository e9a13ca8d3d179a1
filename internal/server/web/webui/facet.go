package webui

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
)

// facet has the most frequent values of a column among the selected rows.
type facet struct {
	Column  string       `json:"column"`
	Counted int64        `json:"counted"` // rows; fewer than the matching ones if those are very many
	Values  []facetValue `json:"values"`
	More    bool         `json:"more"` // there are other values
}

type facetValue struct {
	Value  any    `json:"value"`
	Label  string `json:"label"` // the value for people, or the name of the row to which it refers
	Rows   int64  `json:"rows"`
	Chosen bool   `json:"-"` // a filter asks for it
	URL    string `json:"-"` // adds or removes that filter
}

func (t *tableView) readFacets(e *explorer) error {
	if len(t.FacetColumns) > browse.MaxFacets {
		return fault.New(fault.InvalidArgument, "Go back, and close one of the others first.", "a page can count by at most %d columns", browse.MaxFacets)
	}
	for _, column := range t.FacetColumns {
		f, err := t.readFacet(e, column)
		if err != nil {
			return err
		}
		t.Facets = append(t.Facets, f)
	}
	return nil
}

func (t *tableView) readFacet(e *explorer, column string) (facet, error) {
	counts, err := e.Facet(t.Selection, column)
	if err != nil {
		return facet{}, err
	}
	values := emptyTable(t.Selection)
	values.Columns = []string{counts.Column}
	for _, count := range counts.Values {
		values.Rows = append(values.Rows, []any{count.Value})
	}
	linked, err := e.withLinks(t.Selection, values)
	if err != nil {
		return facet{}, err
	}
	f := facet{Column: column, Counted: min(t.Matching, browse.ScanRows), Values: []facetValue{}, More: counts.More}
	for i, count := range counts.Values {
		label := t.visit.Cell(counts.Column, values.Amount(0, count.Value))
		switch target := linked.Links[i][0]; {
		case target != nil && target.Text != "":
			label = target.Text
		case count.Value == nil:
			label = "(no value)"
		case label == "":
			label = "(empty text)"
		}
		filter := t.Selection.Equal(counts.Column, count.Value)
		f.Values = append(f.Values, facetValue{
			Value: count.Value, Label: label, Rows: count.Rows,
			Chosen: slices.Contains(t.Selection.Filters, filter), URL: t.ToggleFilter(filter),
		})
	}
	return f, nil
}
