package pgvalue

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

func jsonEditors() []definition {
	stripNulls := normalized(func(c *call) any { return c.stripNulls(c.json(0)) })
	return []definition{
		routine("jsonb_concat", "||(jsonb,*); jsonb_concat", normalized(concatJSON)),
		routine("jsonb_delete", "-(jsonb,text)", normalized(func(c *call) any { return c.deleteKeys(c.args[1:]) })),
		routine("jsonb_delete_keys", "-(jsonb,_text)", normalized(func(c *call) any { return c.deleteKeys(c.array(1)) })),
		routine("jsonb_delete_element", "-(jsonb,int4)", normalized(func(c *call) any {
			return c.editPath(c.container("array"), []any{c.shown(1)}, deleteMember)
		})),
		routine("jsonb_delete_path", "#-", normalized(func(c *call) any { return c.edit(false, deleteMember) })),
		function("jsonb_set", normalized(setJSON)),
		function("jsonb_insert", normalized(insertJSON)),
		function("json_strip_nulls", stripNulls),
		function("jsonb_strip_nulls", stripNulls),
		function("jsonb_pretty", func(c *call) any { return c.pretty(c.json(0), "\n") }),
	}
}

// member is an element of an array, or a key of an object with its value.
type member struct{ key, value string }

// membersOf returns the members of an array or an object, with a text for each value.
func membersOf(n node, text func(node) string) []member {
	members := slicesx.Map(n.Values(), func(v node) member { return member{value: text(v)} })
	for i, key := range n.Keys() {
		members[i].key = key
	}
	return members
}

func layoutOf(n node) layout {
	if n.Type() == "object" {
		return tightObject
	}
	return tightArray
}

func (c *call) assemble(l layout, members []member) string {
	text := c.enclose(l, len(members), func(i int) string {
		if l.colon == "" {
			return members[i].value
		}
		return jsonString(members[i].key) + l.colon + members[i].value
	})
	c.spend(len(text))
	return text
}

func concatJSON(c *call) any {
	a, b := c.json(0), c.json(1)
	if a.Type() == "object" && b.Type() == "object" {
		return c.assemble(tightObject, append(membersOf(a, node.Source), membersOf(b, node.Source)...))
	}
	all := append(asElements(a), asElements(b)...)
	return c.enclose(tightArray, len(all), func(i int) string { return all[i].Source() })
}

// editable returns the first argument, which must be no scalar.
func (c *call) editable() node {
	n := c.json(0)
	if n.IsScalar() {
		c.fail("22023", "cannot change a part of a scalar")
	}
	return n
}

func (c *call) deleteKeys(keys []any) any {
	n := c.editable()
	deleted := slicesx.Set(slicesx.Map(withoutNulls(keys), func(key any) string { return jsonString(stringOf(key)) }))
	return c.assemble(layoutOf(n), slices.DeleteFunc(membersOf(n, node.Source), func(m member) bool {
		if n.Type() == "object" {
			return deleted[jsonString(m.key)]
		}
		return deleted[m.value]
	}))
}

// target is where the last step of a path leads.
type target struct {
	members         []member
	key             string
	at              int // of the member, or where a new one belongs
	found, inObject bool
}

func (t target) insert(value string) []member {
	return slices.Insert(t.members, t.at, member{t.key, value})
}

func deleteMember(t target) []member {
	if t.found {
		return slices.Delete(t.members, t.at, t.at+1)
	}
	return t.members
}

func setJSON(c *call) any {
	return c.edit(c.bool(3), func(t target) []member {
		if t.members = deleteMember(t); t.found || c.bool(3) {
			return t.insert(c.text(2))
		}
		return t.members
	})
}

func insertJSON(c *call) any {
	return c.edit(true, func(t target) []member {
		if t.found && t.inObject {
			c.fail("22023", "cannot replace existing key")
		}
		if t.found && c.bool(3) {
			t.at++
		}
		return t.insert(c.text(2))
	})
}

// edit changes the first argument at the path in the second. adds tells whether the change can add a member.
func (c *call) edit(adds bool, change func(target) []member) any {
	n, steps := c.editable(), c.array(1)
	if len(steps) == 0 || !adds && len(n.Values()) == 0 {
		return n.Source()
	}
	return c.editPath(n, steps, change)
}

func (c *call) editPath(n node, steps []any, change func(target) []member) string {
	if steps[0] == nil {
		c.fail("22004", "a path element is null")
	}
	if n.IsScalar() {
		return n.Source()
	}
	t := target{members: membersOf(n, node.Source), key: stringOf(steps[0]), inObject: n.Type() == "object"}
	if t.inObject {
		t.at = slices.Index(n.Keys(), t.key)
		t.found = t.at >= 0
	} else if i, ok := parseIndex(t.key); ok {
		t.at, t.found = absoluteIndex(i, len(t.members))
	} else {
		c.fail("22P02", "a path element is not an integer: %s", quoted(t.key))
	}
	if t.at = max(0, min(t.at, len(t.members))); len(steps) == 1 {
		t.members = change(t)
	} else if t.found {
		t.members[t.at].value = c.editPath(n.Values()[t.at], steps[1:], change)
	}
	return c.assemble(layoutOf(n), t.members)
}

func (c *call) stripNulls(n node) string {
	switch {
	case n.Type() == "string":
		return jsonString(n.Text())
	case n.IsScalar():
		return n.Source()
	}
	isNullField := func(m member) bool { return m.value == "null" && n.Type() == "object" }
	return c.assemble(layoutOf(n), slices.DeleteFunc(membersOf(n, c.stripNulls), isNullField))
}

// pretty indents a value. newline has the indentation of its line.
func (c *call) pretty(n node, newline string) string {
	if n.IsScalar() || c.err != nil {
		return n.Source()
	}
	l, inner := layoutOf(n), newline+"    "
	members := membersOf(n, func(v node) string { return c.pretty(v, inner) })
	if len(members) > 0 {
		l.open += inner
	}
	return c.assemble(layout{l.open, strings.Replace(l.colon, ":", ": ", 1), l.comma + inner, newline + l.close}, members)
}
