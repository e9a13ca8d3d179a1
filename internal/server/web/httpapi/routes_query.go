package httpapi

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Query is a read-only query.
type Query struct {
	SQL    string            `json:"sql" doc:"one SELECT statement; write tables as contract.table" example:"SELECT stock FROM shop.item WHERE sku = ?1"`
	Params []json.RawMessage `json:"params,omitempty" doc:"values for ?1, ?2 …: numbers, strings, booleans, null, or a BLOB as {\"blob\": \"0x00ff\"}; a number for a DECIMAL keeps all its digits"`
	At     string            `json:"at,omitempty" doc:"revision (default: the head of main)"`
	Limit  int               `json:"limit,omitempty" minimum:"0" doc:"return a page of at most this many rows (default: all rows, or 1000 with page)"`
	Page   string            `json:"page,omitempty" doc:"the next field of the previous page"`
	Binary bool              `json:"binary,omitempty" doc:"return a BLOB as in params, so that it differs from a text"`
}

// blobField is the only field of an object that stands for a BLOB.
const blobField = "blob"

// rowJSON returns the current row as a line of JSON.
func (q Query) rowJSON(columns []string, rows *sqlcontract.Rows) (string, error) {
	values := jsonview.Values(rows)
	for i, v := range values {
		if _, isBlob := v.([]byte); isBlob && q.Binary {
			values[i] = map[string]any{blobField: jsonview.Cell(v)}
		}
	}
	return jsonview.Line(jsonview.Object(columns, values))
}

// queryRoutes adds the routes that run read-only queries.
func queryRoutes(api huma.API) {
	addList(api, "POST", "/query", "query", "Run a read-only query", jsonOf[Rows](api), func(ctx context.Context, in *struct{ Body Query }, out *list) (err error) {
		params := make([]any, len(in.Body.Params))
		for i, raw := range in.Body.Params {
			if params[i], err = value(raw); err != nil {
				return err
			}
		}
		return out.query(ctx, in.Body, params, nil)
	})
	answers := jsonOf[Rows](api)
	answers["text/csv"] = &huma.MediaType{Schema: &huma.Schema{Type: "string"}}
	addList(api, "GET", "/query", "query-table", "Run a read-only query, with optional CSV output", answers, func(ctx context.Context, in *struct {
		Revision
		SQL    string   `query:"sql" required:"true" doc:"one SELECT statement; write tables as contract.table" example:"SELECT * FROM shop.item"`
		Params []string `query:"p,explode" doc:"values for ?1, ?2 …; a whole number is bound as INTEGER, anything else as a text, which is converted if the parameter is a DECIMAL, a DATE or the like"`
		Format string   `query:"format" enum:"json,csv" doc:"response format (default: chosen by the Accept header)"`
		Raw    bool     `query:"raw" doc:"in CSV, do not add an apostrophe before text that a spreadsheet would run as a formula"`
		Limit  int      `query:"limit" minimum:"0" doc:"return a page of at most this many rows (default: all rows, or 1000 with page)"`
		Page   string   `query:"page" doc:"the next field of the previous page"`
		Accept string   `header:"Accept" hidden:"true"`
	}, out *list) error {
		params := make([]any, len(in.Params))
		for i, p := range in.Params {
			params[i] = p
			if n, err := strconv.ParseInt(p, 10, 64); err == nil && strconv.FormatInt(n, 10) == p {
				params[i] = n
			}
		}
		var csv func([]any) string
		if in.Format == "csv" || in.Format == "" && strings.HasPrefix(in.Accept, "text/csv") {
			csv = jsonview.Download(in.Raw)
		}
		return out.query(ctx, Query{SQL: in.SQL, At: in.At, Limit: in.Limit, Page: in.Page}, params, csv)
	})
}

// value reads a parameter. A number that is no INTEGER stays a json.Number, because only the query knows if it is a DECIMAL.
func value(raw json.RawMessage) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	if err = d.Decode(&v); err == nil {
		switch x := v.(type) {
		case json.Number:
			if n, err := x.Int64(); err == nil {
				return n, nil
			}
			if !strings.ContainsAny(x.String(), ".eE") {
				return nil, fault.New(fault.InvalidArgument, "Pass it as a text.", "the parameter %s does not fit an INTEGER of 64 bits", raw)
			}
			if _, err := x.Float64(); err == nil {
				return x, nil
			}
		case map[string]any:
			text, _ := x[blobField].(string)
			digits, prefixed := strings.CutPrefix(text, "0x")
			if blob, err := hex.DecodeString(digits); err == nil && prefixed && len(x) == 1 {
				return blob, nil
			}
		case nil, bool, string:
			return v, nil
		}
	}
	return nil, fault.New(fault.InvalidArgument, `A parameter is a number, a text, a boolean, null, or a BLOB such as {"blob": "0x00ff"}.`, "%.80s cannot be a parameter of a query", raw)
}

// query writes the rows of a query, with csv or, if that is nil, as JSON.
func (l *list) query(ctx context.Context, q Query, params []any, csv func([]any) string) error {
	defer activity.Query(ctx, q.SQL)()
	if paged := q.Limit > 0 || q.Page != ""; paged && csv != nil {
		return fault.New(fault.InvalidArgument, "Ask for JSON, or leave out limit and page.", "CSV has no pages")
	} else if paged {
		return l.page(ctx, q, params)
	}
	block, err := l.view.Ledger().Resolve(q.At)
	if err != nil {
		return err
	}
	rows, err := l.view.Query(ctx, block.String(), q.SQL, params...)
	if err != nil {
		return err
	}
	defer rows.Close()
	columns := rows.Columns()
	row := func() error {
		text, err := q.rowJSON(columns, rows)
		if err != nil {
			return err
		}
		return l.line(text)
	}
	if csv != nil {
		l.kind = "text/csv; charset=utf-8; header=present"
		row = func() error { return l.add(csv(jsonview.Values(rows))) }
		err = l.add(csv(slicesx.Map(columns, func(name string) any { return name })))
	} else {
		err = l.rowsHead(block, columns)
	}
	for err == nil && rows.Next() {
		err = row()
	}
	if err != nil {
		return err
	}
	return rows.Err()
}

// rowsHead begins the JSON of [Rows].
func (l *list) rowsHead(block objectstore.Hash, columns []string) error {
	return l.head(struct {
		Block   string   `json:"block"`
		Columns []string `json:"columns"`
	}{jsonview.ID(block), columns}, "rows")
}
