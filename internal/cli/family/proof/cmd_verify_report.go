package proof

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/auditreport"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// signedReport is a report that is about to be written, with the key that will sign it.
type signedReport struct {
	name, path string // as the user wrote it, and resolved
	key        crypto.Signer
	disk       forward.Disk

	format *auditreport.Format // nil for the text report
	recipe auditreport.Recipe
	damage error // why there is no recipe
}

// newReport checks that a report can be written, and opens the key that signs it.
func newReport(a *command.Context, name string) (*signedReport, error) {
	path, err := a.Output(name)
	if err != nil {
		return nil, err
	}
	for _, suffix := range []string{"", ".sig"} {
		if _, err := a.Disk.Lstat(path + suffix); err == nil {
			return nil, fault.New(fault.OutputExists, "Choose another name.", "%s exists already, and the report does not overwrite it", name+suffix)
		}
	}
	key, err := a.Key()
	return &signedReport{name: name, path: path, key: key, disk: a.Disk, format: auditreport.FormatOf(name)}, err
}

// choose fixes the period. Damage does not stop it, because the verification will find and report that.
func (s *signedReport) choose(l *ledger.Ledger, selection auditreport.Selection) (err error) {
	if s.format != nil {
		s.recipe, err = auditreport.NewRecipe(l, selection)
	}
	if err != nil && fault.ExitStatus(err) == 6 {
		s.damage, err = err, nil
	}
	return err
}

// content returns the report's file. l is nil if the ledger could not be opened.
func (s *signedReport) content(ctx context.Context, l *ledger.Ledger, v auditreport.Verification) ([]byte, error) {
	if s.format == nil {
		text, err := auditreport.Text(l, v)
		return []byte(text), err
	}
	key, err := sign.KeyOf(s.key)
	if err != nil || v.Failed == nil && s.damage != nil {
		return nil, cmp.Or(err, s.damage)
	}
	now := time.Now
	if l != nil {
		now = l.Now
	}
	s.recipe.Claim(v, now())
	report, err := auditreport.Compute(ctx, l, s.recipe, key)
	if err != nil {
		return nil, err
	}
	return s.format.Encode(report)
}

// write writes the report and its signature, or neither.
func (s *signedReport) write(content []byte, err error) error {
	if err != nil {
		return err
	}
	signature, err := sign.SignFile(s.key, content)
	if err != nil {
		return err
	}
	if err := s.disk.WriteNew(s.path, content); err != nil {
		return fault.New(fault.FileAccess, "", "the report cannot be written: %w", err)
	}
	if err := s.disk.WriteNew(s.path+".sig", signature); err != nil {
		return fault.New(fault.FileAccess, "", "the signature of the report cannot be written: %w", errors.Join(err, s.disk.RemoveAll(s.path)))
	}
	return nil
}

// verifyReported says where the report about a failed verification is, or why there is none.
func verifyReported(a *command.Context, out *signedReport, err error) {
	switch {
	case err != nil:
		a.Note("There is no report: %s", human.Clean(err.Error()))
	case out != nil && a.Ctx.Err() == nil:
		a.Note("Report of the failure and of what was verified before it in %s, signature in %s.sig.", out.name, out.name)
	}
}

// verifyUnopened writes a report about a ledger that is too damaged to be opened.
func verifyUnopened(a *command.Context, file string, failed error) {
	if file == "" || fault.ExitStatus(failed) != 6 {
		return
	}
	out, err := newReport(a, file)
	if err == nil && out.format != nil {
		err = out.write(out.content(a.Ctx, nil, auditreport.Verification{Failed: failed, Program: command.ProgramText()}))
	} else if err == nil {
		err = out.write([]byte("Verification of the ledger in folder "+human.Clean(a.RepoDir())+"\n\n"+auditreport.Verdict(failed, false)+
			"\nNOT PROVEN\n  - Anything. The ledger could not be opened, and nothing was verified.\n"), nil)
	}
	verifyReported(a, out, err)
}
