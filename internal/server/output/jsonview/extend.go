package jsonview

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Extend returns a record with the fields of another one appended. If base is a list, each of its records gets them.
func Extend(base, more any) (json.RawMessage, error) {
	var a, b bytes.Buffer
	if err := Write(&a, base); err != nil {
		return nil, err
	}
	if err := Write(&b, more); err != nil {
		return nil, err
	}
	var list []json.RawMessage
	if json.Unmarshal(a.Bytes(), &list) == nil {
		for i := range list {
			var err error
			if list[i], err = Extend(list[i], more); err != nil {
				return nil, err
			}
		}
		a.Reset()
		err := Write(&a, list)
		return a.Bytes(), err
	}
	head, isObject := bytes.CutSuffix(bytes.TrimSpace(a.Bytes()), []byte("}"))
	tail, extends := bytes.CutPrefix(b.Bytes(), []byte("{\n"))
	if !isObject || !extends || len(head) == 1 {
		return nil, fmt.Errorf("a %T cannot be extended by a %T", base, more)
	}
	return bytes.Join([][]byte{head, tail}, []byte(",")), nil
}
