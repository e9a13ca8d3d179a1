package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A SQLite file has the results of its triggers among its rows. The first import deploys these triggers after the rows. In the import of a
// later version they run again, and could double a count or an audit row.

// A triggerWrite is a statement of a trigger that changes a table.
type triggerWrite struct {
	trigger string
	table   string
	words   []string // see wordsOf
	text    *sqltype.Usage
}

// triggerWrites returns those of all triggers of the draft.
func (d *Draft) triggerWrites() (writes []triggerWrite) {
	for _, o := range d.Objects {
		if o.Type == "trigger" {
			writes = append(writes, writesOf(o.Name, o.SQL)...)
		}
	}
	return writes
}

func writesOf(name, createTrigger string) (writes []triggerWrite) {
	start := 0
	for _, token := range aergosql.Split(createTrigger) {
		word := createTrigger[token.Start:token.End]
		if start == 0 && strings.EqualFold(word, "BEGIN") {
			start = token.End
		}
		if word != ";" {
			continue
		}

		sql, words := wordsOf(createTrigger[start:token.Start])
		start = token.End
		text := sqltype.UsageOf(sql)
		for _, table := range text.Targets {
			writes = append(writes, triggerWrite{name, table, words, text})
		}
	}
	return writes
}

// repeatableWrites returns the statements that count or insert, of the file's triggers that a contract has too. The contract may be nil.
func (d *Draft) repeatableWrites(c *sqlcontract.Contract) []triggerWrite {
	if c == nil {
		return nil
	}
	return slices.DeleteFunc(d.triggerWrites(), func(w triggerWrite) bool {
		isItsTrigger := func(o sqlcontract.Object) bool { return o.Type == "trigger" && strings.EqualFold(o.Name, w.trigger) }
		mayRepeat := w.inserts() || w.text.ComputesAny()
		return !mayRepeat || !slices.ContainsFunc(c.Schema, isItsTrigger)
	})
}

// noteTriggers names the triggers whose changes the plan does not list. The contract may be nil.
func (d *Draft) noteTriggers(c *sqlcontract.Contract) {
	for _, w := range d.repeatableWrites(c) {
		d.noteOnce("trigger "+w.trigger, "runs for the imported rows, so %s may differ from the file; to prevent that, first run: %s", w.table, w.drop())
	}
}

func (w triggerWrite) inserts() bool { return w.words[0] == "INSERT" }

// counts tells whether the statement computes a column from its old value. One that only sets the time names the column once.
func (w triggerWrite) counts(column string) bool {
	first := slices.Index(w.words, column)
	return w.text.Computes(column) && slices.Contains(w.words[first+1:], column)
}

func (w triggerWrite) drop() string { return "DROP TRIGGER " + aergosql.Name(w.trigger) }

// generateKeysForTriggers makes an identity of each INTEGER PRIMARY KEY that a trigger leaves to SQLite.
func (d *Draft) generateKeysForTriggers() {
	writes := d.triggerWrites()
	for _, t := range d.Tables {
		key := &t.Columns[t.index(t.Key[0])]
		omitsKey := func(w triggerWrite) bool { return w.table == t.Name && w.insertsWithout(key.Name) }
		if d.Dialect > 1 && len(t.Key) == 1 && key.Type == "INTEGER" && slices.ContainsFunc(writes, omitsKey) {
			key.generator = identity
		}
	}
}

// insertsWithout tells whether the statement is an INSERT that does not name a column.
func (w triggerWrite) insertsWithout(column string) bool {
	values := slices.IndexFunc(w.words, func(word string) bool { return word == "VALUES" || word == "SELECT" })
	return w.inserts() && values >= 0 && !slices.Contains(w.words[:values], column)
}
