package repo

import (
	"bytes"
	"context"
	"crypto"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/rewind"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The transactions of an origin are signed for that ledger, and cannot run in a private branch. So an admin makes the same changes on a
// tracking branch, which has nothing else, and merges that into main. Each tracking branch begins where the last merged one has ended.

// trackingMark begins the salt of a tracking branch. The salt is part of the branch's id, so every replica recognises its blocks.
const trackingMark = "origin"

// Tracked is the result of TrackOrigin.
type Tracked struct {
	Block   objectstore.Hash // of the origin
	Number  uint64           // of that block
	Branch  string           // the new tracking branch; empty if main has all that it would have
	Skipped []string         // the contracts that the origin has changed since the fork, but that are not the team's here
}

// TrackOrigin makes a branch that has the tables and rows of a newer block of the origin. Merge it into main to bring the origin's changes.
// Unlike Renew it keeps the id, the members and the branches of the private branch. That must be a team's ledger, and the key an admin's.
func (r *Repository) TrackOrigin(ctx context.Context, key crypto.Signer, from From, o Options) (did Tracked, err error) {
	if err := r.admitWrite(ctx); err != nil {
		return did, err
	}

	by, err := r.unrestrictedSigner(key, string(branch.Main), "pull from the origin")
	if err != nil {
		return did, err
	}
	if err := checkMayTrack(r.ledger, by.account); err != nil {
		return did, err
	}

	if err := checkNoOpenMerge(r.ledger, by.record); err != nil {
		return did, err
	}

	dir, err := os.MkdirTemp(filepath.Join(r.dir, metaDir), "origin-")
	if err != nil {
		return did, fault.MarkOS(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	from.Ledger = &r.ledger.Origins()[0]
	verified, newest, err := verifiedCopy(ctx, dir, key, from, o)
	if err != nil {
		return did, err
	}
	defer func() { err = errors.Join(err, verified.Store().Close()) }()
	did.Block, did.Number = newest.ID, uint64(newest.Number)

	start, err := lastTracked(r.ledger)
	if err != nil {
		return did, err
	}
	if err := r.deleteTrackingBranches(by.account); err != nil {
		return did, err
	}
	name := "origin-" + did.Block.Short()
	var salt objectstore.Hash
	copy(salt[:], trackingMark)
	if _, err := r.createBranch(name, start.String(), by, branch.Record{Salt: salt}); err != nil {
		return did, err
	}
	message := fmt.Sprintf("Follow the origin up to its block #%d %s", did.Number, did.Block.Short())
	t := tracker{r: r.WithMessage(message), key: key, branch: name, origin: verified}
	did.Skipped, err = t.followAll(ctx, newest)
	if err != nil || !t.hasWritten {
		return did, errors.Join(err, r.DeleteBranch(name, true))
	}
	did.Branch = name
	return did, nil
}

// verifiedCopy copies the wanted block of an origin with its ancestors into an empty folder. The caller closes the store of the result.
func verifiedCopy(ctx context.Context, dir string, key crypto.Signer, from From, o Options) (_ *ledger.Ledger, none branch.Block, err error) {
	src, err := openOrigin(from.Path, o)
	if err != nil {
		return nil, none, err
	}
	defer src.Close()
	taken, err := findOriginBlock(src.ledger, key, from)
	if err != nil {
		return nil, none, err
	}

	r := &Repository{dir: dir}
	if err := r.createStore(nil, o); err != nil {
		return nil, none, err
	}
	store := r.ledger.Store()
	if _, err := r.copyOrigin(ctx, src.ledger, taken, from); err != nil {
		return nil, none, errors.Join(err, store.Close())
	}
	if err := r.ledger.LoadAt(dd.OpenAt(store, src.ledger.ID(), taken.state.Block().ID), taken.block.ID); err != nil {
		return nil, none, errors.Join(err, store.Close())
	}
	return r.ledger, taken.block, nil
}

func checkMayTrack(l *ledger.Ledger, account objectstore.Account) error {
	isTeams, err := l.IsTeams()
	if err != nil {
		return err
	}
	if !isTeams || len(l.Origins()) == 0 {
		return fault.New(fault.NotForOrigin, "In a private branch, run first: aergo share", "this ledger is not a private branch that belongs to a team")
	}
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	return dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: "*"})
}

func isTracking(rec branch.Record) bool { return bytes.HasPrefix(rec.Salt[:], []byte(trackingMark)) }

// deleteTrackingBranches deletes those that an account has made in earlier pulls. The next one has all their changes.
func (r *Repository) deleteTrackingBranches(account objectstore.Account) error {
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return err
	}
	for _, rec := range records {
		if !isTracking(rec) || rec.Creator != account {
			continue
		}
		if err := r.DeleteBranch(string(rec.Name), true); err != nil {
			return err
		}
	}
	return nil
}

// lastTracked returns the newest block of a tracking branch that main has, or else the block at which the private branch began.
func lastTracked(l *ledger.Ledger) (objectstore.Hash, error) {
	head, err := l.Resolve(string(branch.Main))
	if err != nil {
		return head, err
	}
	for b, err := range l.History().Walk(false, head) {
		if err != nil {
			return head, err
		}
		if b.Ledger != l.ID() {
			break
		}
		rec, err := l.BranchByID(b.Branch)
		if err != nil {
			return head, err
		}
		if isTracking(rec) {
			return b.ID, nil
		}
	}
	return l.Parts()[1].Newest, nil
}

// A tracker repeats the changes of an origin on a tracking branch.
type tracker struct {
	r          *Repository
	key        crypto.Signer
	branch     string
	origin     *ledger.Ledger // has the verified blocks
	hasWritten bool
}

// followAll brings each contract to its state at a block of the origin. It returns the changed contracts that it cannot follow.
func (t *tracker) followAll(ctx context.Context, newest branch.Block) (skipped []string, err error) {
	deploys, err := t.deploysUpTo(ctx, newest)
	if err != nil {
		return nil, err
	}
	contracts, err := t.origin.Engine().Contracts(newest.State)
	if err != nil {
		return nil, err
	}
	fork, err := t.origin.History().Read(t.r.ledger.Parts()[1].Newest)
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(contracts)) {
		if sqlcontract.IsSystem(name) {
			continue
		}
		isFollowed, err := t.isFollowed(name, newest)
		if err != nil {
			return nil, err
		}
		if !isFollowed {
			isUnchanged, err := t.origin.Engine().SameContract(fork.State, newest.State, name)
			if err != nil {
				return nil, err
			}
			if !isUnchanged {
				skipped = append(skipped, name)
			}
			continue
		}
		if err := t.follow(ctx, name, deploys[name], newest); err != nil {
			return nil, fmt.Errorf("nothing was pulled, because the origin's changes of %s cannot be repeated here: %w", name, err)
		}
	}
	return skipped, nil
}

// deploysUpTo returns, for each contract, the origin's blocks that have deployed it since the private branch began, oldest first.
func (t *tracker) deploysUpTo(ctx context.Context, newest branch.Block) (map[string][]branch.Block, error) {
	began := t.r.ledger.Parts()[1].Newest
	continues, err := t.origin.History().IsAncestor(began, newest.ID)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, err
	}
	if !continues {
		return nil, fault.New(fault.NotForOrigin, "Name the branch that it was made from: aergo pull PATH:BRANCH",
			"block %s of the origin does not descend from block %s, at which this private branch began", newest.ID.Short(), began.Short())
	}

	blocks := map[string][]branch.Block{}
	for b := newest; ; {
		isOld, err := t.origin.History().IsAncestor(b.ID, began)
		if err := errors.Join(err, ctx.Err()); err != nil || isOld {
			return blocks, err
		}
		groups, err := t.origin.Changes(b)
		if err != nil {
			return nil, err
		}
		deploys, err := ledger.DeploysIn(groups)
		if err != nil {
			return nil, err
		}
		for _, d := range deploys {
			blocks[d.Contract] = slices.Insert(blocks[d.Contract], 0, b)
		}
		if b, err = t.origin.History().Read(b.Parents[0]); err != nil {
			return nil, err
		}
	}
}

// isFollowed reports whether a contract is the team's on main, or is new and has no rules of its own.
func (t *tracker) isFollowed(contract string, newest branch.Block) (bool, error) {
	l := t.r.ledger
	main, err := l.StateOf(string(branch.Main))
	if err != nil {
		return false, err
	}
	_, err = l.Engine().ContractAt(main, contract)
	if err == nil {
		return l.Engine().AreGivenToTeam(main, contract)
	}
	if !fault.Is(err, fault.NotDeployed) {
		return false, err
	}
	theirs, err := t.origin.Engine().ContractAt(newest.State, contract)
	if err != nil {
		return false, err
	}
	return !sqlcontract.HasOwnRules(theirs), nil
}

// follow deploys the versions of a contract that the tracking branch lacks, each on the rows that the origin had then. Then it sets the
// newest rows.
func (t *tracker) follow(ctx context.Context, contract string, deploys []branch.Block, newest branch.Block) error {
	state, err := t.r.ledger.StateOf(t.branch)
	if err != nil {
		return err
	}
	source, err := sourceAt(t.r.ledger, state, contract)
	if err != nil {
		return err
	}
	sources := make([]string, len(deploys))
	first := 0 // the oldest deploy that the branch lacks
	for i, b := range deploys {
		if sources[i], err = sourceAt(t.origin, b.State, contract); err != nil {
			return err
		}
		if sources[i] == source {
			first = i + 1
		}
	}

	for i := first; i < len(deploys); i++ {
		if sources[i] == source {
			continue
		}
		before, err := t.origin.History().Read(deploys[i].Parents[0])
		if err != nil {
			return err
		}
		if source != "" {
			if err := t.setRows(ctx, contract, before); err != nil {
				return err
			}
		}
		if _, err := t.r.Deploy(ctx, t.key, t.branch, contract, sources[i], DeployOptions{Brief: true}); err != nil {
			return err
		}
		source, t.hasWritten = sources[i], true
	}
	return t.setRows(ctx, contract, newest)
}

// sourceAt returns the source of a contract, or "" if a state lacks it.
func sourceAt(l *ledger.Ledger, state objectstore.Hash, contract string) (string, error) {
	c, err := l.Engine().ContractAt(state, contract)
	if fault.Is(err, fault.NotDeployed) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return c.Source, nil
}

// setRows gives the rows of a contract the values that they have at a block of the origin.
func (t *tracker) setRows(ctx context.Context, contract string, at branch.Block) (err error) {
	theirSource, err := sourceAt(t.origin, at.State, contract)
	if err != nil {
		return err
	}
	w := rewinder{maySplit: true, makePlan: func(d *draft) (*rewind.Plan, error) {
		source, err := sourceAt(d.r.ledger, d.Parent().State, contract)
		if err != nil {
			return nil, err
		}
		if source != theirSource {
			return nil, fault.New(fault.NotForOrigin, "Export the table from the origin, and import it here.", "it has another schema than at block %s of the origin", at.ID.Short())
		}
		return rewind.Follow(ctx, d.r.ledger, d.Parent(), prolly.Load(t.origin.Nodes(), at.State), contract)
	}}
	if w.signer, err = t.r.unrestrictedSigner(t.key, t.branch, "pull from the origin"); err != nil {
		return err
	}
	if err := w.run(ctx); err != nil {
		return err
	}
	if len(w.violations) > 0 || len(w.plan.Conflicts) > 0 {
		return fault.New(fault.NotForOrigin, "Export the table from the origin, and import it here.", "the rows of its block %s break a constraint", at.ID.Short())
	}
	t.hasWritten = t.hasWritten || !w.block.IsZero()
	return nil
}
