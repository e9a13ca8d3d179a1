package auditreport

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
)

const checkAbout = "Keep this file unchanged, with its signature FILE.sig beside it. To compute it again and compare, run this in any clone of the ledger: " +
	"aergo verify --full --check FILE"

// Signed is the file of a report whose signature is valid.
type Signed struct {
	Key    []byte // the public key that has signed it
	file   []byte
	format *Format
	recipe Recipe
}

// Open checks the signature of a report, and reads its recipe.
func Open(file, signature []byte) (s Signed, err error) {
	s = Signed{file: file, format: &htmlFormat}
	if bytes.HasPrefix(file, []byte("PK")) {
		s.format = &workbookFormat
	}
	if s.Key, err = sign.TextSigner(signature, sign.FileNamespace, file); err != nil {
		return s, fault.New(fault.BadSignature, "Ask for the original files. Saving a report in another program changes it.", "the signature does not belong to this report: %w", err)
	}
	if s.recipe, err = s.format.recipe(file); err != nil {
		return s, fault.New(fault.InvalidArgument, "Only reports in HTML and workbooks can be recomputed. A newer report needs a newer program.", "the file is signed, but this program cannot recompute it: %w", err)
	}
	return s, nil
}

// Check computes the report again from a verified ledger, and returns it if the file is the same. program is that of Verification.
// The error is AG0630 if the report is wrong, and AG0746 if this replica or program cannot tell.
func (s Signed) Check(ctx context.Context, l *ledger.Ledger, program string) (*Report, error) {
	recipe := s.recipe
	switch {
	case recipe.Claims.Outcome == outcomeFailed:
		return nil, cannotTell("Ask the signer for their replica.", "it is about a replica whose verification has failed, and lists nothing")
	case recipe.Ledger != l.ID():
		return nil, differs("it is about ledger %s, and this is ledger %s", recipe.Ledger, l.ID())
	}
	if err := recipe.checkBranch(l); err != nil {
		return nil, err
	}
	if err := recipe.checkDirectory(l); err != nil {
		return nil, err
	}
	if !recipe.Stamps.IsZero() {
		if here, err := ledger.OnLine(l.History(), recipe.Period.Last, recipe.Stamps); err != nil || !here {
			return nil, cmp.Or(err, outdated("stamps, which are in block "+recipe.Stamps.Short()))
		}
	}
	r, err := Compute(ctx, l, recipe, s.Key)
	if err != nil {
		return nil, err
	}
	computed, err := s.format.Encode(r)
	if err != nil {
		return nil, err
	}
	switch difference := s.format.compare(s.file, computed); {
	case difference == nil:
		return r, nil
	case !slices.Equal(r.Unread, recipe.Unread) || !slices.Equal(r.Sourceless, recipe.Sourceless) || r.Stamps != recipe.Stamps:
		return nil, cannotTell("Get them: aergo fetch --unshallow", "this replica lacks the content of some blocks")
	case r.erasedLater:
		return nil, cannotTell("Ask for a new report. This one may contain erased data.", "some of its data has been erased since")
	case program != recipe.Claims.Program:
		return nil, cannotTell("Check it with that version.", "it says that aergo-git %q wrote it, and with this version %w", recipe.Claims.Program, difference)
	default:
		return nil, differs("%w", difference)
	}
}

func differs(format string, args ...any) error {
	return fault.New(fault.ReportDiffers, "Write your own report of the period, and compare the two.", "the report does not match this ledger: "+format, args...)
}

func cannotTell(next, format string, args ...any) error {
	return fault.New(fault.VerificationIncomplete, next, "the report cannot be recomputed here: "+format, args...)
}

func outdated(lacks string) error {
	return cannotTell("Update this replica: aergo pull. If that does not help, the report is about another history.", "this replica lacks its %s", lacks)
}

// checkBranch checks that the period is a part of its branch, and that the branch has no further block in it.
func (r Recipe) checkBranch(l *ledger.Ledger) error {
	p := r.Period
	branches, err := l.Branches()
	if err != nil {
		return err
	}
	known, registered, err := l.DD().Branch(p.Branch)
	if err != nil {
		return err
	}
	own := slicesx.Find(branches, func(b ledger.Branch) bool { return b.ID == p.Branch })
	found := false
	if registered && !own.Head.IsZero() {
		found, err = ledger.Keeps(l.History(), p.Last, own.Head, ledger.Begin(known, branch.Record{ID: own.ID, From: own.From}))
	}
	for i := 0; !registered && !found && err == nil && i < len(branches); i++ { // it may have been merged and deleted
		found, err = ledger.Before(l.History(), p.Last, branches[i].Head)
	}
	switch {
	case err != nil:
		return err
	case !found && (own.Head.IsZero() || own.Number < uint64(p.Number)):
		return outdated(fmt.Sprintf("last block, #%d %s", p.Number, p.Last.Short()))
	case !found:
		return differs("its last block, #%d %s, is not in the history of branch %s", p.Number, p.Last.Short(), own.Name)
	}
	last, err := l.History().Read(p.Last)
	if err != nil {
		return err
	}
	if last.Number != p.Number {
		return differs("its last block has the number %d, not %d", last.Number, p.Number)
	}
	if p.Until == 0 || own.Head.IsZero() {
		return nil
	}
	end, err := l.History().AtTime(own.Head, p.Until)
	if err == nil && end != p.Last {
		return differs("it ends with block %s, but the period's last block is %s", p.Last.Short(), end.Short())
	}
	return err
}

// checkDirectory checks that the recipe's directory block is in the chain, and that no later one belongs to the period.
func (r Recipe) checkDirectory(l *ledger.Ledger) error {
	last, err := l.History().Read(r.Period.Last)
	if err != nil {
		return err
	}
	var omitted error
	for b, err := range l.DD().Log() {
		if err != nil || b.ID == r.Directory {
			return cmp.Or(err, omitted)
		}
		if b.ID == last.Directory || b.Time <= r.Period.Until {
			omitted = differs("it omits directory block #%d, which belongs to the period", b.Number)
		}
	}
	return outdated("directory block, " + r.Directory.Short())
}
