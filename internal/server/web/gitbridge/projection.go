// Package gitbridge shows a ledger as a git repository, so that Git, editors and code hosts can read it.
//
// Each block is a commit, each branch and tag a ref. docs/formats/git.md describes the files of a commit. They are a function
// of the block and of [Version], so all replicas of a ledger have the same commits, as long as nothing of the block was erased.
//
// Git's SHA-1 is no proof. Each commit contains the signed block, and Clone reads the ledger from these blocks.
package gitbridge

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// Version is the version of the commit format. Changing it changes all commit ids.
const Version = 1

// Projection makes and keeps the commits of a ledger. It is safe for concurrent use.
type Projection struct {
	ledger  *ledger.Ledger
	objects *objects

	mu    sync.Mutex // guards the following fields
	at    *view      // the view at the last commit; nil: unknown
	parts []part     // of the commit that is being made
}

// Open opens the commits that are kept in a folder. The folder may be deleted at any time.
func Open(l *ledger.Ledger, dir string) (*Projection, error) {
	o, err := openObjects(dir)
	if err != nil {
		return nil, err
	}
	g := &Projection{ledger: l, objects: o}
	was, err := o.get('v', nil)
	if err == nil && !bytes.Equal(was, g.sourceID()) {
		err = g.forget()
	}
	if err != nil {
		return nil, errors.Join(err, pebbleOf(o).Close())
	}
	return g, nil
}

// sourceID identifies the source of the commits: the format version and the ledger.
func (g *Projection) sourceID() []byte { return fmt.Appendf(nil, "%d %s", Version, g.ledger.ID()) }

// forget deletes all commits. They are made anew when somebody asks for them.
func (g *Projection) forget() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.at = nil
	if err := g.objects.clear(); err != nil {
		return err
	}
	return g.objects.set('v', nil, g.sourceID())
}

// Close closes the folder.
func (g *Projection) Close() error {
	return errors.Join(g.objects.flush(), fault.MarkOS(pebbleOf(g.objects).Close()))
}

// openProjections has the open projections of this process by folder, because Pebble can open a folder only once.
var openProjections = struct {
	sync.Mutex
	open map[string]*sharedProjection
}{open: map[string]*sharedProjection{}}

type sharedProjection struct {
	*Projection
	uses int
}

// Use returns the projection of a repository, which is stored in .aergo/git. Concurrent callers share one projection. Call
// done before the repository is closed.
func Use(r *repo.Repository) (g *Projection, done func() error, err error) {
	openProjections.Lock()
	defer openProjections.Unlock()
	dir := r.Node(nil).GitDir()
	is := openProjections.open[dir]
	if is == nil {
		r.Node(nil).OnErase(func() error { return erase(dir) })
		is = &sharedProjection{}
		if is.Projection, err = Open(r.Ledger(), dir); err != nil {
			return nil, nil, err
		}
		openProjections.open[dir] = is
	}
	is.uses++
	return is.Projection, func() error { return is.done(dir) }, nil
}

func (is *sharedProjection) done(dir string) error {
	openProjections.Lock()
	defer openProjections.Unlock()
	if is.uses--; is.uses > 0 {
		return nil
	}
	delete(openProjections.open, dir)
	return is.Close()
}

// erase deletes the commits in a folder, because the ledger has erased values that they may have.
func erase(dir string) error {
	openProjections.Lock()
	is := openProjections.open[dir]
	if is == nil {
		defer openProjections.Unlock()
		return os.RemoveAll(dir)
	}
	is.uses++
	openProjections.Unlock()
	return errors.Join(is.forget(), is.done(dir))
}
