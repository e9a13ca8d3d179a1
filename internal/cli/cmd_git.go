package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/repo"
)

func gitCommand(a *app) *cmdline.Command {
	ledger := &ucli.StringFlag{Name: "ledger", Usage: "the ledger must have the id `ID`"}
	return &cmdline.Command{
		Name: "git", Usage: "read the ledger with Git, editors and code hosts", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "export", Usage: "export the ledger to a bare Git repository, or update an export", ArgsUsage: "DIR", Action: a.action(gitExport),
				Rights: func(c *ucli.Context) forward.Rights {
					return forward.Rights{TextNamespace: sign.GitNamespace, Trees: map[string]forward.Access{c.Args().First(): forward.Everything}}
				},
				Description: `Exports blocks as commits, and branches and tags as refs, to the bare Git repository DIR. Each head
gets a tag signed by you. Repeat the command to add new blocks. Only registered (ledger-wide)
branches are exported: aergo branch --register B`,
			},
			{
				Name: "push", Usage: "push the ledger to a Git host", ArgsUsage: "REMOTE", Action: a.action(gitPush), Flags: []ucli.Flag{
					&ucli.BoolFlag{Name: "force", Usage: "delete the branches and tags on the Git host that are not from this ledger"},
				},
				Rights: func(*ucli.Context) forward.Rights { return forward.Rights{TextNamespace: sign.GitNamespace} },
				Description: `REMOTE is a Git address: https://TOKEN@HOST/PATH, git@HOST:PATH or a folder. Use that repository
for this ledger only. After aergo erase, old commits remain there until you push with --force.`,
			},
			{
				Name: "verify", Usage: "verify a git clone of a ledger, using only the ledger's id", ArgsUsage: "CLONE", Flags: []ucli.Flag{ledger}, Action: a.action(gitVerify),
				RunsLocally: cmdline.Always,
				Description: `CLONE is a Git clone of an exported ledger. The command verifies its blocks as aergo clone does,
regenerates their commits, and compares every file, message and author.`,
			},
			{
				Name: "import", Usage: "make a ledger from a git clone", ArgsUsage: "CLONE [DIR]", Flags: append(flags.Fetch(), ledger), Action: a.clone,
				RunsLocally: cmdline.Always,
				Description: `A ledger imported from its Git export keeps the same block ids.`,
			},
			{
				Name: "allowed-signers", Usage: "print the keys for git verify-tag", Action: a.inRepo(gitSigners),
				Description: `aergo git allowed-signers > signers
git -c gpg.ssh.allowedSignersFile=signers verify-tag head/main/1204`,
			},
		},
	}
}

// gitGate opens the git view of the ledger.
func gitGate(a *app, r *repo.Repository) (g *gitbridge.Projection, done func() error, err error) {
	if !a.cmd.Bool("read-only") {
		return gitbridge.Use(r)
	}
	dir, err := tempdir.New("git")
	if err != nil {
		return nil, nil, fault.MarkOS(err)
	}
	g, err = gitbridge.Open(r.Ledger(), dir.Path)
	if err != nil {
		return nil, nil, errors.Join(err, dir.Remove())
	}
	return g, func() error { return errors.Join(g.Close(), dir.Remove()) }, nil
}

func gitExport(a *app, c *ucli.Context) (err error) {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	dir, err := a.output(c.Args().First())
	if err != nil {
		return err
	}
	ours := fmt.Sprintf("[aergo]\n\tledger = %s\n", r.Ledger().ID()) // in the config of the git repository
	there, err := a.disk.ReadFile(filepath.Join(dir, "config"))
	isNew := errors.Is(err, fs.ErrNotExist)
	var had []byte
	if err == nil {
		if !strings.Contains(string(there), ours) {
			return fault.New(fault.OutputExists, "Name a new folder.", "%s is a git repository already, and not an export of this ledger", c.Args().First())
		}
		had, err = a.disk.ReadFile(filepath.Join(dir, "packed-refs"))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fault.New(fault.FileAccess, "", "%s cannot be read: %w", c.Args().First(), err)
	}
	g, done, err := gitGate(a, r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	m, err := g.Export(a.ctx, r, key, had)
	if err != nil {
		return err
	}
	var config []byte
	if isNew {
		if err := a.disk.Mkdir(dir, 0o755); err != nil {
			return fault.New(fault.OutputExists, "Name a new folder, or one that aergo git export has made.", "%s cannot be made: %w", c.Args().First(), err)
		}
		config = []byte("[core]\n\trepositoryformatversion = 0\n\tbare = true\n" + ours)
	}
	if err := writeMirror(a, dir, m, config); err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be written: %w", c.Args().First(), err)
	}
	if isNew {
		a.Done("%s has %s.", c.Args().First(), human.Plural(m.Commits, "commit"))
		a.Next("git clone %s", human.ShellWord(c.Args().First()))
		return nil
	}
	a.Done("%s has %s.", c.Args().First(), human.Plural(m.Commits, "new commit"))
	return nil
}

// writeMirror writes the files of a bare repository. config is the config file of a new repository, or nil. The refs are written
// last, so that they never point to missing objects.
func writeMirror(a *app, dir string, m gitbridge.Mirror, config []byte) error {
	packs := filepath.Join(dir, "objects", "pack")
	if config != nil {
		for _, sub := range []string{"objects", filepath.Join("objects", "pack"), "refs"} {
			if err := a.disk.Mkdir(filepath.Join(dir, sub), 0o755); err != nil {
				return err
			}
		}
		if err := a.disk.WriteNew(filepath.Join(dir, "HEAD"), []byte("ref: refs/heads/main\n")); err != nil {
			return err
		}
		if err := a.disk.WriteNew(filepath.Join(dir, "config"), config); err != nil {
			return err
		}
	}
	if !m.IsEmpty() {
		pack, err := a.disk.Create(filepath.Join(packs, m.Name()+".pack"))
		if err != nil {
			return err
		}
		index, err := a.disk.Create(filepath.Join(packs, m.Name()+".idx"))
		if err != nil {
			return errors.Join(err, pack.Close())
		}
		if err := errors.Join(m.Write(a.ctx, pack, index), pack.Sync(), pack.Close(), index.Close()); err != nil {
			return err
		}
	}
	if err := a.disk.WriteFile(filepath.Join(dir, "packed-refs"), m.Refs(), 0o644); err != nil {
		return err
	}
	if !m.Anew {
		return nil
	}
	return errors.Join(removeBut(a, filepath.Dir(packs), "pack"), removeBut(a, packs, m.Name()+".pack", m.Name()+".idx"))
}

// removeBut removes everything in a folder but some names.
func removeBut(a *app, dir string, names ...string) error {
	all, err := a.disk.ReadDir(dir)
	for _, f := range all {
		if !slices.Contains(names, f.Name()) {
			err = errors.Join(err, a.disk.RemoveAll(filepath.Join(dir, f.Name())))
		}
	}
	return err
}

func gitPush(a *app, c *ucli.Context) (err error) {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	g, done, err := gitGate(a, r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	to := c.Args().First()
	if _, err := a.disk.Stat(a.path(to)); err == nil { // aergo serve may run in another folder
		to = a.absolutePath(to)
	}
	m, err := g.Push(a.ctx, r, key, to, c.Bool("force"))
	if err != nil {
		return err
	}
	a.Done("%s sent.", human.Plural(m.Commits, "commit"))
	return nil
}

func gitVerify(a *app, c *ucli.Context) error {
	id, err := flags.Ledger(c)
	if err != nil {
		return err
	}
	from, err := gitbridge.OpenClone(a.ctx, a.path(c.Args().First()))
	if err != nil {
		return err
	}
	defer from.Close()
	dir, err := tempdir.New("verify")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer dir.Remove()
	bar := a.Progress("blocks", -1)
	r, did, err := repo.Clone(a.ctx, filepath.Join(dir.Path, "ledger"), id, from, repo.FetchOptions{Progress: func(_ string, done, total int) { bar.Set(done, total) }}, repo.Options{})
	bar.End()
	if err != nil {
		return err
	}
	defer r.Close()
	for _, b := range did.Branches {
		if b.Refused != nil {
			return b.Refused
		}
	}
	if err := from.Check(a.ctx, r, filepath.Join(dir.Path, "git")); err != nil {
		return err
	}
	a.Done("Every commit matches its block: %s, %s; all signatures and rights are valid.  id %s", human.Plural(did.Blocks, "block"), human.Plural(did.Transactions, "transaction"), jsonview.ID(r.Ledger().ID()))
	if id.IsZero() {
		a.Say("  Ask somebody you trust for the id of the ledger, and compare it.")
	}
	return a.document(jsonview.FetchedOf(r.Ledger().ID(), did))
}

func gitSigners(a *app, _ *ucli.Context, r *repo.Repository) error {
	text, err := gitbridge.AllowedSigners(r.Ledger())
	if err == nil {
		_, err = a.Out.WriteString(text)
	}
	return err
}
