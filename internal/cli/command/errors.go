package command

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"strings"
	"syscall"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// errorDocument is an error with the notes that no record has taken.
type errorDocument struct {
	jsonview.ErrorDocument
	render.Messages
}

// Fail prints an error and returns its exit status.
func (a *Context) Fail(err error) int {
	err = WithDiskCode(err)
	status := fault.ExitStatus(err)
	code, next := "", ""
	if f := fault.Shown(err); f != nil {
		code, next = f.ID, f.Next
	}
	what, next := human.WithoutPasswords(err.Error()), human.WithoutPasswords(next)
	why, _ := errors.AsType[Refused](err)
	switch status {
	case fault.Interrupted:
		what = "interrupted"
	case fault.Internal.Exit:
		if code == "" {
			next = "Confirmed blocks are not lost. To check the repository: aergo verify"
		}
	}
	if a.JSON {
		j := jsonview.Error{Code: code, What: what, Next: next, Exit: status}
		if why.Err != nil {
			j.Why = jsonview.RefusalOf(&why.Why)
		}
		a.WriteJSON(a.Err, errorDocument{jsonview.ErrorDocument{Error: j}, a.Out.TakeMessages()})
		return status
	}
	var b strings.Builder
	if code != "" {
		what = code + " " + what
	}
	b.WriteString(a.WrapError("✗ "+human.CleanLines(what)) + "\n")
	if strings.TrimSpace(why.Text) != "" {
		b.WriteString(why.Text + "\n")
	}
	if next != "" {
		b.WriteString(a.WrapError("  "+strings.ReplaceAll(human.CleanLines(next), "\n", "\n  ")) + "\n")
	}
	if code != "" && next != fault.Explain(code) { // the API of a server sends that as its advice if it has no other
		b.WriteString("  aergo explain " + code + "\n")
	}
	_, _ = io.WriteString(a.Err, b.String())
	return status
}

// WithDiskCode adds a code to errors of the disk that have none. A missing object here means that the
// ledger is damaged, because a wrong name in the command line has another code.
func WithDiskCode(err error) error {
	if fault.Shown(err) != nil {
		return err
	}
	switch {
	case fault.DiskFull(err), errors.Is(err, syscall.EROFS), errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EIO), errors.Is(err, syscall.EMFILE):
		return fault.MarkOS(err)
	case errors.Is(err, objectstore.ErrNotFound):
		return fault.Mark(err, fault.Damaged, "Copy the ledger again from a backup or a peer, then verify it: aergo verify --full")
	}
	return err
}

// Refused is the error of a refused call, with the values and rows that explain the refusal.
type Refused struct {
	Err  error
	Why  sqlcontract.Refusal
	Text string // the explanation as text for this user
	What string // replaces the text of Err, unless it is empty
}

func (r Refused) Error() string { return cmp.Or(r.What, r.Err.Error()) }

func (r Refused) Unwrap() error { return r.Err }
