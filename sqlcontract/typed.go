package sqlcontract

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Typed statements run as an anonymous action: the name of the called action is their text. They are signed, metered, checked
// and merged like every call. Their parameters are the arguments of the transaction, so the values can be erased while the text
// stays.

// IsTyped tells whether the action of a call is the text of typed statements, and not a name. The
// text ends each statement with a semicolon.
func IsTyped(action string) bool { return strings.HasSuffix(action, ";") }

// codeStale is the code of typed statements that return other rows than their signer saw.
const codeStale = fault.SerializationFailure

// stale refuses such statements: no block has them. A merge excludes them instead.
var stale = fail(codeStale, "")

// maxTyped bounds the compiled texts that an engine and a database keep.
const maxTyped = 256

type typedKey struct {
	codeKey
	text string
}

// typed gives the contract with the statements as one more action, whose parameters have no types. It
// stops when the work is more than most.
func (e *Engine) typed(c *Contract, text string, most uint64) (*Contract, error) {
	key := typedKey{codeKey{c.Name, c.Code}, text}
	e.mu.Lock()
	with := e.texts[key]
	e.mu.Unlock()
	if with != nil {
		return with, nil
	}
	with, err := compileTyped(c, text, most)
	if err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.texts) >= maxTyped {
		clear(e.texts)
	}
	e.texts[key] = with
	return with, nil
}

func compileTyped(c *Contract, text string, most uint64) (with *Contract, err error) {
	s, err := aergosql.NewSource("statement", text)
	if err != nil {
		return nil, err
	}
	names, err := parametersOf(s)
	if err != nil {
		return nil, err
	}
	p := &parser{Source: s, contract: c, places: map[any]int{}, scope: &scope{vars: names}}
	a := c.typist(text)
	for _, name := range p.scope.vars {
		a.Params = append(a.Params, Param{Name: name})
	}
	p.current = a
	if a.Body, err = p.block(""); err != nil {
		return nil, err
	}
	if p.i < len(p.Tokens) || len(a.Body) == 0 {
		return nil, p.unexpected("expected a statement")
	}
	cc := &compiler{parser: p, fence: newFence(c), longest: longestLiteral(c), most: max(1, min(most, maxWork))}
	defer cc.close()
	defer func() { err = cc.worked(with, err) }()
	if err := cc.openSchema(); err != nil {
		return nil, err
	}
	for _, q := range p.pending {
		if err := cc.query(q); err != nil {
			return nil, err
		}
	}
	if err := cc.callsOf(a); err != nil {
		return nil, err
	}
	// The text is appended to the source, so that offsets are unambiguous.
	all := *c
	with = &all
	with.typed = len(c.Source) + 1
	with.Source = c.Source + "\n" + text
	with.Actions = append(slices.Clip(c.Actions), a)
	for _, q := range p.pending {
		q.q.Offset += with.typed
		q.q.typed = true // cached only temporarily, see maxTyped
	}
	for st := range a.Statements() {
		st.Offset += with.typed
		if st.Call != nil {
			st.Call.Offset += with.typed
		}
	}
	return with, nil
}

// openSchema opens a scratch database with the schema of a compiled contract.
func (c *compiler) openSchema() error {
	if err := c.open(); err != nil {
		return err
	}
	c.conn.SetAuthorizer(nil)
	for _, o := range c.contract.Schema {
		if err := c.conn.Exec(o.SQL); err != nil {
			return err
		}
	}
	c.conn.SetAuthorizer(c.fence.authorize)
	return c.declare()
}

// parametersOf gives the names of the parameters, in the order of their first use. They are the
// variables that neither a LET nor a FOR declares.
func parametersOf(s *aergosql.Source) (names []string, err error) {
	known := map[string]bool{}
	for i := range s.Tokens {
		if w := s.Upper(i - 1); w == "LET" || w == "FOR" {
			known[strings.TrimPrefix(aergosql.Fold(s.Val(i)), ":")] = true
		}
	}
	for i, t := range s.Tokens {
		name := strings.TrimPrefix(aergosql.Fold(s.Val(i)), ":")
		if t.Kind != aergosql.Variable || s.Val(i)[0] != ':' || known[name] {
			continue
		}
		known[name] = true
		if names = append(names, name); len(names) > maxArguments {
			return nil, s.Fail(codeLimit, t.Start, "split the statement", "more than %d parameters", maxArguments)
		}
	}
	return names, nil
}

// typist returns an action without a body whose visibility says who may write with typed statements.
func (c *Contract) typist(text string) *Action {
	a := &Action{Name: text, Visibility: Owner, Line: 1}
	if len(c.Writers) > 0 {
		a.Visibility, a.Roles = Role, c.Writers
	}
	return a
}

// typed compiles the statements of a call, if the caller may write with them.
func (r *run) typed(text string) error {
	d := *r.contract
	if d.version == 0 || !d.contract.OwnerMay(mayWrite) || r.s == nil {
		return fail(fault.CallerNotAllowed, "typed")
	}
	if err := r.permit(d.contract.typist(text)); err != nil {
		return err
	}
	r.meter.add(uint64(len(text)) * gasSource)
	if r.meter.add(uint64(len(d.contract.Schema)) * gasObject); r.meter.over() {
		return fail(fault.OutOfGas, "")
	}
	with, err := r.s.tree.engine.typed(d.contract, text, (r.meter.limit-r.meter.used)/gasUnit)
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

// answer collects the rows that a typed statement returns, or else the number of rows that it changes. The receipt gets the rows
// of the last statement. The answer is hashed only for Try, or if the transaction has a precondition on the hash.
func (r *run) answer(q *Query) error {
	var rows [][]any
	var hashes []objectstore.Hash
	hash := func(row ...any) error {
		b, err := wire.AppendRow(nil, row)
		hashes = append(hashes, objectstore.Sum(objectstore.KindAnswer, b))
		return err
	}
	hashed, before := r.seen != nil || r.s.tried != nil, r.changes()
	err := r.query(q, func(st *statement) error {
		row, err := r.readRow(st)
		if err != nil {
			return err
		}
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
	changed := r.changes() - before // with triggers and cascades; engine 1 hashes this number
	if r.matched = (rowCount{known: true}); !q.ReadOnly {
		r.matched.rows = r.db.conn.Changes()
	}
	st, err := r.db.prepare(q)
	if err != nil {
		return err
	}
	columns := st.ColumnNames()
	switch {
	case !hashed && columns != nil:
		r.said.Columns, r.said.Rows = columns, rows
		return nil
	case !hashed:
		return nil
	case columns == nil:
		if err := hash(int64(changed)); err != nil {
			return err
		}
	}
	// The order of the rows does not count: it can depend on other rows.
	slices.SortFunc(hashes, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	all := r.answers[:]
	for _, h := range hashes {
		all = append(all, h[:]...)
	}
	r.answers = objectstore.Sum(objectstore.KindAnswer, all)
	if r.s.tried != nil {
		*r.s.tried = Answer{columns, rows, r.matched.rows, r.answers}
	}
	return nil
}

// rowCount is the number of rows that a typed statement has matched.
type rowCount struct {
	rows  int
	known bool
}

// RowsAffected returns the number of rows that the last typed statement of the transaction has matched, like SQLite's changes():
// a row counts also if it keeps its values, and rows of triggers and cascades do not count. The number is not part of the stored
// receipt, so ok is true only for a receipt that comes straight from running the transaction.
func (r Receipt) RowsAffected() (n int, ok bool) { return r.affected.rows, r.affected.known }

// asSeen fails if the answer of typed statements differs from the answer that their signer saw, or if they fail now.
func (r *run) asSeen(err error) error {
	var f *failure
	if r.seen == nil || err != nil && (!errors.As(err, &f) || f == tooLong) || err == nil && bytes.Equal(r.seen, r.answers[:]) {
		return err
	}
	return stale
}

// Answer is the result of typed statements in Try.
type Answer struct {
	Columns []string // of the last statement
	Rows    [][]any
	Changed int              // rows that the last statement has matched, see Receipt.RowsAffected
	Hash    objectstore.Hash // of the answers of all statements, for a Precondition of the kind AnswerIs
}

// Try runs an unsigned transaction on the rows of the block: a deploy for a preview, or typed statements, which give an Answer.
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
	s.tried, s.more, s.payer = &answer, more, ""
	done, _, err := s.execute(tx, nil)
	s.broken = err
	return done.receipt, answer, err
}
