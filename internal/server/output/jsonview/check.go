package jsonview

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/jsontext"
)

// Check checks that data is one JSON object in UTF-8 without duplicate names. With duplicate
// names, the signed call would depend on which value a decoder takes.
func Check(data []byte) error {
	if err := jsontext.Check(data); err != nil {
		return err
	}
	if !json.Valid(data) {
		return fmt.Errorf("it is not JSON: %w", json.Unmarshal(data, new(json.RawMessage)))
	}
	if bytes.TrimSpace(data)[0] != '{' {
		return errors.New("it is JSON, but not an object {…}")
	}
	return checkNames(data)
}

// checkNames looks for a duplicate name in valid JSON.
func checkNames(data []byte) error {
	var open []map[string]bool // names seen in each open object
	var last []byte            // the last string, with its quotes
	for i := 0; i < len(data); i++ {
		switch data[i] {
		case '{':
			open = append(open, map[string]bool{})
		case '}':
			open = open[:len(open)-1]
		case '"':
			start := i
			for i++; data[i] != '"'; i++ {
				if data[i] == '\\' {
					i++
				}
			}
			last = data[start : i+1]
		case ':':
			name, seen := unquote(last), open[len(open)-1]
			if seen[name] {
				return fmt.Errorf("it has the field %q twice", name)
			}
			seen[name] = true
		}
	}
	return nil
}

func unquote(quoted []byte) string {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1 : len(quoted)-1])
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // it is valid
	return text
}
