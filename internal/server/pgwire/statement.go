package pgwire

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/txlock"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// execute runs a statement. Its rows come from the answer.
func (c *session) execute(sql string, args []any) (*result, error) {
	w := words(sql)
	if err := w.check(); err != nil {
		return nil, err
	}
	w, err := c.qualified(w)
	if err != nil {
		return nil, err
	}
	verb := w.verb()
	switch verb {
	case "BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE":
		return c.control(w, args)
	}
	if err := c.sql.Err(); err != nil {
		return nil, err
	}
	if len(w) == 0 {
		return tagResult(""), nil
	}
	if len(args) > 0 && !w.hasData() && verb != "DECLARE" {
		return nil, &sqlError{"42P02", verb + " takes no parameters", ""}
	}
	switch verb {
	case "LISTEN", "NOTIFY", "LOCK", "PREPARE", "EXECUTE", "GRANT", "REVOKE", "TRUNCATE", "DO", "EXPLAIN", "COMMENT", "PRAGMA":
		return nil, &sqlError{"0A000", "a ledger has no " + verb, ""}
	case "SET":
		return tagResult(verb), c.set(w)
	case "RESET":
		return tagResult(verb), c.reset(w)
	case "DEALLOCATE", "DISCARD":
		return tagResult(verb), c.discard(w)
	case "UNLISTEN", "ANALYZE", "VACUUM":
		return tagResult(verb), checkNoOp(w)
	case "SHOW":
		return c.show(w)
	case "DECLARE":
		return c.declare(w, args)
	case "FETCH", "MOVE":
		return c.fetch(w)
	case "CLOSE":
		return tagResult("CLOSE CURSOR"), c.closeCursor(w)
	case "COPY":
		return c.copy(w)
	case "CREATE", "ALTER", "DROP":
		_, err := c.runStatement(sql, nil)
		if errors.Is(err, sqlsession.ErrSchemaInTransaction) {
			err = &sqlError{"25001", "tables cannot be changed after a write in the same transaction or batch", "Commit first, or send the statement alone."}
		}
		return tagResult(verb + " " + w.upper(1)), err
	}
	if !w.hasData() {
		return nil, &sqlError{"42601", "a statement cannot begin with " + w[0].text, ""}
	}
	if len(c.portals)+len(c.cursors) >= maxOpenPortals {
		return nil, errOpen
	}
	if w.isBranchStatement() {
		a, err := c.branches(w, args)
		c.committed = c.committed || err == nil
		return a, err
	}
	if w.isCatalogQuery() {
		return c.queryCatalog(w, args)
	}
	t, err := c.translate(w, args)
	if err != nil {
		return nil, err
	}
	res, err := c.runStatement(t.SQL, t.args)
	if err != nil {
		return nil, err
	}
	c.committed = c.committed || res.Submitted
	if res.Withheld {
		c.warn("01000", "the action has run, but returns no rows in a transaction or a batch")
	}
	return c.resultOf(verb, t, res)
}

// hasData reports whether a statement reads or writes rows.
func (w wordList) hasData() bool {
	return w.isQuery() || slices.Contains([]string{"INSERT", "UPDATE", "DELETE", "CALL"}, w.verb())
}

func (w wordList) isQuery() bool {
	return slices.Contains([]string{"SELECT", "WITH", "VALUES"}, w.verb())
}

// target tells the shared session where the client's statements run.
func (c *session) target() sqlsession.Target {
	t := sqlsession.Target{Repository: c.view, Revision: c.branch, Account: c.account, ReadOnly: c.defaultReadOnly, More: c.more, Submit: c.commit, Alter: c.alter, MayAlter: c.mayAlter}
	t.Authorize = func(contract string) error {
		err := c.user.May(contract, ";") // COMMIT signs all statements as one
		if f := fault.Of(err); f != nil {
			return fault.New(f.ID, "Send each statement by itself, with autocommit. Or: "+f.Next, "a transaction or a batch needs the right to write the contract's tables: %w", f)
		}
		return err
	}
	if c.past {
		t.Unwritable = &sqlError{"25006", c.database + " is an earlier revision, which is read-only", ""}
	}
	return t
}

// revision returns the revision that the next statement reads.
func (c *session) revision() string { return c.sql.Revision(sqlsession.Target{Revision: c.branch}) }

// readsOnly reports whether the access mode of the next statement is READ ONLY.
func (c *session) readsOnly() bool { return c.sql.IsReadOnly(c.defaultReadOnly) }

// runStatement runs a statement that is in the ledger's dialect.
func (c *session) runStatement(text string, args []any) (sqlsession.Result, error) {
	st, err := sqlsession.Parse(text)
	if err != nil {
		return sqlsession.Result{}, err
	}
	return c.sql.Run(txlock.WithYield(c.rowsCtx, c.gate.Slot.Yield), c.target(), st, args...)
}

func (c *session) mayAlter() error {
	if c.owns(c.branch) != nil {
		return &sqlError{"42501", "an SQL client can change tables only on a branch that it has created", `aergo sql "CREATE TABLE …", or aergo deploy FILE.sql`}
	}
	return nil
}

// alter runs CREATE, ALTER or DROP.
func (c *session) alter(statements ...string) error {
	res, err := c.Repository.WithMessage(c.sql.Message()).Alter(c.rowsCtx, c.user.Key, c.branch, statements...)
	c.committed = c.committed || err == nil && !res.Transaction.IsZero()
	return err
}

// control runs a statement that controls the transaction.
func (c *session) control(w wordList, args []any) (*result, error) {
	tag := w.upper(0)
	if other, ok := map[string]string{"START": "BEGIN", "END": "COMMIT", "ABORT": "ROLLBACK"}[tag]; ok {
		tag = other
	}
	if tag == "SAVEPOINT" && c.sql.Savepoints() == maxOpenPortals {
		return nil, &sqlError{"53200", "the transaction has too many savepoints", "RELEASE some of them."}
	}
	st, err := sqlsession.Parse(w.String())
	if err != nil {
		return nil, err
	}
	if st.Kind.HasData() { // END IF
		return nil, &sqlError{"42601", tag + " cannot be followed by " + w[1].text, ""}
	}
	res, err := c.sql.Run(c.rowsCtx, c.target(), st, args...)
	switch {
	case errors.Is(err, sqlsession.ErrNoTransaction):
		c.warn("25P01", "there is no transaction in progress")
	case errors.Is(err, sqlsession.ErrInTransaction): // as in PostgreSQL, its modes take effect
		c.warn("25001", "there is already a transaction in progress")
		st.Kind = sqlsession.SetTransaction
		_, err = c.sql.Run(c.rowsCtx, c.target(), st)
		return tagResult(tag), err
	case err != nil:
		return nil, err
	}
	if res.RolledBack {
		tag = "ROLLBACK"
	}
	if st.Kind == sqlsession.Commit || st.Kind == sqlsession.Rollback {
		c.closeRows(tag == "COMMIT")
	}
	return tagResult(tag), nil
}

// resultOf makes the result of a query, INSERT, UPDATE, DELETE or CALL.
func (c *session) resultOf(verb string, t translation, res sqlsession.Result) (*result, error) {
	tag := verb
	switch verb {
	case "WITH", "VALUES":
		tag = "SELECT"
	case "INSERT":
		tag = "INSERT 0"
	}
	if r := res.Rows; r != nil {
		next := func() ([]any, error) {
			if !r.Next() {
				return nil, r.Err()
			}
			return r.Values(), nil
		}
		return &result{tag: tag, count: verb != "CALL", columns: t.columns(r.Columns(), r.Types()), next: next, close: func() { _ = r.Close() }}, nil
	}
	if verb == "CALL" {
		return tagResult(tag), nil
	}
	n, err := res.RowsAffected()
	return tagResult(fmt.Sprint(tag, " ", n)), err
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
