package apiclient

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
)

// Query returns all rows of a query at a revision. The empty revision is the head of main.
func (c *Client) Query(ctx context.Context, revision, sql string) (columns []string, rows [][]any, err error) {
	body, err := json.Marshal(httpapi.Query{SQL: sql, At: revision})
	if err != nil {
		return nil, nil, err
	}
	var result httpapi.Rows
	err = c.do(ctx, http.MethodPost, "/query", body, &result)
	return result.Columns, Cells(result.Columns, result.Rows), err
}

// Cells puts the values of JSON rows in the order of their columns.
func Cells(columns []string, objects []map[string]any) [][]any {
	numbers := make([]any, len(columns))
	for i := range numbers {
		numbers[i] = i
	}
	positions := jsonview.Object(columns, numbers) // it renames repeated columns as the server has
	rows := make([][]any, len(objects))
	for i, object := range objects {
		rows[i] = make([]any, len(columns))
		for name, position := range positions {
			rows[i][position.(int)] = cell(object[name])
		}
	}
	return rows
}

func cell(value any) any {
	if number, ok := value.(json.Number); ok {
		if n, err := number.Int64(); err == nil {
			return n
		}
	}
	return value
}
