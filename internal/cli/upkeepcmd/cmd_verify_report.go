package upkeepcmd

import (
	"crypto"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/auditreport"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/human"
)

// signedReport is a report that is about to be written, with the key that will sign it.
type signedReport struct {
	name, path string // as the user wrote it, and resolved
	key        crypto.Signer
	disk       forward.Disk
}

// newReport checks that a report can be written, and opens the key that signs it.
func (a Env) newReport(name string) (*signedReport, error) {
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
	return &signedReport{name, path, key, a.Disk}, err
}

// write writes the report and its signature, or neither.
func (s *signedReport) write(text string, err error) error {
	if err != nil {
		return err
	}
	signature, err := sign.SignFile(s.key, []byte(text))
	if err != nil {
		return err
	}
	if err := s.disk.WriteNew(s.path, []byte(text)); err != nil {
		return fault.New(fault.FileAccess, "", "the report cannot be written: %w", err)
	}
	if err := s.disk.WriteNew(s.path+".sig", signature); err != nil {
		return fault.New(fault.FileAccess, "", "the signature of the report cannot be written: %w", errors.Join(err, s.disk.RemoveAll(s.path)))
	}
	return nil
}

// reported says where the report about a failed verification is, or why there is none.
func (a Env) reported(out *signedReport, err error) {
	switch {
	case err != nil:
		a.Note("There is no report: %s", human.Clean(err.Error()))
	case out != nil && a.Ctx.Err() == nil:
		a.Note("Report of the failure and of what was verified before it in %s, signature in %s.sig.", out.name, out.name)
	}
}

// unopened writes a report about a ledger that is too damaged to be opened.
func (a Env) unopened(file string, failed error) {
	if file == "" || fault.ExitStatus(failed) != 6 {
		return
	}
	out, err := a.newReport(file)
	if err == nil {
		err = out.write("Verification of the ledger in folder "+human.Clean(a.RepoDir())+"\n\n"+auditreport.Verdict(failed, false)+
			"\nNOT PROVEN\n  - Anything. The ledger could not be opened, and nothing was verified.\n", nil)
	}
	a.reported(out, err)
}
