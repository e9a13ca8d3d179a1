package server

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func EraseCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "erase", Usage: "erase call arguments, row values or files in all replicas", ArgsUsage: "TX | CONTRACT.TABLE KEY… | /PATH[@REV]…", Category: "trust",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "reason", Usage: "`WHY`: " + strings.Join(dd.Reasons, ", ")},
			&ucli.BoolFlag{Name: "dry-run", Usage: "only show what would be erased"},
			&ucli.BoolFlag{Name: "accept-copies", Usage: "erase a row although other rows, keys, statements or messages repeat a value that identifies it"},
		},
		Action:       a.InRepo(runErase),
		TakesMessage: true, Requestable: true,
		Rights: func(*ucli.Context) forward.Rights { return forward.Rights{ErasesHistory: true, LogsIn: true} },
		Description: `Deletes data from every replica but keeps its hashes, so blocks and proofs stay valid. Given a
transaction, the command erases its arguments, result and written values. Only an admin of all
branches can erase; others can prepare the erasure for an admin to sign: aergo request --as ADMIN
--unsigned erase

Given a table and key, it erases that row's values throughout history, also under earlier keys and
table names. It also erases the arguments and results of calls that wrote the row, or that contain a
value which identifies it. If the key was reused, all rows that had it on the current branch are
erased. An unrelated row that another branch has inserted under the key stays.

The command fails, and erases nothing, while the data is still in use: on a branch here or on the
origin, in a waiting change, an open merge or a working copy. So change or delete the row first.
Primary keys and messages always remain, and aergo grep searches for what is left.

The command fetches first, and the producer refuses it if the row has changed since.`,
	}
}

type eraseJSON struct {
	Transactions int              `json:"transactions"`
	Values       int              `json:"values"`
	Unexecuted   int              `json:"unexecuted"`       // blocks that verify --full can no longer execute again
	Elsewhere    []jsonview.Found `json:"elsewhere"`        // other places with a value that identifies the row
	Branches     []string         `json:"branches"`         // that differ from main in an erased transaction
	Tags         []string         `json:"tags"`             // whose state has an erased value
	Spared       []string         `json:"spared,omitempty"` // transactions by which other branches gave the key to an unrelated row
	remnants
}

func runErase(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	const form = "erase --reason WHY TX | CONTRACT.TABLE KEY… | /PATH | CELL"
	if !c.IsSet("reason") {
		return fault.New(fault.InvalidArgument, "aergo "+form, "--reason is missing: %s", strings.Join(dd.Reasons, ", "))
	}
	reason, err := dd.ParseReason(c.String("reason"))
	if err != nil {
		return err
	}
	if first := c.Args().First(); strings.HasPrefix(first, "/") || strings.Contains(first, "[") {
		return eraseFiles(a, c, r, reason)
	}

	fetched, err := fetchBeforeErasure(a, c, r)
	if err != nil {
		return err
	}
	e, err := planErasure(a, r, reason, c.Args().Slice())
	if err != nil {
		return err
	}
	elsewhere := jsonview.Places(r.Ledger(), e.Elsewhere)
	tellErasure(a, e, elsewhere)
	if err := checkErasable(a, r, e, fetched); err != nil {
		return err
	}
	if !c.Bool("dry-run") {
		for _, name := range e.Branches {
			if err := r.ExecuteBranch(a.Ctx, name); fault.IsLocalFailure(err) {
				return err
			} else if err != nil { // that must not prevent the erasure
				a.Note("The blocks of %s could not be verified, so a merge may refuse them: %s", name, human.CleanLines(err.Error()))
			}
		}
		if done, err := rights.Changes(a, r, e.Changes); err != nil {
			return err
		} else if done { // it waits for others, or was done before
			_, err := tellRemnants(a, c, r, e.Archives)
			return err
		}
		if err := eraseShellHistory(a, e.Identifying); err != nil {
			return fmt.Errorf("the ledger's data is erased, but not the history of aergo sql: %w", err)
		}
		a.Done("Erased in this replica. Other replicas erase the data when they fetch the directory.")
	} else {
		a.Say("Dry run: nothing was erased.")
	}
	left, err := tellRemnants(a, c, r, e.Archives)
	if err != nil {
		return err
	}
	return a.Document(eraseJSON{
		Transactions: e.Transactions,
		Values:       e.Values,
		Unexecuted:   e.Unexecuted,
		Elsewhere:    elsewhere,
		Branches:     append([]string{}, e.Branches...),
		Tags:         append([]string{}, e.Tags...),
		Spared:       jsonview.IDs(e.Spared),
		remnants:     left,
	})
}

func fetchBeforeErasure(a *command.Context, c *ucli.Context, r *repo.Repository) (fetched bool, err error) {
	if c.Bool("dry-run") {
		return sending.TryFetchFirst(a)
	}
	if err := sending.PrepareToWrite(a, r, ""); err != nil { // waiting changes may have the values, too
		return false, err
	}
	return sending.FetchFirst(a, r)
}

// planErasure finds the values that the arguments of the command name.
func planErasure(a *command.Context, r *repo.Repository, reason dd.Reason, args []string) (change.Erasure, error) {
	if isTransaction := len(args) == 1 && !strings.Contains(args[0], "."); isTransaction {
		id, err := r.Ledger().TransactionID(args[0])
		if err != nil {
			return change.Erasure{}, err
		}
		return change.EraseTransaction(r.Ledger(), reason, id)
	}

	branches, err := r.Ledger().Branches()
	if err != nil {
		return change.Erasure{}, err
	}
	full, err := command.QualifiedTable(r, args[0], slicesx.Map(branches, func(b ledger.Branch) string { return b.Name })...)
	if err != nil {
		return change.Erasure{}, err
	}
	contract, table, _ := strings.Cut(full, ".")
	key, found, err := change.RowNamed(r.Ledger(), contract, table, args[1:])
	if err == nil && !found {
		_, err = a.KeyBegin(r, "", contract, table, args[1:], true) // says what is missing
	}
	if err != nil {
		return change.Erasure{}, err
	}
	return change.EraseRow(r.Ledger(), reason, key)
}

// eraseShellHistory removes the statements with one of the values from the history of aergo sql on this machine.
func eraseShellHistory(a *command.Context, values []string) error {
	n, err := eraseHistory(a, values)
	if n > 0 && err == nil {
		a.Say("Removed from the history of aergo sql on this machine: %s.", human.Plural(n, "statement"))
	}
	return err
}

// tellErasure prints what will be erased, what stays, and which checks become impossible.
func tellErasure(a *command.Context, e change.Erasure, elsewhere []jsonview.Found) {
	if a.JSON {
		return
	}
	a.Say("To be erased: the arguments and results of %s, and %s in rows.", human.Plural(e.Transactions, "transaction"), human.Plural(e.Values, "value"))
	if e.Rows > 1 {
		a.Say("%d rows were inserted under this key, and all are erased. If they are different people, erase single transactions instead.", e.Rows)
	}
	for _, tx := range e.Spared {
		a.Say("Another branch has given this key to an unrelated row, which stays. To see it: aergo show %s", tx.Short())
	}
	if e.Unexecuted > 0 {
		a.Say("aergo verify --full will execute %s only in part, and exit with status 1 unless you add --accept-erased.", human.Plural(e.Unexecuted, "block"))
		a.Say("A call that changed an erased value can no longer be reverted.")
	}
	if len(elsewhere) > 0 {
		a.Say("A value that identifies the row stays in %s. Erase other rows by their own keys; keys, statements, sources and messages cannot be erased:", human.Plural(len(elsewhere), "other place"))
		shown, left := render.Truncate(&a.Printer, false, elsewhere, func(jsonview.Found) bool { return false })
		a.Columns(slicesx.Map(shown, command.FoundLine))
		a.SayOmitted(left, "aergo erase … --dry-run --json")
	}
	if names := strings.Join(e.Branches, ", "); names != "" {
		a.Say("Erased calls cannot be replayed. A merge between main and %s brings their other rows by cell, unless a MIGRATION lies between the branches.", names)
	}
	if len(e.Tags) > 0 {
		a.Say("Once it is erased, queries at %s show the row as erased, and a branch that starts there cannot write to its contract.", strings.Join(e.Tags, ", "))
	}
	a.Note("Primary keys are not erased. Anybody who guesses an erased value can confirm the guess with its hash. To check the result: aergo grep TEXT")
}

type erasedFileJSON struct {
	Path string `json:"path"`
	Hash string `json:"hash"`
	Size int64  `json:"size"`
	remnants
}

// eraseFiles deletes the bytes of files in all copies.
func eraseFiles(a *command.Context, c *ucli.Context, r *repo.Repository, reason dd.Reason) error {
	found, err := findCurrentFiles(a, c, r)
	if err != nil {
		return err
	}

	var names []objectstore.Hash
	list := []erasedFileJSON{}
	for _, f := range found {
		if !slices.Contains(names, f.name) {
			names, list = append(names, f.name), append(list, erasedFileJSON{Path: f.path, Hash: f.name.String(), Size: f.size})
		}
	}
	slices.SortFunc(names, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	archives, err := r.Ledger().History().Archives()
	if err != nil {
		return err
	}
	if !c.Bool("dry-run") {
		if done, err := rights.Changes(a, r, []dd.Change{dd.Erase{Reason: reason, Files: names}}); err != nil {
			return err
		} else if done { // it waits for others, or was done before
			_, err := tellRemnants(a, c, r, archives)
			return err
		}
	}
	for _, given := range c.Args().Slice() {
		a.Say("%s: its contents are erased, also at every other path with the same contents. The row, its hash and all proofs remain.", human.Clean(given))
	}
	left, err := tellRemnants(a, c, r, archives)
	if err != nil {
		return err
	}
	for i := range list {
		list[i].remnants = left
	}
	if a.JSON {
		return a.Emit(list)
	}
	a.Note("Other versions of the file remain. To erase one: aergo erase PATH@REV. Anybody who has the same file can still match it to the hash.")
	if !c.Bool("dry-run") {
		a.Done("Erased in this replica. Other replicas erase the data when they fetch the directory.")
	}
	return nil
}

// fileVersion is the content of a file, which an argument names.
type fileVersion struct {
	path string
	name objectstore.Hash
	size int64
}

// findCurrentFiles returns the file of each argument. It fails if a fetch changes their meaning, because the user may then mean
// either version.
func findCurrentFiles(a *command.Context, c *ucli.Context, r *repo.Repository) ([]fileVersion, error) {
	seen, err := findFiles(a, c, r)
	if err != nil && fault.Of(err).Class() != fault.ClassNotFound { // the fetch may bring a missing file
		return nil, err
	}
	if _, err := fetchBeforeErasure(a, c, r); err != nil {
		return nil, err
	}
	current, err := findFiles(a, c, r)
	if err != nil {
		return nil, err
	}

	for i, f := range seen {
		if f.name != current[i].name {
			return nil, fault.New(fault.StaleBranch, "To erase the newest version, run the command again. To erase an earlier one: aergo erase PATH@REV",
				"nothing was erased, because the origin has another version of %s", f.path)
		}
	}
	return current, nil
}

// findFiles returns the file of each argument, up to the first error.
func findFiles(a *command.Context, c *ucli.Context, r *repo.Repository) ([]fileVersion, error) {
	var found []fileVersion
	for _, given := range c.Args().Slice() {
		_, rev, path, err := contents.AtRevision(a, r, given)
		if err != nil {
			return found, err
		}
		f, err := aergofs.Find(a.Ctx, r, rev, path)
		if err != nil {
			return found, err
		}
		found = append(found, fileVersion{f.Path, f.Name, f.Size})
	}
	return found, nil
}

// eraseHistory removes the statements with some values from the history of aergo sql, and returns their number.
func eraseHistory(a *command.Context, values []string) (int, error) {
	if a.Forwarded != nil {
		return a.Forwarded.User.EraseHistory(values)
	}
	return shell.EraseHistory(a.Env, values)
}
