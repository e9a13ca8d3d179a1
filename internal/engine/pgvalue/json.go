package pgvalue

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// node is a value in a JSON text. That of a jsonb has sorted keys without duplicates, so one function serves both types.
type node = sqlvalue.Node

func jsonFunctions() []definition {
	list := []definition{
		routine("jsonb_contains", "@>(jsonb,*); jsonb_contains", func(c *call) any { return c.containsDocument(c.json(0), c.json(1)) }),
		routine("jsonb_contained", "<@(jsonb,*); jsonb_contained", func(c *call) any { return c.containsDocument(c.json(1), c.json(0)) }),
		routine("jsonb_exists", "?; jsonb_exists", func(c *call) any { return c.exist(c.args[1:])[0] }),
		routine("jsonb_exists_any", "?|; jsonb_exists_any", func(c *call) any { return slices.Contains(c.exist(c.array(1)), true) }),
		routine("jsonb_exists_all", "?&; jsonb_exists_all", func(c *call) any { return !slices.Contains(c.exist(c.array(1)), false) }),
	}
	for _, t := range []string{"json", "jsonb"} {
		list = append(list,
			function(t+"_typeof", func(c *call) any { return c.json(0).Type() }),
			function(t+"_array_length", func(c *call) any { return len(c.container("array").Values()) }),
			function(t+"_object_keys", func(c *call) any { return boxed(c.container("object").Keys()) }))
		list = append(list, extractors(t, ">", "", asJSON)...)
		list = append(list, extractors(t, ">>", "_text", asUnquoted)...)
	}
	return list
}

// extractors returns the functions that give parts of a json or jsonb in one form.
func extractors(t, arrow, suffix string, form func(node) any) []definition {
	return []definition{
		routine(t+"_field"+suffix, "-"+arrow+"("+t+",text)", func(c *call) any { return form(c.json(0).Field(c.text(1))) }),
		routine(t+"_element"+suffix, "-"+arrow+"("+t+",int4)", func(c *call) any {
			n := c.json(0)
			if c.Params[0] == JSONB && n.IsScalar() && (c.int(1) == 0 || c.int(1) == -1) { // PostgreSQL stores it in an array
				return form(n)
			}
			return form(elementAt(n, c.int(1)))
		}),
		routine(t+"_path"+suffix, "#"+arrow+"("+t+",*)", func(c *call) any { return form(follow(c.json(0), c.array(1))) }),
		function(t+"_extract_path"+suffix, func(c *call) any { return form(follow(c.json(0), c.args[1:])) }),
		function(t+"_array_elements"+suffix, func(c *call) any { return slicesx.Map(c.container("array").Values(), form) }),
		function(t+"_each"+suffix, func(c *call) any {
			object := c.container("object")
			return sideBySide(boxed(object.Keys()), slicesx.Map(object.Values(), form))
		}),
	}
}

func boxed(texts []string) []any { return slicesx.Map(texts, func(text string) any { return text }) }

func asJSON(n node) any {
	if n.Type() == "" {
		return nil
	}
	return n.Source()
}

func asUnquoted(n node) any {
	if n.Type() == "" || n.Type() == "null" {
		return nil
	}
	return n.Text()
}

func (c *call) json(i int) node { return c.parseJSON(c.text(i)) }

func (c *call) parseJSON(text string) (n node) {
	if !c.spend(parseSteps * len(text)) {
		return n
	}
	n, err := sqlvalue.ParseJSON(text)
	if err != nil {
		c.unsupported("%s of a json that is no valid jsonb", c.Name)
	}
	return n
}

// container returns the first argument, which must be an array or an object.
func (c *call) container(want string) node {
	n := c.json(0)
	if n.Type() != want {
		c.fail("22023", "cannot call %s on a non-%s", c.Name, want)
	}
	return n
}

// absoluteIndex counts a negative index from the end, and reports whether it is that of an element.
func absoluteIndex(i int64, length int) (int, bool) {
	if i < 0 {
		i += int64(length)
	}
	return int(i), i >= 0 && i < int64(length)
}

func elementAt(array node, index int64) node {
	values := array.Values()
	if i, ok := absoluteIndex(index, len(values)); ok && array.Type() == "array" {
		return values[i]
	}
	return node{}
}

// parseIndex reads a step of a path as the index of an array.
func parseIndex(step any) (int64, bool) {
	i, err := strconv.ParseInt(strings.TrimLeft(stringOf(step), blanks), 10, 32)
	return i, err == nil
}

func follow(n node, steps []any) node {
	for _, step := range steps {
		if step == nil {
			return node{}
		}
		if i, ok := parseIndex(step); ok && n.Type() == "array" {
			n = elementAt(n, i)
		} else {
			n = n.Field(stringOf(step))
		}
	}
	return n
}

// exist reports for each text that is not NULL whether the first argument has it as a key or as a string at its top.
func (c *call) exist(texts []any) []bool {
	n := c.json(0)
	has := slicesx.Set(n.Keys())
	for _, v := range asElements(n) {
		if v.Type() == "string" {
			has[v.Text()] = true
		}
	}
	return slicesx.Map(withoutNulls(texts), func(text any) bool { return has[stringOf(text)] })
}

// asElements returns the elements of an array, or any other value alone.
func asElements(n node) []node {
	if n.Type() == "array" {
		return n.Values()
	}
	return []node{n}
}

// containsDocument is contains, except that an array also contains each of its scalars.
func (c *call) containsDocument(whole, part node) bool {
	if part.IsScalar() {
		return c.anyContains(asElements(whole), part)
	}
	return c.contains(whole, part)
}

func (c *call) anyContains(list []node, part node) bool {
	return slices.ContainsFunc(list, func(n node) bool { return c.contains(n, part) })
}

func (c *call) contains(whole, part node) bool {
	if !c.spend(parseSteps+len(whole.Source())+len(part.Source())) || whole.Type() != part.Type() {
		return false
	}
	switch values := whole.Values(); part.Type() {
	case "array":
		return !slices.ContainsFunc(part.Values(), func(n node) bool { return !c.anyContains(values, n) })
	case "object":
		keys, wanted := whole.Keys(), part.Values()
		for i, key := range part.Keys() {
			at := slices.Index(keys, key)
			if at < 0 || !c.contains(values[at], wanted[i]) {
				return false
			}
			keys, values = keys[at:], values[at:] // both have their keys in the same order
		}
		return true
	}
	return whole.Equal(part)
}
