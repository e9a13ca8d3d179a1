package gitbridge

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// A ref has a name and a commit, but no branch id, and it stays in Git after its branch was renamed or deleted. The directory and the
// head tags say which branch it means.

// registry has the branches and tags that a directory has ever had.
type registry struct {
	descriptors map[branch.ID][]byte
	first       map[branch.ID]objectstore.Hash // see dd.Branch
	names       map[branch.ID][]string         // oldest first
	holder      map[string]branch.ID           // the last branch that got each name
	tagged      map[string][]objectstore.Hash  // the blocks of the directory that have added a tag, by its name
}

// readRegistry reads the operations of a directory, which need not be verified yet.
func readRegistry(store objectstore.Source, d *dd.Directory) (registry, error) {
	r := registry{
		descriptors: map[branch.ID][]byte{}, first: map[branch.ID]objectstore.Hash{},
		names: map[branch.ID][]string{}, holder: map[string]branch.ID{}, tagged: map[string][]objectstore.Hash{},
	}
	entries, err := entriesOf(d)
	if err != nil {
		return r, err
	}
	for _, e := range entries {
		switch c := e.Change.(type) {
		case nil:
			err = r.registerMain(store, d, e.Block)
		case dd.RegisterBranch:
			err = r.register(d.Ledger(), c)
		case dd.UpdateBranch:
			r.name(c.ID, c.Name)
		case dd.AddTag:
			r.tagged[c.Name] = append(r.tagged[c.Name], e.Block)
		case dd.Import:
			err = r.addMigrated(d.Ledger(), c, e.Block)
		}
		if err != nil {
			return r, err
		}
	}
	return r, nil
}

// addMigrated adds the branches and tags that a block has taken over from format 0.
func (r registry) addMigrated(ledgerID objectstore.Hash, c dd.Import, block objectstore.Hash) error {
	for _, b := range c.Branches() {
		if err := r.register(ledgerID, dd.RegisterBranch{Name: b.Name, Creator: b.Creator, Salt: b.Salt, First: b.First}); err != nil {
			return err
		}
	}
	for _, t := range c.Tags() {
		r.tagged[t.Name] = append(r.tagged[t.Name], block)
	}
	return nil
}

// registerMain adds the branch of the first block, which has no operations.
func (r registry) registerMain(store objectstore.Source, d *dd.Directory, first objectstore.Hash) error {
	_, genesis, err := store.Get(d.Ledger())
	if err != nil {
		return err
	}
	sealed, err := d.Sealed(first)
	if err != nil {
		return err
	}
	state, err := dd.Begin(genesis, sealed)
	if err != nil {
		return err
	}
	main, _, err := state.BranchNamed(string(branch.Main))
	if err != nil {
		return err
	}
	return r.register(d.Ledger(), dd.RegisterBranch{Name: main.Name, Creator: main.Creator, Salt: main.Salt})
}

func (r registry) register(ledgerID objectstore.Hash, c dd.RegisterBranch) error {
	descriptor, err := branch.Descriptor{Version: 1, Ledger: ledgerID, Creator: c.Creator, Salt: c.Salt}.Encode()
	if err != nil {
		return err
	}
	id := objectstore.Sum(objectstore.KindBranch, descriptor)
	r.descriptors[id], r.first[id] = descriptor, c.First
	r.name(id, c.Name)
	return nil
}

// entriesOf returns all operations of a directory, oldest first.
func entriesOf(d *dd.Directory) ([]dd.Entry, error) {
	var blocks [][]dd.Entry
	for b, err := range d.Log() {
		if err != nil {
			return nil, err
		}
		entries, err := dd.OperationsOf(b)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, entries)
	}
	slices.Reverse(blocks)
	return slices.Concat(blocks...), nil
}

func (r registry) name(id branch.ID, name string) {
	if name != "" {
		r.names[id] = append(r.names[id], name)
		r.holder[name] = id
	}
}

// meaning returns the branch that a name means, if it stands at a block of some branch. That is another one after a fast-forward.
func (r registry) meaning(name string, of branch.ID) branch.ID {
	holder, isRegistered := r.holder[name]
	if isRegistered && !slices.Contains(r.names[of], name) {
		return holder
	}
	return of
}

// A candidate is a block that a ref or a head tag shows as the head of a branch.
type candidate struct {
	id        branch.ID
	name      string
	block     branch.Block
	statement headStatement // zero if no tag has one for the block
	isRef     bool          // otherwise only a tag shows it
}

// heads returns the newest head of each branch that the refs show.
func (c *Clone) heads(known registry) ([]sync.Head, error) {
	newest := map[branch.ID]candidate{}
	for _, found := range c.candidates(known) {
		best, has := newest[found.id]
		if !has || compareCandidates(found, best) > 0 {
			newest[found.id] = found
		}
	}

	var list []sync.Head
	for found := range maps.Values(newest) {
		h, err := c.headOf(found, known)
		if err != nil {
			return nil, err
		}
		list = append(list, h)
	}
	slices.SortFunc(list, func(a, b sync.Head) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), bytes.Compare(a.Descriptor, b.Descriptor))
	})
	return list, nil
}

// compareCandidates orders those of one branch by their age. The order is total, so every run chooses the same.
func compareCandidates(a, b candidate) int {
	return cmp.Or(
		ledger.Rank(a.isRef)-ledger.Rank(b.isRef),
		cmp.Compare(a.block.Generation, b.block.Generation),
		ledger.Rank(a.statement.data != nil)-ledger.Rank(b.statement.data != nil),
		cmp.Compare(a.statement.Epoch, b.statement.Epoch),
		cmp.Compare(a.statement.Sequence, b.statement.Sequence),
		bytes.Compare(a.block.ID[:], b.block.ID[:]),
		strings.Compare(b.name, a.name),
	)
}

func (c *Clone) candidates(known registry) (list []candidate) {
	type place struct {
		name  string
		block objectstore.Hash
	}
	vouched := map[place]candidate{}
	for _, tag := range c.headTags {
		b, isCommit := c.commits[tag.commit]
		if !isCommit || b.ID != tag.statement.Block { // Check reports it
			continue
		}
		found := candidate{id: tag.statement.Branch, name: tag.branch, block: b, statement: tag.statement}
		list = append(list, found)
		if known.meaning(found.name, found.id) == found.id {
			vouched[place{found.name, b.ID}] = found
		}
	}

	for _, f := range c.refs {
		name, isBranch := branchOfRef(f.Name().String())
		b, isCommit := c.commits[f.Hash()]
		if !isBranch || !isCommit {
			continue
		}
		found, isVouched := vouched[place{name, b.ID}]
		if !isVouched {
			found = candidate{id: known.meaning(name, b.Branch), name: name, block: b}
		}
		found.isRef = true
		list = append(list, found)
	}
	return list
}

// branchOfHeadTag returns the name of the branch in that of a head tag, see nameOfHead.
func branchOfHeadTag(tag string) string {
	name := strings.TrimPrefix(tag, "head/")
	return name[:max(0, strings.LastIndex(name, "/"))]
}

// branchOfRef returns the name of the branch in a local or a remote-tracking ref.
func branchOfRef(ref string) (name string, isBranch bool) {
	name, isBranch = strings.CutPrefix(ref, "refs/heads/")
	if rest, isRemote := strings.CutPrefix(ref, "refs/remotes/"); isRemote {
		_, name, isBranch = strings.Cut(rest, "/")
	}
	return ledgerName(name), isBranch
}

func (c *Clone) headOf(found candidate, known registry) (h sync.Head, err error) {
	h = sync.Head{Name: found.name, Descriptor: known.descriptors[found.id], Block: found.block.ID}
	if names := known.names[found.id]; len(names) > 0 {
		h.Name = names[len(names)-1]
	}
	if h.Descriptor == nil {
		if _, h.Descriptor, err = c.Get(found.id); err != nil {
			return h, err
		}
	}

	switch w := found.statement; {
	case w.data != nil:
		h.Begin, h.Statement, h.Seal = w.Begin, w.data, w.seal
	case found.block.Branch != found.id:
		h.Begin = known.first[found.id]
	case h.Name != string(branch.Main):
		h.Begin, err = c.begin(found.block)
	}
	return h, err
}

// begin returns the block at which a branch was forked.
func (c *Clone) begin(b branch.Block) (objectstore.Hash, error) {
	for own := b.Branch; len(b.Parents) > 0; {
		_, header, err := c.Get(b.Parents[0])
		if err != nil {
			return objectstore.Hash{}, err
		}
		parent, err := branch.DecodeBlock(header)
		if err != nil {
			return objectstore.Hash{}, invalid("a block is not valid: %w", err)
		}
		if parent.Branch != own {
			return parent.ID, nil
		}
		b = parent
	}
	return b.ID, nil
}
