package cellmerge

import (
	"encoding/json"
	"reflect"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A statement such as SET info = json_set(info, '$.shelf', 'B') computes from its cell, but assigns a field of it.

// A jsonChange has a JSON value before and after a statement, on the source and in the replay. A missing value is nil.
type jsonChange struct{ before, after, present, result any }

// overwritesField tells whether the replay gives a field of a JSON cell the value of the source, although the target has changed that field.
func overwritesField(before, after, present, result any) bool {
	own := decodeJSON(present)
	if own == nil {
		return false
	}
	return jsonChange{decodeJSON(before), decodeJSON(after), own, decodeJSON(result)}.overwrites()
}

// decodeJSON returns the object or array in a cell, or nil if it has none.
func decodeJSON(cell any) (value any) {
	if none(cell) {
		return nil
	}
	text := strings.TrimSpace(sqlvalue.CellText(cell))
	if !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") {
		return nil
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil { // it is ordinary text
		return nil
	}
	return value
}

func (c jsonChange) overwrites() bool {
	if reflect.DeepEqual(c.before, c.present) || reflect.DeepEqual(c.present, c.result) {
		return false
	}
	present, result := membersOf(c.present), membersOf(c.result)
	if present == nil || result == nil {
		return reflect.DeepEqual(c.after, c.result)
	}

	before, after := membersOf(c.before), membersOf(c.after)
	for name := range present {
		member := jsonChange{before[name], after[name], present[name], result[name]}
		if member.overwrites() {
			return true
		}
	}
	return false
}

// membersOf returns the fields of an object by name, or the elements of an array by position. It returns nil for other values.
func membersOf(value any) map[any]any {
	members := map[any]any{}
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			members[name] = member
		}
	case []any:
		for i, member := range value {
			members[i] = member
		}
	default:
		return nil
	}
	return members
}
