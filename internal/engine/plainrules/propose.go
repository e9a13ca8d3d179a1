package plainrules

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// Propose returns the rules that the names and types in a schema suggest, for the columns that have no rule yet.
func Propose(schema *plaindb.Schema, accepted Rules) (proposed Rules) {
	tables := indexTables(schema)
	eachOpenColumn(schema, accepted, func(t *plaindb.Table, at int) {
		suspect, isSuspect := tables.suspectAt(t, at)
		if isSuspect {
			if suspect.HasParent() {
				proposed = append(proposed, suspect.Rule())
			}
			return
		}
		if kind := tables.kindFor(t, at); kind != "" {
			proposed = append(proposed, Rule{Column: Column{t.Name, t.Columns[at].Name}, Kind: kind})
		}
	})
	return proposed
}

// ownTables returns the tables that the application has declared.
func ownTables(schema *plaindb.Schema) []*plaindb.Table {
	return slices.DeleteFunc(slices.Clone(schema.Tables), func(t *plaindb.Table) bool { return !schema.IsDeclared(t) })
}

// eachOpenColumn calls fn for the stored columns that have neither a rule nor a foreign key.
func eachOpenColumn(schema *plaindb.Schema, accepted Rules, fn func(t *plaindb.Table, at int)) {
	hasRule := map[Column]bool{}
	for _, r := range accepted {
		hasRule[r.Column.folded()] = true
	}

	for _, t := range ownTables(schema) {
		for at, c := range t.Columns {
			isVisible := !c.Generated && !c.Hidden
			if isVisible && !hasForeignKey(t, at) && !hasRule[Column{t.Name, c.Name}.folded()] {
				fn(t, at)
			}
		}
	}
}

var (
	timeWords = vocabulary{"at", "on", "ts", "time", "date", "datetime", "timestamp", "unix", "utc", "last"}
	// These name a time by themselves.
	stampNames = vocabulary{"updated", "modified", "mtime", "lastmod", "created", "applied"}

	latestWords = vocabulary{
		"updated", "update", "modified", "modify", "modification", "mtime", "lastmod", "changed", "edited",
		"accessed", "used", "seen", "synced", "visited", "viewed", "opened", "login", "active", "activity",
	}
	earliestWords = vocabulary{"created", "create", "creation", "inserted", "added", "applied", "joined", "deleted", "archived", "completed"}

	counterWords = vocabulary{"count", "counter"}
	limitWords   = vocabulary{"max", "min", "limit"}
	eventWords   = vocabulary{
		"view", "views", "hit", "hits", "visit", "visits", "click", "clicks", "download", "downloads", "play", "plays", "use", "usage",
		"like", "likes", "login", "logins",
	}
	flagWords = vocabulary{"is", "has"}
)

// kindFor returns the kind of rule for a column that is no reference, or "".
func (index tableIndex) kindFor(t *plaindb.Table, at int) Kind {
	c := t.Columns[at]
	words := wordsOf(c.Name)
	isSurrogate := c.Type == affinity.Rowid && keyWords.hasAnyOf(words) // a key such as year or version has a meaning
	if isSurrogate && !t.HasAutoincrement() {                           // with AUTOINCREMENT, each writer counts in a range of its own
		return Renumber
	}
	if slices.Contains(t.Key, at) || len(words) == 0 {
		return ""
	}

	declared := strings.ToUpper(c.Declared)
	first, last := words[0], words[len(words)-1]
	hasTimeType := strings.Contains(declared, "DATE") || strings.Contains(declared, "TIME")
	endsWithEvent := latestWords.has(last) || earliestWords.has(last) // last_login_ip is no time
	hasTimeName := timeWords.has(last) || timeWords.has(first) && endsWithEvent || len(words) == 1 && stampNames.has(first)
	isTime := (hasTimeType || hasTimeName) && last != "by"
	isCount := counterWords.has(last) || first == "num"
	countsEvents := eventWords.hasAnyOf(words) && (isCount || eventWords.has(last) && strings.HasSuffix(last, "s"))
	countsRows := isCount && index.namesOtherTable(words, t) // without a table of pages, page_count is a size that people set
	isCounter := c.Type != affinity.Text && (countsEvents || countsRows) && !limitWords.hasAnyOf(words)

	switch {
	case strings.Contains(declared, "BOOL") || flagWords.has(first):
		return Same
	case isCounter:
		return Delta
	case isTime && latestWords.hasAnyOf(words):
		return Max
	case isTime && earliestWords.hasAnyOf(words):
		return Min
	}
	return ""
}

// namesOtherTable tells whether one of some words names another table than t.
func (index tableIndex) namesOtherTable(words []string, t *plaindb.Table) bool {
	return slices.ContainsFunc(words, func(word string) bool {
		named := index.tableFor(word)
		if singular, isPlural := strings.CutSuffix(word, "s"); named == nil && isPlural {
			named = index.tableFor(singular)
		}
		return named != nil && named != t
	})
}
