package plainrules

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// A Suspect is a column that looks like a reference, but has neither a foreign key nor a rule.
type Suspect struct {
	Column Column
	Parent Column // zero if the name of the column does not tell it
}

// HasParent tells whether the parent is known.
func (s Suspect) HasParent() bool { return s.Parent != Column{} }

// Rule returns the rule that would declare the reference. The suspect must have a Parent.
func (s Suspect) Rule() Rule { return Rule{Column: s.Column, Kind: References, Parent: s.Parent} }

// Suspects returns the columns of a schema that look like undeclared references.
func Suspects(schema *plaindb.Schema, accepted Rules) (suspects []Suspect) {
	tables := indexTables(schema)
	eachOpenColumn(schema, accepted, func(t *plaindb.Table, at int) {
		if suspect, is := tables.suspectAt(t, at); is {
			suspects = append(suspects, suspect)
		}
	})
	return suspects
}

var (
	keyWords = vocabulary{"id", "rowid", "fk", "uuid", "guid"}
	// A column such as creator_id refers to the table of the users.
	roleWords = vocabulary{"owner", "creator", "author", "sender", "receiver", "recipient", "assignee", "poster", "by"}
	userNouns = []string{"user", "account"}
	// A column such as item_attributes.entity_id refers to the table with whose name its own one begins.
	subjectWords = vocabulary{"entity", "object"}

	// A column such as reply_to refers to its own table. These names have no separators.
	relativeNames = vocabulary{"parent", "replyto", "inreplyto", "duplicateof"}
)

// A tableIndex finds the tables of a schema by their names without separators.
type tableIndex struct {
	byName   map[string][]*plaindb.Table
	byEnding map[string][]*plaindb.Table // without their first words, as Django's blog_post under post
}

func indexTables(schema *plaindb.Schema) tableIndex {
	index := tableIndex{byName: map[string][]*plaindb.Table{}, byEnding: map[string][]*plaindb.Table{}}
	for _, t := range ownTables(schema) {
		words := wordsOf(t.Name)
		name := strings.Join(words, "")
		index.byName[name] = append(index.byName[name], t)
		if len(words) > 1 {
			ending := strings.Join(words[1:], "")
			index.byEnding[ending] = append(index.byEnding[ending], t)
		}
	}
	return index
}

// suspectAt tells whether a column looks like a reference.
func (index tableIndex) suspectAt(t *plaindb.Table, at int) (_ Suspect, is bool) {
	column := t.Columns[at]
	noun, hasKeyWord := nounOf(column.Name)
	isNumber := column.Type == affinity.Rowid || strings.Contains(strings.ToUpper(column.Declared), "INT")
	if len(noun) == 0 {
		return Suspect{}, false
	}

	suspect := Suspect{Column: Column{t.Name, column.Name}}
	parent := index.parentNamed(noun, t, hasKeyWord)
	isOwnKey := slices.Equal(t.Key, []int{at}) && (parent == nil || parent == t)
	switch {
	case isOwnKey:
		return Suspect{}, false
	case parent == nil:
		mayBeNumber := isNumber || column.Declared == ""
		return suspect, hasKeyWord && mayBeNumber
	}
	key := keyFor(column, parent)
	if key < 0 {
		return Suspect{}, false
	}
	areTexts := column.Type == affinity.Text && parent.Columns[key].Type == affinity.Text
	if !hasKeyWord && !isNumber && !areTexts { // the text in a column such as author is a name, unless the parent's key is a text too
		return Suspect{}, false
	}
	suspect.Parent = Column{parent.Name, parent.Columns[key].Name}
	return suspect, true
}

// nounOf returns the words of a column's name that may name a table, and whether another word such as "id" has marked it as a key.
func nounOf(column string) (noun []string, hasKeyWord bool) {
	words := wordsOf(column)
	noun = slices.DeleteFunc(slices.Clone(words), keyWords.has)
	return noun, len(noun) < len(words)
}

// parentNamed returns the one table that a noun names, or nil. Without a key word, the noun must be the whole name of the table, or a role.
func (index tableIndex) parentNamed(noun []string, child *plaindb.Table, hasKeyWord bool) *plaindb.Table {
	parent := index.tableOfBareName(strings.Join(noun, ""), child)
	if hasKeyWord {
		parent = index.tableOfKey(noun, child)
	}
	isRole := roleWords.has(noun[len(noun)-1]) || slices.Equal(noun, []string{"assigned", "to"})
	if parent != nil || !isRole {
		return parent
	}

	for _, users := range userNouns {
		if t := index.tableFor(users); t != nil {
			return t
		}
	}
	return nil
}

// tableOfKey returns the table for a column such as list_id, related_memo_id or parent_id, or nil. noun is its name without the key word.
func (index tableIndex) tableOfKey(noun []string, child *plaindb.Table) *plaindb.Table {
	for first := range noun {
		if t := index.tableFor(strings.Join(noun[first:], "")); t != nil {
			return t
		}
	}
	if noun[len(noun)-1] == "parent" || relativeNames.has(strings.Join(noun, "")) {
		return child
	}
	if owner := wordsOf(child.Name); subjectWords.has(strings.Join(noun, "")) && len(owner) > 1 {
		return index.tableFor(strings.Join(owner[:len(owner)-1], ""))
	}
	return nil
}

// tableOfBareName returns the table for a column such as artist or artistid. The column comments counts rows, so a plural names no parent.
func (index tableIndex) tableOfBareName(name string, child *plaindb.Table) *plaindb.Table {
	if relativeNames.has(name) {
		return child
	}
	t := index.tableFor(name)
	if noun, isKey := strings.CutSuffix(name, "id"); t == nil && isKey {
		return index.tableFor(noun)
	}
	if t == child || strings.HasSuffix(name, "s") {
		return nil
	}
	return t
}

// tableFor returns the one table that has a noun as its name, or else at the end of its name. It may be nil.
func (index tableIndex) tableFor(noun string) *plaindb.Table {
	for _, tables := range []map[string][]*plaindb.Table{index.byName, index.byEnding} {
		var found []*plaindb.Table
		for _, name := range spellingsOf(noun) {
			found = append(found, tables[name]...)
		}
		if len(found) == 1 {
			return found[0]
		}
		if len(found) > 1 {
			return nil
		}
	}
	return nil
}

// keyFor returns the place of the column of a parent whose values a child's column probably has, or -1.
func keyFor(child plaindb.Column, parent *plaindb.Table) int {
	for _, name := range []string{child.Name, "id"} {
		at := placeOf(parent, name)
		if at >= 0 && (parent.Columns[at].IsUnique() || slices.Equal(parent.Key, []int{at})) {
			return at
		}
	}

	hasOwnKey := len(parent.Key) == 1 && !parent.Columns[parent.Key[0]].Hidden
	if hasOwnKey && parent.HasRowidValue() {
		mayBeNumber := child.Type != affinity.Text
		hasTextKey := parent.Columns[parent.Key[0]].Type == affinity.Text
		hasOwnKey = !mayBeNumber || !hasTextKey
	}
	if hasOwnKey {
		return parent.Key[0]
	}
	if child.Type == affinity.Text {
		return -1
	}
	return slices.IndexFunc(parent.Columns, func(c plaindb.Column) bool { return c.Hidden })
}
