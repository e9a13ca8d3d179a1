package pgvalue

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// EnumPrefix and the view of its labels name an enum in a note, so renaming the type changes no column.
const EnumPrefix = "enum."

// NotedType reads the type in a note of a contract's source, such as int4, bpchar(3) or enum.mood[]. The function enumOf
// returns the enum whose labels a view has, or nil. Anybody can deploy a note, so it may be invalid.
func NotedType(note string, enumOf func(view string) *Type) (_ Sized, ok bool) {
	note, isArray := strings.CutSuffix(note, "[]")
	name, modifier, _ := strings.Cut(note, "(")

	t := Named(name)
	if view, isEnum := strings.CutPrefix(name, EnumPrefix); isEnum {
		t = enumOf(view)
	}
	if t != nil && isArray {
		t = t.Array
	}
	if t == nil || t.Category == Pseudo {
		return Sized{}, false
	}
	if modifier == "" {
		return t.Plain(), true
	}

	var numbers [2]int
	count, _ := fmt.Sscanf(modifier, "%d,%d", &numbers[0], &numbers[1]) // most modifiers have only one number
	sized, err := t.With(numbers[:count]...)
	return sized, err == nil
}

// IsNarrow reports whether the column that stores the type also takes values that the type lacks.
func (t Sized) IsNarrow() bool {
	isShortInteger := t.Kind == sqlvalue.Integer && t.Type != Int8
	return isShortInteger || t.Elem != nil || t.Category == Enums || t.Type == Inet
}

// CheckStored fails if a cell in a column of a narrow type is no value of that type.
func (t Sized) CheckStored(cell any) error {
	switch cell := cell.(type) {
	case int64:
		return t.checkInteger(cell)
	case string:
		_, err := t.Input(cell, "")
		return err
	}
	return nil
}
