package objectstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// base is the header of a snapshot: all files of the store as they were after an entry. A machine that lacks the earlier entries
// starts from it. Small files are concatenated in the payload. Each large file is a separate object, which later bases
// reuse.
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
	Hash   Hash   `cbor:"4,keyasint"`           // see hashPieces
}

const (
	basePrefix = "base/"
	filePrefix = "file/"

	inBase    = 256 << 10
	keptBases = 2 // the newest ones; one may be damaged
)

// mayBase makes a base in the background if many entries were written since the last base, or if files have to leave the disk.
// It also repeats a base, or the sweep after it, that has failed.
func (r *remote) mayBase() {
	if !r.basing.TryLock() {
		return
	}
	first := r.at.Base == 0 && len(r.at.Turns) == 1 && !r.New // the process that began the log ended before it made a base
	crowded := r.at.Base > 0 && r.cold.grown.Swap(false) && r.cold.crowded()
	due := first || crowded || r.at.Entry-r.at.Base >= entriesForBase || r.at.Since >= bytesForBase || r.failures.writes.Failing(baseTask)
	if !due && !r.failures.writes.Failing(sweepTask) {
		r.basing.Unlock()
		return
	}
	if r.ctx.Err() != nil { // the store is being closed
		r.basing.Unlock()
		return
	}
	at := r.at
	r.beside.Go(func() {
		defer r.basing.Unlock()
		if due || !r.sweepAgain(at) {
			_ = r.makeBase(r.ctx, keptBases, false) // it records the result
		}
	})
}

// sweepAgain repeats the sweep after the base of a place. It returns false if the bucket has a later base, which that sweep would
// delete. The caller holds basing.
func (r *remote) sweepAgain(at place) bool {
	bases, err := r.list(r.ctx, basePrefix, "")
	if err == nil {
		if len(bases) == 0 || bases[len(bases)-1] != baseName(at.Base) {
			return false
		}
		err = r.sweep(r.ctx, baseName(at.Base), keptBases, at.Turns)
	}
	r.noteWrite(sweepTask, err)
	return true
}

// Rebase makes a base now, and sends all its files anew. All other objects of the log are deleted, with every older version.
func (db *DB) Rebase(ctx context.Context) (err error) {
	defer guard(&err)
	if err := db.Writable(); err != nil || db.remote == nil {
		return err
	}
	db.remote.basing.Lock()
	defer db.remote.basing.Unlock()
	return db.remote.makeBase(ctx, 1, true)
}

// Trim drops files from this disk until the rest is within Remote.Cache. The machine that has the turn makes a base first. Any
// other machine can drop only files that the newest base has.
func (db *DB) Trim(ctx context.Context) (err error) {
	defer guard(&err)
	r := db.remote
	if r == nil {
		return db.Writable()
	}
	r.basing.Lock()
	defer r.basing.Unlock()
	if r.writable() == nil {
		return r.makeBase(ctx, keptBases, false)
	}
	_, stored, err := r.newestBase(ctx)
	if err != nil {
		return err
	}
	return r.shed(stored)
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
	r.basing.Lock()
	defer r.basing.Unlock()
	return r.makeBase(ctx, 1, false)
}

// makeBase writes a base, drops files from the disk, and deletes the objects that the base replaces. keep is how many bases
// stay. With anew, the base uses no object that is there already. The caller holds basing.
func (r *remote) makeBase(ctx context.Context, keep int, anew bool) error {
	at, err := r.writeBase(ctx, anew)
	if r.noteWrite(baseTask, err); err != nil {
		return err
	}
	err = r.sweep(ctx, baseName(at.Base), keep, at.Turns)
	r.noteWrite(sweepTask, err)
	return err
}

// writeBase is makeBase without the sweep. It returns the place after the new base.
func (r *remote) writeBase(ctx context.Context, anew bool) (place, error) {
	newest, stored, err := r.newestBase(ctx)
	if err != nil {
		return place{}, err
	}
	if anew {
		clear(stored)
	}
	at, err := r.sendBase(ctx, newest, stored)
	if errors.Is(err, errTaken) { // the base of a killed process has arrived late
		return r.writeBase(ctx, anew)
	}
	if err != nil {
		return at, err
	}
	r.sending.Lock()
	r.at.Base, r.at.Since = at.Entry, r.at.Since-at.Since
	err = r.notePlace()
	at = r.at
	r.sending.Unlock()
	if err == nil {
		err = r.shed(stored) // before the sweep, which deletes the old objects of files that were sent anew
	}
	return at, err
}

// notePlace stores the place after a change that no entry has made. The caller holds sending.
func (r *remote) notePlace() error {
	at := r.at
	opaque.Store(&r.shown, &at)
	data, err := wire.Marshal(at)
	if err != nil {
		return err
	}
	r.db.noted.Store(true)
	return pebbleDB(r.db).Set([]byte{spacePlace}, data, pebble.NoSync)
}

// newestBase returns the name of the newest base up to this machine's last entry, and its files that have an object, by their
// hashes. A new base may use only these objects again. A machine that had the turn before may still be deleting any other one.
func (r *remote) newestBase(ctx context.Context) (name string, stored map[Hash]baseFile, err error) {
	stored = map[Hash]baseFile{}
	names, err := r.list(ctx, basePrefix, "")
	last := baseName(opaque.Load(&r.shown).Entry)
	if names = slices.DeleteFunc(names, func(name string) bool { return name > last }); err != nil || len(names) == 0 {
		return "", stored, err
	}
	name = names[len(names)-1]
	b, _, err := r.readBase(ctx, name)
	if fault.Is(err, fault.StoreDamaged) {
		return name, stored, nil
	}
	if err != nil {
		return "", nil, err
	}
	there, err := r.objects(ctx)
	for _, f := range b.Files {
		if there[f.Object] {
			stored[f.Hash] = f
		}
	}
	return name, stored, err
}

// objects returns the names of the objects that have files.
func (r *remote) objects(ctx context.Context) (map[string]bool, error) {
	names, err := r.list(ctx, filePrefix, "")
	there := slicesx.Set(names)
	return there, err
}

// sendBase sends the large files that stored lacks and adds them there. Then it sends the base, which comes after the base newest.
func (r *remote) sendBase(ctx context.Context, newest string, stored map[Hash]baseFile) (at place, err error) {
	fs, dir := r.cold.FS, r.cold.dir+".base"
	defer func() { _ = fs.RemoveAll(dir) }() // the next base removes it
	if at, err = r.checkpoint(ctx, dir, newest); err != nil {
		return at, err
	}
	names, err := fs.List(dir)
	if err != nil {
		return at, fault.MarkOS(err)
	}
	slices.Sort(names)
	b := base{Version: 1, Entry: at.Entry, Host: r.Host}
	hashes := map[string]Hash{}
	var payload []byte
	for _, name := range slices.DeleteFunc(names, isLog) { // the checkpoint has everything in tables
		path := fs.PathJoin(dir, name)
		stub, err := r.cold.stub(path)
		if err != nil {
			return at, damage(Hash{}, err)
		}
		f, known := stored[r.hashes[name]]
		if stub != nil {
			f, known = stored[stub.Hash]
		}
		if !known {
			var data []byte
			if stub != nil {
				data, err = r.cold.whole(ctx, *stub)
			} else {
				data, err = readFile(fs, path)
			}
			if err != nil {
				return at, fault.MarkOS(err)
			}
			if f, err = r.sendFile(ctx, data, stored); err != nil {
				return at, err
			}
			if f.Object == "" {
				payload = append(payload, data...)
			}
		}
		if f.Name = name; isTable(name) {
			hashes[name] = f.Hash
		}
		b.Files = append(b.Files, f)
	}
	r.hashes, b.Payload = hashes, sha256.Sum256(payload)
	data, _, err := r.seal(b, payload)
	if err != nil {
		return at, err
	}
	return at, r.insist(ctx, baseName(at.Entry), data)
}

// sendFile describes a file, and gives it an object if it is large. The name of the object is random, so no deletion that is
// still on its way can hit it.
func (r *remote) sendFile(ctx context.Context, data []byte, stored map[Hash]baseFile) (baseFile, error) {
	list, sum := hashPieces(data)
	f, known := stored[sum]
	if known {
		return f, nil
	}
	if f = (baseFile{Size: uint64(len(data)), Hash: sum}); len(data) < inBase {
		return f, nil
	}
	var name [16]byte
	_, _ = rand.Read(name[:]) // it never fails
	f.Object = fmt.Sprintf("%s%x", filePrefix, name)
	if err := r.insist(ctx, f.Object, append(data, list...)); errors.Is(err, errTaken) {
		return f, r.damaged(f.Object, errOtherBytes)
	} else if err != nil {
		return f, err
	}
	stored[sum] = f
	return f, nil
}

// shed lets each stub name the object that stored has for it. If the disk is crowded, it also drops files that stored has, until
// a quarter of the room is free. The caller holds basing.
func (r *remote) shed(stored map[Hash]baseFile) error {
	c := r.cold
	c.grown.Store(false)
	cold, warm := c.tables()
	for _, f := range cold {
		if now, ok := stored[f.Hash]; ok && now.Object != f.Object {
			if err := c.drop(f.Name, now); err != nil {
				return err
			}
		}
	}
	here := bytesOf(warm)
	room := c.room(here)
	if here <= room {
		return nil
	}
	for _, f := range warm {
		if here <= room-room/4 {
			break
		}
		sum, known := r.hashes[f.Name]
		if !known && r.writable() != nil {
			data, _ := readFile(c.FS, c.PathJoin(c.dir, f.Name)) // a file that cannot be read stays
			_, sum = hashPieces(data)
		}
		if object, ok := stored[sum]; ok {
			if err := c.drop(f.Name, object); err != nil {
				return err
			}
			here -= int64(f.Size)
		}
	}
	return nil
}

func baseName(entry uint64) string { return fmt.Sprintf("%s%016x", basePrefix, entry) }

// checkpoint links the files of the store as they are after the last entry. If the base newest is of that entry, checkpoint
// writes an empty entry first.
func (r *remote) checkpoint(ctx context.Context, dir, newest string) (at place, err error) {
	db := r.db
	db.commit.Lock()
	defer db.commit.Unlock()
	r.sending.Lock()
	defer r.sending.Unlock()
	if r.Behind { // otherwise the base would contain batches that are not in the log yet
		err = r.drain(ctx)
	}
	if err := cmp.Or(err, r.writable(), db.healthy()); err != nil {
		return at, err
	}
	if err := db.witness.fs.RemoveAll(dir); err != nil {
		return at, err
	}
	if baseName(r.at.Entry) == newest {
		if err := r.put(entry{}, nil); err != nil && !errors.Is(err, errLate) {
			return at, err
		}
	}
	flushed, err := pebbleDB(db).AsyncFlush()
	if err == nil {
		select {
		case <-flushed:
			err = db.healthy()
		case <-time.After(time.Minute):
			err = errors.New("the disk is too slow")
		}
	}
	if err == nil {
		err = pebbleDB(db).Checkpoint(dir)
	}
	return r.at, damage(Hash{}, err)
}

// sweep deletes old bases, the entries before the remaining bases, and files that no remaining base uses. An entry that began a
// turn is kept: it blocks the machine that had the previous turn, however late that machine writes again.
// own is the base that this machine has just made.
func (r *remote) sweep(ctx context.Context, own string, keep int, turns []uint64) error {
	bases, err := r.list(ctx, basePrefix, "")
	if err != nil {
		return err
	}
	// A later base is that of a machine that has taken the turn, which the check below finds. Or it has no entry, and is forged.
	end := slices.Index(bases, own) + 1
	if end == 0 {
		return r.other()
	}
	gone := slices.Concat(bases[:max(0, end-keep)], bases[end:])
	bases = bases[max(0, end-keep):end]
	used := map[string]bool{}
	for data, err := range r.get(ctx, bases, 1) {
		var b base
		if err == nil {
			_, _, _, err = unseal(data, &b)
		} else if !errors.Is(err, ErrNotFound) {
			return r.unread(err)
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
	if err := r.bucket().Delete(ctx, gone...); err != nil {
		return r.unusable("did not delete old objects", err)
	}
	return nil
}
