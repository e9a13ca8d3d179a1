package vcs

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

func TagCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "tag", Usage: "list tags, tag a block, or withdraw a tag", ArgsUsage: "[NAME [REV]] | -d NAME", Category: "history",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "message", Aliases: []string{"m"}, Usage: "add the message `TEXT`"},
			&ucli.BoolFlag{Name: "annotate", Aliases: []string{"a"}, Usage: "as in Git; a tag also has its signer and time without it"},
			&ucli.StringFlag{Name: "delete", Aliases: []string{"d"}, Usage: "withdraw the tag `NAME`, for everybody"},
		},
		Action:      a.InRepo(runTag),
		Requestable: true, Completes: cmdline.Revisions,
		Description: `A tag is a signed name for a block, visible to everyone. It cannot be moved. -d
withdraws a tag in all replicas, and its name can then be used again.`,
	}
}

func runTag(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if c.IsSet("delete") {
		return deleteTag(a, c, r)
	}
	if c.NArg() > 0 {
		name := c.Args().First()
		if err := sending.RequireBlocks(a, r, c.Args().Get(1)); err != nil {
			return err
		}
		change, err := change.Tag(r.Ledger(), name, c.Args().Get(1), c.String("message"))
		if err != nil {
			return err
		}
		if done, err := rights.Change(a, r, change); done || err != nil {
			return err
		}
		t, err := r.Ledger().Tag(name)
		if err != nil {
			return err
		}
		a.Done("Tag %s at block %s.", t.Name, t.Block.Short())
		if err := noteOlderTag(a, r.Ledger(), t, c.Args().Get(1)); err != nil {
			return err
		}
		return a.Document(jsonview.TagOf(t))
	}
	if c.IsSet("message") || c.Bool("annotate") {
		return fault.New(fault.InvalidArgument, "aergo tag NAME -m TEXT", "the name of the tag is missing")
	}
	if err := nothingToSign(a); err != nil {
		return err
	}
	tags, err := r.Ledger().Tags()
	if err != nil {
		return err
	}
	list := make([]jsonview.Tag, len(tags))
	var lines [][]string
	for i, t := range tags {
		list[i] = jsonview.TagOf(t)
		lines = append(lines, []string{human.Clean(t.Name), t.Block.Short(), a.Date(t.Time), a.Who(t.Tagger), human.Clean(t.Message)})
	}
	a.Columns(lines)
	return a.Document(list)
}

func deleteTag(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if c.NArg() > 0 || c.IsSet("message") || c.Bool("annotate") {
		return fault.New(fault.InvalidArgument, "aergo tag -d NAME", "-d takes one name, and no message")
	}
	deletion, err := change.TagDeletion(r.Ledger(), c.String("delete"))
	if err != nil {
		return err
	}
	if done, err := rights.Change(a, r, deletion); done || err != nil {
		return err
	}
	a.Done("Tag %s withdrawn. It was at block %s.", deletion.Name, deletion.Block.Short())
	return a.Document(map[string]any{"name": deletion.Name, "block": jsonview.ID(deletion.Block), "deleted": true})
}

// noteOlderTag warns if the delivery of a new tag has fetched later blocks of the branch whose head it names.
func noteOlderTag(a *command.Context, l *ledger.Ledger, t ledger.Tag, revision string) error {
	if revision != "" && revision != l.Current() {
		return nil
	}
	head, err := l.Resolve(revision)
	if err != nil || head == t.Block {
		return err
	}
	a.Warn("The branch already has newer blocks than the tag, as when this clone was behind. "+
		"To include them: aergo tag -d %[1]s, then: aergo tag %[1]s", human.ShellWord(t.Name))
	return nil
}
