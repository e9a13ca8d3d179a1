package proof

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ReadShort verifies a short proof of a ledger without judging it, so that a replica can store its head statement. ok is false for
// another kind of file.
func ReadShort(data []byte, id objectstore.Hash) (in Proven, ok bool, err error) {
	if !check.IsShort(data) {
		return in, false, nil
	}
	if in, err = open(data, &id, nil); err != nil {
		return in, false, check.Invalid(err)
	}
	return in, true, nil
}

// Local returns what dd.VerifyStatement needs to know about an unregistered branch.
func (in Proven) Local() (dd.Question, error) {
	if in.short != nil {
		return in.head.Local, nil
	}
	d, err := branch.DecodeDescriptor(in.File.Branch)
	return dd.Question{Name: in.File.Name, Creator: d.Creator, Salt: d.Salt}, err
}

// Line checks that the headers follow the first-parent line of the published head.
func (in *Proven) Line() error {
	if in.head != nil || len(in.File.Headers) == 0 {
		return nil
	}
	b, err := branch.DecodeBlock(in.File.Headers[0])
	if err != nil {
		return err
	}
	if err := check.Stated(in.Statement, b); err != nil {
		return err
	}
	head := &check.Head{Report: check.Report{Head: b, Block: b}, Statement: in.Statement, Headers: []branch.Block{b}}
	if err := in.File.descend(head); err != nil {
		return err
	}
	in.head = head
	return nil
}

// LeavesAnchor tells whether the published head is on another line than the anchor of its branch in a state of the directory. told
// is false if the headers, and the history in r, do not show it. r may be nil. Call Line first.
func (in Proven) LeavesAnchor(s dd.State, r *ledger.Ledger) (left, told bool, err error) {
	if r == nil {
		return in.head.LeavesAnchor(s, nil)
	}
	return in.head.LeavesAnchor(s, replica{r})
}
