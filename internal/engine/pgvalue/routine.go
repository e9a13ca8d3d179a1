package pgvalue

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// prefix begins the names that this package adds to dialect 2.
const prefix = "pg_"

// CollectFunction is the aggregate and window function that gives all its values, also NULL, in one BLOB. For no rows it gives NULL.
const CollectFunction = "pg_collect"

// Dispatcher is the function of SQLite that runs the Routine whose name is its first argument. CollectFunction and SessionFunction have their own
// names after "aergo_". So a connection needs only three definitions.
const Dispatcher = "aergo_pg"

// Routine is a scalar function of dialect 2 whose name begins with pg_. Besides those in the SQL of a [Func], there are:
//
//	pg_rows(list, …)           the Rows whose columns are these results of pg_collect
//	pg_zip(rows, width, …)     several Rows side by side, padded with NULL; rows may be NULL
//	pg_one_row(count)          1, or SQLSTATE 21000 if count > 1
//	pg_limit(n), pg_offset(n)  n; for NULL, -1 and 0; SQLSTATE 2201W and 2201X if n is negative
//
// Invariant: signed statements and schemas have these names, so a name keeps its meaning.
type Routine struct {
	overload *Func
	typed    bool // a Signature precedes the arguments
	body     body
}

// helpers returns the routines that are no function of PostgreSQL.
func helpers() []*Routine {
	helper := func(name, overload string, fn body) *Routine {
		return &Routine{overload: parseOverload(prefix+name, overload), body: fn}
	}
	conversion := func(name string, explicit bool) *Routine {
		r := helper(name, "any;any", func(c *call) any {
			if len(c.types) != 2 {
				return c.fail("22023", "%s takes the names of two types", c.Name)
			}
			elements := int64(1)
			if c.types[0].Elem != nil {
				elements += int64(strings.Count(c.text(0), ","))
			}
			each := int64(c.types[0].Size + len(c.types[1].element().Labels)) // for padding, and to find a label
			if !c.spend(parseSteps*sizeOf(c.args[0]) + int(min(elements*each/16, maxSteps))) {
				return nil
			}
			return c.value(convert(c.args[0], c.types[0], c.types[1], explicit))
		})
		r.typed = true
		return r
	}
	rowCount := func(clause, state string, absent int64) body {
		return func(c *call) any {
			if c.int(0) < 0 {
				return c.fail(state, "%s must not be negative", clause)
			}
			return arg(c, 0, absent)
		}
	}
	return []*Routine{
		conversion("cast", true),
		conversion("assign", false),
		helper("int2", "int2;int2", identity),
		helper("int4", "int4;int4", identity),
		helper("int8", "int8;int8", identity),
		helper("float4", "float8;float4", identity),
		helper("varchar", "text,int4;text", func(c *call) any {
			return c.value(Sized{Type: Varchar, Limited: true, Size: int(c.int(1))}.fit(c.args[0], false))
		}),
		helper("rows", "bytea;record;svl", collectedRows),
		helper("zip", "any;record;svl", zipRows),
		helper("limit", "int8;int8;l", rowCount("LIMIT", "2201W", -1)),
		helper("offset", "int8;int8;l", rowCount("OFFSET", "2201X", 0)),
		helper("buckets", "int4;int4;l", atLeast(1, "22014")),
		helper("nth", "int4;int4;l", atLeast(1, "22016")),
		helper("distance", "int4;int4;l", atLeast(0, "0A000")),
		helper("one_row", "int8;int8;l", func(c *call) any {
			if c.int(0) > 1 {
				return c.fail("21000", "more than one row returned by a subquery used as an expression")
			}
			return 1
		}),
	}
}

// IsRoutine reports whether there is a Routine of this name, which is in lower case.
func IsRoutine(name string) bool {
	return strings.HasPrefix(name, prefix) && implemented().routines[name] != nil
}

// RoutineFor returns the routine with a name and a number of arguments, or nil.
func RoutineFor(name string, args int) *Routine {
	return slicesx.Find(implemented().routines[name], func(r *Routine) bool {
		least := r.first() + len(r.overload.Params)
		return args == least || args > least && r.overload.Variadic
	})
}

// first returns the position of the first argument that PostgreSQL has too.
func (r *Routine) first() int {
	if r.typed {
		return 1
	}
	return 0
}

// Param returns the kind of argument i.
func (r *Routine) Param(i int) sqlvalue.Kind {
	switch i -= r.first(); {
	case i < 0:
		return sqlvalue.Text
	case r.overload.collects(i):
		return sqlvalue.Blob
	}
	return r.overload.param(i).Kind
}

// Result returns the kind of the result.
func (r *Routine) Result() sqlvalue.Kind {
	if r.overload.Form == Set {
		return sqlvalue.Text
	}
	return r.overload.Result.Kind
}

// placeholders returns the arguments for Func.SQL.
func (r *Routine) placeholders() string {
	list := []string{"$T"}[:r.first()]
	if r.overload.Variadic {
		return strings.Join(append(list, "$*"), ", ")
	}
	for i := range r.overload.Params {
		list = append(list, "$"+strconv.Itoa(i+1))
	}
	return strings.Join(list, ", ")
}

func (r *Routine) run(c *call) (any, error) {
	if c.Func = r.overload; !c.Lax && slices.Contains(c.args, nil) || !c.readArguments() {
		return nil, c.err
	}
	result := c.finish(r.body(c))
	if !c.spend(sizeOf(result)) {
		return nil, c.err
	}
	return result, nil
}

// Host is what the functions need from the owner of a connection. Each field may be nil.
type Host struct {
	// Session returns the context of the running statement, or nil.
	Session func() context.Context
	// Work is told of steps of about 15 nanoseconds. Its error ends the call.
	Work func(steps int) error
}

// Register defines the functions on a connection, besides those of sqlvalue.Register. session gives the context of the running statement, and may be nil.
func Register(c *sqlite.Conn, session func() context.Context) error {
	return Host{Session: session}.Register(c)
}

// Register is the function Register for a host. It replaces an earlier host.
func (h Host) Register(c *sqlite.Conn) error {
	return errors.Join(
		c.CreateFunction(Dispatcher, -1, true, h.dispatch),
		c.CreateFunction("aergo_"+SessionFunction, -1, false, h.callSession),
		c.CreateAggregate("aergo_"+CollectFunction, 1, func() sqlite.Aggregate { return &collector{} }),
	)
}

func (h Host) dispatch(args []any) (any, error) {
	c := &call{args: args, work: h.Work}
	r := RoutineFor(c.text(0), len(args)-1)
	if r == nil {
		return nil, Errorf("42883", "function %s does not exist", quoted(c.text(0)))
	}
	if r.typed {
		if c.types, c.err = knownSignatures.get(c.text(1), parseSignature); c.err != nil {
			return nil, c.err
		}
	}
	c.args = args[1+r.first():]
	return r.run(c)
}

func (h Host) callSession(args []any) (any, error) {
	if h.Session != nil {
		if fn, ok := cmp.Or(h.Session(), context.Background()).Value(sessionKey{}).(func([]any) (any, error)); ok {
			return fn(args)
		}
	}
	return nil, Unsupported("%s outside a session of the PostgreSQL port", SessionFunction)
}
