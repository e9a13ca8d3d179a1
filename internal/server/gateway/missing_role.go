package gateway

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/repo"
)

// MissingRole says how the caller gets a role that the action requires, or returns "" if no role would allow the call.
func (s *Session) MissingRole(a repo.Answer) string {
	k, _, err := s.Repository.Ledger().Contract(a.Branch, a.Call.Contract)
	if err != nil {
		return ""
	}
	if advice := s.editAdvice(a); advice != "" {
		return advice
	}
	action := k.Action(a.Call.Action)
	if action == nil || len(action.Roles) == 0 || strings.Join(action.Roles, ",") != a.Receipt.Text { // else another contract refused it
		return ""
	}
	return fmt.Sprintf("The owner of %s can grant the role: aergo grant %s --contract %s --to %s", k.Name, action.Roles[0], k.Name, a.Summary.Account)
}

// editAdvice says how the signer of a refused call gets the right to write a contract that has no rules of its own, or returns "".
func (s *Session) editAdvice(a repo.Answer) string {
	if s.Admit(Unrestricted, "see who owns a contract") != nil {
		return ""
	}
	l := s.Repository.Ledger()
	state, err := l.StateOf(a.Branch)
	if err != nil {
		return ""
	}
	advice, _ := l.EditAdvice(state, a.Call.Contract, a.Summary.Account) // after an error the advice is left out
	return advice
}
