package importer

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// This file reads the CREATE TABLE that dolt dump writes, in the SQL of MySQL.

func (s *dumpSource) declareDolt(ts tokens) {
	if !ts.take("CREATE TABLE") {
		return
	}
	t := s.addTable(ts.name())
	for _, item := range ts.list() {
		if len(item) > 0 && item[0].quote == 0 {
			s.doltConstraint(t, item)
		} else if len(item) > 1 {
			s.doltColumn(t, item)
		}
	}
}

func (s *dumpSource) doltColumn(t *dumpTable, ts tokens) {
	name, kind := ts[0].text, strings.ToLower(ts[1].text)
	ts = ts[2:]
	size := ts.names()
	if ts.has("GENERATED ALWAYS AS (") { // the dump has no values for it
		s.omit(generatedRule, t.name+"."+name)
		return
	}
	if kind == "bit" {
		s.fail("Give the column the type INT on a branch, and dump that branch.", "%s.%s is BIT, whose values dolt dump does not write as SQL", short(t.name), short(name))
		return
	}

	c := newDumpColumn(name, kind, size, false)
	c.notNull = ts.has("NOT NULL")
	c.hasDefault = ts.has("AUTO_INCREMENT") || ts.has("DEFAULT") && !ts.has("DEFAULT NULL")
	if kind == "enum" {
		c.labels, c.scale = size, 0
	}
	omitted := []string{"COLLATE", "DEFAULT", "AUTO_INCREMENT"}
	if s.dialect > 1 && c.declared.Kind == sqlvalue.Integer && ts.has("AUTO_INCREMENT") {
		c.generator, omitted = identity, []string{"COLLATE"}
	}
	s.omitWords(t, ts, omitted...)
	s.addColumn(t, c)
}

// omitWords notes the clauses with some words as left out.
func (s *dumpSource) omitWords(t *dumpTable, ts tokens, words ...string) {
	for _, word := range words {
		if ts.has(word) {
			s.omit(word, t.name)
		}
	}
}

func (s *dumpSource) doltConstraint(t *dumpTable, ts tokens) {
	if ts.take("CONSTRAINT") {
		ts.name()
	}
	s.omitWords(t, ts, "DEFAULT")
	kind := strings.ToUpper(ts.name())
	if keyed := ts.take("KEY"); kind == "KEY" || kind == "UNIQUE" && keyed {
		ts.name()
	}

	kept, columns := false, ts.names()
	switch {
	case kind == "KEY", kind == "UNIQUE":
		kept = s.addIndex(t, kind == "UNIQUE", columns)
	case kind == "PRIMARY":
		kept = t.addKey("PRIMARY KEY", columns)
	case kind == "FOREIGN" && ts.take("REFERENCES"):
		parent := ts.name()
		to := ts.names()
		kept = t.addForeignKey(columns, parent, to, doltActions(ts))
	}
	if !kept {
		s.omit(short(kind), t.name)
	}
}

// doltActions returns the actions of a foreign key that the draft keeps.
func doltActions(ts tokens) string {
	actions := []string{" ON DELETE CASCADE", " ON DELETE SET NULL", " ON DELETE RESTRICT", " ON UPDATE CASCADE", " ON UPDATE SET NULL", " ON UPDATE RESTRICT"}
	return strings.Join(slices.DeleteFunc(actions, func(action string) bool { return !ts.has(action) }), "")
}
