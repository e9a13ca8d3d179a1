package cli

import (
	"cmp"
	"embed"
	"fmt"
	"slices"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/complete"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/repo"
)

// completeVerb is the hidden command that the scripts of `aergo completion` call. Its argument is
// the command line up to the cursor.
const completeVerb = "__complete"

//go:embed completion
var completionScripts embed.FS

var shells = [...]string{"bash", "zsh", "fish", "powershell"}

func completionCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "completion", Usage: "print the script that completes commands with the Tab key", ArgsUsage: "bash|zsh|fish|powershell", Category: "care",
		Action: func(c *ucli.Context) error {
			name := c.Args().First()
			if !slices.Contains(shells[:], name) {
				return fault.New(fault.InvalidArgument, suggest.JoinHints(suggest.DidYouMean(name, shells[:]), "aergo completion bash|zsh|fish|powershell"), "completion does not support the shell %s", name)
			}
			script, err := completionScripts.ReadFile("completion/" + name)
			if err != nil {
				return fmt.Errorf("reading the script for %s: %w", name, err)
			}
			_, err = a.Out.Write(script)
			return err
		},
		Completes: cmdline.Shell, RunsLocally: cmdline.Always,
		Description: `For bash, in ~/.bashrc:            source <(aergo completion bash)
For zsh, in ~/.zshrc:              source <(aergo completion zsh)
For fish, once:                    aergo completion fish > ~/.config/fish/completions/aergo.fish
For PowerShell, in its $PROFILE:   aergo completion powershell | Out-String | Invoke-Expression

Tab completes commands, flags, error codes, and names in your ledger.`,
	}
}

// printCompletions prints the candidates. It never returns an error, because a shell cannot show one after
// Tab.
func printCompletions(a *command.Context, global []ucli.Flag, verbs []*cmdline.Command, line string) error {
	defer func() { _ = recover() }()
	t := complete.Parse(global, verbs, line)
	a.Dir = t.Flags["C"]
	a.Invocation.Path = []*cmdline.Command{{Name: completeVerb}}
	if done, err := forwardToDaemon(a, t.Flags["repo"]); done || err != nil {
		return nil
	}
	completer(a, global, verbs).Write(a.Out, t)
	return nil
}

func completer(a *command.Context, global []ucli.Flag, verbs []*cmdline.Command) *complete.Completer {
	return &complete.Completer{
		Global:   global,
		Commands: verbs,
		Shells:   shells[:],
		Keys:     a.Keyring,
		Ledger:   func(dir, rev string) shell.Words { return ledgerWords(a, dir, rev) },
		Codes:    meaningsOfCodes,
	}
}

// meaningsOfCodes returns what each error code means.
func meaningsOfCodes() map[string]string {
	codes := map[string]string{}
	for code, e := range explanations() {
		codes[code] = e.Means
	}
	return codes
}

// ledgerWords reads the names in the ledger of this command line. It writes nothing and does not
// wait: if another process uses the ledger, it returns no names.
func ledgerWords(a *command.Context, dir, rev string) shell.Words {
	found := make(chan shell.Words, 1)
	go func() {
		defer func() { _ = recover() }()
		w := shell.Words{}
		defer func() { found <- w }()
		var r *repo.Repository
		if a.Forwarded != nil {
			r = a.Forwarded.Repository
		} else {
			var err error
			if r, err = repo.Open(a.Path(cmp.Or(dir, ".")), repo.Options{Wait: time.Nanosecond, ReadOnly: true}); err != nil {
				return
			}
			defer func() { _ = r.Close() }()
		}
		id, err := r.Ledger().Resolve(rev)
		if err != nil {
			if id, err = r.Ledger().Resolve(""); err != nil {
				return
			}
		}
		w = shell.WordsOf(r, id.String()) // read by the block's id, because that needs no working tree
	}()
	select {
	case w := <-found:
		return w
	case <-time.After(command.CompleteWithin):
	case <-a.Ctx.Done():
	}
	return shell.Words{}
}
