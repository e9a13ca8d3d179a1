package sqlsession

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/repo"
)

// MessageSetting is the name of the setting whose value is signed into a session's writes.
const MessageSetting = "aergo.message"

// messages has the value of MessageSetting. As in PostgreSQL, a rollback restores it.
type messages struct {
	now  string // for the next write
	kept string // for the writes after the open transaction
}

// Message returns the message that the next write gets.
func (s *Session) Message() string {
	if s.tx != nil {
		return s.tx.message.now
	}
	return s.message
}

// SetMessage sets the message of the following writes, or else (local) only that of the open transaction.
func (s *Session) SetMessage(text string, local bool) error {
	switch err := wire.CheckMessage(text); {
	case err != nil:
		return err
	case s.tx == nil && local:
		return fault.New(fault.NoActiveTransaction, "Begin a transaction first, or leave out LOCAL.", "SET LOCAL %s needs a transaction", MessageSetting)
	case s.tx == nil:
		s.message = text
	case local:
		s.tx.message.now = text
	default:
		s.tx.message = messages{text, text}
	}
	return nil
}

// Reset rolls back the open transaction, if there is one.
func (s *Session) Reset() {
	if s.inPlain() && s.plain.InTransaction() {
		_ = s.plain.Close() // whatever SQLite says, the transaction is gone
	}
	if s.tx != nil {
		s.tx.Rollback()
		s.tx.readMemory.Release()
	}
	s.tx, s.access = nil, Unspecified
}

// submit commits a call outside a transaction.
func (s *Session) submit(t Target, call repo.Call) (repo.Result, error) {
	call.Message = s.message
	return t.Submit(call)
}

// setMessage reads SET [SESSION | LOCAL] aergo.message {= | TO} {'text' | DEFAULT}, if it comes next.
func (p parser) setMessage(st *Statement) (is bool, err error) {
	name := 1
	if st.local = p.Has(1, "LOCAL"); st.local || p.Has(1, "SESSION") {
		name++
	}
	if !p.Has(0, "SET") || !strings.EqualFold(p.Val(name)+p.Val(name+1)+p.Val(name+2), MessageSetting) {
		return false, nil
	}
	value := name + 4
	switch {
	case !p.Op(value-1, "=") && !p.Has(value-1, "TO"), value >= len(p.Tokens), p.Tokens[value].Kind != aergosql.String && !p.Has(value, "DEFAULT"):
		return true, p.Fail(fault.InvalidQuery, p.Offset(value-1), "SET "+MessageSetting+" = 'text'", "expected = and a text in quotes, or DEFAULT")
	case p.Tokens[value].Kind == aergosql.String:
		quoted := p.Val(value)
		st.message = strings.ReplaceAll(quoted[1:len(quoted)-1], "''", "'")
	}
	st.Kind, p.Next = SetMessage, value+1
	return true, nil
}
