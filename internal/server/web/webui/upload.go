package webui

import (
	"net/http"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
)

// An Importer adds the routes that the import page needs, and returns the change that imports a file. See package webimport.
type Importer func(*http.ServeMux, *gateway.Gateway) signing.Planner

// importPage shows the form that static/js/import.js fills. Its data are the contracts that a file can go to.
func importPage(v *visit) (page, error) {
	if v.Import == nil {
		return noPage(v)
	}
	all, err := v.contracts()
	if err != nil {
		return page{}, err
	}
	return page{name: "import", Title: "Import a file", Data: all}, nil
}

// Writable reports whether the page shows the head of a branch on which the visitor may write.
func (v *visit) Writable() (bool, error) {
	branch := v.ViewedBranch()
	if branch == "" {
		return false, nil
	}
	return v.mayWriteOn(branch)
}

// mayWriteOn reports whether the visitor has the right to write on a branch, if only by a merge.
func (v *visit) mayWriteOn(branch string) (bool, error) {
	directory, err := v.DD().Head()
	if err != nil {
		return false, err
	}
	record, err := v.Record(branch)
	if err != nil {
		return false, err
	}
	return v.Account != "" && v.Ledger.MayWrite(directory, v.Account, record) == nil, nil
}

// CanImport reports whether the visitor can import a file on the branch of the page.
func (v *visit) CanImport() (bool, error) {
	if v.Import == nil || v.Restricted() {
		return false, nil
	}
	return v.Writable()
}

// Seen returns the block at which the visitor has begun to edit. An editor that spans several requests passes it on in its address.
func (v *visit) Seen() (string, error) {
	if seen := v.Asked("seen"); seen != "" {
		return seen, nil
	}
	head, err := v.Resolve(v.At())
	return head.String(), err
}

type uploadLimits struct{ ImportBytes, FileBytes, Files int64 }

// UploadLimits returns what pages state, and what their scripts check before they send anything.
func (v *visit) UploadLimits() uploadLimits {
	return uploadLimits{edit.MaxImportBytes, edit.MaxFileBytes, edit.MaxFiles}
}

// Size returns a number of bytes in KB or MB.
func (v *visit) Size(bytes int64) string { return human.Size(bytes) }
