package edit

import (
	"context"
	"crypto"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/rowedit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type rowsInput struct {
	Branch, Contract, Table, Message string
	Edits                            []rowedit.Edit
}

// CheckRows says why an account cannot edit the rows of a contract on a branch. Roles of the contract are checked only when it saves.
func CheckRows(view *repo.Repository, account objectstore.Account, branch, contract string) error {
	if err := checkWritable(&gateway.Session{View: view, Account: account}, branch); err != nil {
		return err
	}
	c, _, err := view.Ledger().Contract(branch, contract)
	if err != nil {
		return err
	}
	state, err := view.Ledger().StateOf(branch)
	if err != nil {
		return err
	}
	rights, err := view.Ledger().RightsIn(state, contract, account)
	if err != nil {
		return err
	}
	signsForOwner, err := view.Ledger().ActsAsOwner(state, contract, account)
	if err != nil {
		return err
	}
	b, err := view.Ledger().Branch(branch)
	switch {
	case err != nil:
		return err
	case !c.OwnerMay("WRITE"):
		return fault.New(fault.CallerNotAllowed, "Open a row to see its actions.", "only actions can change the rows of %s", contract)
	case b.Registered && !signsForOwner && !rights.IsEditor && len(c.Writers) == 0:
		return fault.New(fault.CallerNotAllowed, "Propose your changes on a branch of your own, or open a row to see its actions.",
			"on %s, only the owner of %s can edit its rows", branch, contract)
	}
	return nil
}

func rowSaver(read rowedit.Reader) signing.Planner {
	return signing.Typed(func(ctx context.Context, s *gateway.Session, in rowsInput) (signing.Change, error) {
		return saveRows(ctx, s, in, read)
	})
}

func saveRows(ctx context.Context, s *gateway.Session, in rowsInput, read rowedit.Reader) (signing.Change, error) {
	if err := CheckRows(s.View, s.Account, in.Branch, in.Contract); err != nil {
		return signing.Change{}, err
	}
	contract, err := s.View.Ledger().ActiveContract(in.Branch, in.Contract)
	if err != nil {
		return signing.Change{}, err
	}
	table := contract.Table(in.Table)
	if table == nil {
		return signing.Change{}, ledger.NoTable(contract, in.Table)
	}
	editor := rowedit.Editor{Selection: browse.All(contract, table), View: s.View, Branch: in.Branch, Account: s.Account, Read: read}
	plan, err := editor.Plan(ctx, in.Edits)
	if err != nil {
		return signing.Change{}, err
	}
	summary := signing.Summary{Title: "Save changes to " + TableName(contract.Name, table.Name), Fields: []signing.Field{{"Branch", in.Branch}, {"Message", in.Message}}}
	for _, edit := range plan.Edits {
		summary.Fields = append(summary.Fields, describeEdit(table, edit))
	}
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		call, err := plan.Call(ctx, in.Message)
		if err != nil {
			return signing.Result{}, err
		}
		result, err := commit(ctx, s, key, call)
		if fault.Is(err, fault.SerializationFailure) {
			err = fault.New(fault.SerializationFailure, "Save again to see where.", "nothing was saved, because somebody has just changed these rows")
		}
		result.Text = strings.Replace(result.Text, "Done", "Saved", 1)
		return result, err
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

func describeEdit(t *sqlcontract.Table, edit rowedit.Edit) signing.Field {
	var key, lines []string
	for _, name := range t.KeyNames() {
		key = append(key, name+" "+rowedit.Quote(edit.Old[name]))
	}
	for _, c := range t.Columns {
		if value, set := edit.New[c.Name]; set && edit.Old == nil {
			lines = append(lines, c.Name+": "+rowedit.Quote(value))
		} else if set {
			lines = append(lines, c.Name+": "+rowedit.Quote(edit.Old[c.Name])+" → "+rowedit.Quote(value))
		}
	}
	switch {
	case edit.Old == nil:
		return signing.Field{"Add", strings.Join(lines, "\n")}
	case edit.New == nil:
		return signing.Field{"Delete", strings.Join(key, ", ")}
	}
	return signing.Field{"Change " + strings.Join(key, ", "), strings.Join(lines, "\n")}
}
