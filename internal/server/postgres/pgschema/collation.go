package pgschema

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// The compiler knows all keys of notes, so there can be no new ones. Collations use keys that have no other meaning in their places.
const (
	collationNote     = sqltext.MethodNote // of a column: its collation; of a view: those of its columns
	keyCollationsNote = sqltext.ValueNote  // of an index: the collations that its keys name
)

// defaultCollation is the value of IndexKey.Collation for a key that names the default.
const defaultCollation = "default"

// listNote writes a note with one entry for each column or key. It is empty if all entries are.
func listNote(entries []string) string { return strings.TrimRight(strings.Join(entries, ","), ",") }

// noteEntry returns entry i of a listNote.
func noteEntry(note string, i int) string {
	if entries := strings.Split(note, ","); i < len(entries) {
		return entries[i]
	}
	return ""
}

// notedCollation returns the value of pgsql.Column.Collation for a note, which anybody may have edited.
func notedCollation(note string) string {
	if note == "C" || note == "POSIX" {
		return note
	}
	return ""
}

// CollateClause writes the clause for a collation with a leading blank, or nothing for "".
func CollateClause(name string) string {
	if name == "" {
		return ""
	}
	return ` COLLATE "` + name + `"`
}

func (c *newColumn) collate(name string) {
	c.Collation, c.notes[collationNote] = name, name
}
