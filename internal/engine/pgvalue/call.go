package pgvalue

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// body computes a cell. For an array it may return the elements as []any. For a Set it returns an iter.Seq[[]any], or the only column as []any.
type body func(*call) any

// call is one call of a function. It keeps the first error, after which its methods return harmless values and the result is ignored.
type call struct {
	*Func
	types []Sized
	args  []any // cells of their types; a collected argument is a []any of them
	err   error

	steps int
	work  func(steps int) error // may be nil
}

// check records an error, which may be nil, and reports whether the call has had none.
func (c *call) check(err error) bool {
	if c.err == nil {
		c.err = err
	}
	return c.err == nil
}

// value returns a result, and records its error.
func (c *call) value(v any, err error) any {
	if c.check(err) {
		return v
	}
	return nil
}

func (c *call) fail(state, format string, args ...any) any {
	return c.value(nil, Errorf(state, format, args...))
}

func (c *call) unsupported(feature string, args ...any) any {
	return c.value(nil, Unsupported(feature, args...))
}

// spend counts work, and reports whether the call may go on.
func (c *call) spend(steps int) bool {
	if c.steps += min(steps, maxSteps); c.steps >= maxSteps {
		c.unsupported("a call of %s that takes so long", c.Name)
	}
	return c.err == nil && (c.work == nil || c.check(c.work(steps)))
}

// fits reports whether the call may go on to a result of this length.
func (c *call) fits(length int64) bool {
	if length > maxLength {
		c.check(tooLarge())
	}
	return c.err == nil
}

// arg returns argument i, or a fallback if it is NULL or the overload lacks it.
func arg[T any](c *call, i int, fallback T) T {
	if i < len(c.args) {
		if v, ok := c.args[i].(T); ok {
			return v
		}
	}
	return fallback
}

func (c *call) int(i int) int64               { return arg(c, i, int64(0)) }
func (c *call) bool(i int) bool               { return arg(c, i, false) }
func (c *call) float(i int) float64           { return arg(c, i, 0.0) }
func (c *call) numeric(i int) decimal.Decimal { return arg(c, i, decimal.Decimal{}) }
func (c *call) list(i int) []any              { return arg[[]any](c, i, nil) }

// text returns a text, or the bytes of a bytea.
func (c *call) text(i int) string {
	if i >= len(c.args) {
		return ""
	}
	return stringOf(c.args[i])
}

func stringOf(cell any) string {
	if data, ok := cell.([]byte); ok {
		return string(data)
	}
	text, _ := cell.(string)
	return text
}

// param returns the declared type of argument i.
func (f *Func) param(i int) *Type { return f.Params[min(i, len(f.Params)-1)] }

// collects reports whether argument i is a result of pg_collect.
func (f *Func) collects(i int) bool {
	return f.Form == Collecting || f.Form == OrderedSet && i == len(f.Params)-1
}

// typeOf returns the type of argument i.
func (c *call) typeOf(i int) Sized {
	declared := c.param(i)
	if i < len(c.types) && (declared.IsPolymorphic() || c.types[i].Type == declared) {
		return c.types[i]
	}
	return declared.Plain()
}

// output returns the text of a cell, which is empty for NULL.
func (c *call) output(t Sized, cell any) string {
	if cell == nil {
		return ""
	}
	text, err := t.Output(cell, "")
	c.check(err)
	c.spend(len(text))
	return text
}

// shown returns the text of argument i.
func (c *call) shown(i int) string { return c.output(c.typeOf(i), c.args[i]) }

// apply calls an operator or function of dialect 2.
func (c *call) apply(name string, params []*Type, args ...any) any {
	for _, o := range sqlvalue.Overloads(name) {
		if slices.EqualFunc(o.Params, params, func(k sqlvalue.Kind, t *Type) bool { return k == t.Kind }) {
			return c.value(o.Call(args))
		}
	}
	return c.unsupported("%s for these types", name)
}

// native is the body of an overload that dialect 2 has under the same name.
func native(c *call) any { return c.apply(c.Name, c.Params, c.args...) }

func identity(c *call) any { return c.args[0] }

// not negates a function.
func not(fn body) body { return func(c *call) any { return fn(c) == false } }

// readArguments turns the arguments into cells. SQL that no translator has written can pass any value.
func (c *call) readArguments() bool {
	for i, v := range c.args {
		switch t := c.typeOf(i); {
		case c.param(i) == AnyArray && t.Elem == nil:
			c.fail("42804", "%s takes an array, not %s", c.Name, t)
		case v == nil || !c.spend(sizeOf(v)):
		case c.collects(i):
			list := c.collected(v)
			for j := 0; j < len(list) && c.err == nil; j++ {
				list[j] = c.value(t.cell(list[j]))
				c.spend(sizeOf(list[j]))
			}
			c.args[i] = list
		default:
			c.args[i] = c.value(t.cell(v))
		}
	}
	return c.err == nil
}

// finish turns what a body has returned into a cell, and checks its range.
func (c *call) finish(result any) any {
	if c.err != nil {
		return nil
	}
	switch v := result.(type) {
	case iter.Seq[[]any]:
		return c.value(encodeRows(v))
	case []any:
		if c.Form == Set {
			return c.value(encodeRows(slices.Chunk(v, 1)))
		}
		return c.value(ArrayOf(cmp.Or(c.Result.Elem, c.element().Type), v))
	case int:
		return int64(v)
	case float64, decimal.Decimal:
		result = c.value(checkNumber(v))
	}
	c.fits(int64(sizeOf(result)))
	return c.value(c.Result.cell(result))
}

// sizeOf returns the length of a text, a BLOB or a decimal, and 0 for other values.
func sizeOf(v any) int {
	switch x := v.(type) {
	case []byte:
		return len(x)
	case decimal.Decimal:
		return len(x.String())
	}
	return len(stringOf(v))
}

// builder collects a text of a bounded length.
type builder struct {
	c *call
	strings.Builder
}

func (b *builder) add(parts ...string) {
	for _, part := range parts {
		if b.c.fits(int64(b.Len() + len(part))) {
			b.WriteString(part)
		}
	}
}

// join returns n parts with a separator between them.
func (c *call) join(n int, separator string, part func(i int) string) string {
	out := builder{c: c}
	for i := 0; i < n && c.err == nil; i++ {
		if i > 0 {
			out.add(separator)
		}
		out.add(part(i))
	}
	return out.String()
}
