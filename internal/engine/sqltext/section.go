package sqltext

import (
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// A Section is a CREATE TABLE or CREATE INDEX of a source with the blanks and comments after it, or all the text between two of these.
// An outer statement never spans two sections, see [Editor.End]. So a reader can skip the tables and indexes that it knows.
type Section struct {
	Start int // the offset of Text in the source
	Text  string
	Kind  string // "table" or "index"; "" for other text, which has none of the next fields

	Name         string // in small letters
	Unique       bool
	NameEnd, End int // offsets in Text: after the name, and after the semicolon
}

// recentSections has the sections of the last long sources. A deploy asks several times for those of two versions.
var recentSections = memo.Map[string, []Section]{Limit: 8}

// Sections cuts a source into sections, which concatenate to it. Do not modify the result.
func Sections(source string) []Section {
	const long = 4 << 10
	if len(source) < long {
		return cutSections(source)
	}
	sections, known := recentSections.Get(source)
	if !known {
		sections = cutSections(source)
		recentSections.Put(source, sections)
	}
	return sections
}

func cutSections(source string) (sections []Section) {
	for at := 0; at < len(source); {
		s := firstSection(source[at:])
		s.Start = at
		at += len(s.Text)
		if last := len(sections) - 1; last >= 0 && s.Kind == "" && sections[last].Kind == "" {
			sections[last].Text = source[sections[last].Start:at]
		} else {
			sections = append(sections, s)
		}
	}
	return sections
}

// firstSection returns a text up to the token that follows its first semicolon.
func firstSection(text string) Section {
	end := aergosql.IndexSemicolon(text) + 1
	if end == 0 {
		return Section{Text: text}
	}
	other := Section{Text: text[:skipSpace(text, end)]}

	at := 0
	nextToken := func() string {
		start := skipSpace(text[:end], at)
		if start == end {
			return ""
		}
		_, n := aergosql.Next(text[start:end])
		at = start + n
		return text[start:at]
	}
	if !isWord(nextToken(), "create") || at != len("create") {
		return other
	}

	s := Section{Text: other.Text, End: end}
	kind := nextToken()
	if s.Unique = isWord(kind, "unique"); s.Unique {
		kind = nextToken()
	}
	switch {
	case isWord(kind, "index"):
		s.Kind = "index"
	case isWord(kind, "table") && !s.Unique:
		s.Kind = "table"
	default:
		return other
	}
	s.Name = aergosql.NameOf(nextToken())
	s.NameEnd = at
	return s
}

// isWord reports whether a token is a word of small letters, in any case.
func isWord(token, word string) bool {
	if len(token) != len(word) {
		return false
	}
	for i := range len(word) {
		if token[i]|('a'-'A') != word[i] {
			return false
		}
	}
	return true
}

// skipSpace returns the offset after the blanks and comments that begin at an offset.
func skipSpace(text string, at int) int {
	for at < len(text) {
		kind, n := aergosql.Next(text[at:])
		if kind != aergosql.Space {
			break
		}
		at += n
	}
	return at
}

// NewPartialEditor is [NewEditor] with the tokens of some sections only. It calls isNeeded once for each section, in order.
func NewPartialEditor(name, source string, isNeeded func(Section) bool) *Editor {
	ed := &Editor{Source: aergosql.PlainText(name, source)}
	for _, s := range Sections(source) {
		if !isNeeded(s) {
			continue
		}
		for _, t := range aergosql.Split(s.Text) {
			ed.Tokens = append(ed.Tokens, aergosql.Token{Kind: t.Kind, Start: s.Start + t.Start, End: s.Start + t.End})
		}
	}
	return ed
}
