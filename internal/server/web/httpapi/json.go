package httpapi

import (
	"encoding/json"

	"github.com/aergo-git/aergo-git/internal/base/jsontext"
)

// unmarshal decodes a request body, and refuses it if decoding would replace a character.
func unmarshal(data []byte, v any) error {
	switch v.(type) {
	case *any: // huma decodes each body once for validation, and discards the result
	case *json.RawMessage: // the bytes stay as they are
	default:
		if err := jsontext.Check(data); err != nil {
			return err
		}
	}
	return json.Unmarshal(data, v)
}
