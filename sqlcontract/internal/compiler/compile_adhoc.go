package compiler

import (
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// CompileAdhoc returns a copy of a contract that has ad-hoc statements as one more action. The action's name is their text, and
// its parameters have no declared types. In dialect 2 the binder takes their types from args, so the result holds for all arguments
// with the same [Signature]. Compiling stops when its work exceeds limit or [WorkLimit].
// The end of ctx and the memory budget of its client stop it with a local failure.
func CompileAdhoc(ctx context.Context, c *ir.Contract, text string, args map[string]any, limit uint64) (*ir.Contract, error) {
	return withEnoughMemory(func() (*ir.Contract, error) { return compileAdhoc(ctx, c, text, args, limit) })
}

func compileAdhoc(ctx context.Context, c *ir.Contract, text string, args map[string]any, limit uint64) (with *ir.Contract, err error) {
	s, err := aergosql.NewSourceIn(AdhocDialect(c, text), "statement", text)
	if err != nil {
		return nil, err
	}
	names, err := parametersOf(s, ArgumentLimit(ir.LimitsOf(c)))
	if err != nil {
		return nil, err
	}
	p := &parser{Source: s, contract: c, offsets: map[any]int{}, scope: &scope{vars: names, adhoc: slicesx.Set(names)}}
	a := ir.AdhocAction(c, text)
	for _, name := range p.scope.vars {
		a.Params = append(a.Params, ir.Param{Name: name})
	}
	p.current = a
	if a.Body, err = p.block(""); err != nil {
		return nil, err
	}
	if p.i < len(p.Tokens) || len(a.Body) == 0 {
		return nil, p.unexpected("expected a statement")
	}
	cc := &compiler{parser: p, auth: NewAuthorizer(c), longest: longestLiteral(c), workLimit: max(1, min(limit, WorkLimit(ir.LimitsOf(c))))}
	cc.auth.Once = ir.CompilationOf(c).Once
	defer cc.close()
	defer func() { err = cc.recordWork(with, err) }()
	if err := cc.openSchema(); err != nil {
		return nil, err
	}
	cc.conn.Charge(ctx)
	cc.cancelled = func() bool { return ctx.Err() != nil }
	given := variables{}
	for _, name := range names {
		given[":"+name] = ir.ParameterType(args[name])
	}
	err = cc.prepareAll(p.pending, given)
	if stopped := cmp.Or(ctx.Err(), cc.conn.Stopped()); stopped != nil { // err would blame the statement
		return nil, stopped
	}
	if err != nil {
		return nil, err
	}
	if err := cc.callsOf(a); err != nil {
		return nil, err
	}
	// The text is appended to the source, so that offsets are unambiguous.
	all := *c
	with = &all
	ir.CompilationOf(with).AdhocOffset = len(c.Source) + 1
	with.Source = c.Source + "\n" + text
	with.Actions = append(slices.Clip(c.Actions), a)
	ir.CompilationOf(with).AdhocTypes = variables{}
	for _, q := range p.pending {
		maps.Copy(ir.CompilationOf(with).AdhocTypes, q.settled)
		q.q.Offset += ir.CompilationOf(with).AdhocOffset
		ir.ProgramOf(q.q).Adhoc, ir.ProgramOf(q.q).Once = true, cc.auth.Once
	}
	for st := range a.Statements() {
		st.Offset += ir.CompilationOf(with).AdhocOffset
		if st.Call != nil {
			st.Call.Offset += ir.CompilationOf(with).AdhocOffset
		}
	}
	return with, nil
}

// AdhocDialect returns the dialect of ad-hoc statements. It is the contract's, except that statements which run once have dialect 2 if they need it.
func AdhocDialect(c *ir.Contract, text string) int {
	if c.Dialect < 2 && ir.CompilationOf(c).Once && sqltype.NeedsBinding(text, SchemaOf(c)) {
		return 2
	}
	return c.Dialect
}

// Signature returns what CompileAdhoc uses of the arguments of ad-hoc statements.
func Signature(c *ir.Contract, args map[string]any) string {
	if ir.LimitsOf(c) < 2 {
		return ""
	}
	if types, ok := numberedTypes(args); ok {
		return "#" + types
	}
	b := []byte{':'}
	for _, name := range slices.Sorted(maps.Keys(args)) {
		b = append(append(binary.AppendUvarint(b, uint64(len(name))), name...), byte(ir.ParameterType(args[name])))
	}
	return string(b)
}

// numberedTypes returns the types of arguments that are named p1, p2 and so on, as a rewritten statement has them. These need no sorting.
func numberedTypes(args map[string]any) (string, bool) {
	types, name := make([]byte, len(args)), [24]byte{'p'}
	for i := range types {
		v, ok := args[string(strconv.AppendInt(name[:1], int64(i+1), 10))]
		if !ok {
			return "", false
		}
		types[i] = byte(ir.ParameterType(v))
	}
	return string(types), true
}

// openSchema opens a scratch database with the schema of a compiled contract.
func (c *compiler) openSchema() error {
	if err := c.open(); err != nil {
		return err
	}
	c.conn.SetAuthorizer(nil)
	if c.auth.Once {
		Widen(c.conn)
	}
	if err := c.declare(c.contract.Schema); err != nil {
		return err
	}
	c.conn.SetAuthorizer(c.auth.Authorize)
	return c.declareFunctions()
}

// parametersOf gives the names of the parameters, in the order of their first use. They are the
// variables that neither a LET nor a FOR declares.
func parametersOf(s *aergosql.Source, most int) (names []string, err error) {
	known := map[string]bool{}
	for i := range s.Tokens {
		if w := s.Upper(i - 1); w == "LET" || w == "FOR" {
			known[strings.TrimPrefix(aergosql.Fold(s.Val(i)), ":")] = true
		}
	}
	for i, t := range s.Tokens {
		name := strings.TrimPrefix(aergosql.Fold(s.Val(i)), ":")
		if t.Kind != aergosql.Variable || s.Val(i)[0] != ':' || known[name] {
			continue
		}
		known[name] = true
		if names = append(names, name); len(names) > most {
			return nil, s.Fail(fault.ContractTooLarge, t.Start, "split the statement", "more than %d parameters", most)
		}
	}
	return names, nil
}
