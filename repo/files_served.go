package repo

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// sharedFiles implements sync.Files.
type sharedFiles struct {
	*Repository
	w       *files.Writer       // nil: the client can only read
	account objectstore.Account // the client
	heads   []sync.Head         // of the branches that the client can read
	blocks  map[objectstore.Hash]bool
	rows    map[objectstore.Hash]bool // files in the states of a shallow copy; nil: not read yet
	calls   map[objectstore.Hash]bool // files in requests that wait for the client; nil: not read yet
	file    objectstore.Hash          // the file that was read last
	chunks  map[objectstore.Hash]bool // of file
	lists   int                       // total number of chunks in the lists read so far
	sent    []objectstore.Hash        // uploaded parts that are not in the index yet
	size    int                       // bytes in sent
}

// Files implements sync.Repository.
func (s Node) Files(key []byte, writes bool) (sync.Files, error) {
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

// may tells whether the client can read a branch that names the file.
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
	if f.calls == nil && f.account != "" { // a producer needs the files of the calls that wait for it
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

// Names tells whether a file is named by a block that this view may read.
func (s Node) Names(file objectstore.Hash) (bool, error) {
	f, err := s.filesFor(s.ledger, "")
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

// has tells whether a chunk belongs to a file that the client can read.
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
			return false, fault.New(fault.TooManyRequests, "Ask for fewer files at a time.", "these files have too many chunks")
		}
	}
	return f.chunks[chunk], nil
}

// Read implements sync.Files.
func (f *sharedFiles) Read(file, chunk objectstore.Hash) (objectstore.Kind, []byte, error) {
	if has, err := f.has(file, chunk); err != nil || !has {
		return 0, nil, errors.Join(err, objectstore.ErrNotFound)
	}
	if erased, err := f.ledger.ErasedFile(file); err != nil || erased {
		return 0, nil, errors.Join(err, objectstore.ErrNotFound)
	}
	kind, data, err := f.files.Get(chunk)
	if why := fault.Shown(err); err != nil && why != nil && why.ID == fault.Damaged {
		err = objectstore.ErrNotFound
	}
	return kind, data, err
}

// sentKey is the prefix of the index keys of uploaded parts; the account and the id of the part follow.
// With these keys a client can resume an upload without learning which files others have uploaded.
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

// wants returns the missing parts of the files on the branches that the client can read.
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
			break // the client asks again for the rest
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
		return fault.New(fault.ProtocolViolation, "Try again.", "a part of a file is not valid: %w", err)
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

// forgetSent deletes the index entries of uploaded parts.
func (r *Repository) forgetSent() error {
	db := r.ledger.Store()
	return db.Update(func(b objectstore.Batch) error {
		return db.ScanIndex([]byte(sentKey), func(key, _ []byte) error { return b.SetIndex(bytes.Clone(key), nil) })
	})
}

// filesOf returns the files that a request names.
func filesOf(q request.Request) []sqlcontract.File {
	if q.Kind != request.Transaction {
		return nil
	}
	list, err := sqlcontract.Transaction{Data: q.Data, Blind: q.Blind, Arguments: q.Arguments}.Files()
	if err != nil { // the error is reported when the request runs
		return nil
	}
	return list
}

// lacksFile returns an error if a request names a file whose bytes are not here. It says the same of bytes that the sender has
// neither sent nor may read: otherwise their hash would be enough to get them, or to learn that they are here.
func (j *judge) lacksFile(q request.Request) error {
	named := filesOf(q)
	if !slices.ContainsFunc(named, func(f sqlcontract.File) bool { return !j.known[f.Name] }) {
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
	if here {
		if waits, _, err := request.Has(j.ledger, q.ID()); err != nil || waits { // the request was checked when it was stored
			return err
		}
		if knows, err := j.knows(named); err != nil || knows {
			return err
		}
	}
	return fault.New(fault.FileIncomplete, "Send the call with its file, from a clone that has the file: aergo submit REQUEST && aergo push", "the call names a file whose bytes are not here")
}

// mayName fails if a pushed block of an unregistered branch names a file that the pushing account
// has not uploaded and may not read, see lacksFile.
// An unknown file is no exception, because its list could come later and name the chunks of others.
func (s Node) mayName(account objectstore.Account, b branch.Block, file objectstore.Hash) error {
	state, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	if _, registered, err := state.Branch(b.Branch); err != nil || registered || account == state.Owner() {
		return err
	}
	if erased, err := s.ledger.ErasedFile(file); err != nil || erased { // nobody can send it, and nobody gets it
		return err
	}
	j := &judge{Node: s, account: account, sees: s.ledger.For(account)}
	if knows, err := j.knows([]sqlcontract.File{{Name: file}}); err != nil || knows {
		return err
	}
	return fault.New(fault.FileIncomplete, "Send the file first, with aergo push. If this copy lacks it, get it: aergo fetch --files", "block %s names a file whose bytes are not here", b.ID.Short())
}

// knows tells whether the sender has uploaded, or may read, each part of the named files.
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
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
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
		if sent, err := objectstore.Exists(j.ledger.Store().Index(f.sentKey(id))); !sent {
			return false, err
		}
	}
	if j.known == nil {
		j.known = map[objectstore.Hash]bool{}
	}
	for _, is := range named {
		j.known[is.Name] = true
	}
	return true, nil
}

// NoteFile notes that an account has uploaded a stored file. Accept refuses calls that name the uploads of other accounts.
func (s Node) NoteFile(by objectstore.Account, name objectstore.Hash) error {
	parts, err := s.files.Parts(name)
	if err != nil {
		return err
	}
	f := sharedFiles{account: by}
	return s.pipeline.Update(func(b objectstore.Batch) (err error) {
		for _, id := range parts {
			err = errors.Join(err, b.SetIndex(f.sentKey(id), []byte{}))
		}
		return err
	})
}
