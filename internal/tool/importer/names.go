package importer

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gosimple/unidecode"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

var (
	noName = lazyregexp.New(`[^a-z0-9]+`)
	// reserved matches the beginnings of names that belong to SQLite or to the ledger, and digits.
	reserved = lazyregexp.New(`^([0-9]|sqlite_|aergo_|jsonb?_|pragma_|fts5|rtree|dbstat|geopoly)`)
)

// rename turns the names in a file into distinct names that AERGOSQL accepts: 번호 becomes beonho. A name without letters and
// digits becomes kind plus its position. Each name has at most 40 characters, so that names of actions can contain it.
func rename(kind string, from ...string) []string {
	var list []string
	for i, text := range from {
		base := baseName(kind, text, i)
		name := numberedName(base, 1)
		for n := 2; slices.Contains(list, name); n++ {
			name = numberedName(base, n)
		}
		list = append(list, name)
	}
	return list
}

// maxBaseName is the length to which baseName cuts a name.
const maxBaseName = 40

// cutEnd returns the end of a text that its name lacks, because it is too long.
func cutEnd(text string) string {
	name := uncutName("column", text, 0)
	return name[min(len(name), maxBaseName):]
}

// baseName returns the name for a text at a position, from 0, before numberedName makes it distinct.
func baseName(kind, text string, position int) string {
	name := uncutName(kind, text, position)
	return strings.TrimRight(name[:min(len(name), maxBaseName)], "_")
}

func uncutName(kind, text string, position int) string {
	name := strings.Trim(noName().ReplaceAllString(strings.ToLower(unidecode.Unidecode(text)), "_"), "_")
	if name == "" {
		name = fmt.Sprintf("%s_%d", kind, position+1)
	}
	if reserved().MatchString(name) {
		name = kind[:1] + "_" + name
	}
	return name
}

// numberedName returns the name of the n-th thing with a base name, from 1.
func numberedName(base string, n int) string {
	switch {
	case n > 1:
		return fmt.Sprintf("%s_%d", base, n)
	case base == "rowid", base == "oid":
		return base + "_"
	}
	return base
}

// short makes a text of the file fit a message or a comment.
func short(s string) string {
	if len(s) > 100 {
		s = s[:100] + "…"
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return '?'
		}
		return r
	}, s)
}

// badText says why a text cannot be stored as TEXT, or gives "".
func badText(s string) string {
	switch {
	case strings.IndexByte(s, 0) >= 0:
		return "holds a NUL byte"
	case !utf8.ValidString(s):
		return "is not UTF-8"
	}
	return ""
}
