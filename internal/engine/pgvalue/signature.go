package pgvalue

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Signature encodes types for $T, as in "int4 numeric(12,2) text[] shop/mood:sad:happy". It has no quotes and no dollar signs.
func Signature(types []Sized) string { return strings.Join(slicesx.Map(types, Sized.signature), " ") }

func (t Sized) signature() string {
	switch {
	case t.isArray():
		return t.element().signature() + "[]"
	case t.Category == Enums:
		return url.QueryEscape(t.Schema) + "/" + strings.Join(slicesx.Map(append([]string{t.Name}, t.Labels...), url.QueryEscape), ":")
	}
	return t.Name + t.numbers()
}

var knownSignatures cache[[]Sized]

// maxSignature is the most arguments that SQLite passes to a function.
const maxSignature = 1000

func parseSignature(text string) (types []Sized, err error) {
	for word := range strings.FieldsSeq(text) {
		name, isArray := strings.CutSuffix(word, "[]")
		t := parseType(name)
		if isArray && t.Type != nil {
			t.Type = t.Array
		}
		if t.Type == nil || t.IsPolymorphic() || t.signature() != word || len(types) == maxSignature {
			return nil, Errorf("42704", "type %s does not exist", quoted(word))
		}
		types = append(types, t)
	}
	return types, nil
}

// parseType ignores errors, because its caller encodes the result again. The Type may be nil.
func parseType(text string) Sized {
	if schema, rest, isEnum := strings.Cut(text, "/"); isEnum {
		words := slicesx.Map(strings.Split(schema+":"+rest, ":"), func(word string) string {
			word, _ = url.QueryUnescape(word)
			return strings.ToValidUTF8(word, "")
		})
		return NewEnum(0, 1, words[0], words[1], words[2:]).Plain()
	}
	name, rest, limited := strings.Cut(strings.TrimSuffix(text, ")"), "(")
	t := Named(name).Plain()
	if limited && t.Type != nil {
		numbers := slicesx.Map(strings.SplitN(rest, ",", 2), func(digits string) int {
			n, _ := strconv.Atoi(digits)
			return n
		})
		if t.Type == Interval {
			numbers = slices.Insert(numbers, 0, allFields)
		}
		t, _ = t.With(numbers...)
	}
	return t
}
