package remote

import (
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// A mirror has readable commits, and the replication data of the same branches. aergo git push and aergo git export write one.

// mirrorTarget returns the replication data of a mirror. It cannot decrypt, because readable commits would reveal an encrypted ledger.
func mirrorTarget(repository *gitstore.Repository, r *repo.Repository, key crypto.Signer) *gitremote.Target {
	to := gitremote.New(gitstore.NewStore(repository, nil), key).Target(r)
	to.Disclose = true // the command has checked that before it wrote the readable commits
	return to
}

// mirrorData stores the replication data of a mirror, and replaces the old data if the commits are replaced.
func mirrorData(a *command.Context, to *gitremote.Target, m gitbridge.Mirror) error {
	if err := to.NoteMirror(); err != nil {
		return err
	}
	if !m.Anew {
		to.OnErasure = func(removed int, _ bool) { sayRemovedRequests(a, removed) }
		return to.Mirror(a.Ctx, m.Heads)
	}
	removed, err := to.MirrorAnew(a.Ctx, m.Heads)
	if err == nil {
		sayRemovedRequests(a, removed)
	}
	return err
}

// sayNotMirrored names what a mirror omits.
func sayNotMirrored(a *command.Context, r *repo.Repository, m gitbridge.Mirror) error {
	named, err := ledger.LiveFiles(r.Ledger())
	if err != nil {
		return err
	}
	for _, name := range m.Omitted {
		a.Note("Branch %s is not registered, so it was not sent.", human.Clean(name))
	}
	if len(m.Omitted) > 0 {
		a.Note("  To send a branch too, for all readers of the repository: aergo push ADDRESS BRANCH")
	}
	if len(named) > 0 && !a.Flags.Bool("no-files") {
		a.LeftUndone("Readable commits have no contents of files, so the repository lacks %s. To ask for the commits alone, add --no-files. "+
			"To send the contents, for all readers of the repository: aergo push ADDRESS", human.Plural(len(named), "file"))
	}
	return nil
}

func gitPush(a *command.Context, c *ucli.Context) (err error) {
	r, key, err := a.OpenSigning()
	if err != nil {
		return err
	}
	if err := gitremote.CheckNoReadRules(r.Ledger(), c.Bool("disclose")); err != nil {
		return err
	}
	address, err := mirrorAddress(a, c.Args().First())
	if err != nil {
		return err
	}
	commits, err := places.OpenGit(a, address, places.GitCommitCache)
	if err != nil {
		return err
	}
	defer commits.Close()
	data, err := places.OpenGit(a, address, places.GitDataCache)
	if err != nil {
		return err
	}
	defer data.Close()
	to := mirrorTarget(data, r, key)
	hadNoData, err := to.IsNew(a.Ctx)
	if err != nil {
		return err
	}

	g, done, err := gitGate(a, r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	m, err := g.Push(a.Ctx, r, key, commits, c.Bool("force"))
	if err != nil {
		return err
	}
	a.Done("%s sent.", human.Plural(m.Commits, "commit"))

	err = mirrorData(a, to, m)
	if hadNoData && fault.Is(err, fault.Unreachable) { // a host may take only branches and tags, which are a mirror by themselves
		hosts.WarnOfHost(a, "! The host has not taken %s, so only git clone can read this mirror: %v", gitstore.Ref, err)
	} else if err != nil {
		return err
	}
	return sayNotMirrored(a, r, m)
}

// mirrorAddress returns the address of a Git repository, or the absolute path of a folder: aergo serve may run in another one.
func mirrorAddress(a *command.Context, given string) (string, error) {
	given = strings.TrimPrefix(given, "file://")
	if _, missing := a.Disk.Stat(a.Path(given)); missing != nil && strings.Contains(given, ":") {
		return gitstore.Canonical(given), nil
	}
	return filepath.Abs(a.AbsolutePath(given))
}

func gitExport(a *command.Context, c *ucli.Context) (err error) {
	r, key, err := a.OpenSigning()
	if err != nil {
		return err
	}
	if err := gitremote.CheckNoReadRules(r.Ledger(), c.Bool("disclose")); err != nil {
		return err
	}
	e := gitExporter{a: a, given: c.Args().First(), section: fmt.Sprintf("[aergo]\n\tledger = %s\n", r.Ledger().ID())}
	if e.dir, err = a.Output(e.given); err != nil {
		return err
	}
	packedRefs, isNew, err := e.read()
	if err != nil {
		return err
	}
	g, done, err := gitGate(a, r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	m, err := g.Export(a.Ctx, r, key, packedRefs)
	if err != nil {
		return err
	}

	if isNew {
		if err := e.create(); err != nil {
			return err
		}
	}
	if err := e.write(r, key, m); err != nil {
		return err
	}
	if !isNew {
		a.Done("%s has %s.", e.given, human.Plural(m.Commits, "new commit"))
		return sayNotMirrored(a, r, m)
	}
	a.Done("%s has %s.", e.given, human.Plural(m.Commits, "commit"))
	err = sayNotMirrored(a, r, m)
	a.Next("git clone %s", human.ShellWord(e.given))
	return err
}

// A gitExporter writes a bare repository.
type gitExporter struct {
	a       *command.Context
	given   string
	dir     string
	section string // marks the repository's config as that of an export of the ledger
}

// read returns the file packed-refs of an earlier export.
func (e gitExporter) read() (packedRefs []byte, isNew bool, err error) {
	config, err := e.a.Disk.ReadFile(filepath.Join(e.dir, "config"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, true, nil
	}
	if err == nil {
		if !strings.Contains(string(config), e.section) {
			return nil, false, fault.New(fault.OutputExists, "Name a new folder.", "%s is a git repository already, and not an export of this ledger", e.given)
		}
		packedRefs, err = e.a.Disk.ReadFile(filepath.Join(e.dir, "packed-refs"))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, false, fault.New(fault.FileAccess, "", "%s cannot be read: %w", e.given, err)
	}
	return packedRefs, false, nil
}

func (e gitExporter) writeError(err error) error {
	if err == nil {
		return nil
	}
	return fault.New(fault.FileAccess, "", "%s cannot be written: %w", e.given, err)
}

// create makes an empty repository.
func (e gitExporter) create() error {
	if err := e.a.Disk.Mkdir(e.dir, 0o755); err != nil {
		return fault.New(fault.OutputExists, "Name a new folder, or one that aergo git export has made.", "%s cannot be made: %w", e.given, err)
	}
	for _, sub := range []string{"objects", filepath.Join("objects", "pack"), "refs"} {
		if err := e.a.Disk.Mkdir(filepath.Join(e.dir, sub), 0o755); err != nil {
			return e.writeError(err)
		}
	}
	if err := e.a.Disk.WriteNew(filepath.Join(e.dir, "HEAD"), []byte("ref: refs/heads/main\n")); err != nil {
		return e.writeError(err)
	}
	config := "[core]\n\trepositoryformatversion = 0\n\tbare = true\n" + e.section
	return e.writeError(e.a.Disk.WriteNew(filepath.Join(e.dir, "config"), []byte(config)))
}

// write adds what is missing. The refs of the commits come last, so that the next export repeats all of one that has failed.
func (e gitExporter) write(r *repo.Repository, key crypto.Signer, m gitbridge.Mirror) error {
	packs := filepath.Join(e.dir, "objects", "pack")
	oldPacks, err := e.a.Disk.ReadDir(packs)
	if err != nil {
		return e.writeError(err)
	}
	if err := e.writeData(r, key, m); err != nil {
		return err
	}
	if err := e.writePack(packs, m); err != nil {
		return e.writeError(err)
	}
	if err := e.a.Disk.WriteFile(filepath.Join(e.dir, "packed-refs"), m.Refs(), 0o644); err != nil || !m.Anew {
		return e.writeError(err)
	}

	looseObjects, err := e.a.Disk.ReadDir(filepath.Dir(packs))
	if err != nil {
		return e.writeError(err)
	}
	if err := e.removeBut(filepath.Dir(packs), looseObjects, "pack"); err != nil {
		return e.writeError(err)
	}
	return e.writeError(e.removeBut(packs, oldPacks, m.Name()+".pack", m.Name()+".idx"))
}

func (e gitExporter) writeData(r *repo.Repository, key crypto.Signer, m gitbridge.Mirror) error {
	dir, err := filepath.Abs(e.a.AbsolutePath(e.given))
	if err != nil {
		return err
	}
	if e.a.Forwarded != nil && !gitstore.IsRepository(dir) { // as in a sandbox of systemd
		hosts.WarnOfHost(e.a, "! aergo serve cannot open %s itself, so the export has only readable commits, and no %s.", e.given, gitstore.Ref)
		return nil
	}
	repository, err := gitstore.Open(dir, gitstore.Options{InPlace: true})
	if err != nil {
		return err
	}
	return mirrorData(e.a, mirrorTarget(repository, r, key), m)
}

func (e gitExporter) writePack(packs string, m gitbridge.Mirror) error {
	if m.IsEmpty() {
		return nil
	}
	pack, err := e.a.Disk.Create(filepath.Join(packs, m.Name()+".pack"))
	if err != nil {
		return err
	}
	index, err := e.a.Disk.Create(filepath.Join(packs, m.Name()+".idx"))
	if err != nil {
		return errors.Join(err, pack.Close())
	}
	_, err = m.Write(e.a.Ctx, pack, index)
	if err == nil {
		err = pack.Sync()
	}
	return errors.Join(err, pack.Close(), index.Close())
}

// removeBut removes some entries of a folder, except those with some names.
func (e gitExporter) removeBut(dir string, entries []fs.DirEntry, names ...string) error {
	for _, entry := range entries {
		if slices.Contains(names, entry.Name()) {
			continue
		}
		if err := e.a.Disk.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}
