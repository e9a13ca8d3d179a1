package wire

import (
	"maps"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// MaxMessage is the length of the longest message, in bytes.
const MaxMessage = 4 << 10

// messageExtension is the key of the signer's message in the extensions of a transaction, a merge record or a directory
// operation. It is odd, so programs that do not know it ignore it.
const messageExtension = 9

// CheckMessage refuses a text that cannot be signed as a message.
func CheckMessage(text string) error {
	switch {
	case len(text) > MaxMessage:
		return fault.New(fault.InvalidArgument, "Shorten it, or store the text in a table or a file.", "the message has %d bytes, and at most %d are allowed", len(text), MaxMessage)
	case !utf8.ValidString(text) || strings.Contains(text, "\x00"):
		return fault.New(fault.InvalidArgument, "", "the message must be a text in UTF-8 without the character NUL")
	}
	return nil
}

// WithMessage returns the extensions with a message added. An empty text adds nothing.
func (e Extensions) WithMessage(text string) (Extensions, error) {
	if text == "" {
		return e, nil
	}
	if err := CheckMessage(text); err != nil {
		return nil, err
	}
	data, err := Marshal(text)
	with := Extensions{messageExtension: data}
	maps.Copy(with, e)
	return with, err
}

// Message returns the signer's message, or "" if there is none. A value that CheckMessage would refuse counts as none: it cannot
// make its object invalid, because a program that ignores the key accepts the object.
func (e Extensions) Message() (text string) {
	data, ok := e[messageExtension]
	if !ok || Unmarshal(data, &text) != nil || CheckMessage(text) != nil {
		return ""
	}
	return text
}
