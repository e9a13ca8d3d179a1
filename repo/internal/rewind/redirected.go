package rewind

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// After a table has got another primary key, an earlier reference to it may name another row. Its foreign key accepts that.

// checkRedirected fails if a table would get such a reference from an earlier block.
func (p *Plan) checkRedirected(ctx context.Context, earlier branch.Block, child *table) error {
	was, err := p.l.Engine().ContractAt(earlier.State, child.contract.Name)
	if fault.Is(err, fault.NotDeployed) {
		return nil
	}
	if err != nil {
		return err
	}

	state := prolly.Load(p.l.Nodes(), earlier.State)
	for _, key := range redirectedKeys(was, child) {
		err := child.each(ctx, func(r row) error {
			cells, err := r.newReference(key.ForeignKey)
			if err != nil || cells == nil {
				return err
			}
			isKept, err := key.keepsParent(state, cells)
			if err != nil || isKept {
				return err
			}
			return fault.New(fault.RevertSchemaChanged, "Write these rows with SQL, and with the new keys. To read the old rows: aergo query SQL --at "+earlier.ID.Short(),
				"nothing was changed, because rows of %s could get another parent: %s has another primary key now, and %s is a value of the old one",
				child, key.Parent, keyText(cells))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// A redirectedKey is a present foreign key whose parent had another primary key.
type redirectedKey struct {
	sqlcontract.ForeignKey
	contract string
	was, is  *sqlcontract.Table // the parent
}

// redirectedKeys returns those of a table. Unlike sqlcontract.RedirectedColumns, it also reads plain databases.
func redirectedKeys(was *sqlcontract.Contract, child *table) (keys []redirectedKey) {
	earlier := was.TableStoredAs(child.StoredAs())
	if earlier == nil {
		return nil
	}
	for _, foreign := range sqlcontract.ForeignKeys(child.Table) {
		parent := child.contract.Table(foreign.Parent)
		if parent == nil || !refersToKey(foreign, parent) {
			continue
		}
		oldParent := was.TableStoredAs(parent.StoredAs())
		if oldParent == nil || !hasOtherKey(oldParent, parent) {
			continue
		}
		if slices.ContainsFunc(sqlcontract.ForeignKeys(earlier), func(old sqlcontract.ForeignKey) bool { return refersToKey(old, oldParent) }) {
			keys = append(keys, redirectedKey{foreign, was.Name, oldParent, parent})
		}
	}
	return keys
}

func refersToKey(foreign sqlcontract.ForeignKey, parent *sqlcontract.Table) bool {
	return strings.EqualFold(foreign.Parent, parent.Name) && slices.EqualFunc(foreign.To, parent.KeyNames(), strings.EqualFold)
}

// hasOtherKey tells whether two versions of a table have different primary keys. Unless one has the columns of both, that may be a rename.
func hasOtherKey(was, is *sqlcontract.Table) bool {
	old, new := was.StoredNames(was.Key), is.StoredNames(is.Key)
	return !slices.Equal(old, new) && (hasColumns(was, new) || hasColumns(is, old))
}

func hasColumns(t *sqlcontract.Table, storedNames []string) bool {
	all := t.StoredNames(slices.Concat(t.Key, t.Values))
	return !slices.ContainsFunc(storedNames, func(name string) bool { return !slices.Contains(all, name) })
}

// keepsParent tells whether the row with some cells as its old primary key had them in the columns of the new one, too.
func (k redirectedKey) keepsParent(earlier *prolly.Map, cells []any) (bool, error) {
	key, err := wire.AppendKey(nil, append([]any{k.contract, k.was.StoredAs()}, cells...)...)
	if err != nil {
		return false, err
	}
	value, exists, err := earlier.Get(key)
	if err != nil || !exists {
		return false, err
	}
	values, err := k.was.DecodeRow(value)
	if err != nil {
		return false, err
	}
	return rowmigration.RowOf(k.was, cells, values).HasKey(k.is, cells), nil
}
