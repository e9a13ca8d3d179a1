package postgres

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// answer is the result of a statement: a tag, and rows if it has columns.
type answer struct {
	columns []column
	next    func() ([]any, error) // gives nil at the end
	close   func()
	tag     string // SELECT, for instance
	count   bool   // the tag ends with the number of rows
	copy    string // text or csv: rows for COPY
	header  bool   // of copy
}

type column struct {
	name string
	typ  uint32
}

func (a *answer) done(rows int) string {
	if a.count {
		return a.tag + " " + strconv.Itoa(rows)
	}
	return a.tag
}

func (a *answer) fields(formats []int16) []pgproto3.FieldDescription {
	list := make([]pgproto3.FieldDescription, len(a.columns))
	for i, x := range a.columns {
		list[i] = pgproto3.FieldDescription{Name: []byte(x.name), DataTypeOID: x.typ, DataTypeSize: sizes[x.typ], TypeModifier: -1, Format: formatOf(formats, i)}
		if sizes[x.typ] == 0 {
			list[i].DataTypeSize = -1
		}
	}
	return list
}

// said is an answer without rows.
func said(tag string) *answer { return &answer{tag: tag, close: func() {}} }

// listed is an answer with these rows.
func listed(tag string, columns []column, rows [][]any) *answer {
	return &answer{tag: tag, columns: columns, close: func() {}, next: func() (row []any, err error) {
		if len(rows) > 0 {
			row, rows = rows[0], rows[1:]
		}
		return row, nil
	}}
}

// execute runs a statement. Its rows come from the answer.
func (c *session) execute(sql string, args []any) (*answer, error) {
	w := words(sql)
	if err := w.check(); err != nil {
		return nil, err
	}
	w, err := c.qualified(w)
	if err != nil {
		return nil, err
	}
	verb := w.verb()
	if w.has("TO") && verb == "ROLLBACK" || verb == "SAVEPOINT" && !c.failed || verb == "RELEASE" && !c.failed {
		return said(verb), c.savepoint(verb, w[len(w)-1].name())
	}
	if c.failed && !slices.Contains([]string{"ROLLBACK", "ABORT", "COMMIT", "END"}, verb) {
		return nil, &sqlError{"25P02", "the transaction has failed, and waits for its end", "ROLLBACK;"}
	}
	if len(w) == 0 {
		return said(""), nil
	}
	switch verb {
	case "BEGIN", "START":
		if c.in == nil {
			in, err := c.sees.Begin(c.branch, c.account)
			if err != nil {
				return nil, err
			}
			c.in = in
		}
		return said("BEGIN"), c.set(w)
	case "COMMIT", "END", "ROLLBACK", "ABORT":
		if w.has("AND", "CHAIN") || w.has("PREPARED") {
			return nil, &sqlError{"0A000", "a ledger has no " + w.String(), verb + "; BEGIN;"}
		}
		return c.finish(verb == "COMMIT" || verb == "END")
	case "LISTEN", "NOTIFY", "LOCK", "PREPARE", "EXECUTE", "GRANT", "REVOKE", "TRUNCATE", "DO", "EXPLAIN":
		return nil, &sqlError{"0A000", "a ledger has no " + verb, ""}
	case "SET":
		return said(verb), c.set(w)
	case "DEALLOCATE", "DISCARD", "RESET":
		last := w[len(w)-1]
		if verb != "RESET" && last.is("ALL") {
			clear(c.prepared)
		} else if verb == "DEALLOCATE" {
			delete(c.prepared, last.name())
		}
		if verb != "DEALLOCATE" && (last.is("ALL") || last.is(readOnly)) {
			return said(verb), c.set(words("SET " + readOnly + " TO DEFAULT"))
		}
		return said(verb), nil
	case "UNLISTEN", "ANALYZE", "VACUUM":
		return said(verb), nil
	case "SHOW":
		return c.show(w)
	case "DECLARE", "FETCH", "MOVE", "CLOSE":
		return c.cursor(w, verb, args)
	case "COPY":
		return c.copy(w)
	case "CREATE", "ALTER", "DROP", "COMMENT":
		if c.owns(c.branch) != nil {
			return nil, &sqlError{"42501", "a tool can change tables only on a branch of its own, outside a transaction", `aergo sql "CREATE TABLE …", or aergo deploy FILE.sql`}
		}
		_, err := c.Repository.Exec(c.life, c.user.Key, c.branch, sql)
		return said(verb + " " + w.upper(1)), err
	case "SELECT", "WITH", "VALUES", "INSERT", "UPDATE", "DELETE", "CALL":
	default:
		return nil, &sqlError{"42601", "a statement cannot begin with " + w[0].text, ""}
	}
	if len(c.portals)+len(c.cursors) >= mostOpen {
		return nil, errOpen
	}
	if w.aboutBranches() {
		return c.branches(w, args)
	}
	if w.aboutCatalog() {
		return c.ask(w, args)
	}
	for i, x := range w { // '\x00ff' is a text, unless it stands for bytes
		if x.kind == text && strings.HasPrefix(x.text, `'\x`) {
			if has, err := c.contractsOf(); err != nil {
				return nil, err
			} else if has.typeFor(w, i) == typeBytea {
				w[i].text = "x'" + x.text[3:]
			}
		}
	}
	text, err := w.forLedger()
	if err != nil {
		return nil, err
	}
	if verb != "SELECT" && verb != "WITH" && verb != "VALUES" {
		return c.write(verb, text, args)
	}
	var rows *sqlcontract.Rows
	if c.in != nil {
		rows, err = c.in.Query(c.life, c.sees, text, args...)
	} else {
		rows, err = c.sees.Query(c.life, c.branch, text, args...)
	}
	if err != nil {
		return nil, err
	}
	return c.rows(rows, "SELECT")
}

// qualified writes CALL sell('tea', 2) as CALL shop.sell('tea', 2). An action is found without its contract, as a table is.
func (c *session) qualified(w wordList) (wordList, error) {
	if w.upper(0) != "CALL" || !w.op(2, "(") {
		return w, nil
	}
	has, err := c.contractsOf()
	if err != nil {
		return nil, err
	}
	action, in := w[1].name(), []string{}
	for _, contract := range has.list {
		if contract.Action(action) != nil {
			in = append(in, contract.Name)
		}
	}
	switch len(in) {
	case 0:
		return nil, &sqlError{"42883", "no contract has an action " + action, ""}
	case 1:
		return slices.Concat(w[:1], wordList{{name, in[0], true}, {mark, ".", false}, {w[1].kind, w[1].text, false}}, w[2:]), nil
	}
	return nil, &sqlError{"42725", "several contracts have an action " + action, "CALL " + in[0] + "." + action + "(…), or that of " + strings.Join(in[1:], ", ")}
}

// readOnly is the setting that makes READ ONLY the default of a session.
const readOnly = "DEFAULT_TRANSACTION_READ_ONLY"

// set runs SET, and the modes of BEGIN. It applies READ ONLY and READ WRITE, refuses other roles and encodings other than UTF-8,
// and ignores all other settings.
func (c *session) set(w wordList) error {
	value := strings.Trim(w[len(w)-1].name(), "'")
	switch {
	case w.has("READ", "ONLY"), w.has("READ", "WRITE"), w.has(readOnly), w.has("TRANSACTION_READ_ONLY"):
		on, known := truth(value)
		if w.has("READ", "ONLY") || w.has("READ", "WRITE") {
			on = w.has("READ", "ONLY")
		} else if value == "default" {
			on = c.began
		} else if !known {
			return &sqlError{"22023", value + " is neither on nor off", ""}
		}
		lasts := w.has(readOnly) || w.has("SESSION", "CHARACTERISTICS")
		if lasts {
			c.reader = on
		}
		if !lasts || c.in == nil {
			c.reads = on
		}
	case (w.has("SET", "ROLE") || w.has("SESSION", "ROLE") || w.has("LOCAL", "ROLE") || w.has("SESSION", "AUTHORIZATION")) && !slices.Contains([]string{"none", "default", c.name}, value):
		return &sqlError{"0A000", "a session has the rights of its token, and cannot take another role", "Connect with another token."}
	case w.has("CLIENT_ENCODING"), w.has("NAMES"):
		if to := strings.ToUpper(strings.Trim(w[len(w)-1].text, "'")); !slices.Contains([]string{"UTF8", "UTF-8", "UNICODE", "DEFAULT"}, to) {
			return &sqlError{"0A000", "this server speaks UTF-8, not " + to, "SET client_encoding = 'UTF8'"}
		}
	}
	return nil
}

// ahead is how many rows are read in advance to infer the types of expressions from their values.
const ahead = 100

// rows makes an answer from the rows of the ledger.
func (c *session) rows(r *sqlcontract.Rows, verb string) (*answer, error) {
	read := func() ([]any, error) {
		if !r.Next() {
			return nil, r.Err()
		}
		return r.Values(), nil
	}
	a := &answer{tag: verb, count: true, close: func() { _ = r.Close() }}
	if len(r.Columns()) == 0 {
		a.tag, a.count = tagOf(verb, r.Changed()), false
		return a, nil
	}
	var first [][]any
	for len(first) < ahead && (len(first) == 0 || slices.Contains(r.Types(), "")) {
		row, err := read()
		if err != nil {
			a.close()
			return nil, err
		}
		if row == nil {
			break
		}
		first = append(first, row)
	}
	a.columns = columnsOf(r.Columns(), r.Types(), first)
	a.next = func() (row []any, err error) {
		if len(first) == 0 {
			return read()
		}
		row, first = first[0], first[1:]
		return row, nil
	}
	if verb == "INSERT" {
		a.tag = "INSERT 0"
	}
	return a, nil
}

func tagOf(verb string, changed int) string {
	switch verb {
	case "CALL", "COMMIT":
		return verb
	case "INSERT":
		verb = "INSERT 0"
	}
	return fmt.Sprint(verb, " ", changed)
}

// write runs a statement as a call that the user's key signs, now or with COMMIT.
func (c *session) write(verb, text string, args []any) (*answer, error) {
	at := c.branch
	if c.in != nil {
		at = c.in.Block.String()
	}
	call, err := c.sees.Typed(c.life, at, text, args...)
	if err != nil {
		return nil, err
	}
	if verb == "CALL" {
		contract, _, err := c.sees.Ledger().Contract(at, call.Contract)
		if err != nil {
			return nil, err
		}
		if action := contract.Action(call.Action); action != nil && action.ReadOnly {
			receipt, err := c.sees.CallReadOnly(c.life, at, c.account, call)
			if err != nil {
				return nil, err
			}
			return c.rows(sqlcontract.Answer{Columns: receipt.Columns, Rows: receipt.Rows}.Result(c.life), verb)
		}
	}
	switch {
	case c.past:
		return nil, &sqlError{"25006", c.database + " is the past, and nobody can write it", ""}
	case c.reads:
		return nil, &sqlError{"25006", "the transaction is READ ONLY", "BEGIN READ WRITE"}
	case c.in == nil:
		return c.submit(verb, call)
	}
	if err := c.user.May(call.Contract, ";"); err != nil { // COMMIT signs all statements as one
		return nil, err
	}
	rows, err := c.in.Query(c.life, c.sees, text, args...)
	if err != nil {
		return nil, err
	}
	return c.rows(rows, verb)
}

// submit signs a call, and waits for its block.
func (c *session) submit(verb string, call repo.Call) (*answer, error) {
	res, err := c.commit(call)
	if err != nil {
		return nil, err
	}
	if res.Transaction.IsZero() { // the call waits for the producer
		return said(tagOf(verb, 0)), nil
	}
	if verb == "CALL" || len(res.Receipt.Columns) > 0 {
		a, err := c.rows(sqlcontract.Answer{Columns: res.Receipt.Columns, Rows: res.Receipt.Rows}.Result(c.life), verb)
		if err == nil && verb == "CALL" {
			a.tag, a.count = verb, false
		}
		return a, err
	}
	table, n := words(call.Action).target(), 0
	for _, d := range res.Changes { // without the rows of triggers and cascades; a row with a new key is there twice
		if len(table) > 0 && strings.EqualFold(d.Table, table[len(table)-1].name()) && (d.New == nil) == (verb == "DELETE") {
			n++
		}
	}
	return said(tagOf(verb, n)), nil
}

// savepoint runs SAVEPOINT, RELEASE and ROLLBACK TO.
func (c *session) savepoint(verb, name string) error {
	if c.in == nil {
		return &sqlError{"25P01", "a savepoint needs a transaction", "BEGIN;"}
	}
	if verb == "SAVEPOINT" {
		if len(c.saved) == mostOpen {
			return &sqlError{"53200", "the transaction has too many savepoints", "RELEASE some of them."}
		}
		c.saved = append(c.saved, savepoint{name, *c.in})
		return nil
	}
	for i, s := range slices.Backward(c.saved) {
		if s.name == name {
			if c.saved = c.saved[:i]; verb == "ROLLBACK" {
				*c.in, c.failed, c.saved = s.in, false, c.saved[:i+1]
			}
			return nil
		}
	}
	return &sqlError{"3B001", "there is no savepoint " + name, ""}
}

// finish ends a transaction.
func (c *session) finish(keep bool) (*answer, error) {
	in, failed := c.in, c.failed
	c.in, c.failed, c.reads, c.saved = nil, false, c.reader, nil
	c.closeRows()
	if in == nil || failed || !keep {
		return said(map[bool]string{true: "COMMIT", false: "ROLLBACK"}[keep && !failed]), nil
	}
	call, writes, err := in.Call(c.sees)
	if err != nil || !writes {
		return said("COMMIT"), err
	}
	if _, err := c.submit("COMMIT", call); err != nil {
		return nil, err
	}
	return said("COMMIT"), nil
}
