package replicate

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// fileAccess implements sync.Files.
type fileAccess struct {
	*Replica
	w        *files.Writer       // nil: the client can only read
	account  objectstore.Account // the client
	heads    []sync.Head         // of the branches that the client can read
	filter   *ledger.Filter      // nil unless read rules restrict the client
	blocks   map[objectstore.Hash]bool
	rows     map[objectstore.Hash]bool // files in the states of a shallow replica; nil: not read yet
	calls    map[objectstore.Hash]bool // files in requests that wait for the client; nil: not read yet
	file     objectstore.Hash          // the file that was read last
	chunks   map[objectstore.Hash]bool // of file
	listed   int                       // total number of chunks in the lists read so far
	uploaded []objectstore.Hash        // uploaded parts that are not in the index yet
	size     int                       // bytes in sent
}

// Files returns the files that the client with a public key may read, and with writes also upload.
func (s Server) Files(key []byte, writes bool) (sync.Files, error) {
	what, err := s.ForPeers().Readable(key) // so that a request for files publishes no draft
	if err != nil {
		return nil, err
	}
	f := &fileAccess{Replica: s.Replica, heads: what.Heads, blocks: map[objectstore.Hash]bool{}}
	if f.account, err = s.Member(key); fault.Of(err) != nil && !writes {
		err = nil // a reader of a public ledger
	}
	if writes {
		f.w = s.files.NewWriter()
	}
	return f, err
}

// mayRead reports whether the client can read a branch that names the file.
func (f *fileAccess) mayRead(file objectstore.Hash) (bool, error) {
	if f.filter != nil {
		return f.filter.ShowsFile(file)
	}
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
		if err := stateFiles(f.ledger, reads, func(name objectstore.Hash) { f.rows[name] = true }); err != nil {
			return false, err
		}
	}
	if f.calls == nil && f.account != "" { // a producer needs the files of the calls that wait for it
		f.calls = map[objectstore.Hash]bool{}
		list, err := f.runnableOrOverseen(f.account)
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

// Names reports whether a file is named by a block that this view may read.
func (s Server) Names(file objectstore.Hash) (bool, error) {
	f, err := s.filesFor(s.ledger, "")
	if err != nil {
		return false, err
	}
	return f.mayRead(file)
}

// filesFor returns the files that the reader of a ledger may read.
func (r *Replica) filesFor(sees *ledger.Ledger, account objectstore.Account) (*fileAccess, error) {
	f := &fileAccess{Replica: r, account: account, blocks: map[objectstore.Hash]bool{}}
	var err error
	if f.filter, err = sees.Filter(); err != nil {
		return nil, err
	}
	branches, err := sees.Branches()
	for _, b := range branches {
		f.heads = append(f.heads, sync.Head{Block: b.Head})
	}
	return f, err
}

// mayReadChunk reports whether a chunk belongs to a file that the client can read.
func (f *fileAccess) mayReadChunk(file, chunk objectstore.Hash) (bool, error) {
	if file != f.file {
		f.file, f.chunks = file, nil
		if may, err := f.mayRead(file); err != nil || !may {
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
		if f.listed += len(parts); f.listed > maxListedChunks {
			return false, fault.New(fault.TooManyRequests, "Ask for fewer files at a time.", "these files have too many chunks for one request")
		}
	}
	return f.chunks[chunk], nil
}

// Read implements sync.Files.
func (f *fileAccess) Read(file, chunk objectstore.Hash) (objectstore.Kind, []byte, error) {
	if has, err := f.mayReadChunk(file, chunk); err != nil || !has {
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

// uploadPrefix is the prefix of the index keys of uploaded parts; the account and the id of the part follow.
// With these keys a client can resume an upload without learning which files others have uploaded.
const uploadPrefix = "sent-part/"

func (f *fileAccess) uploadKey(id objectstore.Hash) []byte {
	return slices.Concat([]byte(uploadPrefix), []byte(f.account), id[:])
}

// Lacks implements sync.Files.
func (f *fileAccess) Lacks(list []sync.Parts) (lacks []sync.Parts, err error) {
	if len(list) == 0 {
		return f.missingParts()
	}
	for _, p := range list {
		var missing []objectstore.Hash
		for _, id := range p.Chunks {
			known, err := f.mayReadChunk(p.File, id)
			if err == nil && !known {
				_, err = f.ledger.Store().Index(f.uploadKey(id))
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

// missingParts returns the missing parts of the files on the branches that the client can read.
func (f *fileAccess) missingParts() (lacks []sync.Parts, err error) {
	names, err := f.ledger.WantedFiles()
	n := 0
	for _, name := range names {
		if may, err := f.mayRead(name); err != nil {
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

// uploadBatch is how many bytes of an upload are made durable together. Each part counts as minPartCost bytes or more, so that
// the notes about small ones stay few.
const (
	uploadBatch = 64 << 20
	minPartCost = 1 << 10
)

// Write implements sync.Files.
func (f *fileAccess) Write(kind objectstore.Kind, data []byte) error {
	id, err := files.ID(kind, data)
	if err != nil {
		return fault.New(fault.ProtocolViolation, "Try again.", "a part of a file is not valid: %w", err)
	}
	if err := f.w.Put(id, kind, data); err != nil {
		return err
	}
	f.uploaded = append(f.uploaded, id)
	if f.size += max(len(data), minPartCost); f.size < uploadBatch {
		return nil
	}
	return f.Flush()
}

// Flush implements sync.Files.
func (f *fileAccess) Flush() error {
	if err := f.w.Flush(); err != nil {
		return err
	}
	batch := f.ledger.Store().NewBatch()
	defer batch.Close()
	for _, id := range f.uploaded {
		if err := batch.SetIndex(f.uploadKey(id), []byte{}); err != nil {
			return err
		}
	}
	f.uploaded, f.size = nil, 0
	names, err := f.ledger.WantedFiles()
	for _, name := range names {
		missing, e := f.files.Lacks(name)
		if err = errors.Join(err, e); err == nil && len(missing) == 0 {
			err = ledger.GotFile(batch, name)
		}
	}
	return errors.Join(err, batch.Commit())
}

// ForgetUploads deletes the index entries of uploaded parts.
func ForgetUploads(l *ledger.Ledger) error {
	db := l.Store()
	return db.Update(func(b objectstore.Batch) error {
		return db.ScanIndex([]byte(uploadPrefix), func(key, _ []byte) error { return b.SetIndex(bytes.Clone(key), nil) })
	})
}
