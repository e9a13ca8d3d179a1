package proof

import (
	"errors"
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
)

// proofPromise shows what a server promised and, in a copy of the ledger, whether it kept its word.
func proofPromise(a *command.Context, c *ucli.Context) error {
	text := ""
	for _, file := range c.Args().Slice() {
		more, err := a.ReadText(file, linking.MaxProofFile)
		if err != nil {
			return err
		}
		text += more + "\n"
	}
	file, err := proof.ReadPromises(text)
	if err != nil {
		return err
	}
	if len(file.List) == 0 {
		return fault.New(fault.InvalidProof, "To get a promise, send a call to the API with until=ordered, and save the promise in the response.", "the file has no promise (a producer's signed commitment to put a transaction into a block)")
	}
	var l *ledger.Ledger
	if r, err := a.Open(); err == nil && r.Ledger().ID() == file.List[0].Ledger {
		l = r.Ledger()
	} else if err != nil && fault.ExitStatus(err) != 3 {
		return err
	}
	var history func(objectstore.Hash) (branch.Block, error)
	if l != nil {
		history = l.History().Read
	}
	evidence, err := file.Broken(history)
	if err != nil {
		return err
	}
	if out := c.String("output"); out != "" && evidence != "" {
		path, err := a.Output(out)
		if err == nil {
			err = a.Disk.WriteFile(path, []byte(evidence), 0o644)
		}
		if err != nil {
			return err
		}
	}
	p := file.List[0]
	if evidence != "" {
		return fault.New(fault.PromiseBroken, "Anybody can check this: aergo proof promise FILE. To write the evidence to a file, add -o FILE.", "%s broke a promise: transaction %s was promised for block %s, number %d", a.WhoFull(p.By), p.Transaction.Short(), p.Block.Short(), p.Header.Number)
	}
	if len(file.List) > 1 && !a.JSON {
		a.Done("The %d promises do not contradict each other. The first one:", len(file.List))
	}
	kept, err := keptPromise(l, p)
	if err != nil {
		return err
	}
	a.Done("Promised: transaction %s, %s", p.Transaction.Short(), p.Receipt.Status)
	a.Columns([][]string{
		{"  place", "number " + strconv.FormatUint(p.Position+1, 10) + " in block " + p.Block.Short() + " (number " + strconv.FormatUint(uint64(p.Header.Number), 10) + ")"},
		{"  promised by", a.WhoFull(p.By) + ", " + a.Date(p.When())}, {"  ledger", jsonview.ID(p.Ledger)}, {"  kept", map[string]string{
			"yes": "yes, a branch has the block", "no": "not yet, or the server crashed before it could store the block", "": "unknown here: run the command in a replica of the ledger",
		}[kept]},
	})
	return a.Document(jsonview.PromiseOf(p, kept))
}

// keptPromise tells whether a branch here has the promised block: "yes", "no", or "" if l is nil.
func keptPromise(l *ledger.Ledger, p proof.Promise) (string, error) {
	if l == nil {
		return "", nil
	}
	rec, err := l.BranchByID(branch.ID(p.Branch))
	if err != nil {
		return "no", nil //nolint:nilerr // this copy does not have the branch
	}
	head, err := branch.Head(l.Store(), rec.ID)
	if err != nil {
		return "", err
	}
	on, err := l.History().OnLine(p.Block, head)
	if errors.Is(err, objectstore.ErrNotFound) {
		return "no", nil
	}
	return map[bool]string{true: "yes", false: "no"}[on], err
}
