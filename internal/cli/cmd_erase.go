package cli

import (
	"bytes"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/objectstore"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) eraseCommand() *ucli.Command {
	return &ucli.Command{
		Name: "erase", Usage: "erase call arguments, row values or files in all replicas", ArgsUsage: "TX | CONTRACT.TABLE KEY… | /PATH[@REV]…", Category: "trust",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "reason", Usage: "`WHY`: " + strings.Join(dd.Reasons, ", ")},
			&ucli.BoolFlag{Name: "dry-run", Usage: "only show what would be erased"},
		},
		Action: a.inRepo(a.erase),
	}
}

type eraseJSON struct {
	Transactions int      `json:"transactions"`
	Values       int      `json:"values"`
	Unexecuted   int      `json:"unexecuted"` // blocks that verify --full can no longer execute again
	Staying      []string `json:"staying"`    // rows whose value the head of a branch still has
}

func (a *app) erase(c *ucli.Context, r *repo.Repository) error {
	const form = "erase --reason WHY TX | CONTRACT.TABLE KEY… | /PATH | CELL"
	if !c.IsSet("reason") {
		return fault.New(fault.InvalidArgument, "aergo "+form, "--reason is missing: %s", strings.Join(dd.Reasons, ", "))
	}
	reason, err := dd.ParseReason(c.String("reason"))
	if err != nil {
		return err
	}
	if first := c.Args().First(); strings.HasPrefix(first, "/") || strings.Contains(first, "[") {
		return a.eraseFiles(c, r, reason)
	}
	e, err := a.erasure(r, reason, c.Args().Slice())
	if err != nil {
		return err
	}
	if !a.JSON {
		a.tellErasure(e)
	}
	if !c.Bool("dry-run") {
		if done, err := a.changes(r, e.Changes); done || err != nil {
			return err
		}
		a.Done("Erased in this replica. Other replicas erase the data when they fetch the directory.")
	} else {
		a.Say("Dry run: nothing was erased.")
	}
	return a.document(eraseJSON{e.Transactions, e.Values, e.Unexecuted, heldTexts(e.Staying)})
}

// erasure finds the values that the arguments of the command name.
func (a *app) erasure(r *repo.Repository, reason dd.Reason, args []string) (change.Erasure, error) {
	contract, table, row := strings.Cut(args[0], ".")
	if !row {
		if len(args) > 1 {
			return change.Erasure{}, fault.New(fault.InvalidArgument, "aergo erase --reason WHY CONTRACT.TABLE KEY…", "%q is neither one transaction nor a table", args[0])
		}
		id, err := r.Ledger().TransactionID(args[0])
		if err != nil {
			return change.Erasure{}, err
		}
		return change.EraseTransaction(r.Ledger(), reason, id)
	}
	key, err := a.rowKey(r, "", contract, table, args[1:])
	if err != nil {
		return change.Erasure{}, err
	}
	c, err := a.contract(r, "", contract)
	if err != nil {
		return change.Erasure{}, err
	}
	state, err := change.StateKey(contract, c.Table(table).StoredAs(), key)
	if err != nil {
		return change.Erasure{}, err
	}
	return change.EraseRow(r.Ledger(), reason, state)
}

// tellErasure prints what will be erased, what stays, and which checks become impossible.
func (a *app) tellErasure(e change.Erasure) {
	a.Say("To be erased: the arguments and results of %s, and %s in rows.", human.Plural(e.Transactions, "transaction"), human.Plural(e.Values, "value"))
	if e.Unexecuted > 0 {
		a.Say("aergo verify --full will execute %s only in part, and exit with status 1.", human.Plural(e.Unexecuted, "block"))
	}
	for _, text := range heldTexts(e.Staying) {
		a.Say("%s is not erased until a call changes or deletes the row on each branch.", text)
	}
	a.Note("Primary keys are not erased. Anybody who guesses an erased value can confirm the guess with its hash.")
}

func heldTexts(rows []ledger.HeldRow) []string {
	texts := slicesx.Map(rows, func(row ledger.HeldRow) string { return human.Clean(row.Text()) })
	return slices.Compact(texts) // branches may hold different values of one row
}

// eraseFiles deletes the bytes of files in all copies.
func (a *app) eraseFiles(c *ucli.Context, r *repo.Repository, reason dd.Reason) error {
	var names []objectstore.Hash
	list := []fileJSON{}
	for _, given := range c.Args().Slice() {
		_, rev, path, err := a.atRevision(r, given)
		if err != nil {
			return err
		}
		f, err := aergofs.Find(a.ctx, r, rev, path)
		if err != nil {
			return err
		}
		if !slices.Contains(names, f.Name) {
			names, list = append(names, f.Name), append(list, fileOf(f))
		}
		a.Say("%s: its contents are erased, also at every other path with the same contents. The row, its hash and all proofs remain.", human.Clean(given))
	}
	slices.SortFunc(names, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	if !c.Bool("dry-run") {
		if done, err := a.change(r, dd.Erase{Reason: reason, Files: names}); done || err != nil {
			return err
		}
	}
	if a.JSON {
		return a.emit(list)
	}
	a.Note("Other versions of the file remain. To erase one: aergo erase PATH@REV. Anybody who has the same file can still match it to the hash.")
	if !c.Bool("dry-run") {
		a.Done("Erased in this replica. Other replicas erase the data when they fetch the directory.")
	}
	return nil
}
