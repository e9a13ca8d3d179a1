package pgsession

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

func (s *session) planColumns() []pgclient.Column {
	return []pgclient.Column{s.describe(pgsql.Column{Name: "QUERY PLAN", Type: pgvalue.Text.Plain()})}
}

// explain runs EXPLAIN for a query. The steps of the plan are SQLite's.
func (s *session) explain(n *ast.ExplainStmt, q *query, args []any) (*pgclient.Result, error) {
	analyzes, err := asksToAnalyze(n.Options)
	if err != nil {
		return nil, err
	}
	lines, err := s.planOf(q, args)
	if err != nil {
		return nil, err
	}

	if analyzes {
		began := time.Now()
		count, err := s.countRows(q, args)
		if err != nil {
			return nil, err
		}
		milliseconds := time.Since(began).Seconds() * 1000
		lines = append(lines, []any{fmt.Sprint("Rows: ", count)}, []any{fmt.Sprintf("Execution Time: %.3f ms", milliseconds)})
	}

	result := pgclient.Rows("EXPLAIN", s.planColumns(), lines)
	result.Count = false
	return result, nil
}

// asksToAnalyze checks the options of EXPLAIN, and reports whether the query is to run.
func asksToAnalyze(options []*ast.Node) (analyzes bool, err error) {
	for _, item := range options {
		option := item.GetDefElem()
		value := strings.ToLower(option.Arg.GetString_().GetSval())
		if number := option.Arg.GetInteger(); number != nil {
			value = fmt.Sprint(number.Ival)
		}
		isOn, isOff := slices.Contains([]string{"", "true", "on", "1"}, value), slices.Contains([]string{"false", "off", "0"}, value)
		isDetail := slices.Contains([]string{"verbose", "costs", "settings", "buffers", "wal", "timing", "summary"}, option.Defname)

		switch {
		case option.Defname == "analyze" && (isOn || isOff):
			analyzes = isOn
		case option.Defname == "format" && value == "text", isDetail && isOff:
		default:
			return false, pgvalue.Unsupported("the option %s of EXPLAIN", strings.ToUpper(strings.TrimSpace(option.Defname+" "+value)))
		}
	}
	return analyzes, nil
}

// planOf returns the lines of a query's plan.
func (s *session) planOf(q *query, args []any) ([][]any, error) {
	if len(args) < len(q.translated.Params) {
		return nil, pgvalue.Errorf("42P02", "there is no parameter $%d", len(q.translated.Params))
	}
	if q.translated.Plan != nil {
		return nil, pgvalue.Unsupported("EXPLAIN of a write in WITH")
	}
	if q.translated.Local {
		return [][]any{{"COMPUTE IN THE SESSION"}}, nil
	}

	explained := *q
	explained.classified.Text = "EXPLAIN QUERY PLAN " + q.classified.Text
	number := s.describe(pgsql.Column{Type: pgvalue.Int8.Plain()})
	explained.columns = append([]pgclient.Column{number, number, number}, s.planColumns()...)
	result, _, err := s.start(&explained, args)
	if err != nil {
		return nil, err
	}
	steps, err := s.collect(result)
	return indented(steps), err
}

// indented turns the rows of SQLite's EXPLAIN QUERY PLAN into lines, in which a step is indented below its parent.
func indented(steps [][]any) (lines [][]any) {
	indents := map[any]string{}
	for _, step := range steps {
		id, parent, detail := step[0], step[1], step[3]
		indents[id] = indents[parent] + "  "
		lines = append(lines, []any{fmt.Sprint(indents[parent], detail)})
	}
	return lines
}

// countRows runs a query, and discards its rows.
func (s *session) countRows(q *query, args []any) (count int, err error) {
	result, _, err := s.run(q, args)
	if err != nil {
		return 0, err
	}
	defer result.Close()
	for ; ; count++ {
		row, err := result.Next()
		if row == nil || err != nil {
			return count, err
		}
	}
}
