package sqltype

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// isPostgres tells whether package pgvalue has a function of this name.
func isPostgres(name string) bool {
	return name == pgvalue.CollectFunction || name == pgvalue.SessionFunction || name == pgvalue.ZoneFunction || pgvalue.IsRoutine(name)
}

// NeedsBinding tells whether a statement has a ::, a DEFAULT as a value, or a function that only [Bind] gives a meaning.
func NeedsBinding(sql string, schema Schema) bool {
	previous := ""
	for _, t := range aergosql.Split(sql) {
		text := sql[t.Start:t.End]
		if text == "(" {
			name := aergosql.Fold(previous)
			if (isPostgres(name) || IsFunction(name) && !IsSQLite(name)) && schema.Routine("", name) == nil {
				return true
			}
		}
		if text == "::" || unicode15.EqualFold(previous, "DEFAULT") && !unicode15.EqualFold(text, "VALUES") {
			return true
		}
		previous = text
	}
	return false
}

// postgresFunction binds the call of a function of package pgvalue.
func (b *binder) postgresFunction(e *expr, args []value) value {
	b.mayFail()
	switch e.text {
	case pgvalue.CollectFunction:
		b.replace(e.head, "aergo_"+e.text)
		return value{typ: Blob}
	case pgvalue.SessionFunction:
		b.refuseReplay(e)
		b.replace(e.head, "aergo_"+e.text)
		return value{}
	case pgvalue.ZoneFunction:
		v, found := b.overloaded(e, "timezone", args)
		if !found {
			return b.noOverload(e, e.text, args)
		}
		if zone := e.args[0]; zone.kind != literalExpr || !sqlvalue.IsFixedZone(zone.text) {
			b.refuseReplay(e)
		}
		return v
	}
	r := pgvalue.RoutineFor(e.text, len(args))
	if r == nil || e.distinct {
		return b.noOverload(e, e.text, args)
	}
	for i, v := range args { // the routine converts to the basic types itself
		if kind := r.Param(i); OfKind(kind).Extended() {
			b.convertTo(v, sqlvalue.Type{Kind: kind}, conversion{operand: true, explicit: true})
		}
	}
	call := pgvalue.Dispatcher + "(" + textLiteral(e.text)
	if len(args) > 0 {
		call += ","
	}
	b.replace(span{e.head.start, e.open + 1}, call)
	return value{typ: OfKind(r.Result())}
}

// refuseReplay refuses a call in SQL that other machines run again.
func (b *binder) refuseReplay(e *expr) {
	if b.Replayed {
		b.refuse(e, Unordered, "the result of "+b.excerpt(e)+" can differ between machines", "Pass it as an argument.")
	}
}

type nowKey struct{}

// WithNow returns a context in whose queries now() is a given time.
func WithNow(ctx context.Context, now time.Time) context.Context {
	return context.WithValue(ctx, nowKey{}, now)
}

// Now returns the time of [WithNow], or else the present.
func Now(ctx context.Context) time.Time {
	if now, ok := ctx.Value(nowKey{}).(time.Time); ok {
		return now
	}
	return time.Now()
}
