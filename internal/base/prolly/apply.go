package prolly

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Edit sets the value of a key, or deletes the key if Value is nil. An empty value is not
// nil. If Value is the mark of an erased value (wire.Erased), only the hash of the value
// is set, and the map gets the same root as with the value.
type Edit struct {
	Key, Value []byte
}

// edit is an Edit on one level: it sets an entry or, if gone is true, deletes it.
type edit struct {
	item
	gone bool
	at   int   // index of the edited entry, if the node is patched
	in   *node // set for the first edit of a node that is surely patched:
	with int   // the node, and the number of its edits
}

// Apply returns the map with the edits made. Keys must be unique, in any order. Deleting
// an absent key changes nothing. The cost depends on the edits, not on the size of the
// map. New nodes stay in memory until Write. Apply copies all slices.
func (m *Map) Apply(edits []Edit) (*Map, error) { return m.apply(edits, (*node).allHashes) }

// Advance is Apply for a map that is unlikely to be edited again, such as the state before a new block. It allocates about half as
// much, because new nodes take over the cached hashes of those that they replace. m stays valid.
func (m *Map) Advance(edits []Edit) (*Map, error) { return m.apply(edits, (*node).takeHashes) }

// hashSource returns the tree of hashes of a node, for the caller to keep.
type hashSource func(*node) []object.Hash

// BulkEdits is the number of edits that are made at once; each takes some 500 bytes meanwhile. The leaves of so large a step do not keep
// their trees of hashes. A caller with more edits loses nothing by passing them in steps of this size, in key order.
const BulkEdits = 1 << 14

func (m *Map) apply(edits []Edit, hashesOf hashSource) (_ *Map, err error) {
	if len(edits) < BulkEdits {
		return m.step(edits, hashesOf)
	}
	if byKey := func(a, b Edit) int { return bytes.Compare(a.Key, b.Key) }; !slices.IsSortedFunc(edits, byKey) {
		edits = slices.Clone(edits)
		slices.SortFunc(edits, byKey)
	}
	for len(edits) > 0 && err == nil {
		gcpace.Bulk()
		n := min(len(edits), BulkEdits)
		if n < len(edits) && bytes.Equal(edits[n-1].Key, edits[n].Key) {
			n++ // so that step refuses it
		}
		m, err = m.step(edits[:n], (*node).takeHashes)
		edits = edits[n:]
	}
	return m, err
}

func (m *Map) step(edits []Edit, hashesOf hashSource) (*Map, error) {
	work, err := leafEdits(edits)
	if err != nil {
		return nil, fmt.Errorf("edit state map: %w", err)
	}
	if len(work) == 0 {
		return m, nil
	}
	top, err := m.root()
	if err != nil {
		return nil, err
	}
	a := appliers.Get().(*applier)
	defer a.release()
	a.m, a.top, a.hashesOf, a.bulk = m, top, hashesOf, len(edits) >= BulkEdits
	a.format = formatOf(m.id, top)
	for level := 0; ; level++ {
		if work, err = a.level(level, work); err != nil {
			return nil, fmt.Errorf("edit state map: %w", err)
		}
		if len(work) == 0 {
			return m, nil // nothing changed
		}
		if top == nil || level >= top.level {
			done, result, err := a.finish(work)
			if done || err != nil {
				return result, err
			}
			if level == MaxLevel {
				return nil, fmt.Errorf("edit state map: more than %d levels", MaxLevel)
			}
		}
	}
}

func leafEdits(edits []Edit) ([]edit, error) {
	work := make([]edit, len(edits))
	for i, e := range edits {
		if len(e.Key) < 1 || len(e.Key) > MaxKey {
			return nil, fmt.Errorf("key of %d bytes, not 1 to %d", len(e.Key), MaxKey)
		}
		if len(e.Value) > MaxValue {
			return nil, fmt.Errorf("value of %d bytes, more than %d", len(e.Value), MaxValue)
		}
		w := &work[i]
		w.key, w.value = e.Key, e.Value
		w.gone = e.Value == nil
		if h, erased := wire.ErasedHash(e.Value); erased {
			w.tag, w.value = tagErased, h[:]
		} else if len(e.Value) > MaxInline {
			h := HashValue(e.Value)
			w.tag, w.value, w.out = tagOutside, h[:], bytes.Clone(e.Value)
		}
	}
	byKey := func(a, b edit) int { return bytes.Compare(a.key, b.key) }
	if !slices.IsSortedFunc(work, byKey) {
		slices.SortFunc(work, byKey)
	}
	for i := 1; i < len(work); i++ {
		if bytes.Equal(work[i-1].key, work[i].key) {
			return nil, fmt.Errorf("key %x is edited twice", work[i].key)
		}
	}
	return work, nil
}

// bulkItems is the number of neighbouring entries from which an edit counts as a bulk load.
const bulkItems = 2000

// applier applies edits level by level, from the leaves to the root.
type applier struct {
	m     *Map
	top   *node // old root node; nil if the old map is empty
	cut   cutter
	arena []item // memory for the entries of windows until their jobs are done
	spare []item
	jobs  []job
	next  []edit // edits for the level above

	format   Format
	hashesOf hashSource
	bulk     bool // see BulkEdits
}

// appliers keeps the buffers of small edits, which are larger than the nodes that they make.
var appliers = sync.Pool{New: func() any { return new(applier) }}

// pooledItems is the largest buffer in appliers.
const pooledItems = 512

// release returns the applier to the pool, without any key or value.
func (a *applier) release() {
	if max(cap(a.arena), cap(a.jobs)) > pooledItems {
		return
	}
	clear(a.arena[:cap(a.arena)])
	clear(a.jobs)
	a.arena, a.jobs = a.arena[:0], a.jobs[:0]
	clear(a.spare[:cap(a.spare)])
	a.m, a.top, a.next = nil, nil, nil
	appliers.Put(a)
}

// job is a new node to encode and hash: from items, or from src with some new values.
type job struct {
	items []item
	src   *node
	edits []edit
	node  *node
	value []byte // the node's entry in the level above: id and row count
}

// level applies the edits of one level and returns those for the level above.
func (a *applier) level(level int, work []edit) ([]edit, error) {
	a.cut.level = level
	a.next = make([]edit, 0, min(len(work), jobsPerWorker))
	if a.top != nil && level <= a.top.level {
		if err := a.plain(level, work); err != nil {
			return nil, err
		}
	}
	for len(work) > 0 {
		w := window{level: level, items: a.arena[len(a.arena):]}
		used := len(work)
		if a.top != nil && level <= a.top.level {
			if n := work[0].in; n != nil {
				used = work[0].with
				a.patch(n, work[:used])
				work = work[used:]
				continue
			}
			var err error
			if used, err = w.gather(a.m, a.top, work); err != nil {
				return nil, err
			}
		}
		if w.patch != nil {
			a.patch(w.patch, work[:used])
			work = work[used:]
			continue
		}
		w.merge(work[:used], &a.spare)
		if err := w.inOrder(); err != nil {
			return nil, err
		}
		if w.structural {
			w.settle(&a.cut)
		}
		a.emit(&w)
		if size := len(a.arena) + len(w.items); size <= cap(a.arena) {
			a.arena = a.arena[:size]
		} else {
			a.arena = w.items // a larger copy; the jobs still use the old arena
		}
		if len(a.arena) > arenaItems {
			a.encode(level)
		}
		work = work[used:]
	}
	a.encode(level)
	return a.next, nil
}

// plain marks the nodes to patch in place: only values change there, and every inserted
// or deleted key is at least reachLeft away, so that no boundary in the node can move.
func (a *applier) plain(level int, work []edit) error {
	type stretch struct {
		n        *node
		from, to int
		keep     bool
	}
	all := make([]stretch, 0, 8)
	var room [128]byte // for most keys
	for from := 0; from < len(work); {
		p, err := a.m.seekNode(a.top, level, work[from].key)
		if err != nil {
			return err
		}
		after, _ := p.nextKey(room[:0])
		to := from + countBelow(work[from:], after)
		all = append(all, stretch{p.node(), from, to, find(p.node(), work[from:to])})
		from = to
	}
	far := reachLeft // weight of the edited nodes up to the next inserted or deleted key
	for i := len(all) - 1; i >= 0; i-- {
		s := &all[i]
		if !s.keep {
			far = 0
			continue
		}
		if far >= reachLeft {
			work[s.from].in, work[s.from].with = s.n, s.to-s.from
		}
		far += s.n.weight()
	}
	return nil
}

// patch plans a new version of a node whose keys do not change.
func (a *applier) patch(n *node, work []edit) {
	same := true
	for i := range work {
		tag, value := n.value(work[i].at)
		same = same && tag == work[i].tag && bytes.Equal(value, work[i].value)
	}
	if same {
		return
	}
	put := edit{item: item{key: n.firstKey(), value: make([]byte, innerValue), kid: new(node)}}
	a.jobs = append(a.jobs, job{src: n, edits: work, node: put.kid, value: put.value})
	a.next = append(a.next, put)
}

// emit plans the new nodes of a window, and the edits that replace the old nodes on the
// level above. Unchanged nodes are kept.
func (a *applier) emit(w *window) {
	old := w.nodes
	drop := func(below []byte) { // drops old nodes that begin before the key, or all
		for len(old) > 0 && (below == nil || old[0].compareKey(0, below) < 0) {
			a.next = append(a.next, edit{item: item{key: old[0].firstKey()}, gone: true})
			old = old[1:]
		}
	}
	for from := 0; from < len(w.items); {
		to := from + 1
		for to < len(w.items) && !w.items[to].begins {
			to++
		}
		items := w.items[from:to]
		from = to
		drop(items[0].key)
		if len(old) > 0 && old[0].compareKey(0, items[0].key) == 0 {
			old = old[1:]
		}
		put := edit{item: item{key: items[0].key, value: make([]byte, innerValue)}}
		switch src := items[0].src; {
		case !isWhole(items):
			put.kid = &node{loaded: w.level == 0 && len(w.items) > bulkItems && !slices.ContainsFunc(items, func(it item) bool { return it.src != nil })}
			a.jobs = append(a.jobs, job{items: items, node: put.kid, value: put.value})
		case src == a.top: // a new level above needs an entry for the old root too
			put.kid = src
			src.putEntry(put.value)
		default:
			continue
		}
		a.next = append(a.next, put)
	}
	drop(nil)
}

// isWhole reports whether the entries are exactly those of one old node.
func isWhole(items []item) bool {
	src := items[0].src
	if src == nil || !items[0].first || len(items) != src.count {
		return false
	}
	for i := range items {
		if items[i].src != src {
			return false
		}
	}
	return true
}

// encode makes the planned nodes, on all cores if there are many. Each node depends only
// on its own entries, so the result does not depend on the number of cores.
func (a *applier) encode(level int) {
	workers := min(runtime.GOMAXPROCS(0), len(a.jobs)/jobsPerWorker)
	if workers < 2 {
		for i := range a.jobs {
			a.jobs[i].run(a.format, level, a.hashesOf)
		}
	} else {
		var wg sync.WaitGroup
		for k := range workers {
			part := a.jobs[k*len(a.jobs)/workers : (k+1)*len(a.jobs)/workers]
			wg.Go(func() {
				for i := range part {
					part[i].run(a.format, level, a.hashesOf)
				}
			})
		}
		wg.Wait()
	}
	if a.bulk && level == 0 {
		for i := range a.jobs {
			opaque.Store(&a.jobs[i].node.hashes, nil)
		}
	}
	clear(a.jobs)
	clear(a.arena)
	a.jobs, a.arena = a.jobs[:0], a.arena[:0]
}

const (
	// jobsPerWorker is the fewest nodes for which a goroutine pays off.
	jobsPerWorker = 32
	// arenaItems is how many entries to collect before making their nodes.
	arenaItems = 1 << 16
)

func (j *job) run(format Format, level int, hashesOf hashSource) {
	if j.src != nil {
		j.node.patch(j.src, hashesOf(j.src), j.edits)
	} else {
		j.node.encode(format, level, j.items)
		j.node.finish(j.items)
	}
	j.node.putEntry(j.value)
}

// putEntry writes the value of the node's entry in the level above.
func (n *node) putEntry(value []byte) {
	copy(value, n.id[:])
	binary.BigEndian.PutUint64(value[object.HashSize:], n.total)
}

// finish checks whether the new root is found. work lists all new nodes of the level
// below: if there is at most one, that is the root.
func (a *applier) finish(work []edit) (done bool, result *Map, err error) {
	var only *node
	for _, e := range work {
		if e.gone {
			continue
		}
		if only != nil {
			return false, nil, nil
		}
		only = e.kid
	}
	if only == nil {
		return true, Load(a.m.cache, a.format.EmptyRoot()), nil
	}
	if only == a.top {
		return true, a.m, nil
	}
	// Drop levels with a single entry: the root is the lowest level that has only one
	// node.
	for only.level > 0 && only.count == 1 {
		if only, err = a.m.kid(only, 0); err != nil {
			return false, nil, err
		}
	}
	result = &Map{cache: a.m.cache, id: only.id, from: a.m.from}
	opaque.Store(&result.top, only)
	return true, result, nil
}
