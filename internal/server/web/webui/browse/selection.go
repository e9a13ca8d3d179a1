package browse

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Selection describes some rows of a table, and their order.
type Selection struct {
	Contract *sqlcontract.Contract
	Table    *sqlcontract.Table
	Units    aergosql.Units // in which the values of Filters are written; nil: as they are stored
	Filters  []Filter       // a row passes all of them
	Search   string         // each word occurs in some cell of a row
	Sort     string         // a column, after "-" for descending order; empty: the key
}

// All selects every row of a table.
func All(c *sqlcontract.Contract, t *sqlcontract.Table) Selection {
	return Selection{Contract: c, Table: t, Units: aergosql.UnitsOf(c.Source)}
}

// Name returns contract.table.
func (s Selection) Name() string { return s.Contract.Name + "." + s.Table.Name }

// Headers returns the headers that the table's columns had in an imported file.
func (s Selection) Headers() headers.Table { return headers.Of(s.Contract.Source, s.Table.Name) }

// Narrowed tells whether the selection has a filter or a search.
func (s Selection) Narrowed() bool { return len(s.Filters) > 0 || s.Search != "" }

// Column finds a column by its name in any case.
func (s Selection) Column(name string) (sqlcontract.Column, error) {
	for _, c := range s.Table.Columns {
		if aergosql.Fold(c.Name) == aergosql.Fold(name) {
			return c, nil
		}
	}
	return sqlcontract.Column{}, fault.New(fault.NoSuchEntry, "Choose one of its columns.", "table %s has no column %s", s.Table.Name, name)
}

// SQL returns the query for the selected rows. Its columns include the key.
func (s Selection) SQL() (sql string, args []any, err error) {
	clauses, args, err := s.whereAndOrder()
	return s.selectAll() + clauses, args, err
}

// whereAndOrder returns the clauses WHERE and ORDER BY, as far as the selection needs them.
func (s Selection) whereAndOrder() (sql string, args []any, err error) {
	sql, args, err = s.where()
	if err != nil || s.Sort == "" {
		return sql, args, err
	}
	name, descending := strings.CutPrefix(s.Sort, "-")
	column, err := s.Column(name)
	if err != nil {
		return "", nil, err
	}
	sql += " ORDER BY " + aergosql.Name(column.Name)
	if descending {
		sql += " DESC"
	}
	return sql, args, nil
}

// ScanSQL returns the query for the selected rows among the first [ScanRows] of the table.
func (s Selection) ScanSQL() (sql string, args []any, err error) {
	where, args, err := s.where()
	return "SELECT * FROM (" + s.selectAll() + " LIMIT " + strconv.Itoa(ScanRows) + ") AS scanned" + where, args, err
}

func (s Selection) selectAll() string {
	if p := s.Contract.Plain(); p != nil && p.Table(s.Table.Name).Columns[s.Table.Key[0]].Hidden {
		return "SELECT " + aergosql.Names(s.Table.KeyNames()...) + ", *" + s.from()
	}
	return "SELECT *" + s.from()
}

func (s Selection) from() string {
	return " FROM " + aergosql.Name(s.Contract.Name) + "." + aergosql.Name(s.Table.Name)
}

// parameters collects the arguments of a query.
type parameters []any

// add appends a value, and returns its placeholder.
func (p *parameters) add(value any) string {
	*p = append(*p, value)
	return "?" + strconv.Itoa(len(*p))
}

// where returns the WHERE clause, or "" if all rows are selected.
func (s Selection) where() (clause string, args []any, err error) {
	words := strings.Fields(s.Search)
	if len(s.Filters) > maxFilters {
		return "", nil, fault.New(fault.InvalidArgument, "Remove a filter, or write a query on the page SQL.", "a table can have at most %d filters", maxFilters)
	}
	if len(words) > maxWords {
		return "", nil, fault.New(fault.InvalidArgument, "Search for fewer words.", "a search can have at most %d words", maxWords)
	}
	var params parameters
	var conditions []string
	for _, f := range s.Filters {
		condition, err := s.condition(f, &params)
		if err != nil {
			return "", nil, err
		}
		conditions = append(conditions, condition)
	}
	for _, word := range words {
		conditions = append(conditions, s.anyContains(word, &params))
	}
	if len(conditions) == 0 {
		return "", nil, nil
	}
	return " WHERE " + strings.Join(conditions, " AND "), params, nil
}

// anyContains returns the condition that a word occurs in some column other than a BLOB.
func (s Selection) anyContains(word string, params *parameters) string {
	numeric := strings.Trim(word, "-.0123456789") == ""
	columns := slices.DeleteFunc(slices.Clone(s.Table.Columns), func(c sqlcontract.Column) bool {
		kind := sqlvalue.Of(c.Type).Kind
		return kind == sqlvalue.Blob || !numeric && (kind == sqlvalue.Integer || kind == sqlvalue.Decimal)
	})
	if len(columns) == 0 {
		return "1 = 0"
	}
	pattern := params.add(likePattern(word))
	conditions := slicesx.Map(columns, func(c sqlcontract.Column) string { return s.like(c, pattern) })
	return "(" + strings.Join(conditions, " OR ") + ")"
}
