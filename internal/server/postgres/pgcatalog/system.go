package pgcatalog

import (
	"cmp"
	_ "embed"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// The scripts of the same names in testdata ask a PostgreSQL server for these facts.
var (
	//go:embed system.txt
	systemText string
	//go:embed keywords.txt
	keywordsText string
)

const (
	catalogSchema     = "pg_catalog"
	informationSchema = "information_schema"
	owner             = "ledger" // the role that owns every object
)

// OIDs that PostgreSQL has fixed.
const (
	ownerOID         = 10
	tablespaceOID    = 1663
	databaseOwnerOID = 6171
	utf8Encoding     = 6
)

var schemaOIDs = map[string]int64{catalogSchema: 11, "public": 2200, informationSchema: 13000}

// row has values by the names of their columns. A missing one is NULL, or zero if its column is boolean or NOT NULL.
type row map[string]any

// systemTable is a relation of pg_catalog or information_schema. It is immutable.
type systemTable struct {
	pgschema.Table
	oid  int64
	rows []row // those that every database has
}

// system returns the relations of both schemas by their names, which all differ.
var system = sync.OnceValue(func() map[string]*systemTable {
	all := map[string]*systemTable{}
	var t *systemTable
	for line := range strings.Lines(systemText) {
		if values, isRow := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "\t"); isRow {
			t.addRow(strings.Split(values, "\t"))
		} else {
			t = declare(strings.Fields(line))
			all[t.Name] = t
		}
	}
	return all
})

func declare(words []string) *systemTable {
	t := &systemTable{}
	t.oid, _ = strconv.ParseInt(words[2], 10, 64)
	t.Relation = pgsql.Relation{Schema: words[0], Name: words[1], View: words[3] == "v", Local: true, Columns: columnsOf(words[4:]...)}
	if !t.View {
		t.Columns = append(t.Columns, pgsql.Column{Name: "tableoid", Type: pgvalue.OID.Plain(), NotNull: true, Hidden: true})
	}
	if !t.View && t.Column("oid") != nil {
		t.Key = []string{"oid"}
	}
	return t
}

// columnsOf reads columns in the form name:type. A final ! stands for NOT NULL.
func columnsOf(words ...string) []pgsql.Column {
	return slicesx.Map(words, func(word string) pgsql.Column {
		word, notNull := strings.CutSuffix(word, "!")
		name, typ, _ := strings.Cut(word, ":")
		return pgsql.Column{Name: name, Type: pgvalue.Named(typ).Plain(), NotNull: notNull}
	})
}

func (t *systemTable) addRow(values []string) {
	r := row{}
	for i, text := range values {
		if c := t.Columns[i]; text != "" && c.Type.Kind.Storage() == "TEXT" {
			r[c.Name] = text
		} else if text != "" {
			r[c.Name], _ = strconv.ParseInt(text, 10, 64)
		}
	}
	t.rows = append(t.rows, r)
}

// builtIn returns the first fixed row of a relation with a value in a column, or nil.
func builtIn(relation, column string, value any) row {
	return slicesx.Find(system()[relation].rows, func(r row) bool { return r[column] == value })
}

// keywords returns the rows of pg_get_keywords.
var keywords = sync.OnceValue(func() (rows [][]any) {
	for line := range strings.Lines(keywordsText) {
		group := strings.Split(line, "|")
		for word := range strings.FieldsSeq(group[4]) {
			rows = append(rows, []any{word, group[0], group[1] == "t", group[2], group[3]})
		}
	}
	slices.SortFunc(rows, func(a, b []any) int { return cmp.Compare(a[0].(string), b[0].(string)) })
	return rows
})

// absent matches the views of things that a ledger does not have.
var absent = lazyregexp.New(`^pg_(available_ext|matviews|policies|prepared_xacts|publication|replication|rules|seclabels|stats|group|` +
	`stat_(gssapi|progress|replication|subscription|wal_receiver))|foreign_|user_mapping|domain|^trigger|applicable_roles|` +
	`^(administrable_role_authorizations|attributes|column_options|transforms|user_defined_types)$`)

// known reports whether we can tell the rows of the relation.
func (t *systemTable) known() bool {
	return sources[t.Name] != nil || sessionSources[t.Name] != nil || absent().MatchString(t.Name) || t.Schema == catalogSchema && !t.View
}
