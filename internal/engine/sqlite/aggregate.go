package sqlite

import (
	"runtime"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Aggregate is the state of an aggregate function for one group or one window frame. Arguments and results are those of
// [Conn.CreateFunction].
type Aggregate = interface {
	Add(args []any) error    // adds a row
	Remove(args []any) error // removes a row that has left the window frame
	Value() (any, error)     // returns the result for the present rows, and may be called many times
}

// sizedAggregate is an Aggregate whose state grows with its rows.
type sizedAggregate interface {
	Size() int // in bytes
}

// aggregate is the user data of an aggregate function. SQLite holds its address.
type aggregate struct {
	c      *Conn
	name   string
	start  func() Aggregate
	states map[uintptr]Aggregate // by the address of SQLite's aggregate context
	pinner runtime.Pinner
}

// CreateAggregate defines a deterministic aggregate function with nArg arguments, which is also a window function. start returns
// the state for no rows.
func (c *Conn) CreateAggregate(name string, nArg int, start func() Aggregate) error {
	if c.closed {
		return errClosed()
	}
	z, err := c.newString(name)
	if err != nil {
		return err
	}
	defer c.free(z)
	a := &aggregate{c: c, name: name, start: start, states: map[uintptr]Aggregate{}}
	const flags = sqlite3.SQLITE_UTF8 | sqlite3.SQLITE_INNOCUOUS | sqlite3.SQLITE_DETERMINISTIC
	// SQLite calls the destructor even if this call fails.
	rc := sqlite3.Xsqlite3_create_window_function(c.tls, c.db, z, int32(nArg), flags, pin(&a.pinner, a),
		cFunc(aggregateStep), cFunc(aggregateFinal), cFunc(aggregateValue), cFunc(aggregateInverse), cFunc(aggregateDestroy))
	if rc != sqlite3.SQLITE_OK {
		return c.fail(rc)
	}
	return nil
}

func aggregateDestroy(_ *libc.TLS, user uintptr) { deref[aggregate](user).pinner.Unpin() }

// withState calls fn with the state that belongs to ctx, and makes its error or panic the error of the statement. If last is true,
// it forgets the state.
func withState(tls *libc.TLS, ctx uintptr, last bool, fn func(Aggregate, Result) error) {
	a := deref[aggregate](sqlite3.Xsqlite3_user_data(tls, ctx))
	r := Result{c: a.c, ctx: ctx}
	base := len(a.c.args)
	defer func() {
		a.c.popArgs(base)
		if v := recover(); v != nil {
			r.fail(&PanicError{"function " + a.name, v})
		}
	}()
	key := sqlite3.Xsqlite3_aggregate_context(tls, ctx, 1)
	if key == 0 {
		sqlite3.Xsqlite3_result_error_nomem(tls, ctx)
		return
	}
	state, ok := a.states[key]
	if !ok {
		state = a.start()
		a.states[key] = state
	}
	if last {
		delete(a.states, key)
	}
	if sized, is := state.(sizedAggregate); is && a.c.charge != nil {
		defer a.c.charge.noteAggregate(sized, sized.Size(), last)
	}
	if err := fn(state, r); err != nil && last {
		a.c.finalFailure = err
		r.report(err)
	} else if err != nil {
		r.fail(err)
	}
}

func aggregateStep(tls *libc.TLS, ctx uintptr, argc int32, argv uintptr) {
	withState(tls, ctx, false, func(a Aggregate, r Result) error { return a.Add(r.c.pushArgs(argc, argv)) })
}

func aggregateInverse(tls *libc.TLS, ctx uintptr, argc int32, argv uintptr) {
	withState(tls, ctx, false, func(a Aggregate, r Result) error { return a.Remove(r.c.pushArgs(argc, argv)) })
}

func aggregateValue(tls *libc.TLS, ctx uintptr) { withState(tls, ctx, false, setValue) }

func aggregateFinal(tls *libc.TLS, ctx uintptr) { withState(tls, ctx, true, setValue) }

func setValue(a Aggregate, r Result) error {
	v, err := a.Value()
	if err != nil {
		return err
	}
	return r.Set(v)
}
