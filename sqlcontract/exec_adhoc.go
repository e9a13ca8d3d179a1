package sqlcontract

import (
	"bytes"
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/txfail"
)

// staleResult is the failure of ad-hoc statements that return other rows than their signer saw. No block has such a
// transaction: a producer refuses it, and a merge excludes it.
var staleResult = fail(fault.SerializationFailure, "")

// maxAdhoc bounds the compiled texts that an engine and a database keep, by their adhocWeight.
const maxAdhoc = 256

// adhocWeight counts a long text as several. Its compiled form takes about a hundred times its length.
func adhocWeight(text string) int { return 1 + len(text)/longStatement }

type adhocKey struct {
	codeKey
	text, signature string
	once            bool
}

// CompileAdhoc gives the contract with the statements as one more action, whose parameters have no types. It
// stops when the work is more than most.
func (e *Engine) compileAdhoc(ctx context.Context, c *Contract, text string, args map[string]any, most uint64) (*Contract, error) {
	key := adhocKey{codeKey{name: c.Name, code: c.Code}, text, compiler.Signature(c, args), ir.CompilationOf(c).Once}
	e.mu.Lock()
	with := e.adhoc[key]
	e.mu.Unlock()
	if with != nil {
		return with, nil
	}
	with, err := compiler.CompileAdhoc(ctx, c, text, args, most)
	if err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.adhocWeight >= maxAdhoc {
		clear(e.adhoc)
		e.adhocWeight = 0
	}
	e.adhocWeight += adhocWeight(text)
	e.adhoc[key] = with
	return with, nil
}

// permitAdhoc fails unless the caller may write the contract's rows without an action.
func (r *run) permitAdhoc(text string) error {
	if d := r.contract; d.version == 0 || !d.contract.OwnerMay(ir.RightWrite) || r.s == nil {
		return fail(fault.CallerNotAllowed, "typed")
	}
	return r.permit(ir.AdhocAction(r.contract.contract, text))
}

// compileAdhoc compiles the statements of a call, if the caller may write with them.
func (r *run) compileAdhoc(text string) error {
	d := *r.contract
	if err := r.permitAdhoc(text); err != nil {
		return err
	} else if d.contract.Plain() != nil {
		return fail(fault.UnsupportedDatabase, "a plain database takes only row changes")
	} else if step := r.s.open; step != nil {
		if r.answers, step.tier = step.After, r.meter.tier; step.Once {
			d.contract = ir.RunOnce(d.contract)
		}
	}
	r.meter.add(uint64(len(text)) * gasSource)
	if r.meter.addWork(uint64(len(d.contract.Schema)) * gasObject); r.meter.over() {
		return fail(fault.OutOfGas, "")
	}
	with, err := r.s.tree.engine.compileAdhoc(context.Background(), d.contract, text, r.args, (r.meter.limit-r.meter.used)/gasUnit)
	if err := r.compiled(with, err); err != nil {
		return err
	}
	d.contract = with
	r.contract = &d
	for _, p := range r.header.Preconditions {
		if p.Kind == AnswerIs {
			r.seen = p.Hash
		}
	}
	return nil
}

// collectResult collects the rows that an ad-hoc statement returns, or else the number of rows that it changes. The receipt gets the rows
// of the last statement. The answer is hashed only for Try, or if the transaction has a precondition on the hash.
func (r *run) collectResult(q *Query) error {
	var rows [][]any
	var hashes []objectstore.Hash
	hash := func(row ...any) error {
		ofRow, err := query.HashOfRow(row)
		hashes = append(hashes, ofRow)
		return err
	}
	hashed := r.seen != nil || r.s.tried != nil
	captured := len(r.s.capture.rows)
	r.allowSpill(q)
	execute := r.reuseOrExecute
	if r.s.open != nil {
		execute = r.recordExecution
	}
	counts, err := execute(q, func(row []any) error {
		rows = append(rows, row)
		if !hashed {
			return r.grow(row)
		}
		if r.looped += loopBytes(row); r.looped > maxLoopRows {
			return fail(fault.TransactionLimit, "answer")
		}
		return hash(row...)
	})
	if err != nil {
		return err
	}
	r.matched = rowCount{rows: counts.matched, known: true}
	st, err := r.db.prepare(q)
	if err != nil {
		return err
	}
	if r.matched.last, err = r.lastInserted(st, captured); err != nil {
		return err
	}
	columns := st.ColumnNames()
	switch {
	case !hashed && columns != nil:
		r.output.Columns, r.output.Rows = columns, rows
		return nil
	case !hashed:
		return nil
	case columns == nil:
		if err := hash(int64(counts.changed)); err != nil {
			return err
		}
	}
	r.answers = query.HashOfAnswer(r.answers, hashes)
	if r.s.tried != nil {
		*r.s.tried = Answer{Columns: columns, Rows: rows, Changed: r.matched.rows, Hash: r.answers, Types: query.TypeNames(ir.TypingOf(q).Results, len(columns))}
	}
	return nil
}

// statementCounts has the numbers of rows that an ad-hoc statement has written.
type statementCounts struct {
	matched int // see Receipt.RowsAffected
	changed int // with triggers and cascades; an answer has this number
}

// executeAdhoc runs an ad-hoc statement, and gives take the rows that it returns.
func (r *run) executeAdhoc(q *Query, take func(row []any) error) (statementCounts, error) {
	before, logged := r.changes(), len(r.s.capture.log.writes)
	err := r.query(q, func(st *statement) error {
		row, err := r.readRow(st)
		if err != nil {
			return err
		}
		return take(row)
	})
	if err != nil {
		return statementCounts{}, err
	}

	r.s.capture.log.endStatement(logged)
	counts := statementCounts{changed: r.changes() - before}
	if !q.ReadOnly {
		counts.matched = r.db.conn.Changes()
	}
	return counts, nil
}

// rowCount is the number of rows that an ad-hoc statement has matched.
type rowCount struct {
	rows  int
	known bool
	last  insertedKey
}

// RowsAffected returns the number of rows that the last ad-hoc statement of the transaction has matched, like SQLite's changes():
// a row counts also if it keeps its values, and rows of triggers and cascades do not count. The number is not part of the stored
// receipt, so ok is true only for a receipt that comes straight from running the transaction.
func (r Receipt) RowsAffected() (n int, ok bool) { return r.local().Rows, r.local().HasRows }

// checkResultUnchanged fails if the answer of ad-hoc statements differs from the answer that their signer saw, or if they fail now.
func (r *run) checkResultUnchanged(err error) error {
	var f *failure
	if r.seen == nil || err != nil && (!errors.As(err, &f) || f == txfail.TooLong) || err == nil && bytes.Equal(r.seen, r.answers[:]) {
		return err
	}
	return staleResult
}

// Try runs an unsigned transaction on the rows of the block: a deploy for a preview, or ad-hoc statements, which give an Answer.
// With more, other statements are to follow, so the end-of-transaction constraints are not checked. Roll the session back
// afterwards. q must have been completed by Engine.Complete for the account that would sign.
func (s *Session) Try(q Request, more bool) (Receipt, Answer, error) {
	var answer Answer
	tx, err := (&Verifier{ledger: q.Ledger}).unsigned(q, nil)
	if err != nil {
		return Receipt{}, answer, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return Receipt{}, answer, err
	}
	if err := s.checkVersion(tx); err != nil {
		return Receipt{}, answer, err
	}
	s.tried, s.more, s.payer, s.stranger = &answer, more, "", false
	done, _, err := s.execute(tx, nil)
	s.broken = err
	return done.receipt, answer, err
}

// WithResult returns the receipt of a transaction with the result that its only statement had in a Workspace. No block stores that.
func (r Receipt) WithResult(statement Receipt, rows *Rows) Receipt {
	statement.local().Cause = r.Cause()
	*r.local(), r.Columns, r.Rows = *statement.local(), rows.Columns(), nil
	for rows.Next() {
		r.Rows = append(r.Rows, rows.Values())
	}
	return r
}
