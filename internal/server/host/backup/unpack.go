package backup

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A Verifier verifies one ledger of a backup.
type Verifier func(*repo.Repository) error

// Check reads a backup, and verifies its ledgers one at a time in the empty folder scratch. It writes none of the keys and tokens there.
// It fails if the backup is damaged as a whole; otherwise check Ledger.Err in the report.
func Check(ctx context.Context, from io.Reader, scratch string, verify Verifier) (Report, error) {
	return (&unpacker{ctx: ctx, root: scratch, verify: verify, onlyChecks: true}).unpack(from)
}

// unpacker writes the content of a backup into a new folder.
type unpacker struct {
	ctx        context.Context
	root       string
	verify     Verifier
	onlyChecks bool // it skips files, and deletes each ledger after its verification

	records *recordReader
	report  Report
	seen    map[string]bool // the paths of the ledgers
}

func (u *unpacker) unpack(from io.Reader) (_ Report, err error) {
	u.records, err = newRecordReader(from)
	if err != nil {
		return Report{}, err
	}
	defer u.records.close()
	u.seen = map[string]bool{}

	if err := u.readStart(); err != nil {
		return Report{}, err
	}
	if err := u.unpackFiles(u.root, isHostFile); err != nil {
		return Report{}, err
	}
	for u.records.kind == kindLedger {
		if err := u.unpackLedger(); err != nil {
			return Report{}, err
		}
	}
	if u.records.kind != kindChecksum {
		return Report{}, u.records.unexpected()
	}
	return u.report, nil
}

// next reads a record. Each method below begins at its first record, and ends at the first one that is not its own.
func (u *unpacker) next() error {
	if err := u.ctx.Err(); err != nil {
		return err
	}
	return u.records.next()
}

func (u *unpacker) readStart() error {
	if err := u.next(); err != nil {
		return err
	}
	if u.records.kind != kindStart {
		return u.records.unexpected()
	}
	var s start
	if err := u.records.decode(&s); err != nil {
		return err
	}
	u.report.Created = s.Created
	return u.next()
}

// unpackFiles makes the files and folders below dir. A folder comes before what is in it.
func (u *unpacker) unpackFiles(dir string, isAllowed func(string) bool) error {
	folders := map[string]bool{filepath.Clean(dir): true}
	for u.records.kind == kindFolder || u.records.kind == kindFile {
		var p pathRecord
		if err := u.records.decode(&p); err != nil {
			return err
		}
		target := filepath.Join(dir, filepath.FromSlash(p.Path))
		if !isValidPath(p.Path) || !isAllowed(p.Path) || !folders[filepath.Dir(target)] {
			return damaged("it has the path %.200q, which a backup cannot have", p.Path)
		}

		var err error
		if u.records.kind == kindFolder {
			folders[target] = true
			err = u.makeFolder(target)
		} else {
			err = u.makeFile(target, p.Executable)
		}
		if errors.Is(err, fs.ErrExist) {
			return damaged("it has the path %.200q twice", p.Path)
		}
		if err != nil {
			return err
		}
	}
	return u.syncFolders(folders)
}

func (u *unpacker) syncFolders(folders map[string]bool) error {
	if u.onlyChecks {
		return nil
	}
	for folder := range folders {
		if err := atomicfile.SyncFolder(folder); err != nil {
			return fault.MarkOS(err)
		}
	}
	return nil
}

func (u *unpacker) makeFolder(dir string) error {
	if !u.onlyChecks {
		if err := os.Mkdir(dir, 0o700); err != nil {
			return fault.MarkOS(err)
		}
	}
	return u.next()
}

func (u *unpacker) makeFile(file string, isExecutable bool) error {
	if u.onlyChecks {
		return u.copyBytes(io.Discard)
	}
	mode := fs.FileMode(0o600)
	if isExecutable {
		mode = 0o700
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return fault.MarkOS(err)
	}
	defer f.Close()

	if err := u.copyBytes(f); err != nil {
		return err
	}
	return fault.MarkOS(f.Sync())
}

func (u *unpacker) copyBytes(to io.Writer) error {
	for {
		if err := u.next(); err != nil || u.records.kind != kindBytes {
			return err
		}
		if _, err := to.Write(u.records.content); err != nil {
			return fault.MarkOS(err)
		}
	}
}

// unpackLedger restores and verifies a ledger. What is wrong with that ledger alone goes into the report.
func (u *unpacker) unpackLedger() error {
	s, err := u.readLedgerStart()
	if err != nil {
		return err
	}
	dir := filepath.Join(u.root, filepath.FromSlash(s.Path))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fault.MarkOS(err)
	}
	if err := u.unpackFiles(dir, isLedgerFile); err != nil {
		return err
	}

	l := s.ledger()
	end, err := u.unpackSnapshot(dir, &l)
	if err != nil {
		return err
	}
	isValid := l.Err == nil
	if isValid {
		l.Store, l.Err = end.Store, end.problem()
	}

	switch {
	case u.onlyChecks || end.Error != "":
		err = os.RemoveAll(dir)
	case !isValid:
		l.Aside, err = u.setAside(s.Path)
	default:
		err = atomicfile.SyncFolder(filepath.Dir(dir))
	}
	if err != nil {
		return fault.MarkOS(err)
	}
	u.report.Ledgers = append(u.report.Ledgers, l)
	return u.next()
}

func (u *unpacker) readLedgerStart() (s ledgerStart, err error) {
	if err := u.records.decode(&s); err != nil {
		return s, err
	}
	if !isLedgerPath(s.Path) || u.seen[s.Path] {
		return s, damaged("it cannot have a ledger at %.200q", s.Path)
	}
	u.seen[s.Path] = true
	return s, u.next()
}

// errDiscarded ends the loading of a snapshot that Write could not finish.
var errDiscarded = errors.New("the snapshot is incomplete")

// unpackSnapshot makes the repository in dir and verifies it. It sets the ID of l, and its Err if the ledger is not valid. It stops at
// the end of the ledger.
func (u *unpacker) unpackSnapshot(dir string, l *Ledger) (end ledgerEnd, err error) {
	var unread error
	r, verdict := repo.RestoreSnapshot(dir, func(to repo.SnapshotWriter) error {
		end, unread = u.copySnapshot(to)
		if unread == nil && end.Error != "" {
			return errDiscarded
		}
		return unread
	})
	if unread != nil {
		return end, unread
	}
	if errors.Is(verdict, errDiscarded) {
		return end, nil
	}
	if u.records.kind != kindLedgerEnd { // the database could not be made
		return end, verdict
	}

	if verdict == nil {
		l.ID = r.Ledger().ID()
		verdict = u.verify(r)
		if err := r.Close(); err != nil {
			return end, err
		}
	}
	if isOwnFailure(verdict) {
		return end, verdict
	}
	l.Err = verdict
	return end, nil
}

// isOwnFailure reports whether an error says something about this machine, and not about the backup. Damage in a database that was
// written a moment ago has come with the backup.
func isOwnFailure(err error) bool {
	shown := fault.Shown(err)
	isDamage := shown != nil && shown.ID == fault.Damaged
	return !isDamage && (fault.IsLocalFailure(err) || fault.Local(err))
}

func (u *unpacker) copySnapshot(to repo.SnapshotWriter) (end ledgerEnd, err error) {
	for u.records.kind != kindLedgerEnd {
		if err := u.copyRecord(to); err != nil {
			return end, err
		}
		if err := u.next(); err != nil {
			return end, err
		}
	}
	err = u.records.decode(&end)
	return end, err
}

func (u *unpacker) copyRecord(to repo.SnapshotWriter) (err error) {
	switch content := u.records.content; {
	case u.records.kind == kindEntry:
		var e objectstore.Entry
		e, err = u.records.entry()
		if err != nil {
			return err
		}
		err = to.WriteEntry(e)
	case u.records.kind == kindPart && len(content) > 0:
		err = to.WritePart(objectstore.Kind(content[0]), content[1:])
	default:
		return u.records.unexpected()
	}
	if err != nil && !fault.IsLocalFailure(err) {
		return damaged("%v", err)
	}
	return err
}

// setAside moves a ledger to where the host does not serve it, and returns that path below the host's folder.
func (u *unpacker) setAside(name string) (string, error) {
	all := filepath.Join(u.root, metaFolder, "aside")
	if err := os.MkdirAll(all, 0o700); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(all, strings.ReplaceAll(name, "/", "+")+"+")
	if err != nil {
		return "", err
	}
	aside := filepath.Join(dir, "ledger")
	if err := os.Rename(filepath.Join(u.root, filepath.FromSlash(name)), aside); err != nil {
		return "", err
	}
	return filepath.Rel(u.root, aside)
}
