package jsonview

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Copy is another replica of the ledger, compared with this one.
type Copy struct {
	Name      string       `json:"name"`
	Address   string       `json:"address"`
	Followed  bool         `json:"followed"`
	Follower  bool         `json:"follower"` // it follows this replica; unless it is followed, Name is the follower, Branches what it has fetched
	Connected bool         `json:"connected"`
	Since     *time.Time   `json:"since,omitempty"` // when the connection began or was lost
	Again     *time.Time   `json:"again,omitempty"` // when the next try is
	Problem   *Error       `json:"problem,omitempty"`
	Branches  []CopyBranch `json:"branches"`

	Directory *CopyBranch `json:"directory,omitempty"` // the two directories, if that of the other replica is known

	Machine string `json:"machine,omitempty"` // the account of its server's key, as it claims
	Account string `json:"account,omitempty"` // as which it follows this replica
	Member  bool   `json:"member,omitempty"`  // gossip knows it
	Gone    bool   `json:"gone,omitempty"`    // the member has left or stopped answering
}

// CopyBranch is a branch in two replicas.
type CopyBranch struct {
	Name  string `json:"name"`
	Here  uint64 `json:"here"`  // number of the head; 0 without the branch
	There uint64 `json:"there"` // the same for the other replica
	Same  bool   `json:"same"`  // the two heads are the same block

	Diverged bool `json:"diverged,omitempty"` // the other replica has a lower or equal number, and a head that this one does not descend from
}

// Problem makes the record of an error that is not the result of a command; nil for none.
func Problem(err error) *Error {
	if err == nil {
		return nil
	}
	e := &Error{What: err.Error()}
	if f := fault.Shown(err); f != nil {
		e.Code, e.Next = f.ID, f.Next
	}
	return e
}
