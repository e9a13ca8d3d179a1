package pgvalue

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
)

// compare orders two values of the type that anyelement stands for. NULL equals NULL.
func (c *call) compare(a, b any) int { return c.compareAs(c.element().Type, a, b) }

func (c *call) compareAs(t *Type, a, b any) int {
	steps := 2 + min(sizeOf(a), sizeOf(b))/16
	if t.Kind.Collation() != "" {
		steps += parseSteps * (sizeOf(a) + sizeOf(b))
	}
	switch {
	case !c.spend(steps):
		return 0
	case a != nil && b != nil && (t.HasOwnOrder() || t == JSON):
		return bytes.Compare(c.appendKey(nil, t, a), c.appendKey(nil, t, b))
	}
	return t.Kind.Compare(a, b)
}

func (c *call) equals(a any) func(any) bool { return func(b any) bool { return c.compare(a, b) == 0 } }

// appendKey appends bytes that sort as a cell does. No key of an element is a prefix of another.
func (c *call) appendKey(key []byte, t *Type, cell any) []byte {
	switch x := cell.(type) {
	case bool:
		return appendInts(key, 1, bit(x))
	case int64:
		return appendInts(key, 8, x^math.MinInt64)
	case float64:
		bits := int64(math.Float64bits(x))
		return appendInts(key, 8, bits^(bits>>63|math.MinInt64))
	case decimal.Decimal:
		return appendNumericKey(key, x)
	}
	switch text := stringOf(cell); {
	case t.Elem != nil:
		for _, element := range c.elements(t, text) {
			if key = appendInts(key, 1, bit(element == nil)); element != nil && c.err == nil {
				key = c.appendKey(key, t.Elem, element)
			}
		}
	case t.Category == Enums:
		position := slices.Index(t.Labels, text)
		if c.spend(len(t.Labels)); position < 0 {
			c.value(t.parse(text))
		}
		return appendInts(key, 4, int64(position))
	case t == Inet:
		p, err := parseInet(text)
		c.check(err)
		return appendInetKey(key, p)
	case t == Interval:
		return appendNumericKey(key, c.length(text))
	case t == JSON:
		c.fail("42883", "could not identify a comparison function for type json")
	case t == JSONB:
		c.unsupported("comparing arrays of jsonb")
	default:
		return append(append(key, strings.ReplaceAll(text, "\x00", "\x00\x01")...), 0, 0)
	}
	return key
}

func appendNumericKey(key []byte, d decimal.Decimal) []byte {
	const middle = 1 << 15
	groups, weight := groupsOf(d)
	sign := int64(d.Sign())
	key = appendInts(key, 2, middle+sign, middle+sign*int64(weight))
	for _, group := range append(groups, -1) {
		key = appendInts(key, 2, middle+sign*group)
	}
	return key
}
