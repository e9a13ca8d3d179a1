package pgsqlite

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
		if end := w.typeEnd(i + 2); w.op(end, "[") && w.op(end+1, "]") {
			w = w.replaced(i, end+2)
		}
	}
	return w
}

// typeEnd skips what may follow the first word of a type, as in CHARACTER VARYING(20), and returns the index after the type.
func (w wordList) typeEnd(i int) int {
	if w.upper(i) == "PRECISION" || w.upper(i) == "VARYING" {
		i++
	}
	if !w.op(i, "(") {
		return i
	}
	return w.close(i) + 1
}
