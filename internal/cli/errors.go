package cli

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// fail prints an error and returns its exit status.
func (a *app) fail(err error) int {
	err = named(err)
	status := fault.ExitStatus(err)
	code, next := "", ""
	if f := fault.Shown(err); f != nil {
		code, next = f.ID, f.Next
	}
	what, next := human.WithoutPasswords(err.Error()), human.WithoutPasswords(next)
	why, _ := errors.AsType[refused](err)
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
		if why.err != nil {
			j.Why = jsonview.RefusalOf(&why.why)
		}
		a.writeJSON(a.Err, jsonview.ErrorDocument{Error: j})
		return status
	}
	var b strings.Builder
	b.WriteString("✗ ")
	if code != "" {
		b.WriteString(code + " ")
	}
	b.WriteString(human.CleanLines(what) + "\n")
	if strings.TrimSpace(why.text) != "" {
		b.WriteString(why.text + "\n")
	}
	if next != "" {
		b.WriteString("  " + strings.ReplaceAll(human.CleanLines(next), "\n", "\n  ") + "\n")
	}
	if code != "" && next != fault.Explain(code) { // the API of a server sends that as its advice if it has no other
		b.WriteString("  aergo explain " + code + "\n")
	}
	_, _ = io.WriteString(a.Err, b.String())
	return status
}

// named adds a code to errors of the disk that have none. A missing object here means that the
// ledger is damaged, because a wrong name in the command line has another code.
func named(err error) error {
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

// serverDown replaces the advice to ask the producers of a branch if this copy is one of them, and only lacks its server.
func (a *app) serverDown(err error) error {
	name, together := errors.AsType[ledger.Together](err)
	if !together || a.forwarded != nil || a.repo == nil {
		return err
	}
	if _, e := os.Stat(metadir.Path(a.repo.Dir(), "machine")); e != nil { // MachineKey would make one
		return err
	}
	key, e := repo.MachineKey(a.repo.Dir())
	if e != nil {
		return err
	}
	machine, e := a.repo.Ledger().AccountFor(key)
	b, e2 := a.branchNamed(a.repo, string(name))
	if e != nil || e2 != nil || b.Protection == nil || !slices.Contains(b.Protection.Council, machine) {
		return err
	}
	return fault.New(fault.OutcomeUnknown, "Start the server: aergo serve. Then run the command again.", "this replica is a validator of %s, but its server is not running. Nothing was stored, because a validator makes blocks only through its server", string(name))
}
