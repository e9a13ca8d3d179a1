package pgsqlite

import (
	"slices"
	"strings"
)

// systemTypes are types of PostgreSQL's catalog, with the type that a ledger has for each.
var systemTypes = map[string]string{"OID": "bigint", "NAME": "text", "BPCHAR": "varchar"}

// ledgerType writes the type after the :: at i under a name that a ledger knows.
func (w wordList) ledgerType(i int) wordList {
	if w.upper(i+1) == "PG_CATALOG" && w.op(i+2, ".") {
		w = w.replaced(i+1, i+3)
	}
	if t := systemTypes[w.upper(i+1)]; t != "" {
		w[i+1].text = t
	}
	return w
}

// withoutArrayCasts removes casts such as ::text[]. The members of an array take the type of what they are compared with.
func (w wordList) withoutArrayCasts() wordList {
	for i := len(w) - 1; i >= 0; i-- {
		if !w.op(i, "::") {
			continue
		}
		if _, end := w.typeModifier(i + 2); w.op(end, "[") && w.op(end+1, "]") {
			w = w.replaced(i, end+2)
		}
	}
	return w
}

// sqliteTypes are the types for CAST in the catalog.
var sqliteTypes = map[string]string{
	"INT": "INTEGER", "INT2": "INTEGER", "INT4": "INTEGER", "INT8": "INTEGER", "INTEGER": "INTEGER", "BIGINT": "INTEGER", "SMALLINT": "INTEGER", "OID": "INTEGER",
	"TEXT": "TEXT", "VARCHAR": "TEXT", "CHAR": "TEXT", "BPCHAR": "TEXT", "NAME": "TEXT", "CHARACTER": "TEXT",
	"NUMERIC": "REAL", "DECIMAL": "REAL", "FLOAT": "REAL", "FLOAT4": "REAL", "FLOAT8": "REAL", "REAL": "REAL", "DOUBLE": "REAL", "BYTEA": "BLOB", "BLOB": "BLOB",
}

// casts rewrites x::type as CAST(x AS type). For a type that SQLite lacks, it calls the function of.
func (w wordList) casts(of func(typ string, x wordList) wordList) wordList {
	for i := 0; i < len(w); i++ {
		if !w.op(i, "::") {
			continue
		}
		end := i + 2
		if w.op(end, ".") { // pg_catalog.regclass
			end += 2
		}
		typ := w[min(end, len(w))-1].name()
		modifier, end := w.typeModifier(end)
		for w.op(end, "[") {
			end = w.close(end) + 1
			typ += "[]"
		}
		from := w.operand(i)
		x := slices.Clone(w[from:i])
		with := x
		if t := sqliteTypes[strings.ToUpper(typ)]; t == "BLOB" && len(x) == 1 && strings.HasPrefix(x[0].text, `'\x`) {
			with = wordList{{text, "x'" + x[0].text[3:], true}}
		} else if t != "" && !(t == "TEXT" && len(x) == 1 && x[0].kind == text && (w.op(from-1, "~~") || w.op(from-1, "!~~"))) { // ~~ needs a bare pattern
			with = slices.Concat(wordList{{name, "CAST", true}, {mark, "(", false}}, x, wordList{{name, "AS", true}, {name, t, true}, {mark, ")", false}})
		} else if t == "" && !strings.HasSuffix(typ, "[]") {
			with = of(typ, x)
		}
		w = w.replaced(from, min(end, len(w)), applyModifier(with, strings.ToUpper(typ), modifier)...)
		i = from
	}
	return w
}

// typeModifier reads what may follow the first word of a type, as in CHARACTER VARYING(20). It returns the words in the
// parentheses, and the index after the type.
func (w wordList) typeModifier(i int) (modifier wordList, end int) {
	if w.upper(i) == "PRECISION" || w.upper(i) == "VARYING" {
		i++
	}
	if !w.op(i, "(") {
		return nil, i
	}
	return w[i+1 : w.close(i)], w.close(i) + 1
}

// applyModifier applies the modifier of a type to a value that was cast to it: varchar(3) cuts a text, and numeric(10, 2) rounds.
func applyModifier(x wordList, typ string, modifier wordList) wordList {
	call := func(function string, more wordList) wordList {
		return slices.Concat(wordList{{name, function, true}, {mark, "(", false}}, x, more, wordList{{mark, ")", false}})
	}
	switch {
	case len(modifier) == 0:
	case sqliteTypes[typ] == "TEXT":
		return call("substr", append(words(", 1,"), modifier...))
	case typ == "NUMERIC", typ == "DECIMAL":
		return call("round", modifier[1:])
	}
	return x
}
