package httpapi

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
)

// unmarshal decodes a request body, and refuses it if decoding would replace a character.
func unmarshal(data []byte, v any) error {
	if err := json.Unmarshal(data, v); err != nil {
		return err
	}
	switch v.(type) {
	case *any: // huma decodes each body once for validation, and discards the result
	case *json.RawMessage: // the bytes stay as they are
	default:
		if !jsontext.Value(data).IsValid(jsontext.AllowDuplicateNames(true)) {
			return errors.New("it is not UTF-8, or has half of a surrogate pair")
		}
	}
	return nil
}
