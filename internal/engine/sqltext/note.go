package sqltext

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Notes are the clauses POSTGRESQL KEY 'text' of a declaration in dialect 2, by their keys. They follow a column, a table's constraint, a table, an index or a
// view, and keep what a client of PostgreSQL has declared beyond the dialect. They change no result of a contract.
type Notes map[string]string

// The keys of notes.
const (
	NameNote     = "NAME"     // a name that a contract cannot have
	TypeNote     = "TYPE"     // the exact type of a column, the enum whose labels a view has, or the mark of a CHECK that holds a type
	ValueNote    = "VALUE"    // the default of a column in PostgreSQL's SQL, or the sort positions of an enum's labels
	SerialNote   = "SERIAL"   // the sequence that a column owns
	SequenceNote = "SEQUENCE" // the sequence of an identity column, or the options of the one whose position a table has
	HiddenNote   = "HIDDEN"   // on the key of a table that was declared without one
	QueryNote    = "QUERY"    // a view in PostgreSQL's SQL
	ColumnsNote  = "COLUMNS"  // the names and types of a view's columns, or the operator classes of an index
	ZoneNote     = "ZONE"     // the time zone for which a view or a check was translated, if its result depends on that
	MethodNote   = "METHOD"   // of an index
	CommentNote  = "COMMENT"
)

var noteKeys = []string{NameNote, TypeNote, ValueNote, SerialNote, SequenceNote, HiddenNote, QueryNote, ColumnsNote, ZoneNote, MethodNote, CommentNote}

// NoteTokens is the length of a note.
const NoteTokens = 3

// IsNote reports whether a note begins at token i. No other SQL has these tokens in a row.
func IsNote(s *aergosql.Source, i int) bool {
	return i+2 < len(s.Tokens) && s.Tokens[i+2].Kind == aergosql.String && s.Has(i, Note) && slices.Contains(noteKeys, s.Upper(i+1))
}

// WithoutNotes returns the tokens of a source that belong to no note.
func WithoutNotes(s *aergosql.Source) []aergosql.Token {
	tokens := make([]aergosql.Token, 0, len(s.Tokens))
	for i := 0; i < len(s.Tokens); i++ {
		if IsNote(s, i) {
			i += NoteTokens - 1
		} else {
			tokens = append(tokens, s.Tokens[i])
		}
	}
	return tokens
}

// NotesIn reads the notes among the tokens [from, to).
func NotesIn(s *aergosql.Source, from, to int) Notes {
	notes := Notes{}
	for i := from; i < to; i++ {
		if !IsNote(s, i) {
			continue
		}
		v, _ := Literal(s.Val(i+2), aergosql.String, false)
		text, err := strconv.Unquote(`"` + strings.ReplaceAll(v.(string), `"`, `\"`) + `"`)
		if err != nil {
			text = v.(string)
		}
		notes[s.Upper(i+1)] = text
	}
	return notes
}

// Labels returns the labels of an enum. It takes the statement that creates the enum's view, without the notes at its end.
func Labels(view *aergosql.Source) []string {
	labels := []string{}
	for i, token := range view.Tokens {
		if token.Kind == aergosql.String {
			label, _ := Literal(view.Val(i), token.Kind, false)
			labels = append(labels, label.(string))
		}
	}
	return labels
}

// NoteClause writes a note. Its text has Go's escapes, because a source cannot have control characters.
func NoteClause(key, text string) string {
	quoted := strconv.Quote(text)
	return Note + " " + key + " '" + strings.ReplaceAll(strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`), "'", "''") + "'"
}

// String writes the notes that are not empty, each after a blank.
func (n Notes) String() (sql string) {
	for _, key := range noteKeys {
		if n[key] != "" {
			sql += " " + NoteClause(key, n[key])
		}
	}
	return sql
}

// With returns a copy that has another text for a key.
func (n Notes) With(key, text string) Notes {
	with := Notes{}
	maps.Copy(with, n)
	with[key] = text
	return with
}

// CutNote removes a note among the tokens [from, to).
func (ed *Editor) CutNote(from, to int, key string) {
	for i := from; i < to; i++ {
		if IsNote(ed.Source, i) && ed.Has(i+1, key) {
			ed.Cut(i, i+NoteTokens)
		}
	}
}
