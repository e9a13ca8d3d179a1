package webui

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
)

// searchResult has what a search has found in the tables.
type searchResult struct {
	Query   string       `json:"query"`
	Tables  []searchHits `json:"tables"`
	Partial []string     `json:"partial,omitempty"` // tables with more rows than Scanned
	Scanned int64        `json:"scanned"`           // the most rows that were read of each table
}

// searchHits are the first matching rows of a table.
type searchHits struct {
	linkedTable
	URL string `json:"-"` // of all matching rows
}

// searchPage leads to the page of what has the given name. If nothing has it, it searches the rows of all tables.
func searchPage(v *visit) (page, error) {
	q := strings.TrimSpace(v.Asked("q"))
	const advice = "You can look for words in the data, a branch, a tag, a day such as 2026-11-01, a contract, a table such as shop.item, a person, or the beginning of an id."
	if q == "" {
		return page{}, fault.New(fault.NoSuchRevision, advice, "the search is empty")
	}
	if path := v.pageNamed(q); path != "" {
		return page{to: path}, nil
	}
	if v.format == ".csv" {
		return page{}, fault.New(fault.InvalidArgument, "Search one table, and download that.", "the rows of several tables do not fit into one CSV file")
	}
	result, err := v.searchTables(q)
	if err != nil {
		return page{}, err
	}
	if len(result.Tables) == 0 && len(result.Partial) == 0 {
		return page{}, fault.New(fault.NoSuchRevision, advice, "nothing in this ledger is called %q, and no row contains it", q)
	}
	return page{name: "search", Title: "Search", Data: result}, nil
}

// pageNamed returns the path of the contract, table, branch, person, transaction or block with a name, or "".
func (v *visit) pageNamed(name string) string {
	contract, table, dotted := strings.Cut(name, ".")
	if c, _, err := v.Contract(v.At(), contract); err == nil {
		switch {
		case !dotted:
			return "/contracts/" + url.PathEscape(contract)
		case c.Table(table) != nil:
			return "/tables/" + url.PathEscape(contract) + "/" + url.PathEscape(table)
		}
	}
	if _, err := v.Branch(name); err == nil {
		return "/history/" + name
	}
	if _, err := v.person(name); err == nil {
		return "/people/" + url.PathEscape(name)
	}
	if id, err := v.TransactionID(name); err == nil {
		return "/transactions/" + id.String()
	}
	if id, err := v.Resolve(name); err == nil {
		return "/blocks/" + id.String()
	}
	return ""
}

func (v *visit) searchTables(words string) (*searchResult, error) {
	e, err := v.explorer()
	if err != nil {
		return nil, err
	}
	tables, err := e.tables()
	if err != nil {
		return nil, err
	}
	result := &searchResult{Query: words, Tables: []searchHits{}, Scanned: browse.ScanRows}
	for _, s := range tables {
		total, err := e.Count(s)
		if err != nil {
			return nil, err
		}
		if total > browse.ScanRows {
			result.Partial = append(result.Partial, s.Name())
		}
		s.Search = words
		hits, err := e.firstHits(s)
		if err != nil {
			return nil, err
		}
		if len(hits.Rows) > 0 {
			result.Tables = append(result.Tables, searchHits{linkedTable: hits, URL: v.selectionURL(s)})
		}
	}
	return result, nil
}

func (e *explorer) firstHits(s browse.Selection) (linkedTable, error) {
	sql, args, err := s.ScanSQL()
	if err != nil {
		return linkedTable{}, err
	}
	t, err := e.visit.queryAt(e.block, 0, emptyTable(s), fmt.Sprint(sql, " LIMIT ", searchLines+1), args...)
	if err != nil {
		return linkedTable{}, err
	}
	if t.More = len(t.Rows) > searchLines; t.More {
		t.Rows = t.Rows[:searchLines]
	}
	return e.withLinks(s, t)
}
