package pgsession

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// recent has the shapes of the single statements that a client has sent. Applications repeat a few statements with other values, so from the
// third time on these are neither parsed nor translated.
type recent struct {
	shapes map[string]*repeated // by pgsql.Shape.Key
	size   int                  // in bytes; above maxRecent, all are forgotten
}

const (
	maxRecent   = 1 << 20
	maxShaped   = 256 << 10 // the length of the longest script that gets a shape
	repeatedMin = 512       // what an entry counts besides its key and template
)

// repeated is what the statements of one shape have in common.
type repeated struct {
	control *statement // BEGIN, COMMIT or the like, which has no state

	// The following fields are stale unless a query has the same environment.
	validFor   environment
	template   *pgsql.Template // nil if the shape has none
	params     []uint32        // as the client has declared them
	classified sqlsession.Statement
	columns    []pgclient.Column
	outline    *ast.Node // see query.unparsed
}

func (r *recent) put(key string, x *repeated) {
	size := repeatedMin + len(key)
	if x.template != nil && x.template.Size() > maxRecent/2 {
		x = &repeated{validFor: x.validFor}
	} else if x.template != nil {
		size += x.template.Size()
	}
	if r.size += size; r.shapes == nil || r.size > maxRecent {
		r.shapes, r.size = map[string]*repeated{}, size
	}
	r.shapes[key] = x
}

// parse returns the statements of a script.
func (s *session) parse(script string) ([]pgclient.Statement, error) {
	var shape pgsql.Shape
	if len(script) <= maxShaped {
		shape = pgsql.ShapeOf(script)
	}
	known := s.recent.shapes[shape.Key]
	switch {
	case known == nil:
	case known.control != nil:
		return []pgclient.Statement{known.control}, nil
	case known.template != nil && known.template.Fits(shape):
		p := pgsql.Parsed{Node: known.outline, Text: script}
		return []pgclient.Statement{&statement{Parsed: p, session: s, query: &query{Parsed: p, shape: shape, unparsed: true}}}, nil
	}
	parsed, err := pgsql.ParseFor(script, s.client.Spend)
	list := make([]pgclient.Statement, len(parsed))
	for i, p := range parsed {
		st := s.statementOf(p)
		switch list[i] = st; {
		case len(parsed) > 1 || shape.Key == "":
		case p.GetTransactionStmt() != nil && shape.Key == script:
			s.recent.put(shape.Key, &repeated{control: st})
		case st.query == nil || st.query.Node != p.Node:
		case known == nil:
			s.recent.put(shape.Key, &repeated{})
		default:
			st.query.shape = shape
		}
	}
	return list, err
}

// outlines has a statement without clauses for each verb.
var outlines = map[string]*ast.Node{
	"SELECT": {Node: &ast.Node_SelectStmt{SelectStmt: &ast.SelectStmt{}}},
	"INSERT": {Node: &ast.Node_InsertStmt{InsertStmt: &ast.InsertStmt{}}},
	"UPDATE": {Node: &ast.Node_UpdateStmt{UpdateStmt: &ast.UpdateStmt{}}},
	"DELETE": {Node: &ast.Node_DeleteStmt{DeleteStmt: &ast.DeleteStmt{}}},
	"CALL":   {Node: &ast.Node_CallStmt{CallStmt: &ast.CallStmt{}}},
}

// fill translates a query with the template of its shape, and reports whether that was possible.
func (s *session) fill(q *query, now environment) (filled bool, err error) {
	x := s.recent.shapes[q.shape.Key]
	if x == nil || x.template == nil || x.validFor != now || !slices.Equal(x.params, q.params) || !x.template.Fits(q.shape) {
		return false, nil
	}
	t := x.template.Fill(s, q.shape)
	if t == nil {
		return false, nil
	}
	if q.classified = x.classified; q.classified.Text != t.SQL {
		if q.classified, err = sqlsession.Parse(t.SQL); err != nil {
			return false, err
		} else if t.Verb == "SELECT" { // the next one probably has the same SQL
			x.classified = q.classified
		}
	}
	q.translated, q.columns, q.validFor = t, x.columns, now
	return true, nil
}

// remember keeps the template for a query that has just been translated. It calls newTemplate once for each shape and environment.
func (s *session) remember(q *query, newTemplate func() *pgsql.Template) {
	if x := s.recent.shapes[q.shape.Key]; x == nil || x.validFor == q.validFor {
		return
	}
	x := &repeated{validFor: q.validFor}
	if x.template = newTemplate(); x.template != nil {
		x.params, x.columns, x.outline = slices.Clone(q.params), q.columns, outlines[q.translated.Verb]
		if !slices.ContainsFunc(q.translated.Reads, s.mayHavePartialIndex) { // SQLite needs the literals to choose such an index
			x.template.UseArguments()
		}
	}
	s.recent.put(q.shape.Key, x)
}

func (s *session) mayHavePartialIndex(r *pgsql.Relation) bool {
	schemas, err := s.Schemas()
	return err != nil || r.View || slices.ContainsFunc(schemas, func(schema *pgschema.Schema) bool {
		t := schema.Table(r.Name)
		return schema.Name == r.Schema && t != nil && slices.ContainsFunc(t.Indexes, func(x pgschema.Index) bool { return x.Where != "" })
	})
}
