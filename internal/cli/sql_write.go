package cli

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/aergosql"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// writing runs a statement that writes, or any statement between BEGIN and COMMIT. It gives false for
// a statement that only reads.
func (s *sqlShell) writing(st statement) (bool, error) {
	word := verb(st.text)
	switch word {
	case "BEGIN", "START", "COMMIT", "END", "ROLLBACK":
		return true, s.transaction(word)
	case "CREATE", "ALTER", "DROP", "INSERT", "REPLACE", "UPDATE", "DELETE":
		if s.at != "" {
			return true, usage("AG0113", ".at now", "the shell shows an older state, %s, but a statement writes at the head of branch %s; go there first", s.at, s.branch)
		}
	}
	switch word {
	case "CREATE", "ALTER", "DROP":
		return true, s.shape(st)
	case "INSERT", "REPLACE", "UPDATE", "DELETE":
		if s.open == nil {
			return true, s.write(st)
		}
	}
	if s.open == nil {
		return false, nil
	}
	r, err := s.a.open()
	if err != nil {
		return true, err
	}
	rows, err := s.open.Query(s.a.ctx, r, st.padded())
	if err != nil {
		return true, err
	}
	if len(rows.Columns()) == 0 {
		s.a.note("%s written, not yet committed", plural(rows.Changed(), "row"))
		return true, rows.Close()
	}
	return true, s.a.printAll(rows)
}

// verb gives the word that tells what a statement does: its first one, or the one after WITH x AS (…).
func verb(text string) string {
	depth, with := 0, false
	for i, t := range aergosql.Split(text) {
		switch word := strings.ToUpper(text[t.Start:t.End]); {
		case word == "(":
			depth++
		case word == ")":
			depth--
		case i == 0 && word == "WITH":
			with = true
		case i == 0, with && depth == 0 && slices.Contains([]string{"SELECT", "VALUES", "INSERT", "REPLACE", "UPDATE", "DELETE"}, word):
			return word
		}
	}
	return ""
}

// write signs and runs one statement.
func (s *sqlShell) write(st statement) error {
	r, err := s.a.open()
	if err != nil {
		return err
	}
	call, err := r.Typed(s.a.ctx, s.branch, st.padded())
	if err != nil {
		return err
	}
	return s.submit(r, call)
}

// submit signs and runs a call on the shell's branch.
func (s *sqlShell) submit(r *repo.Repository, call repo.Call) (err error) {
	if s.a.asking != nil {
		return s.a.ask(r, call)
	}
	key, err := s.a.key()
	if err != nil {
		return err
	}
	return s.a.submitCall(r, key, call)
}

// transaction begins or ends a transaction.
func (s *sqlShell) transaction(word string) error {
	open := s.open
	if word == "BEGIN" || word == "START" {
		if open != nil {
			return usage("AG0113", "COMMIT; or ROLLBACK;", "a transaction has begun already")
		}
		if s.at != "" {
			return usage("AG0113", ".at now", "the shell shows an older state, %s, but a transaction begins at the head of branch %s; go there first", s.at, s.branch)
		}
		r, err := s.a.open()
		if err != nil {
			return err
		}
		s.open, err = r.Begin(s.branch, s.a.account())
		return err
	}
	if open == nil {
		return usage("AG0113", "BEGIN;", "no transaction has begun")
	}
	s.open = nil
	if word == "ROLLBACK" {
		return nil
	}
	r, err := s.a.open()
	if err != nil {
		return err
	}
	call, writes, err := open.Call(r)
	if err != nil || !writes {
		return err
	}
	return s.submit(r, call)
}

// shape applies a CREATE, ALTER or DROP to the contract and deploys the result.
func (s *sqlShell) shape(st statement) error {
	if s.open != nil {
		return usage("AG0113", "COMMIT; or ROLLBACK;", "tables cannot be changed within a transaction; end it first")
	}
	r, err := s.a.open()
	if err != nil {
		return err
	}
	contract, source, err := r.Ledger().Reshape(s.branch, st.padded())
	if err != nil {
		return err
	}
	if contract == "" {
		s.a.note("Nothing to do.")
		return nil
	}
	return s.a.putInForce(r, contract, s.branch, source, nil, func() error { return nil }, "")
}

// call runs a CALL statement: a READONLY action at the shell's revision, any other as a signed transaction on the shell's
// branch.
func (s *sqlShell) call(c *sqlcontract.CallStatement) error {
	r, err := s.a.open()
	if err != nil {
		return err
	}
	_, action, err := s.a.findAction(r, s.rev(), c.Contract+"."+c.Action)
	if err != nil {
		return err
	}
	call, err := s.a.ahead(r, s.rev()).Typed(s.a.ctx, s.rev(), c.Text)
	if err != nil {
		return err
	}
	call.Branch = s.branch
	if action.ReadOnly {
		return s.a.callReadOnly(r, s.rev(), call)
	}
	if s.at != "" {
		return usage("AG0113", ".at now", "the shell shows an older state, %s, but a call runs at the head of branch %s; go there first", s.at, s.branch)
	}
	return s.submit(r, call)
}

// unfinished tells that a transaction was dropped at the end of the shell.
func (s *sqlShell) unfinished() error {
	if s.open == nil {
		return nil
	}
	return fault.New("AG0113", "End it with COMMIT;", "the transaction was not committed, so it changed nothing")
}
