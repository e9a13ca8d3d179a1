package plainrules

import (
	"slices"
	"strings"
	"unicode"
)

// wordsOf splits a name at underscores and capitals: "lastSeenAt" and "last_seen_at" have the same three words.
func wordsOf(name string) []string {
	var spaced strings.Builder
	var previous rune
	for _, r := range name {
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(unicode.ToLower(r))
		previous = r
	}
	return strings.FieldsFunc(spaced.String(), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

// A vocabulary is a set of words.
type vocabulary []string

func (v vocabulary) has(word string) bool { return slices.Contains(v, word) }

func (v vocabulary) hasAnyOf(words []string) bool { return slices.ContainsFunc(words, v.has) }

// spellingsOf returns the names that a table for a noun may have.
func spellingsOf(noun string) []string {
	spellings := []string{noun, noun + "s", noun + "es"}
	if stem, is := strings.CutSuffix(noun, "y"); is {
		spellings = append(spellings, stem+"ies")
	}
	if stem, is := strings.CutSuffix(noun, "person"); is {
		spellings = append(spellings, stem+"people")
	}
	return spellings
}
