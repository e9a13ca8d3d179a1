package machine

import (
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
)

// This file reads and writes the JSON that stands for arrays and structs.

// structForm says how a struct is written. A contract gets it by position, as in the ABI: its interface may have other names.
type structForm int

const (
	byPosition structForm = iota // an array
	byName                       // an object
)

func (t *abiType) names() (names []string) {
	for _, f := range t.fields {
		names = append(names, f.name)
	}
	return names
}

// named tells whether the type is a struct in which each field has a name of its own.
func (t *abiType) named() bool {
	names := slices.Compact(slices.Sorted(slices.Values(t.names())))
	return t.kind == "tuple" && len(names) == len(t.fields) && names[0] != ""
}

// elements reads the values of an array or a struct from a text of JSON. Inner arrays and structs stay texts.
func (t *abiType) elements(v any) (list []any, ok bool) {
	text, _ := v.(string)
	if !json.Valid([]byte(text)) {
		return nil, false
	}
	d := json.NewDecoder(strings.NewReader(text)) // it cannot fail on valid JSON
	d.UseNumber()
	switch open, _ := d.Token(); {
	case open == json.Delim('[') && t.kind == "array":
		for d.More() {
			list = append(list, t.elem.next(d))
		}
		return list, true
	case open == json.Delim('['):
		for d.More() && len(list) < len(t.fields) {
			list = append(list, t.fields[len(list)].next(d))
		}
		return list, !d.More() && len(list) == len(t.fields)
	case open == json.Delim('{') && t.named():
		list, names := make([]any, len(t.fields)), t.names()
		for d.More() {
			name, _ := d.Token()
			i := slices.Index(names, name.(string))
			if i < 0 || list[i] != nil {
				return nil, false
			}
			if list[i] = t.fields[i].next(d); list[i] == nil {
				return nil, false
			}
		}
		return list, !slices.Contains(list, nil)
	}
	return nil, false
}

// next reads a value that is meant for the type from valid JSON.
func (t *abiType) next(d *json.Decoder) (v any) {
	if t.kind != "array" && t.kind != "tuple" {
		_ = d.Decode(&v)
		return v
	}
	var raw json.RawMessage
	if _ = d.Decode(&raw); raw[0] != '"' {
		return string(raw)
	}
	_ = json.Unmarshal(raw, &v) // SQL's json_array quotes an inner text of JSON
	return v
}

// appendJSON writes a decoded value of the type.
func (t *abiType) appendJSON(b []byte, v any, structs structForm) []byte {
	list, isList := v.([]any)
	if !isList {
		text, _ := json.Marshal(readable(v)) // cannot fail for these types
		return append(b, text...)
	}
	brackets, object := "[]", structs == byName && t.named()
	if object {
		brackets = "{}"
	}
	b = append(b, brackets[0])
	for i, f := range t.parts(len(list)) {
		if i > 0 {
			b = append(b, ',')
		}
		if object {
			name, _ := json.Marshal(f.name)
			b = append(append(b, name...), ':')
		}
		b = f.appendJSON(b, list[i], structs)
	}
	return append(b, brackets[1])
}

// readable returns a value as it appears in JSON or in a message.
func readable(v any) any {
	if data, ok := v.([]byte); ok {
		return "0x" + hex.EncodeToString(data)
	}
	return v
}
