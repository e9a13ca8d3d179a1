package repo

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// sharedFiles implements sync.Files.
type sharedFiles struct {
	*Repository
	w       *files.Writer       // nil: he can only read
	account objectstore.Account // who reads or writes
	heads   []sync.Head         // of the branches that he can read
	blocks  map[objectstore.Hash]bool
	rows    map[objectstore.Hash]bool // files in the states of a shallow copy; nil: not read yet
	calls   map[objectstore.Hash]bool // files in requests that wait for him; nil: not read yet
	file    objectstore.Hash          // the last one that was read
	chunks  map[objectstore.Hash]bool // of file
	lists   int                       // how many chunks the lists had that were read
	sent    []objectstore.Hash        // parts that are not noted yet
	size    int                       // of these
}

// Files implements sync.Repository.
func (s served) Files(key []byte, writes bool) (sync.Files, error) {
	what, err := s.Readable(key)
	if err != nil {
		return nil, err
	}
	f := &sharedFiles{Repository: s.Repository, heads: what.Heads, blocks: map[objectstore.Hash]bool{}}
	if f.account, err = s.member(key); fault.Of(err) != nil && !writes {
		err = nil // a reader of a public ledger
	}
	if writes {
		f.w = s.files.NewWriter()
	}
	return f, err
}

// may tells whether he can read a branch that names the file.
func (f *sharedFiles) may(file objectstore.Hash) (bool, error) {
	blocks, err := f.ledger.FileBlocks(file)
	if err != nil {
		return false, err
	}
	for _, id := range blocks {
		reads, known := f.blocks[id]
		for i := 0; i < len(f.heads) && !reads && !known; i++ {
			if reads, err = ledger.Before(f.ledger.History(), id, f.heads[i].Block); err != nil {
				return false, err
			}
		}
		if f.blocks[id] = reads; reads {
			return true, nil
		}
	}
	if f.rows == nil {
		f.rows = map[objectstore.Hash]bool{}
		reads := func(b branch.Block) bool {
			return slices.ContainsFunc(f.heads, func(h sync.Head) bool { return h.Block == b.ID })
		}
		if err := f.stateFiles(reads, func(name objectstore.Hash) { f.rows[name] = true }); err != nil {
			return false, err
		}
	}
	if f.calls == nil && f.account != "" { // he runs the calls that wait here for him
		f.calls = map[objectstore.Hash]bool{}
		list, err := request.For(f.ledger, f.account)
		if err != nil {
			return false, err
		}
		for _, st := range list {
			for _, is := range filesOf(st.Request) {
				f.calls[is.Name] = true
			}
		}
	}
	return f.rows[file] || f.calls[file], nil
}

// Names tells whether a block that the reader of this view may read names a file.
func (r *Repository) Names(file objectstore.Hash) (bool, error) {
	f, err := r.filesFor(r.ledger, "")
	if err != nil {
		return false, err
	}
	return f.may(file)
}

// filesFor returns the files that the reader of a ledger may read.
func (r *Repository) filesFor(sees *ledger.Ledger, account objectstore.Account) (*sharedFiles, error) {
	f := &sharedFiles{Repository: r, account: account, blocks: map[objectstore.Hash]bool{}}
	branches, err := sees.Branches()
	for _, b := range branches {
		f.heads = append(f.heads, sync.Head{Block: b.Head})
	}
	return f, err
}

// has tells whether a chunk belongs to a file that he can read.
func (f *sharedFiles) has(file, chunk objectstore.Hash) (bool, error) {
	if file != f.file {
		f.file, f.chunks = file, nil
		if may, err := f.may(file); err != nil || !may {
			return false, err
		}
		f.chunks = map[objectstore.Hash]bool{file: true}
		parts, err := f.files.Parts(file)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return false, err
		}
		for _, id := range parts {
			f.chunks[id] = true
		}
		if f.lists += len(parts); f.lists > mostListed {
			return false, fault.New("AG0804", "Ask for fewer files at a time.", "these files have too many chunks")
		}
	}
	return f.chunks[chunk], nil
}

// Read implements sync.Files.
func (f *sharedFiles) Read(file, chunk objectstore.Hash) (objectstore.Kind, []byte, error) {
	if has, err := f.has(file, chunk); err != nil || !has {
		return 0, nil, errors.Join(err, objectstore.ErrNotFound)
	}
	if erased, err := f.erasedFile(file); err != nil || erased {
		return 0, nil, errors.Join(err, objectstore.ErrNotFound)
	}
	kind, data, err := f.files.Get(chunk)
	if why := fault.Shown(err); err != nil && why != nil && why.ID == fault.Damaged {
		err = objectstore.ErrNotFound
	}
	return kind, data, err
}

// sentKey begins the index keys of parts that somebody has sent: his account and the id of the part follow. If his upload is cut off, he
// goes on there. He learns nothing about the files of others.
const sentKey = "sent-part/"

func (f *sharedFiles) sentKey(id objectstore.Hash) []byte {
	return slices.Concat([]byte(sentKey), []byte(f.account), id[:])
}

// Lacks implements sync.Files.
func (f *sharedFiles) Lacks(list []sync.Parts) (lacks []sync.Parts, err error) {
	if len(list) == 0 {
		return f.wants()
	}
	for _, p := range list {
		var missing []objectstore.Hash
		for _, id := range p.Chunks {
			known, err := f.has(p.File, id)
			if err == nil && !known {
				_, err = f.ledger.Store().Index(f.sentKey(id))
				known = err == nil
			}
			if err == nil && known {
				known, err = f.files.Has(id)
			}
			if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
				return nil, err
			}
			if !known {
				missing = append(missing, id)
			}
		}
		if len(missing) > 0 {
			lacks = append(lacks, sync.Parts{File: p.File, Chunks: missing})
		}
	}
	return lacks, nil
}

// wants returns the files of his branches of which parts are missing here.
func (f *sharedFiles) wants() (lacks []sync.Parts, err error) {
	names, err := f.ledger.WantedFiles()
	n := 0
	for _, name := range names {
		if may, err := f.may(name); err != nil {
			return nil, err
		} else if !may {
			continue
		}
		missing, err := f.files.Lacks(name)
		if err != nil {
			return nil, err
		}
		if n += len(missing); n > sync.MostParts {
			break // he asks again
		}
		if len(missing) > 0 {
			lacks = append(lacks, sync.Parts{File: name, Chunks: missing})
		}
	}
	return lacks, err
}

// sentBytes is how many bytes of an upload are made durable together. Each part counts as leastSent bytes or more, so that
// the notes about small ones stay few.
const (
	sentBytes = 64 << 20
	leastSent = 1 << 10
)

// Write implements sync.Files.
func (f *sharedFiles) Write(kind objectstore.Kind, data []byte) error {
	id, err := files.ID(kind, data)
	if err != nil {
		return fault.New("AG0805", "Try again.", "a part of a file is not valid: %w", err)
	}
	if err := f.w.Put(id, kind, data); err != nil {
		return err
	}
	f.sent = append(f.sent, id)
	if f.size += max(len(data), leastSent); f.size < sentBytes {
		return nil
	}
	return f.Flush()
}

// Flush implements sync.Files.
func (f *sharedFiles) Flush() error {
	if err := f.w.Flush(); err != nil {
		return err
	}
	batch := f.ledger.Store().NewBatch()
	defer batch.Close()
	for _, id := range f.sent {
		if err := batch.SetIndex(f.sentKey(id), []byte{}); err != nil {
			return err
		}
	}
	f.sent, f.size = nil, 0
	names, err := f.ledger.WantedFiles()
	for _, name := range names {
		missing, e := f.files.Lacks(name)
		if err = errors.Join(err, e); err == nil && len(missing) == 0 {
			err = ledger.GotFile(batch, name)
		}
	}
	return errors.Join(err, batch.Commit())
}

// forgetSent removes the notes about parts that somebody has sent.
func (r *Repository) forgetSent() error {
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	if err := r.ledger.Store().ScanIndex([]byte(sentKey), func(key, _ []byte) error { return batch.SetIndex(bytes.Clone(key), nil) }); err != nil {
		return err
	}
	return batch.Commit()
}

// filesOf returns the files that a request names.
func filesOf(q request.Request) []sqlcontract.File {
	if q.Kind != request.Transaction {
		return nil
	}
	list, err := sqlcontract.Transaction{Data: q.Data, Blind: q.Blind, Arguments: q.Arguments}.Files()
	if err != nil { // whoever runs it says what is wrong
		return nil
	}
	return list
}

// lacksFile returns an error if a request names a file whose bytes are not here, unless a block has the request already. It says the
// same of bytes that the sender has neither sent nor may read: otherwise their hash would be enough to get them.
func (j *judge) lacksFile(q request.Request) error {
	named := filesOf(q)
	if len(named) == 0 {
		return nil
	}
	here := true
	for _, f := range named {
		missing, err := j.files.Lacks(f.Name)
		if err != nil {
			return err
		}
		here = here && len(missing) == 0
	}
	if on, err := j.ledger.Appearances(q.ID()); err != nil || len(on) > 0 {
		return err
	}
	if here {
		if waits, _, err := request.Has(j.ledger, q.ID()); err != nil || waits { // it was judged when it came
			return err
		}
		if knows, err := j.knows(named); err != nil || knows {
			return err
		}
	}
	return fault.New("AG0228", "Send the file first, with aergo push.", "the call names a file whose bytes are not here")
}

// mayName fails if a pushed block of a private branch names a file that is here, but not from who pushes: see lacksFile.
func (s served) mayName(account objectstore.Account, b branch.Block, file objectstore.Hash) error {
	state, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	if _, registered, err := state.Branch(b.Branch); err != nil || registered {
		return err
	}
	if missing, err := s.files.Lacks(file); err != nil || len(missing) > 0 { // he is asked for it
		return err
	}
	j := &judge{served: s, account: account, sees: s.ledger.For(account)}
	if knows, err := j.knows([]sqlcontract.File{{Name: file}}); err != nil || knows {
		return err
	}
	return fault.New("AG0228", "Send the file first, with aergo push.", "block %s names a file whose bytes are not here", b.ID.Short())
}

// knows tells whether the sender has sent each part of some files, or may read it in one of them.
func (j *judge) knows(named []sqlcontract.File) (bool, error) {
	f, err := j.filesFor(j.sees, j.account)
	if err != nil {
		return false, err
	}
	unknown, read := map[objectstore.Hash]bool{}, map[objectstore.Hash]bool{}
	for _, is := range named {
		may, err := f.may(is.Name)
		if err != nil {
			return false, err
		}
		parts, err := j.files.Parts(is.Name)
		if err != nil {
			return false, err
		}
		in := unknown
		if may {
			in = read
		}
		for _, id := range parts {
			in[id] = true
		}
	}
	for id := range unknown {
		if read[id] {
			continue
		}
		if _, err := j.ledger.Store().Index(f.sentKey(id)); errors.Is(err, objectstore.ErrNotFound) {
			return false, nil
		} else if err != nil {
			return false, err
		}
	}
	return true, nil
}

// NoteFile notes that an account has sent a file that is stored here. Accept takes no call for the files of others.
func (r *Repository) NoteFile(by objectstore.Account, name objectstore.Hash) error {
	parts, err := r.files.Parts(name)
	if err != nil {
		return err
	}
	f := sharedFiles{account: by}
	return r.update(func(b objectstore.Batch) (err error) {
		for _, id := range parts {
			err = errors.Join(err, b.SetIndex(f.sentKey(id), []byte{}))
		}
		return err
	})
}

// lackFiles answers requests if some of them name files that are not here. The others run as usual.
func (j *judge) lackFiles(ctx context.Context, requests []request.Request) (answers []Answer, some bool, err error) {
	for i, q := range requests {
		why := j.lacksFile(q)
		if why == nil {
			continue
		}
		if fault.Of(why) == nil {
			return nil, false, why
		}
		if answers, err = j.all(ctx, requests[:i]); err != nil {
			return nil, true, err
		}
		after, err := j.all(ctx, requests[i+1:])
		return append(append(answers, Answer{Err: why}), after...), true, err
	}
	return nil, false, nil
}
