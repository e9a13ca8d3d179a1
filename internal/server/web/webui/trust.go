package webui

import (
	"errors"
	"io"
	"net/http"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Trust has the contents of the directory, and the result of checking the visitor's proof file.
type Trust struct {
	jsonview.Directory
	Proof  *jsonview.Proof `json:"proof,omitempty"`  // the visitor's proof, if it is valid
	Copies []jsonview.Copy `json:"copies,omitempty"` // to which this server has a connection; only for admins
}

// trustPage shows the directory, and how to verify the ledger without this server. It also checks a proof file.
func trustPage(v *visit) (page, error) {
	directory := v.DirectoryOverview
	if v.format == ".json" { // only this format lists the members
		directory = v.Directory
	}
	d, err := directory()
	if err != nil {
		return page{}, err
	}
	t := Trust{Directory: jsonview.DirectoryOf(d)}
	admin, err := v.IsAdmin()
	if err != nil {
		return page{}, err
	}
	if admin { // only admins may see who reads the ledger
		if t.Copies, err = v.Options.Copies(v.Ledger, func(a objectstore.Account) string { return v.Who(string(a)) }); err != nil {
			return page{}, err
		}
	}
	if v.r.Method == http.MethodPost {
		t.Proof, err = v.check()
	}
	return page{name: "trust", Title: "Trust", Data: t, list: t.Branches}, err
}

// check judges the proof file that the visitor has sent.
func (v *visit) check() (*jsonview.Proof, error) {
	f, _, err := v.r.FormFile("proof")
	if errors.Is(err, http.ErrMissingFile) {
		return nil, fault.New(fault.InvalidArgument, "Choose the file first. Pages of rows and transactions have proof files, and aergo proof makes them.", "the proof file is missing")
	}
	var data []byte
	if err == nil {
		defer f.Close()
		data, err = io.ReadAll(f)
	}
	if err != nil {
		return nil, fault.New(fault.InvalidArgument, "Send it again. A proof file has at most 4 MB.", "the proof file did not arrive: %w", err)
	}
	p, err := gateway.CheckProofHere(v.Ledger, data)
	if err != nil {
		return nil, err
	}
	is := jsonview.ProofOf(p.Report)
	return &is, nil
}
