package objectstore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"iter"

	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/wire"
)

// base is the header of a snapshot: all files of the store as they were after an entry. A machine that lacks the earlier entries
// starts from it. Small files are concatenated in the payload. Each large file is a separate object, which later bases of the
// same machine reuse.
type base struct {
	Version uint64     `cbor:"1,keyasint"`
	Entry   uint64     `cbor:"2,keyasint"`
	Payload Hash       `cbor:"3,keyasint"`
	Host    []byte     `cbor:"4,keyasint"`
	Files   []baseFile `cbor:"5,keyasint"`
}

type baseFile struct {
	Name   string `cbor:"1,keyasint"`
	Size   uint64 `cbor:"2,keyasint"`
	Object string `cbor:"3,keyasint,omitempty"` // empty: it is in the payload
	Hash   Hash   `cbor:"4,keyasint"`
}

const (
	basePrefix = "base/"
	filePrefix = "file/"

	inBase    = 256 << 10
	keptBases = 2 // the newest ones; one may be damaged
)

// mayBase makes a base in the background if many entries were written since the last base.
func (r *remote) mayBase() {
	first := r.at.Base == 0 && len(r.at.Turns) == 1 && !r.New // the process that began the log ended before it made a base
	if !first && r.at.Entry-r.at.Base < entriesForBase && r.at.Since < bytesForBase || !r.basing.TryLock() {
		return
	}
	if r.ctx.Err() != nil { // the store is being closed
		r.basing.Unlock()
		return
	}
	r.beside.Go(func() {
		defer r.basing.Unlock()
		_ = r.makeBase(r.ctx, keptBases) // the next entry tries again
	})
}

// Rebase makes a base now. All objects of the bucket that it does not need are deleted, with every older version.
func (db *DB) Rebase(ctx context.Context) (err error) {
	defer guard(&err)
	if err := db.Writable(); err != nil || db.remote == nil {
		return err
	}
	db.remote.basing.Lock()
	defer db.remote.basing.Unlock()
	return db.remote.makeBase(ctx, 1)
}

// compacted is called after compaction has removed deleted bytes from the local files. It tells other machines to compact too,
// and makes a new base, so that no object in the bucket has the deleted bytes.
func (r *remote) compacted(ctx context.Context) error {
	r.db.commit.Lock()
	r.sending.Lock()
	err := error(nil)
	if r.Behind {
		err = r.drain(ctx)
	}
	if err == nil {
		err = r.put(entry{Compact: true}, nil)
	}
	r.sending.Unlock()
	r.db.commit.Unlock()
	if err != nil {
		return err
	}
	return r.db.Rebase(ctx)
}

// makeBase writes a base, and deletes the objects that it replaces. The caller holds basing.
func (r *remote) makeBase(ctx context.Context, keep int) error {
	fs, dir := r.db.witness.fs, r.db.witness.dir+".base"
	defer func() { _ = fs.RemoveAll(dir) }() // the next base removes it
	at, err := r.checkpoint(ctx, dir)
	if err != nil {
		return err
	}
	names, err := fs.List(dir)
	if err != nil {
		return fault.Here(err)
	}
	slices.Sort(names)
	b := base{Version: 1, Entry: at.Entry, Host: r.Host}
	owner := Hash(sha256.Sum256(r.Host))
	prefix := filePrefix + owner.String()[:16] + "/"
	stored := map[string]bool{}
	if keep == 1 { // reuse no stored file
		r.files = nil
	} else {
		objects, err := r.list(ctx, prefix, "")
		if err != nil {
			return err
		}
		for _, name := range objects {
			stored[name] = true
		}
	}
	files := map[string]baseFile{}
	var payload []byte
	for _, name := range names {
		if isLog(name) { // the checkpoint has everything in tables
			continue
		}
		if f, known := r.files[name]; known {
			files[name], b.Files = f, append(b.Files, f)
			continue
		}
		data, err := readFile(fs, fs.PathJoin(dir, name))
		if err != nil {
			return fault.Here(err)
		}
		f := baseFile{Name: name, Size: uint64(len(data)), Hash: sha256.Sum256(data)}
		if len(data) < inBase {
			payload = append(payload, data...)
		} else {
			f.Object = prefix + f.Hash.String()
			err := error(nil)
			if !stored[f.Object] {
				err = r.insist(ctx, f.Object, data)
			}
			if errors.Is(err, errTaken) { // it is damaged
				err = cmp.Or(r.Bucket.Delete(ctx, f.Object), r.insist(ctx, f.Object, data))
			}
			if err != nil {
				return err
			}
			if isBlob(name) || strings.HasSuffix(name, ".sst") {
				files[name] = f
			}
		}
		b.Files = append(b.Files, f)
	}
	b.Payload = sha256.Sum256(payload)
	data, _, err := r.seal(b, payload)
	if err != nil {
		return err
	}
	if err := r.insist(ctx, baseName(at.Entry), data); err != nil && !errors.Is(err, errTaken) { // an existing base will do
		return err
	}
	r.files = files
	r.sending.Lock()
	r.at.Base, r.at.Since = at.Entry, r.at.Since-at.Since
	place, err := wire.Marshal(r.at)
	if err == nil {
		err = r.db.p.Set([]byte{spacePlace}, place, pebble.NoSync)
	}
	turns := r.at.Turns
	r.sending.Unlock()
	if err != nil {
		return err
	}
	return r.sweep(ctx, keep, turns)
}

func baseName(entry uint64) string { return fmt.Sprintf("%s%016x", basePrefix, entry) }

// checkpoint links the files of the store as they are after the last entry.
func (r *remote) checkpoint(ctx context.Context, dir string) (at place, err error) {
	db := r.db
	db.commit.Lock()
	defer db.commit.Unlock()
	r.sending.Lock()
	defer r.sending.Unlock()
	if r.Behind { // otherwise the base would contain batches that are not in the log yet
		err = r.drain(ctx)
	}
	if err := cmp.Or(err, r.writable(), db.healthy(), db.witness.fs.RemoveAll(dir)); err != nil {
		return at, err
	}
	flushed, err := db.p.AsyncFlush()
	if err == nil {
		select {
		case <-flushed:
			err = db.healthy()
		case <-time.After(time.Minute):
			err = errors.New("the disk is too slow")
		}
	}
	if err == nil {
		err = db.p.Checkpoint(dir)
	}
	return r.at, damage(Hash{}, err)
}

// sweep deletes old bases, the entries before the remaining bases, and files that no remaining base uses. An entry that began a
// turn is kept: it blocks the machine that had the previous turn, however late that machine writes again.
func (r *remote) sweep(ctx context.Context, keep int, turns []uint64) error {
	bases, err := r.list(ctx, basePrefix, "")
	if err != nil {
		return err
	}
	if len(bases) == 0 {
		return nil
	}
	gone := bases[:max(0, len(bases)-keep)]
	bases = bases[len(gone):]
	used := map[string]bool{}
	for data, err := range r.get(ctx, bases, 1) {
		var b base
		if err == nil {
			_, _, _, err = unseal(data, &b)
		}
		if err != nil {
			return r.damaged("a base", err) // nothing is deleted while it is unknown what the base needs
		}
		for _, f := range b.Files {
			used[f.Object] = true
		}
	}
	files, err := r.list(ctx, filePrefix, "")
	if err != nil {
		return err
	}
	entries, err := r.list(ctx, "log/", "")
	if err != nil {
		return err
	}
	// A machine that has taken the turn meanwhile needs its first entry, and files that are in no base yet. If it takes the turn
	// after this check, none of its objects are in these lists.
	r.sending.Lock()
	newest := entryName(r.at.Entry)
	r.sending.Unlock()
	if len(entries) > 0 && entries[len(entries)-1] > newest {
		return r.other()
	}
	first := "log/" + strings.TrimPrefix(bases[0], basePrefix)
	for _, name := range entries {
		n, err := strconv.ParseUint(strings.TrimPrefix(name, "log/"), 16, 64)
		if name < first && err == nil && !slices.Contains(turns, n) {
			gone = append(gone, name)
		}
	}
	gone = append(gone, slices.DeleteFunc(files, func(name string) bool { return used[name] })...)
	if len(gone) == 0 {
		return nil
	}
	if err := r.Bucket.Delete(ctx, gone...); err != nil {
		return r.silent(err)
	}
	return nil
}

// oldDir is the suffix of the folder that keeps the replaced files during a restore, until the new store is open.
const oldDir = ".old"

// restore replaces the contents of a folder with the newest complete base.
func (r *remote) restore(fs vfs.FS, dir string) error {
	names, err := r.list(r.ctx, basePrefix, "")
	if err != nil {
		return err
	}
	err = fault.New("AG0204", "To keep a ledger there: aergo store attach "+r.Name, "there is no ledger in %s", r.Name)
	for _, name := range slices.Backward(names) {
		if err = r.download(name, fs, dir+".new"); err == nil {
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
	return fault.Here(errors.Join(err, fs.Rename(dir+".new", dir), syncDir(fs, fs.PathDir(dir))))
}

// download writes the files of a base to a folder.
func (r *remote) download(name string, fs vfs.FS, dir string) error {
	data, err := r.object(r.ctx, name)
	if err != nil {
		return r.silent(err)
	}
	var b base
	signature, payload, id, err := unseal(data, &b)
	if err == nil {
		err = r.Check(b.Host, signature, id)
	}
	if err == nil && (baseName(b.Entry) != name || b.Payload != sha256.Sum256(payload)) {
		err = errors.New("it is another base than its name says")
	}
	if err != nil {
		return r.damaged(name, err)
	}
	if err := errors.Join(fs.RemoveAll(dir), fs.MkdirAll(dir, 0o700)); err != nil {
		return fault.Here(err)
	}
	var large []string
	for _, f := range b.Files {
		if f.Object != "" {
			large = append(large, f.Object)
		}
	}
	objects, stop := iter.Pull2(r.get(r.ctx, large, 4))
	defer stop()
	for _, f := range b.Files {
		if f.Name != fs.PathBase(f.Name) || isLog(f.Name) || f.Object == "" && f.Size > uint64(len(payload)) {
			return r.damaged(name, fmt.Errorf("a file has the name %q", f.Name))
		}
		var data []byte
		if f.Object == "" {
			data, payload = payload[:f.Size], payload[f.Size:]
		} else if data, err, _ = objects(); errors.Is(err, ErrNotFound) {
			return r.damaged(name, fmt.Errorf("%s: %w", f.Object, err))
		} else if err != nil {
			return r.silent(err)
		}
		if sha256.Sum256(data) != f.Hash {
			return r.damaged(name, fmt.Errorf("the file %s has other bytes", f.Name))
		}
		if err := writeFile(fs, fs.PathJoin(dir, f.Name), data); err != nil {
			return fault.Here(err)
		}
	}
	return fault.Here(syncDir(fs, dir))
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
