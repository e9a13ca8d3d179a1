package pgvalue

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

func arrayFunctions() []definition {
	return []definition{
		routine("array", "ARRAY", func(c *call) any { return c.args }),
		routine("element", "[]", func(c *call) any {
			if found := c.slice(c.int(1), c.int(1)); len(found) > 0 {
				return found[0]
			}
			return nil
		}),
		routine("slice", "[:]", func(c *call) any { return c.slice(c.int(1), c.int(2)) }),
		routine("any", "= ANY", equalsAny),
		routine("greatest", "GREATEST", extreme(slices.MaxFunc)),
		routine("least", "LEAST", extreme(slices.MinFunc)),
		routine("order", "ORDER", func(c *call) any { return c.appendKey([]byte{}, c.typeOf(0).Type, c.args[0]) }),
		function("num_nonnulls", func(c *call) any { return len(withoutNulls(c.args)) }),
		function("num_nulls", func(c *call) any { return len(c.args) - len(withoutNulls(c.args)) }),

		function("cardinality", func(c *call) any { return len(c.array(0)) }),
		function("array_ndims", ofBounds(func(_, _ int64) any { return 1 })),
		function("array_length", ofBounds(func(first, last int64) any { return last - first + 1 })),
		function("array_lower", ofBounds(func(first, _ int64) any { return first })),
		function("array_upper", ofBounds(func(_, last int64) any { return last })),
		function("array_dims", ofBounds(func(first, last int64) any { return fmt.Sprintf("[%d:%d]", first, last) })),

		function("array_append; ||(anyarray,anyelement)", func(c *call) any { return append(c.array(0), c.args[1]) }),
		function("array_prepend; ||(anyelement,anyarray)", func(c *call) any { return slices.Insert(c.array(1), 0, c.args[0]) }),
		function("array_cat; ||(anyarray,anyarray)", func(c *call) any {
			if c.args[0] == nil {
				return c.args[1]
			}
			return append(c.array(0), c.array(1)...)
		}),
		function("array_remove", unlessNull(func(c *call) any { return slices.DeleteFunc(c.array(0), c.equals(c.args[1])) })),
		function("array_replace", unlessNull(arrayReplace)),
		function("array_positions", unlessNull(func(c *call) any { return positions(c) })),
		function("array_position", unlessNull(arrayPosition)),
		function("array_fill(anyelement,_int4)", arrayFill),
		function("trim_array", func(c *call) any {
			cells := c.array(0)
			if c.int(1) < 0 || c.int(1) > int64(len(cells)) {
				return c.fail("2202E", "number of elements to trim must be between 0 and %d", len(cells))
			}
			return cells[:len(cells)-int(c.int(1))]
		}),
		routine("array_contains", "@>(anyarray,*)", func(c *call) any { return !slices.Contains(c.found(1, 0), false) }),
		routine("array_contained", "<@(anyarray,*)", func(c *call) any { return !slices.Contains(c.found(0, 1), false) }),
		routine("array_overlap", "&&", func(c *call) any { return slices.Contains(c.found(0, 1), true) }),

		function("array_to_string", unlessNull(arrayToString)),
		function("string_to_array", unlessNull(splitString)),
		function("string_to_table", unlessNull(splitString)),
		function("unnest", func(c *call) any { return c.array(0) }),
		function("generate_subscripts", subscripts),
	}
}

// unlessNull makes a lax function give NULL if its first argument is NULL.
func unlessNull(fn body) body {
	return func(c *call) any {
		if c.args[0] == nil {
			return nil
		}
		return fn(c)
	}
}

func withoutNulls(cells []any) []any {
	return slices.DeleteFunc(slices.Clone(cells), func(cell any) bool { return cell == nil })
}

// array returns the elements of argument i, and none for NULL.
func (c *call) array(i int) []any {
	if c.args[i] == nil {
		return nil
	}
	return c.elements(c.typeOf(i).Type, c.text(i))
}

func (c *call) elements(t *Type, array string) []any {
	if !c.spend(parseSteps * len(array)) {
		return nil
	}
	cells, err := t.Elements(array)
	c.check(err)
	return cells
}

// element returns the type that anyelement stands for.
func (c *call) element() Sized {
	if i := slices.Index(c.Params, AnyArray); i >= 0 {
		return c.typeOf(i).element()
	}
	return c.typeOf(max(0, slices.IndexFunc(c.Params, (*Type).IsPolymorphic)))
}

// lowerBound returns the first subscript of the first argument.
func (c *call) lowerBound() int64 { return c.typeOf(0).lowerBound(c.text(0)) }

// slice returns the elements of the first argument between two subscripts.
func (c *call) slice(first, last int64) []any {
	cells := c.array(0)
	from, to := max(first-c.lowerBound(), 0), min(last-c.lowerBound()+1, int64(len(cells)))
	if from >= to {
		return nil
	}
	return cells[from:to]
}

// ofBounds makes a function that gives NULL for a dimension that the array lacks.
func ofBounds(fn func(first, last int64) any) body {
	return func(c *call) any {
		n := int64(len(c.array(0)))
		if n == 0 || arg(c, 1, int64(1)) != 1 {
			return nil
		}
		return fn(c.lowerBound(), c.lowerBound()+n-1)
	}
}

func equalsAny(c *call) any {
	switch cells := c.array(1); {
	case c.args[1] == nil, c.args[0] == nil && len(cells) > 0:
	case slices.ContainsFunc(cells, c.equals(c.args[0])):
		return true
	case !slices.Contains(cells, nil):
		return false
	}
	return nil
}

func extreme(pick func([]any, func(a, b any) int) any) body {
	return func(c *call) any {
		if cells := withoutNulls(c.args); len(cells) > 0 {
			return pick(cells, c.compare)
		}
		return nil
	}
}

func arrayReplace(c *call) any {
	return slicesx.Map(c.array(0), func(cell any) any {
		if c.compare(cell, c.args[1]) == 0 {
			return c.args[2]
		}
		return cell
	})
}

func positions(c *call) (list []any) {
	for i, cell := range c.array(0) {
		if c.compare(cell, c.args[1]) == 0 {
			list = append(list, int64(i)+c.lowerBound())
		}
	}
	return list
}

func arrayPosition(c *call) any {
	list := positions(c)
	if len(c.args) == 3 && c.args[2] == nil && c.text(0) != "{}" && (c.args[1] != nil || list != nil) {
		return c.fail("22004", "initial position must not be null")
	}
	return slicesx.Find(list, func(at any) bool { return at.(int64) >= c.int(2) })
}

func arrayFill(c *call) any {
	lengths := c.array(1)
	switch {
	case c.args[1] == nil || slices.Contains(lengths, nil):
		return c.fail("22004", "dimension values cannot be null")
	case len(lengths) == 0:
		return lengths
	case len(lengths) > 1:
		return c.value(nil, multidimensional())
	case uint64(lengths[0].(int64)) > maxElements:
		return c.value(nil, tooManyElements())
	}
	return slices.Repeat(c.args[:1], int(lengths[0].(int64)))
}

// found reports for each element of one argument whether another has it. NULL is never found.
func (c *call) found(of, in int) []bool {
	sorted := slices.SortedFunc(slices.Values(withoutNulls(c.array(in))), c.compare)
	return slicesx.Map(c.array(of), func(cell any) bool {
		_, found := slices.BinarySearchFunc(sorted, cell, c.compare)
		return found
	})
}

func arrayToString(c *call) any {
	cells := c.array(0)
	if c.args[1] == nil {
		return nil
	}
	if arg[any](c, 2, nil) == nil {
		cells = withoutNulls(cells)
	}
	return c.join(len(cells), c.text(1), func(i int) string {
		if cells[i] == nil {
			return c.text(2)
		}
		return c.output(c.element(), cells[i])
	})
}

func splitString(c *call) any {
	var parts []string
	switch text := c.text(0); {
	case text == "":
	case c.args[1] == "":
		parts = []string{text}
	default: // NULL splits into characters
		if parts = strings.SplitN(text, c.text(1), maxElements+1); len(parts) > maxElements {
			return c.value(nil, tooManyElements())
		}
	}
	return slicesx.Map(parts, func(part string) any {
		if part == arg[any](c, 2, nil) {
			return nil
		}
		return part
	})
}

func subscripts(c *call) any {
	if c.int(1) != 1 {
		return []any{}
	}
	list := c.array(0)
	for i := range list {
		list[i] = int64(i) + c.lowerBound()
	}
	if c.bool(2) {
		slices.Reverse(list)
	}
	return list
}
