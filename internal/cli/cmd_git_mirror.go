package cli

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
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/repo"
)

// A mirror has readable commits, and the replication data of the same branches. aergo git push and aergo git export write one.

// mirrorTarget returns the replication data of a mirror. It cannot decrypt, because readable commits would reveal an encrypted ledger.
func mirrorTarget(repository *gitstore.Repository, r *repo.Repository, key crypto.Signer) *gitremote.Target {
	return gitremote.New(gitstore.NewStore(repository, nil), key).Target(r)
}

// mirrorData stores the replication data of a mirror, and replaces the old data if the commits are replaced.
func (a *app) mirrorData(to *gitremote.Target, m gitbridge.Mirror) error {
	if err := to.NoteMirror(); err != nil {
		return err
	}
	if !m.Anew {
		return to.Mirror(a.ctx, m.Heads)
	}
	removed, err := to.MirrorAnew(a.ctx, m.Heads)
	if err == nil {
		a.sayRemovedRequests(removed)
	}
	return err
}

// sayNotMirrored names what a mirror omits.
func (a *app) sayNotMirrored(r *repo.Repository, m gitbridge.Mirror) error {
	named, err := r.Ledger().Files()
	if err != nil {
		return err
	}
	for _, name := range m.Omitted {
		a.Note("Branch %s is not registered, so it was not sent.", human.Clean(name))
	}
	if len(named) > 0 {
		a.Note("The contents of %s were not sent.", human.Plural(len(named), "file"))
	}
	if len(m.Omitted)+len(named) > 0 {
		a.Note("  To send them too, for all readers of the repository: aergo push ADDRESS [BRANCH]")
	}
	return omissions{of: "the mirror", localOnly: true}.note(a, r)
}

func gitPush(a *app, c *ucli.Context) (err error) {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	address, err := a.mirrorAddress(c.Args().First())
	if err != nil {
		return err
	}
	commits, err := a.openGit(address, gitCommitCache)
	if err != nil {
		return err
	}
	defer commits.Close()
	data, err := a.openGit(address, gitDataCache)
	if err != nil {
		return err
	}
	defer data.Close()
	to := mirrorTarget(data, r, key)
	hadNoData, err := to.IsNew(a.ctx)
	if err != nil {
		return err
	}

	g, done, err := gitGate(a, r)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	m, err := g.Push(a.ctx, r, key, commits, c.Bool("force"))
	if err != nil {
		return err
	}
	a.Done("%s sent.", human.Plural(m.Commits, "commit"))

	err = a.mirrorData(to, m)
	if hadNoData && fault.Is(err, fault.Unreachable) { // a host may take only branches and tags, which are a mirror by themselves
		a.warnOfHost("! The host has not taken %s, so only git clone can read this mirror: %v", gitstore.Ref, err)
	} else if err != nil {
		return err
	}
	return a.sayNotMirrored(r, m)
}

// mirrorAddress returns the address of a Git repository, or the absolute path of a folder: aergo serve may run in another one.
func (a *app) mirrorAddress(given string) (string, error) {
	given = strings.TrimPrefix(given, "file://")
	if _, missing := a.disk.Stat(a.path(given)); missing != nil && strings.Contains(given, ":") {
		return gitstore.Canonical(given), nil
	}
	return filepath.Abs(a.absolutePath(given))
}

func gitExport(a *app, c *ucli.Context) (err error) {
	r, key, err := a.openSigning()
	if err != nil {
		return err
	}
	e := gitExporter{app: a, given: c.Args().First(), section: fmt.Sprintf("[aergo]\n\tledger = %s\n", r.Ledger().ID())}
	if e.dir, err = a.output(e.given); err != nil {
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
	m, err := g.Export(a.ctx, r, key, packedRefs)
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
		return a.sayNotMirrored(r, m)
	}
	a.Done("%s has %s.", e.given, human.Plural(m.Commits, "commit"))
	err = a.sayNotMirrored(r, m)
	a.Next("git clone %s", human.ShellWord(e.given))
	return err
}

// A gitExporter writes a bare repository.
type gitExporter struct {
	*app
	given   string
	dir     string
	section string // marks the repository's config as that of an export of the ledger
}

// read returns the file packed-refs of an earlier export.
func (e gitExporter) read() (packedRefs []byte, isNew bool, err error) {
	config, err := e.disk.ReadFile(filepath.Join(e.dir, "config"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, true, nil
	}
	if err == nil {
		if !strings.Contains(string(config), e.section) {
			return nil, false, fault.New(fault.OutputExists, "Name a new folder.", "%s is a git repository already, and not an export of this ledger", e.given)
		}
		packedRefs, err = e.disk.ReadFile(filepath.Join(e.dir, "packed-refs"))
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
	if err := e.disk.Mkdir(e.dir, 0o755); err != nil {
		return fault.New(fault.OutputExists, "Name a new folder, or one that aergo git export has made.", "%s cannot be made: %w", e.given, err)
	}
	for _, sub := range []string{"objects", filepath.Join("objects", "pack"), "refs"} {
		if err := e.disk.Mkdir(filepath.Join(e.dir, sub), 0o755); err != nil {
			return e.writeError(err)
		}
	}
	if err := e.disk.WriteNew(filepath.Join(e.dir, "HEAD"), []byte("ref: refs/heads/main\n")); err != nil {
		return e.writeError(err)
	}
	config := "[core]\n\trepositoryformatversion = 0\n\tbare = true\n" + e.section
	return e.writeError(e.disk.WriteNew(filepath.Join(e.dir, "config"), []byte(config)))
}

// write adds what is missing. The refs of the commits come last, so that the next export repeats all of one that has failed.
func (e gitExporter) write(r *repo.Repository, key crypto.Signer, m gitbridge.Mirror) error {
	packs := filepath.Join(e.dir, "objects", "pack")
	oldPacks, err := e.disk.ReadDir(packs)
	if err != nil {
		return e.writeError(err)
	}
	if err := e.writeData(r, key, m); err != nil {
		return err
	}
	if err := e.writePack(packs, m); err != nil {
		return e.writeError(err)
	}
	if err := e.disk.WriteFile(filepath.Join(e.dir, "packed-refs"), m.Refs(), 0o644); err != nil || !m.Anew {
		return e.writeError(err)
	}

	looseObjects, err := e.disk.ReadDir(filepath.Dir(packs))
	if err != nil {
		return e.writeError(err)
	}
	if err := e.removeBut(filepath.Dir(packs), looseObjects, "pack"); err != nil {
		return e.writeError(err)
	}
	return e.writeError(e.removeBut(packs, oldPacks, m.Name()+".pack", m.Name()+".idx"))
}

func (e gitExporter) writeData(r *repo.Repository, key crypto.Signer, m gitbridge.Mirror) error {
	dir, err := filepath.Abs(e.absolutePath(e.given))
	if err != nil {
		return err
	}
	if e.forwarded != nil && !gitstore.IsRepository(dir) { // as in a sandbox of systemd
		e.warnOfHost("! aergo serve cannot open %s itself, so the export has only readable commits, and no %s.", e.given, gitstore.Ref)
		return nil
	}
	repository, err := gitstore.Open(dir, gitstore.Options{InPlace: true})
	if err != nil {
		return err
	}
	return e.mirrorData(mirrorTarget(repository, r, key), m)
}

func (e gitExporter) writePack(packs string, m gitbridge.Mirror) error {
	if m.IsEmpty() {
		return nil
	}
	pack, err := e.disk.Create(filepath.Join(packs, m.Name()+".pack"))
	if err != nil {
		return err
	}
	index, err := e.disk.Create(filepath.Join(packs, m.Name()+".idx"))
	if err != nil {
		return errors.Join(err, pack.Close())
	}
	_, err = m.Write(e.ctx, pack, index)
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
		if err := e.disk.RemoveAll(filepath.Join(dir, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}
