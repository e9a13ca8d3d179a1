package objectstore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// oldDir is the suffix of the folder that keeps the replaced files during a restore, until the new store is open.
const oldDir = ".old"

// lockOpening takes the lock that a process holds while it opens a store with a bucket. Pebble's own lock is inside the folder,
// which a restore replaces.
func lockOpening(fs vfs.FS, dir string) (io.Closer, error) {
	if err := fs.MkdirAll(fs.PathDir(dir), 0o700); err != nil {
		return nil, err
	}
	return fs.Lock(dir + ".lock")
}

// restore replaces the contents of a folder with the newest complete base.
func (r *remote) restore(fs vfs.FS, dir string) error {
	names, err := r.list(r.ctx, basePrefix, "")
	if err != nil {
		return err
	}
	err = fault.New(fault.NoLedger, "To keep a ledger there: aergo store attach "+r.Name, "there is no ledger in %s", r.Name)
	for _, name := range slices.Backward(names) {
		if err = r.download(name, fs, dir+".new"); err == nil || fault.Is(err, fault.NewerFormat) {
			break
		}
	}
	if newer, _ := r.list(r.ctx, basePrefix, ""); err != nil && len(newer) > 0 && !slices.Equal(newer, names) { // base was replaced
		return r.restore(fs, dir)
	}
	if err != nil {
		return errors.Join(err, fs.RemoveAll(dir+".new"))
	}
	err = fs.RemoveAll(dir + oldDir)
	if _, missing := fs.Stat(dir); err == nil && missing == nil {
		err = fs.Rename(dir, dir+oldDir)
	}
	if err != nil {
		return fault.MarkOS(err)
	}
	if err := fs.Rename(dir+".new", dir); err != nil {
		return fault.MarkOS(err)
	}
	return fault.MarkOS(syncDir(fs, fs.PathDir(dir)))
}

// readBase reads a base, and verifies that the machine which it names has signed it.
func (r *remote) readBase(ctx context.Context, name string) (b base, payload []byte, err error) {
	data, err := r.object(ctx, name)
	if err != nil {
		return b, nil, r.unread(err)
	}
	signature, payload, id, err := unseal(data, &b)
	if err == nil {
		err = r.Check(b.Host, signature, id)
	}
	if err == nil && (baseName(b.Entry) != name || b.Payload != sha256.Sum256(payload)) {
		err = errors.New("the base snapshot does not match its name")
	}
	for _, f := range b.Files {
		if err == nil && f.Object != "" {
			err = f.valid()
		}
	}
	if err != nil {
		return b, nil, r.damaged(name, err)
	}
	return b, payload, nil
}

// download writes the files of a base to a folder. They take at most half of the room; the others are cold.
func (r *remote) download(name string, fs vfs.FS, dir string) error {
	b, payload, err := r.readBase(r.ctx, name)
	if err != nil {
		return err
	}
	if err := errors.Join(fs.RemoveAll(dir), fs.MkdirAll(dir, 0o700)); err != nil {
		return fault.MarkOS(err)
	}
	var large []baseFile
	for _, f := range b.Files {
		if f.Name != fs.PathBase(f.Name) || isLog(f.Name) || f.Object == "" && f.Size > uint64(len(payload)) {
			return r.damaged(name, fmt.Errorf("a file has the name %q", f.Name))
		}
		if f.Object != "" {
			large = append(large, f)
			continue
		}
		if err := writeFile(fs, fs.PathJoin(dir, f.Name), payload[:f.Size]); err != nil {
			return fault.MarkOS(err)
		}
		payload = payload[f.Size:]
	}
	slices.SortFunc(large, coldest)
	var there map[string]bool
	var warm []baseFile
	var names []string
	left, room := bytesOf(large), r.cold.room(0)/2
	for _, f := range large {
		if left <= room || !isTable(f.Name) {
			warm, names = append(warm, f), append(names, f.Object)
			continue
		}
		if there == nil {
			if there, err = r.objects(r.ctx); err != nil {
				return err
			}
		}
		if !there[f.Object] {
			return r.damaged(name, fmt.Errorf("%s is missing", f.Object))
		}
		if err := writeStub(fs, fs.PathJoin(dir, f.Name), f); err != nil {
			return fault.MarkOS(err)
		}
		r.cold.some.Store(true)
		left -= int64(f.Size)
	}
	objects, stop := iter.Pull2(r.get(r.ctx, names, 4))
	defer stop()
	for _, f := range warm {
		data, err, _ := objects()
		if err != nil && !errors.Is(err, ErrNotFound) {
			return r.unread(err)
		}
		if err == nil {
			data, err = f.within(data)
		}
		if err != nil {
			return r.damaged(name, fmt.Errorf("%s: %w", f.Object, err))
		}
		if err := writeFile(fs, fs.PathJoin(dir, f.Name), data); err != nil {
			return fault.MarkOS(err)
		}
	}
	b.Files = nil
	signed, err := wire.Marshal(b)
	if err != nil {
		return err
	}
	return fault.MarkOS(errors.Join(writeFile(fs, fs.PathJoin(dir, restoredName), signed), syncDir(fs, dir)))
}

// restoredName is a file with the header of the base that a folder was restored from. It stays until admitBase has accepted the
// base, also if the process dies in between.
const restoredName = "RESTORED"

// admitBase checks a store that was just restored: the machine that signed the base must be the one that had the turn there, and
// must have had the right to it. Anybody who can write to the bucket can sign a base with some key.
func (r *remote) admitBase() (restored bool, err error) {
	path := r.cold.PathJoin(r.cold.dir, restoredName)
	data, err := readFile(r.cold.FS, path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fault.MarkOS(err)
	}
	var b base
	if err = wire.Unmarshal(data, &b); err == nil && (!bytes.Equal(b.Host, r.at.Host) || b.Entry != r.at.Entry) {
		err = errors.New("the machine that signed it did not hold the write lease")
	}
	if err == nil {
		err = r.Admit(r.db, r.at.Host, r.at.Grant)
	}
	if err != nil {
		return false, r.damaged("the newest base", err)
	}
	r.at.Base, r.at.Since = r.at.Entry, 0
	if err := r.notePlace(); err != nil {
		return false, fault.MarkOS(err)
	}
	if err := pebbleDB(r.db).LogData(nil, pebble.Sync); err != nil {
		return false, fault.MarkOS(err)
	}
	if err := r.cold.Remove(path); err != nil {
		return false, fault.MarkOS(err)
	}
	if err := syncDir(r.cold, r.cold.dir); err != nil {
		return false, fault.MarkOS(err)
	}
	return true, nil
}

// newerBase reports whether the bucket has a base after an entry. It reports false if the bucket does not answer.
func (r *remote) newerBase(ctx context.Context, entry uint64) bool {
	names, _ := r.list(ctx, basePrefix, baseName(entry))
	return len(names) > 0
}

// outdated reports whether this disk should start again from the newest base, which another machine has made. That is so if the
// objects of cold files are gone. It is also so if the disk of a follower is crowded, because its own files are in no base.
func (r *remote) outdated(ctx context.Context, at place) bool {
	cold, _ := r.cold.tables()
	crowded := !bytes.Equal(at.Host, r.Host) && r.cold.crowded()
	if n, err := r.behind(); len(cold) == 0 && !crowded || n > 0 || err != nil || !r.newerBase(ctx, at.Base) {
		return false
	}
	there, err := r.objects(ctx)
	return err == nil && (crowded || slices.ContainsFunc(cold, func(f baseFile) bool { return !there[f.Object] }))
}

func readFile(fs vfs.FS, path string) ([]byte, error) {
	f, err := fs.Open(path)
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(f)
	return data, errors.Join(err, f.Close())
}

func writeFile(fs vfs.FS, path string, data []byte) error {
	f, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Sync(), f.Close())
}

func syncDir(fs vfs.FS, dir string) error {
	d, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
