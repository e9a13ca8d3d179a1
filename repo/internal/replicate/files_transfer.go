package replicate

import (
	"context"
	"errors"
	"fmt"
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

// The bytes of a file are sent after the blocks that name the file, but before a call that names it. The
// receiver asks for the file's list of chunks first, and then for the missing chunks.

// fileSource is a Source that has files: a server, a folder or a bundle.
type fileSource interface {
	// Files calls fn for each listed part that the source has.
	Files(ctx context.Context, list []sync.Parts, fn func(objectstore.Kind, []byte) error) error
}

// fileTarget is a Target that takes files.
type fileTarget interface {
	FilesLacking(ctx context.Context, list []sync.Parts) ([]sync.Parts, error)
	GiveFiles(ctx context.Context, each func(send func(objectstore.Kind, []byte) error) error) error
}

// fetchFiles gets the files that the received blocks name, unless the blocks came with an error.
func (r *Replica) fetchFiles(ctx context.Context, from Source, o FetchOptions, did *Fetched, err error) error {
	src, ok := from.(fileSource)
	if !ok || o.admitBranch != nil || err != nil {
		return err
	}
	without, err := objectstore.Exists(r.ledger.Store().Ref(ledger.NoFilesRef))
	if err != nil {
		return err
	}
	if change := o.NoFiles && !without || o.AllFiles && without; change {
		was, is := []byte(nil), []byte{1}
		if without {
			was, is = is, was
		}
		if err := r.pipeline.Update(func(b objectstore.Batch) error { return b.SetRef(ledger.NoFilesRef, was, is) }); err != nil {
			return err
		}
		without = !without
	}
	if did.Shallow > 0 { // the rows of a state came without the blocks that wrote them
		if err := r.WantMissingFiles(); err != nil {
			return err
		}
	}
	wanted, err := r.ledger.WantedFiles()
	if err != nil {
		return err
	}
	if without {
		did.NoFiles = len(wanted)
		return nil
	}
	kept, err := request.Kept(r.ledger) // others may have sent calls to that server, and this replica runs them
	for _, st := range kept {
		for _, f := range filesOf(st.Request) {
			missing, e := r.files.Lacks(f.Name)
			if err = errors.Join(err, e); len(missing) > 0 && !slices.Contains(wanted, f.Name) {
				wanted = append(wanted, f.Name)
			}
		}
	}
	if err != nil || len(wanted) == 0 {
		return err
	}
	did.Files, did.NoFiles, err = r.receiveFiles(ctx, src, wanted, o.FileProgress)
	return err
}

// FetchFile gets the bytes of a file that this replica lacks.
func (r *Replica) FetchFile(ctx context.Context, from Source, name objectstore.Hash) error {
	src, ok := from.(fileSource)
	if !ok {
		return nil
	}
	_, _, err := r.receiveFiles(ctx, src, []objectstore.Hash{name}, nil)
	return err
}

// WantMissingFiles notes the files of which bytes are missing, for the next fetch.
func (r *Replica) WantMissingFiles() error {
	names, err := r.ledger.Files()
	if err != nil {
		return err
	}
	if err := stateFiles(r.ledger, func(branch.Block) bool { return true }, func(name objectstore.Hash) { names = append(names, name) }); err != nil {
		return err
	}
	var lacks []objectstore.Hash
	for _, name := range names {
		missing, err := r.files.Lacks(name)
		if err != nil {
			return err
		}
		if len(missing) > 0 {
			lacks = append(lacks, name)
		}
	}
	if len(lacks) == 0 {
		return nil
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		for _, name := range lacks {
			if err := ledger.WantFile(b, name); err != nil {
				return err
			}
		}
		return nil
	})
}

// receiveFiles fetches the missing parts of files. got counts the complete files, without the files that
// the source lacks. Received parts stay stored if the connection breaks.
func (r *Replica) receiveFiles(ctx context.Context, from fileSource, names []objectstore.Hash, progress func(bytes int)) (got, without int, err error) {
	w := r.files.NewWriter()
	for range 2 { // lists, then chunks
		if err := r.requestMissingParts(ctx, from, names, w, progress); err != nil {
			return 0, len(names), errors.Join(err, w.Flush())
		}
		if err := w.Flush(); err != nil {
			return 0, len(names), err
		}
	}
	err = r.pipeline.Update(func(b objectstore.Batch) error {
		for _, name := range names {
			missing, err := r.files.Lacks(name)
			if err != nil {
				return err
			}
			erased, err := r.ledger.ErasedFile(name)
			if err != nil {
				return err
			}
			if len(missing) > 0 && !erased {
				without++
				continue
			}
			if !erased {
				got++
			}
			if err := ledger.GotFile(b, name); err != nil {
				return err
			}
		}
		return nil
	})
	return got, without, err
}

// requestMissingParts makes one pass over the files, and fetches the parts that are known to be missing.
func (r *Replica) requestMissingParts(ctx context.Context, from fileSource, names []objectstore.Hash, w *files.Writer, progress func(int)) error {
	var ask []sync.Parts
	asked := map[objectstore.Hash]bool{}
	send := func() error {
		if len(ask) == 0 {
			return nil
		}
		err := from.Files(ctx, ask, func(kind objectstore.Kind, data []byte) error {
			id, err := files.ID(kind, data)
			if err == nil && !asked[id] {
				err = errors.New("it was not requested")
			}
			if err != nil {
				return &sync.Lie{Err: fmt.Errorf("it sent a wrong part of a file: %w", err)}
			}
			delete(asked, id)
			if progress != nil {
				progress(len(data))
			}
			return w.Put(id, kind, data)
		})
		ask = ask[:0]
		clear(asked)
		if err != nil {
			return BlamePeer(ctx, err)
		}
		return nil
	}
	for _, name := range names {
		if erased, err := r.ledger.ErasedFile(name); err != nil {
			return err
		} else if erased {
			continue
		}
		missing, err := r.files.Lacks(name)
		if err != nil {
			return err
		}
		missing = slices.DeleteFunc(missing, func(id objectstore.Hash) bool { return asked[id] })
		for part := range slices.Chunk(missing, sync.MostParts) {
			if len(asked)+len(part) > sync.MostParts {
				if err := send(); err != nil {
					return err
				}
			}
			for _, id := range part {
				asked[id] = true
			}
			ask = append(ask, sync.Parts{File: name, Chunks: part})
		}
	}
	return send()
}

// SendRequestFiles sends the files that some requests name.
func (r *Replica) SendRequestFiles(ctx context.Context, to Target, ready []request.Status) error {
	target, ok := to.(fileTarget)
	if !ok {
		return nil
	}
	ask, err := r.requestParts(ready)
	if err != nil {
		return err
	}
	return r.sendMissingParts(ctx, target, ask)
}

// requestParts lists the parts of the files that some requests name.
func (r *Replica) requestParts(ready []request.Status) (ask []sync.Parts, err error) {
	for _, st := range ready {
		named, asked := filesOf(st.Request), map[objectstore.Hash]bool{}
		old := map[objectstore.Hash]bool{} // files that the server has; a new version shares parts with them
		for _, f := range named {
			blocks, err := r.ledger.FileBlocks(f.Name)
			if err != nil {
				return nil, err
			}
			old[f.Name] = len(blocks) > 0
		}
		slices.SortStableFunc(named, func(a, b sqlcontract.File) int { return ledger.Rank(old[b.Name]) - ledger.Rank(old[a.Name]) })
		for _, f := range named {
			parts, err := r.files.Parts(f.Name)
			if errors.Is(err, objectstore.ErrNotFound) {
				continue // the server reports the missing file
			}
			if err != nil {
				return nil, err
			}
			p := sync.Parts{File: f.Name}
			for _, id := range parts {
				if !asked[id] {
					asked[id], p.Chunks = true, append(p.Chunks, id)
				}
			}
			ask = append(ask, p)
		}
	}
	return ask, nil
}

// sendBranchFiles sends the files that some branches name. known has the blocks that the other replica has already.
func (r *Replica) sendBranchFiles(ctx context.Context, to Target, of []sync.Head, known []objectstore.Hash) error {
	target, ok := to.(fileTarget)
	if !ok {
		return nil
	}
	ask, err := r.branchParts(of, known)
	if err != nil {
		return err
	}
	return r.sendMissingParts(ctx, target, ask)
}

// branchParts lists the parts of the files that some branches name, and the known blocks do not.
func (r *Replica) branchParts(of []sync.Head, known []objectstore.Hash) ([]sync.Parts, error) {
	old, given := r.filesOfBlocks(known), r.filesOfBlocks(headBlocks(of))
	old.rows, given.rows = map[objectstore.Hash]bool{}, map[objectstore.Hash]bool{}
	names, err := r.ledger.Files()
	var ask []sync.Parts
	for _, name := range names {
		gives, err1 := given.mayRead(name)
		had, err2 := old.mayRead(name)
		parts, err3 := r.files.Parts(name)
		if errors.Is(err3, objectstore.ErrNotFound) {
			continue // the server reports the missing file
		}
		if err = errors.Join(err, err1, err2, err3); err == nil && gives && !had {
			ask = append(ask, sync.Parts{File: name, Chunks: parts})
		}
	}
	return ask, err
}

// sendMissingParts sends the parts of files that another replica lacks.
func (r *Replica) sendMissingParts(ctx context.Context, target fileTarget, ask []sync.Parts) error {
	return queryMissingParts(ctx, target, ask, func(lacks []sync.Parts) error { return r.sendParts(ctx, target, lacks) })
}

// queryMissingParts asks another replica which of some parts it lacks, and calls fn with each answer.
func queryMissingParts(ctx context.Context, target fileTarget, ask []sync.Parts, fn func([]sync.Parts) error) error {
	for len(ask) > 0 {
		n, size := 0, 0
		for n < len(ask) && (n == 0 || size+len(ask[n].Chunks) <= sync.MostParts) {
			if len(ask[n].Chunks) > sync.MostParts { // only for a file of more than 10 GB
				ask = slices.Insert(ask, n+1, sync.Parts{File: ask[n].File, Chunks: ask[n].Chunks[sync.MostParts:]})
				ask[n].Chunks = ask[n].Chunks[:sync.MostParts]
			}
			size += len(ask[n].Chunks)
			n++
		}
		lacks, err := target.FilesLacking(ctx, ask[:n])
		if err == nil {
			err = fn(onlyOffered(lacks, ask[:n]))
		}
		if err != nil {
			return BlamePeer(ctx, err)
		}
		ask = ask[n:]
	}
	return nil
}

// onlyOffered removes the chunks that were not offered. Another replica could ask for any chunk whose hash it knows or guesses.
func onlyOffered(lacks, offered []sync.Parts) []sync.Parts {
	open := map[objectstore.Hash]bool{}
	for _, p := range offered {
		for _, id := range p.Chunks {
			open[id] = true
		}
	}
	for i := range lacks {
		lacks[i].Chunks = slices.DeleteFunc(lacks[i].Chunks, func(id objectstore.Hash) bool { return !open[id] })
	}
	return lacks
}

// sendWantedFiles sends the files that another replica lacks, if one of its blocks or their ancestors names them.
// It returns their number.
func (r *Replica) sendWantedFiles(ctx context.Context, to Target, its []objectstore.Hash) (int, error) {
	target, ok := to.(fileTarget)
	if empty, err := r.files.Empty(); !ok || err != nil || empty {
		return 0, err
	}
	reader, sent, names := r.filesOfBlocks(its), map[objectstore.Hash]bool{}, map[objectstore.Hash]bool{}
	for {
		lacks, err := r.wantedParts(ctx, target, reader, sent)
		if err != nil || len(lacks) == 0 {
			return len(names), err
		}
		if err := r.sendParts(ctx, target, lacks); err != nil {
			return len(names), BlamePeer(ctx, err)
		}
		for _, p := range lacks {
			names[p.File] = true
			for _, id := range p.Chunks {
				sent[id] = true
			}
		}
	}
}

// wantedParts returns the parts that another replica asks for, that it may have as reader, and that are here and not among sent.
func (r *Replica) wantedParts(ctx context.Context, target fileTarget, reader *fileAccess, sent map[objectstore.Hash]bool) ([]sync.Parts, error) {
	lacks, err := r.partsLackingAt(ctx, target)
	if fault.Is(err, fault.PermissionDenied) { // the server takes no files from this key
		return nil, nil
	}
	if err != nil {
		return nil, BlamePeer(ctx, err)
	}
	listed := map[objectstore.Hash]bool{}
	for i, p := range lacks {
		reader.listed = 0 // the limit is for servers
		lacks[i].Chunks = slices.DeleteFunc(p.Chunks, func(id objectstore.Hash) bool {
			may, err1 := reader.mayReadChunk(p.File, id)
			here, err2 := r.files.Has(id)
			err = errors.Join(err, err1, err2)
			return !may || !here || sent[id] || listed[id]
		})
		for _, id := range lacks[i].Chunks {
			listed[id] = true
		}
	}
	return slices.DeleteFunc(lacks, func(p sync.Parts) bool { return len(p.Chunks) == 0 }), err
}

// partsLackingAt returns the parts that another replica asks for. A passive one is offered those of all files.
func (r *Replica) partsLackingAt(ctx context.Context, target fileTarget) ([]sync.Parts, error) {
	if _, isPassive := target.(passiveSource); !isPassive {
		return target.FilesLacking(ctx, nil)
	}
	names, err := ReferencedFiles(r.ledger)
	if err != nil {
		return nil, err
	}
	var all []sync.Parts
	for _, name := range names {
		parts, err := r.files.Parts(name)
		if errors.Is(err, objectstore.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, sync.Parts{File: name, Chunks: parts})
	}
	return target.FilesLacking(ctx, all)
}

// filesOfBlocks returns the files of somebody who has some blocks.
func (r *Replica) filesOfBlocks(blocks []objectstore.Hash) *fileAccess {
	f := &fileAccess{Replica: r, blocks: map[objectstore.Hash]bool{}}
	for _, id := range blocks {
		f.heads = append(f.heads, sync.Head{Block: id})
	}
	return f
}

func (r *Replica) sendParts(ctx context.Context, to fileTarget, list []sync.Parts) error {
	if !slices.ContainsFunc(list, func(p sync.Parts) bool { return len(p.Chunks) > 0 }) {
		return nil
	}
	return to.GiveFiles(ctx, func(send func(objectstore.Kind, []byte) error) error {
		for _, p := range list {
			for _, id := range p.Chunks {
				kind, data, err := r.files.Get(id)
				if err == nil {
					err = send(kind, data)
				}
				if err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// CopyPart calls fn with a part of a file, unless the part is missing.
func CopyPart(from sync.Files, file, part objectstore.Hash, fn func(objectstore.Kind, []byte) error) error {
	kind, data, err := from.Read(file, part)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return fn(kind, data)
}
