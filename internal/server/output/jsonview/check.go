package jsonview

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"unicode/utf8"
)

// Check checks that data is one JSON object in UTF-8, without duplicate names and without half of a surrogate pair. Otherwise the
// signed call would depend on which value a decoder takes, or on how it replaces a character.
func Check(data []byte) error {
	if !utf8.Valid(data) {
		return errors.New("it is not UTF-8; to convert a Windows file: iconv -f WINDOWS-1252 -t UTF-8")
	}
	if !json.Valid(data) {
		return fmt.Errorf("it is not JSON: %w", json.Unmarshal(data, new(json.RawMessage)))
	}
	if bytes.TrimSpace(data)[0] != '{' {
		return errors.New("it is JSON, but not an object {…}")
	}

	err := jsontext.NewDecoder(bytes.NewBuffer(data)).SkipValue()
	syntax, isSyntactic := errors.AsType[*jsontext.SyntacticError](err)
	switch {
	case !isSyntactic:
		return err
	case errors.Is(err, jsontext.ErrDuplicateName):
		return fmt.Errorf("it has the field %q twice", syntax.JSONPointer.LastToken())
	}
	return fmt.Errorf("it is not valid JSON: %w", syntax.Err)
}
