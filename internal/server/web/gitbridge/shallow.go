package gitbridge

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// deepening says where a client wants its history to end. The zero value leaves that as it is.
type deepening struct {
	depth    int       // --depth
	relative bool      // --deepen: depth counts from the present end
	since    time.Time // --shallow-since
	exclude  []string  // --shallow-exclude
}

func (d deepening) selects() bool { return !d.since.IsZero() || len(d.exclude) > 0 }
func (d deepening) deepens() bool { return d.depth > 0 || d.selects() }

// walk calls fn for blocks and their ancestors, the nearest first, with the distance from 0 on. It follows the parents of a block
// if fn returns true.
func (g *Projection) walk(ctx context.Context, from set, fn func(b branch.Block, distance int) bool) error {
	seen := set{}
	for distance, level := 0, from.list(); len(level) > 0; distance++ {
		var next []objectstore.Hash
		for _, id := range level {
			if seen[id] {
				continue
			}
			seen[id] = true
			b, err := g.ledger.History().Read(id)
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
			if fn(b, distance) {
				next = append(next, b.Parents...)
			}
		}
		level = next
	}
	return nil
}

// boundaryOf returns the blocks whose parents the client does not want, or nil if it asks for no new boundary. cut is its present one.
func (g *Projection) boundaryOf(ctx context.Context, d deepening, refs []ref, want, cut set) (set, error) {
	switch {
	case d.selects() && d.depth > 0:
		return nil, fault.New(fault.InvalidArgument, "", "a depth cannot be combined with --shallow-since or --shallow-exclude")
	case d.selects():
		return g.boundaryOfSelection(ctx, d, refs, want)
	case d.depth == 0:
		return nil, nil
	}
	from, last := want, d.depth-1
	if d.relative {
		from, last = set{}, d.depth
		if err := g.walk(ctx, want, func(b branch.Block, _ int) bool {
			if cut[b.ID] {
				from[b.ID] = true
			}
			return len(from) < len(cut)
		}); err != nil {
			return nil, err
		}
	}
	ends := set{}
	return ends, g.walk(ctx, from, func(b branch.Block, distance int) bool {
		ends[b.ID] = distance == last
		return distance < last
	})
}

// boundaryOfSelection is boundaryOf for a time or for excluded refs.
func (g *Projection) boundaryOfSelection(ctx context.Context, d deepening, refs []ref, want set) (set, error) {
	heads, excluded, selected, ends := set{}, set{}, set{}, set{}
	for _, name := range d.exclude {
		names := []string{name, "refs/" + name, "refs/tags/" + name, "refs/heads/" + name}
		i := slices.IndexFunc(refs, func(f ref) bool { return slices.Contains(names, f.name) })
		if i < 0 {
			return nil, fault.New(fault.NoSuchBranch, "", "there is no branch or tag %.100q that you can read", name)
		}
		heads[refs[i].block] = true
	}
	// No block is older than its parents, so a walk can stop at the first that is too old.
	collect := func(from, into set) error {
		return g.walk(ctx, from, func(b branch.Block, _ int) bool {
			if !excluded[b.ID] && !time.UnixMilli(b.Time).Before(d.since) {
				into[b.ID] = true
			}
			return into[b.ID]
		})
	}
	if err := cmp.Or(collect(heads, excluded), collect(want, selected)); err != nil {
		return nil, err
	}
	if len(selected) == 0 {
		return nil, fault.New(fault.InvalidArgument, "", "--shallow-since or --shallow-exclude leaves no commit")
	}
	return ends, g.walk(ctx, want, func(b branch.Block, _ int) bool {
		ends[b.ID] = slices.ContainsFunc(b.Parents, func(p objectstore.Hash) bool { return !selected[p] })
		return !ends[b.ID]
	})
}

// someOf plans a fetch for a client that has or wants a shallow history. ends is the result of boundaryOf.
func (g *Projection) someOf(ctx context.Context, p *plan, want, have, cut, ends set) error {
	known := set{}
	if err := g.walk(ctx, have, func(b branch.Block, _ int) bool {
		known[b.ID] = true
		return !cut[b.ID]
	}); err != nil {
		return err
	}
	var list []objectstore.Hash
	if err := g.walk(ctx, want, func(b branch.Block, _ int) bool {
		if ends == nil && known[b.ID] {
			return false
		}
		list = append(list, b.ID)
		return !ends[b.ID]
	}); err != nil {
		return err
	}
	for _, id := range slices.Backward(list) {
		b, err := g.ledger.History().Read(id)
		if err != nil {
			return err
		}
		commit, _, err := g.objects.commit(id)
		if err != nil {
			return err
		}
		wasCut := cut[id]
		if ends[id] && len(b.Parents) > 0 && !wasCut {
			p.shallow = append(p.shallow, commit)
		} else if !ends[id] && wasCut {
			p.deeper = append(p.deeper, commit)
		}
		if !known[id] {
			p.commits = append(p.commits, step{id, len(b.Parents) > 0 && !known[b.Parents[0]]})
			known[id] = true
		}
	}
	return nil
}
