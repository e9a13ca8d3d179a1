package pgsession

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgcopy"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// copy runs COPY.
func (s *session) copy(p pgsql.Parsed, n *ast.CopyStmt) (*pgclient.Result, error) {
	switch {
	case n.Filename != "" || n.IsProgram:
		return nil, pgclient.NewError("0A000", "COPY with a file or program of the server is not supported", `Use STDIN or STDOUT, as psql's \copy does.`)
	case n.WhereClause != nil:
		return nil, pgvalue.Unsupported("COPY with WHERE")
	case n.Query != nil:
		return s.copyTo(n, &query{Parsed: p.Part(n.Query)})
	}
	r, err := s.table(n.Relation)
	if err != nil {
		return nil, err
	} else if r.View {
		return nil, pgclient.NewError("42809", fmt.Sprintf("cannot copy view %q", r.Name), "Try the COPY (SELECT ...) TO variant.")
	}
	columns, err := columnsOf(r, n.Attlist)
	if err != nil {
		return nil, err
	} else if i := slices.IndexFunc(columns, func(c pgsql.Column) bool { return c.Generated && (n.IsFrom || s.catalog.ShowsExpression(r, c)) }); i >= 0 {
		return nil, pgvalue.Errorf("42P10", "column %q is a generated column", columns[i].Name)
	} else if len(columns) == 0 {
		return nil, pgvalue.Unsupported("COPY without columns")
	}
	table, list := pgsql.Quote(r.Schema)+"."+pgsql.Quote(r.Name), strings.Join(slicesx.Map(namesOf(columns), pgsql.Quote), ", ")
	if n.IsFrom {
		insert := inserter{head: "INSERT INTO " + table + " (" + list + ") OVERRIDING SYSTEM VALUE VALUES ", columns: columns}
		return s.copyFrom(n, &loader{session: s, table: r, columns: columns, insert: insert})
	}
	q, err := s.queryOf("SELECT " + list + " FROM " + table)
	if err != nil {
		return nil, err
	}
	return s.copyTo(n, q)
}

// columnsOf returns the columns in a list of names. Without one, it returns those that a client can write.
func columnsOf(r *pgsql.Relation, list []*ast.Node) (columns []pgsql.Column, err error) {
	if list == nil {
		return slices.DeleteFunc(slices.Clone(r.Columns), func(c pgsql.Column) bool { return c.Hidden || c.Generated }), nil
	}
	names := pgsql.Names(list)
	for i, name := range names {
		c := r.Column(name)
		if c == nil || c.Hidden {
			return nil, pgvalue.Errorf("42703", "column %q of relation %q does not exist", name, r.Name)
		} else if slices.Contains(names[:i], name) {
			return nil, pgvalue.Errorf("42701", "column %q specified more than once", name)
		}
		columns = append(columns, *c)
	}
	return columns, nil
}

func namesOf(columns []pgsql.Column) []string {
	return slicesx.Map(columns, func(c pgsql.Column) string { return c.Name })
}

func valueFormat(f *pgcopy.Format) int16 {
	if f.Binary {
		return pgclient.Binary
	}
	return pgclient.Text
}

func (s *session) copyTo(n *ast.CopyStmt, q *query) (*pgclient.Result, error) {
	if err := s.translate(q); err != nil {
		return nil, err
	} else if q.columns == nil {
		return nil, pgvalue.Errorf("0A000", "COPY query must have a RETURNING clause")
	}
	f, err := pgcopy.FormatOf(n, namesOf(q.translated.Columns))
	if err != nil {
		return nil, err
	}
	a, _, err := s.run(q, nil)
	if err != nil {
		return nil, err
	}
	a.Tag, a.Copy = "COPY", &pgclient.CopyOut{Format: valueFormat(f), Header: f.Header(), Trailer: f.Trailer(), Row: func(values []any) ([]byte, error) {
		fields, err := a.Encode(nil, values, valueFormat(f))
		return f.Row(fields), err
	}}
	return a, nil
}

func (s *session) copyFrom(n *ast.CopyStmt, l *loader) (*pgclient.Result, error) {
	f, err := pgcopy.FormatOf(n, namesOf(l.columns))
	if err = cmp.Or(err, s.MayWrite(l.table.Schema), s.atomic()); err != nil {
		return nil, err
	}
	scale := 1
	if s.refersToItself(l.table) {
		scale = selfReferenceScale
	}
	l.data = batchReader{Reader: s.client.Peer.CopyIn(len(l.columns), valueFormat(f)), memory: membudget.HoldFor(s.client.Context())}
	defer l.data.memory.Release()
	in := f.NewReader(&l.data)
	for {
		fields, err := in.Read()
		if err == io.EOF {
			err := l.flush()
			return pgclient.Tag(fmt.Sprint("COPY ", l.written)), err
		}
		err = cmp.Or(l.add(fields, valueFormat(f)), err)
		if e := pgclient.Public(err); e != nil {
			e.Where = fmt.Sprintf("COPY %s, line %d", l.table.Name, in.Line)
			return nil, e
		} else if err == nil && (len(l.cells) >= scale*batchValues || l.size >= scale*batchBytes) {
			err = l.flush()
		}
		if scale > 1 && fault.Is(err, fault.ForeignKeyViolation) {
			return nil, pgclient.NewError("0A000", "a row refers to one that is missing so far, which is not supported in a COPY of this size", "Put the referenced rows first, or add the foreign key afterwards.")
		} else if err != nil {
			return nil, err
		}
	}
}

// The size of one INSERT of a COPY.
const (
	batchValues = 512
	batchBytes  = 256 << 10
	// Foreign keys are checked after each INSERT, so it is larger if a row may refer to a later one.
	selfReferenceScale = 16
)

func (s *session) refersToItself(r *pgsql.Relation) bool {
	schemas, _ := s.Schemas() // the statement has read them already
	return slices.ContainsFunc(schemas, func(schema *pgschema.Schema) bool {
		t := schema.Table(r.Name)
		return schema.Name == r.Schema && t != nil && slices.ContainsFunc(t.Constraints, func(c pgschema.Constraint) bool { return c.Parent == t.Name && !c.Deferred })
	})
}

// loader inserts the rows of a COPY in batches.
type loader struct {
	session *session
	table   *pgsql.Relation
	columns []pgsql.Column
	insert  inserter
	data    batchReader

	cells   []any
	size    int
	written int
}

// batchReader counts the data of the current batch against the client's memory budget.
type batchReader struct {
	io.Reader
	memory membudget.Hold
}

func (r *batchReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if refusal := r.memory.Grow(n * membudget.PerByte); refusal != nil {
		return 0, refusal
	}
	return n, err
}

func (l *loader) add(fields [][]byte, format int16) error {
	for i, field := range fields {
		cell, err := l.session.decode(l.columns[i].Type, field, format)
		if err != nil {
			return err
		}
		l.cells, l.size = append(l.cells, cell), l.size+len(field)
	}
	return nil
}

func (l *loader) flush() error {
	if len(l.cells) == 0 {
		return nil
	}
	q, args, err := l.insert.statementFor(l.session, l.cells)
	if err != nil {
		return err
	}
	_, written, err := l.session.run(q, args)
	l.cells, l.size, l.written = l.cells[:0], 0, l.written+written
	l.data.memory.Release()
	l.session.client.Progress()
	fairshare.Pause(l.session.client.Context())
	return err
}
