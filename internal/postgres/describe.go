package postgres

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// shape gives the columns of a prepared statement that has no values yet. It runs nothing that writes.
func (c *session) shape(st *statement) (*answer, error) {
	w := words(st.text)
	switch w.verb() {
	case "SELECT", "WITH", "VALUES", "SHOW":
		args := make([]any, len(st.params))
		for i, typ := range st.params {
			if sizes[typ] > 0 {
				args[i] = int64(0) // LIMIT takes no NULL
			}
		}
		return c.execute(st.text, args)
	case "CALL":
		if w.aboutBranches() {
			a := said("CALL")
			if w[3].is("MERGE") || w[3].is("REBASE") {
				a.columns = leftOut
			}
			return a, nil
		}
		text, err := w.forLedger()
		if err != nil {
			return nil, err
		}
		call, err := sqlcontract.ParseCall(text)
		if err != nil {
			return nil, err
		}
		contract, _, err := c.sees.Ledger().Contract(c.branch, call.Contract)
		if err != nil {
			return nil, err
		}
		a := said("CALL")
		if action := contract.Action(call.Action); action != nil {
			for _, p := range action.Returns {
				a.columns = append(a.columns, column{p.Name, declared[p.Type]})
			}
		}
		return a, nil
	case "INSERT", "UPDATE", "DELETE":
		at := slices.IndexFunc(w, func(x word) bool { return x.is("RETURNING") })
		if at < 0 {
			return said(""), nil
		}
		return c.execute("SELECT "+w[at+1:].String()+" FROM "+w.target().String()+" LIMIT 0", nil)
	}
	return said(""), nil
}

// parameters returns the types of a statement's parameters: the type that the client declared, or else that of the matching
// column or argument. The default is text, which SQLite converts to a number where needed.
func (c *session) parameters(w wordList, told []uint32) ([]uint32, error) {
	if err := w.check(); err != nil {
		return nil, err
	}
	has, err := c.contractsOf()
	if err != nil {
		return nil, err
	}
	var list []uint32
	for i, x := range w {
		n, err := strconv.Atoi(strings.TrimPrefix(x.text, "$"))
		if x.kind != number || x.text[0] != '$' || err != nil || n < 1 || n > 65535 {
			continue
		}
		for len(list) < n {
			list = append(list, 0)
		}
		if list[n-1] == 0 {
			list[n-1] = has.typeFor(w, i)
		}
	}
	for i := range list {
		if i < len(told) && told[i] != 0 {
			list[i] = told[i]
		} else if list[i] == 0 {
			list[i] = typeText
		}
	}
	return list, nil
}

// typeFor returns the type of the column or argument that the parameter at i matches, or 0.
func (k *contracts) typeFor(w wordList, i int) uint32 {
	marked := func(i int, marks ...string) bool {
		return i >= 0 && i < len(w) && w[i].kind == mark && slices.Contains(marks, w[i].text)
	}
	compares := func(i int) bool { return marked(i, "=", "<", ">", "<=", ">=", "<>", "!=") }
	counts := func(i int) bool { return marked(i, "+", "-", "*", "/", "%") }
	switch {
	case w.op(i+1, "::"): // $1::type
		return declared[sqliteTypes[w.upper(i+2)]]
	case w.op(i-1, "(") && w.upper(i+1) == "AS": // CAST($1 AS type)
		return declared[sqliteTypes[w.upper(i+2)]]
	case w.upper(i-1) == "LIMIT", w.upper(i-1) == "OFFSET", counts(i - 1), counts(i + 1):
		return typeInt8
	case compares(i-1) && i > 1:
		if whole.MatchString(w.before(i - 1).String()) {
			return typeInt8
		}
		return k.columns[strings.ToLower(w[i-2].name())]
	case compares(i + 1):
		end := i + 2
		for w.op(end+1, ".") {
			end += 2
		}
		return k.columns[strings.ToLower(w[min(end, len(w)-1)].name())]
	}
	open := slices.IndexFunc(w, func(x word) bool { return x.text == "(" })
	if open < 0 || open > i {
		return 0
	}
	at := 0 // the place of the parameter in its row
	for j := i - 1; !w.op(j, "(") && j > 0; j-- {
		if w.op(j, ",") {
			at++
		}
	}
	if w.verb() == "CALL" && open == 4 { // CALL shop.sell($1, n => $2)
		for j, p := range k.params[w[1].name()+"."+w[3].name()] {
			if w.op(i-1, "=>") && w[i-2].name() == p.Name || !w.op(i-1, "=>") && j == at {
				return declared[p.Type]
			}
		}
	}
	if w.verb() != "INSERT" { // INSERT INTO t (a, b) VALUES ($1, $2)
		return 0
	}
	if names := w[open+1 : w.close(open)]; 2*at < len(names) {
		return k.columns[strings.ToLower(names[2*at].name())]
	}
	return 0
}
