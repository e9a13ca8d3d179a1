package verdict

import (
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// MayBeEdit tells from a header alone whether a transaction may be an edit.
func MayBeEdit(h sqlcontract.Header) bool {
	if h.Kind != sqlcontract.KindCall {
		return h.Kind == sqlcontract.KindDeploy
	}
	if h.Undoes() != nil { // like a patch, it fails if its sums have changed: a merge by cell could subtract twice
		return false
	}
	return h.HasRowChanges() || sqlcontract.IsTyped(h.Action) || HasImportName(h) || ChangesStoredFile(h)
}

// FilesContract and FilesTable name the table whose rows are the stored files of a ledger.
const (
	FilesContract = "aergofs"
	FilesTable    = "file"
)

// ChangesStoredFile tells whether a transaction stores or removes a file. These actions only replace one row, and fail if it has another
// version than their author saw. That is a collision of two edits, and no rule of an application.
func ChangesStoredFile(h sqlcontract.Header) bool {
	return h.Kind == sqlcontract.KindCall && h.Contract == FilesContract && (h.Action == "put" || h.Action == "remove")
}

// MayBeImport tells from a header alone whether an import may have made a call.
func MayBeImport(h sqlcontract.Header) bool {
	return h.Kind == sqlcontract.KindCall && !h.HasRowChanges() && HasImportName(h)
}

// HasImportName tells whether a call has the name and the gas limit that an import gives it. People call add_T and remove_T too, with
// the usual gas limit. On a branch with a price, an import does the same.
func HasImportName(h sqlcontract.Header) bool {
	verb, _, _ := strings.Cut(h.Action, "_")
	return verb == "load" || (verb == "remove" || verb == "add") && HasImportGas(h)
}

// HasImportGas tells whether a call has the gas limit that an import gives it.
func HasImportGas(h sqlcontract.Header) bool { return h.GasLimit == sqlcontract.MaxGas || h.Price > 0 }

// SQLOf returns the ad-hoc statements of a transaction. It is empty for the call of an action, for row changes and for a deploy.
func SQLOf(h sqlcontract.Header) string {
	if !sqlcontract.IsTyped(h.Action) || h.HasRowChanges() {
		return ""
	}
	return h.Action
}
