package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A SQLite file has the results of its triggers among its rows. The first import deploys these triggers after the rows. In the import of a
// later version they run again, and could double a count or an audit row.

// A trigger is one of the file, as far as its text shows what it does.
type trigger struct {
	name, table  string
	event        string // INSERT, UPDATE or DELETE
	hasCondition bool   // it has WHEN
	writes       []triggerWrite
}

// A triggerWrite is a statement of a trigger that changes a table.
type triggerWrite struct {
	table string
	words []string // see wordsOf

	counts  bool // it computes a value from the old one
	addsRow bool // it inserts a row each time
}

// triggers returns those of the draft.
func (d *Draft) triggers() (list []trigger) {
	for _, o := range d.Objects {
		_, words := wordsOf(o.SQL)
		event := slices.IndexFunc(words, func(w string) bool { return w == "INSERT" || w == "UPDATE" || w == "DELETE" })
		on := slices.Index(words, "ON")
		if o.Type == "trigger" && event >= 0 && on >= 0 {
			list = append(list, trigger{o.Name, words[on+1], words[event], slices.Contains(words, "WHEN"), writesOf(o.SQL)})
		}
	}
	return list
}

func writesOf(createTrigger string) (writes []triggerWrite) {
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
		text := statement.Parse(sql)
		for _, table := range text.Targets {
			isRefill := slices.ContainsFunc(writes, func(w triggerWrite) bool { return w.table == table && w.words[0] == "DELETE" })
			findsItsRow := isRefill || text.Upserts || text.Reloads(table) || text.Mentions("ignore") || text.Mentions("exists")
			writes = append(writes, triggerWrite{table, words, text.ComputesAny(), words[0] == "INSERT" && !findsItsRow})
		}
	}
	return writes
}

// checkTriggers refuses the plans if a trigger of the file would repeat a change that they have already. If that depends on the
// rows, it adds a note. The contract may be nil.
func (d *Draft) checkTriggers(c *sqlcontract.Contract) error {
	for _, x := range d.triggers() {
		isSame := func(o sqlcontract.Object) bool { return o.Type == "trigger" && strings.EqualFold(o.Name, x.name) }
		if c == nil || !slices.ContainsFunc(c.Schema, isSame) {
			continue
		}
		for _, w := range x.writes {
			if err := d.checkWrite(x, w); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *Draft) checkWrite(x trigger, w triggerWrite) error {
	cause := slices.IndexFunc(d.Tables, func(t *Table) bool { return t.Name == x.table })
	target := slices.IndexFunc(d.Tables, func(t *Table) bool { return t.Name == w.table })
	if cause < 0 || target < 0 || !d.Tables[cause].Plan.fires(x.event) || !w.addsRow && !w.counts {
		return nil
	}

	plan := d.Tables[target].Plan
	hasResult := plan.fires("INSERT") || w.counts && plan.fires("UPDATE")
	isLoadedAfterwards := target > cause && x.event != "DELETE" // the tables are loaded in order, and deletions come last
	mayDoNothing := x.hasCondition || w.addsRow && slices.Contains(w.words, "WHERE")
	drop := "DROP TRIGGER " + aergosql.Name(x.name)
	if !hasResult || isLoadedAfterwards || mayDoNothing {
		const warning = "runs for the imported rows, so %s may differ from the file; to prevent that, first run: %s"
		d.noteOnce("trigger "+x.name, warning, w.table, drop)
		return nil
	}

	next := "Run this with aergo sql, and import again: " + drop +
		"\nTo keep the versions of a file with triggers, it is easier to use: aergo track"
	return fault.New(fault.ImportRefused, next,
		"nothing was written, because trigger %s would repeat changes of %s that the file has already", x.name, w.table)
}

// fires tells whether a plan has the event of a trigger.
func (p *Plan) fires(event string) bool {
	switch event {
	case "INSERT":
		return p.Count(Inserted) > 0
	case "UPDATE":
		return p.Count(Updated) > 0
	}
	return len(p.Removed) > 0
}

// generateKeysForTriggers makes an identity of each INTEGER PRIMARY KEY that a trigger leaves to SQLite.
func (d *Draft) generateKeysForTriggers() {
	var writes []triggerWrite
	for _, x := range d.triggers() {
		writes = append(writes, x.writes...)
	}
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
	return w.words[0] == "INSERT" && values >= 0 && !slices.Contains(w.words[:values], column)
}
