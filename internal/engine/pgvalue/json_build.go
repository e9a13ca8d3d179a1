package pgvalue

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// layout has the punctuation of an array or an object. Each function of json has its own, and jsonb forgets it.
type layout struct{ open, colon, comma, close string }

var (
	tightArray   = layout{"[", "", ",", "]"}
	looseArray   = layout{"[", "", ", ", "]"}
	tightObject  = layout{"{", ":", ",", "}"}
	looseObject  = layout{"{", " : ", ", ", "}"}
	paddedObject = layout{"{ ", " : ", ", ", " }"}
)

func jsonBuilders() []definition {
	toJSON := func(c *call) any { return c.toJSON(c.typeOf(0), c.args[0]) }
	list := []definition{
		routine("row", "ROW", buildObject(tightObject)),
		function("array_to_json(anyarray)", normalized(toJSON)),
	}
	for _, t := range []string{"json", "jsonb"} {
		list = append(list,
			function("to_"+t, normalized(toJSON)),
			function(t+"_build_object", normalized(buildObject(looseObject))),
			function(t+"_build_array", normalized(func(c *call) any {
				return c.enclose(looseArray, len(c.args), func(i int) string { return c.toJSON(c.typeOf(i), c.args[i]) })
			})),
			function(t+"_object", normalized(objectOfTexts)),
			function(t+"_agg", normalized(unlessNull(jsonAgg))),
			function(t+"_object_agg", normalized(unlessNull(jsonObjectAgg))))
	}
	return list
}

// normalized reads the text that a function returns as its type, json or jsonb.
func normalized(fn body) body {
	return func(c *call) any {
		text, ok := fn(c).(string)
		if !ok || !c.spend(parseSteps*len(text)) {
			return nil
		}
		return c.value(c.Result.parse(text))
	}
}

func (c *call) enclose(l layout, n int, part func(i int) string) string {
	return l.open + c.join(n, l.comma, part) + l.close
}

func jsonString(text string) string { return string(sqlvalue.AppendJSONString(nil, text)) }

func (c *call) toJSON(t Sized, cell any) string {
	switch {
	case cell == nil:
		return "null"
	case t.IsAlias():
		c.unsupported("%s in JSON", t)
	case t.Elem != nil:
		cells := c.elements(t.Type, stringOf(cell))
		return c.enclose(tightArray, len(cells), func(i int) string { return c.toJSON(t.element(), cells[i]) })
	case t.Type == Bool, t.isJSON():
		return sqlvalue.CellText(cell)
	case t.Category == Numbers && t.Type != OID:
		return c.output(t, cell)
	case t.Type == Timestamp, t.Type == TimestampTZ:
		return jsonString(strings.Replace(strings.Replace(stringOf(cell), " ", "T", 1), "+00", "+00:00", 1))
	}
	return jsonString(c.output(t, cell))
}

func (t *Type) isJSON() bool { return t == JSON || t == JSONB || t == Record }

// toKey returns a cell as a JSON string.
func (c *call) toKey(t Sized, cell any) string {
	if cell == nil || t.Elem != nil || t.isJSON() {
		c.fail("22023", "key value must be scalar, not null, array, composite, or json")
	}
	key := c.toJSON(t, cell)
	if strings.HasPrefix(key, `"`) {
		return key
	}
	return jsonString(key)
}

func buildObject(l layout) body {
	return func(c *call) any {
		if len(c.args)%2 != 0 {
			return c.fail("22023", "argument list must have even number of elements")
		}
		return c.enclose(l, len(c.args)/2, func(i int) string {
			return c.toKey(c.typeOf(2*i), c.args[2*i]) + l.colon + c.toJSON(c.typeOf(2*i+1), c.args[2*i+1])
		})
	}
}

func objectOfTexts(c *call) any {
	var sides [2][]any
	if len(c.args) == 2 {
		sides = [2][]any{c.array(0), c.array(1)}
	} else {
		for i, cell := range c.array(0) {
			sides[i%2] = append(sides[i%2], cell)
		}
	}
	switch keys, values := sides[0], sides[1]; {
	case len(keys) != len(values):
		return c.fail("2202E", "there must be as many keys as values")
	case slices.Contains(keys, nil):
		return c.fail("22004", "null value not allowed for object key")
	default:
		return c.enclose(looseObject, len(keys), func(i int) string {
			return jsonString(stringOf(keys[i])) + looseObject.colon + c.toJSON(Text.Plain(), values[i])
		})
	}
}

func jsonAgg(c *call) any {
	t, cells := c.typeOf(0), c.list(0)
	return c.enclose(looseArray, len(cells), func(i int) string {
		if i > 0 && cells[i] != nil && (t.Elem != nil || t.Type == Record) {
			return "\n " + c.toJSON(t, cells[i])
		}
		return c.toJSON(t, cells[i])
	})
}

func jsonObjectAgg(c *call) any {
	keys := c.list(0)
	return c.enclose(paddedObject, len(keys), func(i int) string {
		return c.toKey(c.typeOf(0), keys[i]) + paddedObject.colon + c.toJSON(c.typeOf(1), c.beside(i))
	})
}
