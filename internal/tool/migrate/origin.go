package migrate

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// A genesis cannot name both an origin and a migration. So a private branch becomes an independent ledger, which imports
// the blocks and tags of its origins. Their roles and their visibility are never imported.

// inheritedBranch returns the new branch of a block of an origin. The first-parent history becomes that of main. Other
// branches get the owner as their creator, because a creator has rights.
func (m *migration) inheritedBranch(old oldBlock) (hash, error) {
	if m.old.origin.firstParents[old.ID] {
		return m.putDescriptor(m.old.owner, m.salt)
	}
	return m.putDescriptor(m.old.owner, old.Branch)
}

// lacksPickSource reports whether a block of an origin has cherry-picked from a block that cannot be imported.
func (m *migration) lacksPickSource(block hash, record branch.MergeRecord) bool {
	if record.Kind != branch.Picked || !m.old.inherits(block) {
		return false
	}
	return slices.ContainsFunc(record.Verdicts, func(v branch.Verdict) bool { return !m.old.inherits(v.Block) })
}

// inheritedTags calls add with a record for each tag of an origin that was a revision of the private branch.
func (m *migration) inheritedTags(add func(key, value []byte) error) error {
	prefix, err := wire.AppendKey(nil, "tag")
	if err != nil {
		return err
	}
	main, err := branch.NewID(m.new.ID(), m.old.owner, m.salt)
	if err != nil {
		return err
	}

	added := map[string]bool{}
	importTag := func(key, value []byte) error {
		tag, err := decode[dd.Tag](value, "a tag of the origin")
		if err != nil || !m.old.inherits(tag.Block) {
			return err
		}
		taken, err := m.hasName(tag.Name)
		if err != nil {
			return err
		}
		if taken || added[tag.Name] {
			m.note("The origin's tag %s of block %s is left out, because its name is in use.",
				tag.Name, m.blocks[tag.Block].Short())
			return nil
		}

		added[tag.Name] = true
		tag.Block, tag.Branch = m.blocks[tag.Block], main
		value, err = wire.Marshal(tag)
		if err != nil {
			return err
		}
		return add(slices.Clone(key), value)
	}
	for origin := m.old.origin; origin != nil; origin = origin.origin {
		state := prolly.Load(origin.nodes, origin.states[origin.head])
		if err := state.Scan(prefix, wire.KeyPrefixEnd(prefix), importTag); err != nil {
			return err
		}
	}
	return nil
}

// hasName reports whether the ledger has a tag or a branch of its own with a name.
func (m *migration) hasName(name string) (bool, error) {
	_, tagged, err := record[dd.Tag](m.old, m.old.head, "tag", name)
	if err != nil || tagged {
		return tagged, err
	}
	_, err = branch.Lookup(m.new.Store(), branch.Name(name))
	if fault.Is(err, fault.NoSuchBranch) {
		return false, nil
	}
	return err == nil, err
}

// originWarnings is what a private branch has learned from a newer directory of an origin.
type originWarnings struct {
	Directory hash        `cbor:"1,keyasint"`
	Warnings  [][3]string `cbor:"2,keyasint,omitempty"` // code, text and advice
}

func (m *migration) noteOriginWarnings(origin string, data []byte) error {
	known, err := decode[originWarnings](data, fmt.Sprintf("the warnings about origin %.7s", origin))
	if err != nil {
		return err
	}
	for _, warning := range known.Warnings {
		m.note("The new ledger will not repeat this warning: %s.", warning[1])
	}
	return nil
}
