//go:build wasip1

// Package starlark has what dialect 2 adds to go.starlark.net/starlark, whose strings count bytes. make starlark copies this file
// into that package, and applies characters.patch.
package starlark

import (
	"math/bits"
	"unicode/utf8"
	"unsafe"
)

// characters addresses a UTF-8 string by its code points.
type characters struct {
	text   string
	length int

	// The last position that was looked up. A loop over the indexes continues from it, and so takes linear time.
	index, offset int
}

// recent has the strings that were used last, newest first. A module has one thread, and each call begins with the same memory.
var recent [8]characters

// charactersOf returns the characters of a string. They are valid until the next call.
func charactersOf(text string) *characters {
	if recent[0].is(text) {
		return &recent[0]
	}
	at := 1
	for at < len(recent)-1 && !recent[at].is(text) {
		at++
	}
	c := recent[at]
	if !c.is(text) {
		c = characters{text: text, length: countCharacters(text)}
	}
	copy(recent[1:], recent[:at])
	recent[0] = c
	return &recent[0]
}

// is compares addresses, because comparing bytes costs as much as counting them.
func (c *characters) is(text string) bool {
	return len(c.text) == len(text) && unsafe.StringData(c.text) == unsafe.StringData(text)
}

// countCharacters counts the bytes that are not of the form 10xxxxxx, eight at a time.
func countCharacters(text string) int {
	n := len(text)
	for ; len(text) >= 8; text = text[8:] {
		word := *(*uint64)(unsafe.Pointer(unsafe.StringData(text))) // WebAssembly needs no alignment
		n -= bits.OnesCount64(word &^ (word << 1) & 0x8080808080808080)
	}
	for i := range len(text) {
		if !utf8.RuneStart(text[i]) {
			n--
		}
	}
	return n
}

// seek returns the offset of a character, for 0 <= index <= c.length.
func (c *characters) seek(index int) int {
	switch {
	case index == 0 || c.length == len(c.text):
		return index
	case index == c.length:
		return len(c.text)
	}
	// Invariant: c.index characters begin before c.offset. No jump passes the goal, since a character has at least one byte.
	for c.index != index {
		to := c.offset + index - c.index
		if to > c.offset {
			c.index += countCharacters(c.text[c.offset:to])
		} else {
			c.index -= countCharacters(c.text[to:c.offset])
		}
		c.offset = to
	}
	for !utf8.RuneStart(c.text[c.offset]) {
		c.offset++
	}
	return c.offset
}

// substring returns the characters from start up to end.
func substring(text string, start, end int) string {
	c := charactersOf(text)
	return text[c.seek(start):c.seek(end)]
}
