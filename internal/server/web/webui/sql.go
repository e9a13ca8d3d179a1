package webui

import (
	"encoding/json"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// sqlPage answers the query in the URL parameter q, or else the saved query that the parameter saved names.
func sqlPage(v *visit) (page, error) {
	if _, err := v.Resolve(v.At()); err != nil {
		return page{}, err
	}
	if name := v.Asked("saved"); name != "" && !v.r.URL.Query().Has("q") {
		if err := v.openSavedQuery(name); err != nil {
			return page{}, err
		}
	}
	p := page{name: "sql", Title: "SQL"}
	q := v.Asked("q")
	if strings.TrimSpace(q) == "" {
		p.Data = Table{Rows: [][]any{}}
		return p, nil
	}
	rows, err := v.query(Table{}, q)
	p.Data, p.list = rows, rows
	return p, v.withPageAdvice(err)
}

// editorTable is a table or view that the SQL page lists and completes. Its names are quoted as a query needs them.
type editorTable struct {
	Contract string         `json:"contract"`
	Name     string         `json:"name"`
	Columns  []editorColumn `json:"columns"` // empty for a view
}

type editorColumn struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// sqlSidebar is what the SQL page offers beside the editor.
type sqlSidebar struct {
	Tables  []editorTable
	Saved   []string // names of queries
	Problem string   // why the lists are incomplete
}

// SQLSidebar reads the tables and the saved queries. It does not fail, because the page must still show a query that used up
// the time of the visit.
func (v *visit) SQLSidebar() (s sqlSidebar) {
	var err error
	if s.Tables, err = v.editorTables(); err == nil {
		s.Saved, err = v.savedQueries()
	}
	if err != nil {
		s.Problem = v.inlineProblem(err).What
	}
	return s
}

// TablesJSON returns the tables for the editor's script.
func (s sqlSidebar) TablesJSON() (string, error) {
	text, err := json.Marshal(s.Tables)
	return string(text), err
}

func (v *visit) editorTables() ([]editorTable, error) {
	contracts, err := v.contracts()
	list := []editorTable{}
	for _, c := range contracts {
		for _, t := range c.ABI.Tables {
			columns := make([]editorColumn, len(t.Columns))
			for i, column := range t.Columns {
				columns[i] = editorColumn{aergosql.Name(column.Name), column.Type}
			}
			list = append(list, editorTable{aergosql.Name(c.Name), aergosql.Name(t.Name), columns})
		}
		for _, view := range c.ABI.Views {
			list = append(list, editorTable{aergosql.Name(c.Name), aergosql.Name(view), []editorColumn{}})
		}
	}
	return list, err
}

// SQLWith returns the address of the SQL page with one parameter, as of the same revision.
func (v *visit) SQLWith(name, value string) string {
	return address(v.Place+"/sql", url.Values{name: {value}}, v.At())
}

// inlineProblem describes the failure of one part of a page. The visitor gets no details of an internal error.
func (v *visit) inlineProblem(err error) *jsonview.Error {
	problem := jsonview.Problem(v.Refuse(v.Place+v.Path, gateway.KeyClient(v.r, nil), err).Fault)
	problem.Next = fault.ForProtocol(problem.Next, nil)
	return problem
}
