// Package jsontext finds the JSON that encoding/json would change while decoding it. That package
// silently replaces invalid UTF-8 and unpaired surrogates with U+FFFD, so two different names could
// be signed as one. Call Check before decoding JSON that comes from a user.
package jsontext

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Check returns an error if decoding data would replace a character. It does not check the syntax.
func Check(data []byte) error {
	if !utf8.Valid(data) {
		return errors.New("it is not UTF-8; to convert a Windows file: iconv -f WINDOWS-1252 -t UTF-8")
	}
	for {
		at := bytes.IndexByte(data, '\\')
		if at < 0 || at+2 > len(data) {
			return nil
		}
		data = data[at:]
		switch first := escaped(data); {
		case !utf16.IsSurrogate(first):
			data = data[2:]
		case utf16.DecodeRune(first, escaped(data[escapeLength:])) == utf8.RuneError:
			return fmt.Errorf("it has %s, which is only half of a surrogate pair and not a character", data[:escapeLength])
		default:
			data = data[2*escapeLength:]
		}
	}
}

const escapeLength = len(`\u0000`)

// escaped returns the code unit of the \u escape at the beginning of data, or 0 if there is none.
func escaped(data []byte) rune {
	if len(data) < escapeLength || data[0] != '\\' || data[1] != 'u' {
		return 0
	}
	unit, err := strconv.ParseUint(string(data[2:escapeLength]), 16, 16)
	if err != nil {
		return 0
	}
	return rune(unit)
}
