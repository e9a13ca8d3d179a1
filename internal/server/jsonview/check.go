package jsonview

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/jsontext"
)

// Check checks that data is one JSON object in UTF-8 without duplicate names. With duplicate
// names, the signed call would depend on which value a decoder takes.
func Check(data []byte) error {
	if err := jsontext.Check(data); err != nil {
		return err
	}
	var object map[string]json.RawMessage
	var wrong *json.UnmarshalTypeError
	if err := json.Unmarshal(data, &object); errors.As(err, &wrong) || err == nil && object == nil {
		return errors.New("it is JSON, but not an object {…}")
	} else if err != nil {
		return fmt.Errorf("it is not JSON: %w", err)
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()              // a number may be larger than a float
	var open []map[string]bool // names seen in each open object; nil for an array
	name := false              // the next token is a name, not a value
	for {
		t, err := d.Token()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return fmt.Errorf("it is not JSON: %w", err)
		}
		switch t {
		case json.Delim('{'):
			open, name = append(open, map[string]bool{}), true
			continue
		case json.Delim('['):
			open, name = append(open, nil), false
			continue
		case json.Delim('}'), json.Delim(']'):
			open = open[:len(open)-1]
		default:
			if name {
				s, _ := t.(string)
				if open[len(open)-1][s] {
					return fmt.Errorf("it has the field %q twice", s)
				}
				open[len(open)-1][s], name = true, false
				continue
			}
		}
		name = len(open) > 0 && open[len(open)-1] != nil
	}
}
