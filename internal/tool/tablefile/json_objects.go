package tablefile

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// member is a key of a JSON object with the JSON of its value.
type member struct {
	key   string
	value []byte
}

// noKind is what a decoder peeks where no token can be read.
const noKind = 0

// newDecoder returns a decoder that allows duplicate keys. membersOf has a better message for them, and a nested value may
// repeat a key.
//
// The decoder of encoding/json takes several times as long to list the members of an object in their order.
func newDecoder(in io.Reader) *jsontext.Decoder {
	return jsontext.NewDecoder(in, jsontext.AllowDuplicateNames(true))
}

// jsonObjects reads the objects of an array, or of a stream of values.
type jsonObjects struct {
	decoder *jsontext.Decoder
	from    string
	array   bool
	count   int64
}

func newJSONObjects(in io.Reader, from string, array bool) *jsonObjects {
	return &jsonObjects{decoder: newDecoder(in), from: from, array: array}
}

func (o *jsonObjects) fail(err error) error {
	if f := fault.Of(err); f != nil {
		return f
	}
	return fault.New(fault.ImportRefused, "A table in JSON is an array of objects, or has one object on each line.", "record %d of %s: %v", o.count, o.from, err)
}

// next returns the members of the next object in their order, or io.EOF.
func (o *jsonObjects) next() ([]member, error) {
	o.count++
	if o.array && o.count == 1 {
		if _, err := o.decoder.ReadToken(); err != nil {
			return nil, o.fail(err)
		}
	}
	kind := o.decoder.PeekKind()
	if o.array && kind == ']' {
		return nil, o.endArray()
	}

	object, err := o.decoder.ReadValue()
	switch {
	case err == io.EOF && !o.array:
		return nil, io.EOF
	case o.array && kind == noKind && errors.Is(err, io.ErrUnexpectedEOF):
		return nil, o.fail(errors.New("the end of the array is missing"))
	case err != nil:
		return nil, o.fail(syntaxError(err))
	}

	members, err := membersOf(bytes.Clone(object))
	if err != nil {
		return nil, o.fail(err)
	}
	return members, nil
}

// endArray reads the closing bracket, and returns io.EOF if the file ends there.
func (o *jsonObjects) endArray() error {
	if _, err := o.decoder.ReadToken(); err != nil {
		return o.fail(syntaxError(err))
	}
	if _, err := o.decoder.ReadToken(); err != io.EOF {
		return o.fail(errors.New("text follows the end of the array"))
	}
	return io.EOF
}

// syntaxError words an error of the decoder for the owner of the file.
func syntaxError(err error) error {
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return fmt.Errorf("it is not valid JSON: %w", syntax.Err)
	}
	return err
}

// membersOf splits a value whose syntax is valid. The members share its bytes.
func membersOf(object []byte) (members []member, err error) {
	d := newDecoder(bytes.NewBuffer(object))
	if first, err := d.ReadToken(); err != nil || first.Kind() != '{' {
		return nil, errors.New("it is not an object")
	}

	seen := map[string]bool{}
	for d.PeekKind() != '}' {
		token, err := d.ReadToken()
		if err != nil {
			return nil, err
		}
		key := token.String()
		if seen[key] {
			return nil, fmt.Errorf("it has the key %.100q twice", key)
		}
		seen[key] = true

		value, err := d.ReadValue()
		if err != nil {
			return nil, err
		}
		end := int(d.InputOffset())
		members = append(members, member{key, object[end-len(value) : end]})
	}
	return members, nil
}

// unquote returns the text of a valid JSON string.
func unquote(value []byte) (string, error) {
	if bytes.IndexByte(value, '\\') < 0 {
		return string(value[1 : len(value)-1]), nil
	}
	text, err := jsontext.AppendUnquote(nil, value)
	return string(text), err
}
