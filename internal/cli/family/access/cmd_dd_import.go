package access

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func directoryImportCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "import", Usage: "import the directory of another replica of this ledger", ArgsUsage: "FILE", Action: a.Action(directoryImport),
		Description: `Verifies FILE, written by aergo dd export or aergo proof, and adopts the directory (the ledger's
record of rights) in it if that is newer. A short proof brings only its signed head.

If the imported FILE shows that a block producer signed two conflicting histories, the evidence is
stored and the exit status is 6:
- A branch accepts no blocks until an admin chooses one history: aergo dd resolve BRANCH BLOCK
- If the conflict is in the record of rights, the admins choose: aergo dd producer WHO --after BLOCK`,
	}
}

func directoryImport(a *command.Context, c *ucli.Context) error {
	data, err := a.ReadText(c.Args().First(), linking.MaxProofFile)
	if err != nil {
		return err
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	t, err := r.TakeDirectory(a.Ctx, []byte(data))
	if err != nil && t.Fork != nil { // the directory was taken, the head statement was not
		return fault.New(fault.DirectoryFork, "The ledger's directory (its chain of identities and rights) has two conflicting histories. Find out why this happened. Then the admins choose one chain: aergo dd show prints the command.", "%s. Both are stored as evidence, and this replica follows one of the chains until the admins choose. The rest of the proof was not imported: %w", forkText(a, *t.Fork), err)
	}
	if err != nil {
		return err
	}
	a.Names = nil
	j := jsonview.DirectoryImportOf(t)
	var contested error
	if f := t.Fork; f != nil {
		contested = fault.New(fault.DirectoryFork, "The ledger's directory (its chain of identities and rights) has two conflicting histories. Find out why this happened. Then the admins choose one chain: aergo dd show prints the command.", "%s. Both are stored as evidence, and this replica follows one of the chains until the admins choose", forkText(a, *f))
	}
	if e := t.Contested; e != nil {
		other := e.A.Block
		if other == t.Statement.Block {
			other = e.B.Block
		}
		j.Contested = jsonview.ID(other)
		contested = fault.New(fault.BranchEquivocation, "An admin chooses one of them: aergo dd resolve BRANCH BLOCK",
			"%s published two heads of one branch with the same sequence number %d: %s and %s. Both are stored as evidence, and the branch accepts no more blocks",
			a.Who(t.Statement.Producer), t.Statement.Sequence, other.Short(), t.Statement.Block.Short())
	}
	ddTold(a, t)
	return cmp.Or(a.Document(j), contested)
}

// ddTold prints the result of an import.
func ddTold(a *command.Context, t repo.Taken) {
	number := strconv.FormatUint(t.Number, 10)
	switch {
	case t.Before == t.Block:
		a.Say("The directory is up to date: #%s %s.", number, t.Block.Short())
	case t.Left:
		a.Done("The directory is now at #%s %s. Block %s, which was the newest here before, is no longer part of it.", number, t.Block.Short(), t.Before.Short())
	default:
		a.Done("The directory is now at #%s %s.", number, t.Block.Short())
	}
	for _, b := range t.Renamed {
		a.Say("Branch %s is now called %s.", human.Clean(b.Old), human.Clean(b.New))
	}
	for _, name := range t.Deleted {
		a.Say("Branch %s was deleted from the directory. This replica keeps its blocks.", human.Clean(name))
		a.Next("to continue with these blocks: aergo switch -c NAME %s · to delete them: aergo branch -D %s", name, name)
	}
	if t.Statement != nil {
		a.Say("Published: block %s, until %s.", t.Statement.Block.Short(), a.Date(time.UnixMilli(t.Statement.Expiry)))
	}
	serving.Unusual(a, t.Notices, true)
}

// forkText says which blocks show that a producer made two chains.
func forkText(a *command.Context, f dd.Fork) string {
	return fmt.Sprintf("the directory's %s made two chains: block #%d %s and block #%d %s", f.Signer(a.Who), f.A.Number, f.A.ID.Short(), f.B.Number, f.B.ID.Short())
}
