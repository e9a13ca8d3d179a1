package sqlcontract

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Build is MoveTo, but brings the files of all deployed contracts to the state at once. Afterwards no file needs an earlier state.
func (t *Tree) Build(ctx context.Context, root objectstore.Hash) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.session != nil {
		return ErrBusy
	}
	if err := t.move(root); err != nil {
		return err
	}

	deployed, err := contractsOf(t.state)
	if err != nil {
		return err
	}
	var names []string
	for _, c := range deployed {
		names = append(names, c.Name)
	}
	for name := range t.open {
		if IsSystem(name) {
			names = append(names, name)
		}
	}

	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := t.buildFile(name); err != nil {
			return fmt.Errorf("building the tables of contract %s: %w", name, err)
		}
		if err := t.closeIdle(); err != nil {
			return err
		}
	}
	return nil
}

// buildFile brings the file of a contract to the committed state. The caller holds mu.
func (t *Tree) buildFile(name string) error {
	db, err := t.reader(name)
	if err != nil {
		return err
	}
	defer t.release(db)
	if t.open[name] != db { // a long call has it
		return ErrBusy
	}
	return db.writeMeta(t.state.Root()) // a block that leaves a contract alone does not note its state in the file
}
