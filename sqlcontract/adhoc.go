package sqlcontract

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/adhoc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Typed prepares an ad-hoc statement, such as UPDATE shop.item SET price = 900, for the active contracts in a
// state. It moves the values in it into parameters, so that they can be erased, and spells out the parts that depend on the
// contract's version: the columns of an INSERT and of a star. So a merge into another version runs the same statement or
// excludes it. args bind the parameters as in a query. Parameters are numbered after the given number of earlier ones.
func (e *Engine) Typed(state objectstore.Hash, sql string, after int, args ...any) (Typed, error) {
	return e.TypedContext(context.Background(), state, sql, after, args...)
}

// TypedContext is Typed, but the end of ctx stops the compiler.
func (e *Engine) TypedContext(ctx context.Context, state objectstore.Hash, sql string, after int, args ...any) (Typed, error) {
	c := clientCatalog{e.catalogAt(state), ctx}
	if after == 0 {
		if t, err := e.rewritten.Rewrite(c, false, sql, args); !errors.Is(err, adhoc.ErrNotDeterministic) {
			return t, err
		}
	}
	return adhoc.Rewrite(c, sql, after, args)
}

// A Draft is a contract after some CREATE, ALTER and DROP statements. A deploy of its Source applies them together.
type Draft = adhoc.Draft

// Alter returns a draft after one more statement that shapes tables by hand: CREATE, ALTER or DROP of a TABLE, INDEX, VIEW or TRIGGER.
// The name of the table may begin with its contract. A table that has rows is dropped by an empty MIGRATION. A new contract has
// dialect 2, and a contract of dialect 1 moves to dialect 2 if the statement needs that.
func (e *Engine) Alter(state objectstore.Hash, d Draft, sql string) (Draft, error) {
	next, err := adhoc.ApplyDDL(withoutPlain{e.catalogAt(state)}, d, sql)
	if err != nil {
		return d, err
	}
	return next, nil
}

// IsTyped tells whether the action of a call is the text of ad-hoc statements, and not a name. The
// text ends each statement with a semicolon.
func IsTyped(action string) bool {
	return ir.IsAdhoc(action)
}

// Typed is an ad-hoc statement in the form that a call signs.
type Typed = adhoc.Typed

// JoinTyped returns statements of one contract, each prepared as a first one, as one call.
func JoinTyped(list []Typed) Typed { return adhoc.Join(list) }

// CallStatement is a parsed statement CALL contract.action(name => expression, …), which a shell or a tool for SQL
// sends.
type CallStatement = adhoc.CallStatement

// ParseCall parses a CALL. It returns nil for any other statement.
func ParseCall(text string) (*CallStatement, error) {
	return adhoc.ParseCall(text)
}

// Reshapes tells whether a statement is one for Alter.
func Reshapes(sql string) bool {
	return adhoc.Reshapes(sql)
}

// Additions gives the statements for Engine.Alter that lead from one source of a contract to another: ALTER TABLE … ADD COLUMN,
// and CREATE. It gives nil if the sources differ in any other way than by new columns and by new objects at the end.
func Additions(contract, before, after string) (list []string) {
	return adhoc.Additions(contract, before, after)
}

// WithValues gives the text of ad-hoc statements with the values of its parameters in their places,
// for people. Long values are cut.
func WithValues(text string, args map[string]any) string {
	return adhoc.WithValues(text, args)
}

// NamesWithValues gives the names of columns that ad-hoc statements return as they were typed.
func NamesWithValues(columns []string, args map[string]any) []string {
	return adhoc.NamesWithValues(columns, args)
}

// MayRunOnce reports whether the compiler may have refused a statement only because a replay could give another result, or take too long.
func MayRunOnce(err error) bool {
	_, unbound := errors.AsType[adhoc.NeedsDialect2](err)
	return unbound || fault.Is(err, fault.NotDeterministic) || fault.Is(err, fault.UnknownName) || fault.Is(err, fault.InvalidSchema) || fault.Is(err, fault.ContractTooLarge)
}

// TypedOnceContext is TypedContext for a statement of a Workspace. It may have functions whose results differ between replicas. Then once
// is set, and only its changes can be signed.
func (e *Engine) TypedOnceContext(ctx context.Context, state objectstore.Hash, sql string, args ...any) (t Typed, once bool, err error) {
	return clientCatalog{e.catalogAt(state), ctx}.typed(sql, args)
}

func (c clientCatalog) typed(sql string, args []any) (t Typed, once bool, err error) {
	cache := &c.engine.rewritten
	t, err = cache.Rewrite(c, false, sql, args)
	if !MayRunOnce(err) || !Writes(sql) {
		return t, false, err
	}
	t, err = cache.Rewrite(c, true, sql, args)
	return t, true, err
}

// Writes tells whether a statement is an INSERT, UPDATE or DELETE.
func Writes(sql string) bool {
	s := aergosql.PlainText("", sql)
	s.Tokens = aergosql.Split(sql)
	return slices.Contains([]string{"INSERT", "REPLACE", "UPDATE", "DELETE"}, aergosql.Verb(s.Val))
}
