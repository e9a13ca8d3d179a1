package gitbridge

import (
	"cmp"
	"context"
	"crypto/sha1"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"maps"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// plan describes the pack for one fetch.
type plan struct {
	common  []ID // commits that the client has too
	ready   bool // negotiation has found enough common commits
	commits []step
	loose   []ID // objects that the client requests directly
	filter  filter

	shallow, deeper []ID // commits that lose or get back their parents in the clone
}

// step is a commit that the client gets.
type step struct {
	block objectstore.Hash
	whole bool // the client does not have the first parent
}

// plan computes which objects a client lacks. The client may request only objects that its visible refs reach, and cannot learn
// whether other objects exist.
func (g *Projection) plan(ctx context.Context, q request, refs []ref) (p plan, err error) {
	p.filter = q.filter
	named := map[ID]ref{}
	for _, f := range refs {
		named[f.id], named[f.commit] = f, f
	}
	heads := blocksOf(refs)
	visible, err := g.visible(ctx, heads, q.want, q.have, q.shallow)
	if err != nil {
		return p, err
	}
	want, have, cut := set{}, set{}, set{}
	var others []ID
	for _, id := range q.want {
		f, ok := named[id]
		b := visible[id]
		switch {
		case ok:
			want[f.block] = true
			if f.commit != id { // a tag
				p.loose = append(p.loose, id)
			}
		case !b.IsZero():
			want[b] = true
		default:
			others = append(others, id)
		}
	}
	tagged, err := g.replacedHeadTags(others, refs)
	if err != nil {
		return p, err
	}
	var files []ID
	for _, id := range others {
		if block, isTag := tagged[id]; isTag {
			want[block] = true
			continue
		}
		files = append(files, id)
	}
	if err := g.reach(ctx, heads, files); err != nil {
		return p, err
	}
	p.loose = append(p.loose, others...)
	for _, id := range q.have {
		if b := visible[id]; !b.IsZero() && !have[b] {
			have[b] = true
			p.common = append(p.common, id)
		}
	}
	for _, id := range q.shallow {
		if b := visible[id]; !b.IsZero() {
			cut[b] = true
		}
	}
	list, err := g.lacking(ctx, want, have)
	if err != nil {
		return p, err
	}
	if p.ready, err = g.negotiationDone(list, want, have); err != nil {
		return p, err
	}
	if q.deepens() || len(cut) > 0 {
		ends, err := g.boundaryOf(ctx, q.deepening, refs, want, cut)
		if err == nil {
			err = g.someOf(ctx, &p, want, have, cut, ends)
		}
		return p, err
	}
	for _, b := range slices.Backward(list) {
		p.commits = append(p.commits, step{block: b})
	}
	return p, nil
}

type set map[objectstore.Hash]bool

func (s set) list() []objectstore.Hash { return slices.Collect(maps.Keys(s)) }

func blocksOf(refs []ref) []objectstore.Hash {
	heads := set{}
	for _, f := range refs {
		heads[f.block] = true
	}
	return heads.list()
}

// maxLookups is how often a request may look for a block in the first-parent history of a head, which takes as long as some
// steps of a walk.
const maxLookups = 2000

// visible gives the blocks of those commits that heads reach. Most are in the first-parent history of a head, where the
// index finds them however old they are. One walk finds the others: a client can name a hundred thousand.
func (g *Projection) visible(ctx context.Context, heads []objectstore.Hash, lists ...[]ID) (map[ID]objectstore.Hash, error) {
	asked, found := map[objectstore.Hash]ID{}, map[ID]objectstore.Hash{}
	lowest, looks := uint64(math.MaxUint64), 0
	for _, id := range slices.Concat(lists...) {
		block, err := g.objects.blockOf(id)
		if err != nil {
			return nil, err
		}
		if _, known := asked[block]; known || block.IsZero() {
			continue
		}
		b, err := g.ledger.History().Read(block)
		if errors.Is(err, objectstore.ErrNotFound) { // aergo gc has removed it with its branch
			continue
		}
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(heads[:min(len(heads), maxLookups-looks)], func(head objectstore.Hash) bool {
			looks++
			on, err := g.ledger.History().OnLine(block, head)
			return on && err == nil // the walk reports an error
		}) {
			found[id] = block
			continue
		}
		asked[block], lowest = id, min(lowest, b.Generation)
	}
	for b, err := range g.ledger.History().Walk(false, heads...) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if len(asked) == 0 || b.Generation < lowest {
			break
		}
		if id, ok := asked[b.ID]; ok {
			found[id] = b.ID
			delete(asked, b.ID)
		}
	}
	return found, nil
}

// lacking lists the blocks that want reaches and have does not, the newest first.
func (g *Projection) lacking(ctx context.Context, want, have set) (list []objectstore.Hash, err error) {
	const wanted, had = 1, 2
	reached := map[objectstore.Hash]byte{}
	memory := membudget.HoldFor(ctx)
	defer memory.Release()
	open := 0 // unvisited blocks that only want reaches
	reach := func(id objectstore.Hash, by byte) {
		if reached[id] == wanted {
			open--
		}
		if reached[id] |= by; reached[id] == wanted {
			open++
		}
	}
	for b := range want {
		reach(b, wanted)
	}
	for b := range have {
		reach(b, had)
	}
	for b, err := range g.ledger.History().Walk(false, slices.Concat(want.list(), have.list())...) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if open == 0 {
			break
		}
		if err := memory.Grow(membudget.PerListedObject); err != nil {
			return nil, err
		}
		by := reached[b.ID]
		if by == wanted {
			open--
			list = append(list, b.ID)
		}
		for _, parent := range b.Parents {
			reach(parent, by)
		}
	}
	return list, nil
}

// negotiationDone tells whether each wanted block descends from a block that the client has named. If not, the client may have more blocks
// than it has named so far. lacking is the result of the function lacking.
func (g *Projection) negotiationDone(lacking []objectstore.Hash, want, have set) (bool, error) {
	if len(have) == 0 {
		return false, nil
	}
	met, lacks := maps.Clone(have), set{}
	for _, id := range slices.Backward(lacking) {
		b, err := g.ledger.History().Read(id)
		if err != nil {
			return false, err
		}
		lacks[id] = true
		met[id] = slices.ContainsFunc(b.Parents, func(p objectstore.Hash) bool { return met[p] })
	}
	for b := range want {
		if lacks[b] && !met[b] {
			return false, nil
		}
	}
	return true, nil
}

// reach fails unless commits reach all these files and folders.
func (g *Projection) reach(ctx context.Context, heads []objectstore.Hash, ids []ID) error {
	if len(ids) == 0 {
		return nil
	}
	left := slicesx.Set(ids)
	for b, err := range g.ledger.History().Walk(false, heads...) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		_, parts, err := g.objects.commit(b.ID)
		if err != nil {
			return err
		}
		for _, p := range parts {
			delete(left, p.ID)
		}
		if len(left) == 0 {
			return nil
		}
	}
	return fault.New(fault.NoSuchBranch, "Fetch again: the ledger may have changed.", "there is no object %s that you can read", ids[0])
}

// sent is an object of a pack. If whole is true, the client may lack the base of the entry's delta.
type sent struct {
	ID
	whole bool
}

// objectsOf lists the objects of a plan.
func (g *Projection) objectsOf(ctx context.Context, p plan) ([]sent, error) {
	var list []sent
	listed := map[ID]bool{}
	memory := membudget.HoldFor(ctx) // until the request ends, since the caller goes on with the list
	add := func(id ID, whole bool) error {
		if listed[id] {
			return nil
		}
		if err := memory.Grow(membudget.PerListedObject); err != nil {
			return err
		}
		listed[id] = true
		if p.filter.active {
			k, omitted, err := p.filter.omits(g.objects, id)
			if err != nil || omitted {
				return err
			}
			whole = whole || k == kindBlob // the base of its delta may be omitted
		}
		list = append(list, sent{id, whole})
		return nil
	}
	for _, s := range p.commits {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		commit, parts, err := g.objects.commit(s.block)
		if err != nil {
			return nil, err
		}
		if s.whole {
			tree, err := g.treeOf(commit)
			if err == nil {
				err = g.walkFolder(&folder{id: tree}, func(id ID) error { return add(id, true) })
			}
			if err == nil {
				err = add(commit, true)
			}
			if err != nil {
				return nil, err
			}
			continue
		}
		for _, o := range parts {
			if err := add(o.ID, !o.alone); err != nil {
				return nil, err
			}
		}
	}
	for _, id := range p.loose {
		if !listed[id] {
			listed[id] = true
			list = append(list, sent{id, true})
		}
	}
	return list, nil
}

// walkFolder calls fn for a folder and all that is in it.
func (g *Projection) walkFolder(f *folder, fn func(ID) error) error {
	if err := fn(f.id); err != nil {
		return err
	}
	if err := g.load(f); err != nil {
		return err
	}
	for _, n := range f.entries {
		err := error(nil)
		if n.folder != nil {
			err = g.walkFolder(n.folder, fn)
		} else {
			err = fn(n.id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// writePack writes objects as a pack (https://git-scm.com/docs/gitformat-pack). In a thin pack, an object can be a delta against
// an object that the reader has. written gets each object with its offset and checksum, and may be nil. writePack returns the
// checksum of the pack.
func (g *Projection) writePack(ctx context.Context, to io.Writer, list []sent, thin bool, written func(id ID, at uint64, sum uint32)) (sum ID, err error) {
	all := sha1.New()
	w := io.MultiWriter(to, all)
	in := map[ID]bool{}
	if !thin {
		for _, s := range list {
			in[s.ID] = true
		}
	}
	head := binary.BigEndian.AppendUint32([]byte("PACK\x00\x00\x00\x02"), uint32(len(list)))
	if _, err := w.Write(head); err != nil {
		return sum, err
	}
	at := uint64(len(head))
	memory := membudget.HoldFor(ctx)
	defer memory.Release()
	for _, s := range list {
		if err := ctx.Err(); err != nil {
			return sum, err
		}
		e, err := g.objects.entry(s.ID)
		if err != nil {
			return sum, err
		}
		if err := memory.Resize(len(e.packed) * membudget.PerByte); err != nil {
			return sum, err
		}
		if base := e.base(); !base.IsZero() && (s.whole || !thin && !in[base]) {
			k, content, err := g.objects.content(s.ID)
			if err != nil {
				return sum, err
			}
			e.packed = pack(k, content, nil)
		}
		if _, err := w.Write(e.packed); err != nil {
			return sum, err
		}
		if written != nil {
			written(s.ID, at, crc32.ChecksumIEEE(e.packed))
		}
		at += uint64(len(e.packed))
	}
	all.Sum(sum[:0])
	_, err = to.Write(sum[:])
	return sum, err
}
