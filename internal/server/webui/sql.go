package webui

import "strings"

// sqlPage answers a query.
func sqlPage(v *visit) (page, error) {
	p := page{name: "sql", Title: "SQL"}
	q := v.r.FormValue("q")
	if strings.TrimSpace(q) == "" {
		p.Data = Table{Rows: [][]any{}}
		return p, nil
	}
	rows, err := v.query(Table{}, q)
	p.Data, p.list = rows, rows
	return p, err
}
