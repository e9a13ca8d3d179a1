package proof

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/definitions"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const askUnrestricted = "Ask somebody who may read everything, such as an admin, for this proof."

// checkRestricted fails unless the reader of a ledger may get this kind of proof about a block. It returns what a restricted reader
// sees, or nil.
func checkRestricted(l *ledger.Ledger, w HeadWord, at objectstore.Hash) (*sqlcontract.Access, error) {
	access, err := l.Access()
	if err != nil || access == nil {
		return nil, err
	}
	if !w.Short || w.Link {
		return nil, fault.New(fault.Restricted, "Ask for an ordinary short proof.", "read rules restrict you, and a full proof or one for a link has hashes of hidden rows")
	}
	b, err := l.History().Read(at)
	if err != nil {
		return nil, err
	}
	return access, checkSalted(l, access, b)
}

// checkSalted fails unless a block has salted all that main's rules hide from a reader. Otherwise its roots could confirm a guess.
// The result depends only on contracts and roles.
func checkSalted(l *ledger.Ledger, access *sqlcontract.Access, b branch.Block) error {
	state := prolly.Load(l.Nodes(), b.State)
	if format, err := state.Format(); err != nil {
		return err
	} else if format != prolly.Format2 {
		return fault.New(fault.Restricted, askUnrestricted, "read rules restrict you, and this ledger was founded on engine 1, so its proofs would reveal hidden keys")
	}
	otherRules := fault.New(fault.Restricted, "Ask for a proof at a newer block of main.", "block %s lacks read rules that restrict you now, so its proofs have hashes of hidden rows", b.ID.Short())
	if b.Extensions[header.RedactedStateKey] == nil {
		return otherRules
	}
	return l.Engine().EachSource(&sqlcontract.Sealed{State: b.State}, func(name, _ string) error {
		if !access.Restricts(name) {
			return nil
		}
		c, err := l.Engine().ContractAt(b.State, name)
		if err != nil {
			return err
		}
		for _, t := range c.Tables {
			if !access.Hides(name, t) && len(t.DroppedSlots()) == 0 {
				continue
			}
			prefix, err := wire.AppendKey(nil, name, t.StoredAs())
			if err != nil {
				return err
			}
			if _, salted, err := state.Get(rowproof.SecretKey(prefix)); err != nil {
				return err
			} else if !salted {
				return otherRules
			}
		}
		return nil
	})
}

// redactedRow proves the visible cells of a row to a restricted reader. A hidden row gives the same error as a missing one.
func (p *shortProver) redactedRow(contract, table string, pk []any) ([]byte, error) {
	if sqlcontract.IsSystem(contract) {
		return nil, fault.New(fault.Restricted, askUnrestricted, "read rules restrict you, so you get no proofs of system tables")
	}
	key, t, err := rowKey(p.ledger, p.block, contract, table, pk)
	if err != nil {
		return nil, err
	}
	state := prolly.Load(p.ledger.Nodes(), p.block.State)
	var visible []bool
	value, present, err := state.Get(key)
	if present || errors.Is(err, prolly.ErrErased) {
		visible, err = p.access.Row(contract, t, key, value)
	}
	if err != nil {
		return nil, err
	} else if visible == nil {
		return nil, fault.New(fault.Restricted, "Check the key. "+askUnrestricted, "you see no row of %s.%s with this key, and a reader whom read rules restrict gets no proof of absence", contract, t.Name)
	}
	d, err := definitions.Prove(p.ledger.Engine(), p.block.State, contract, t)
	if err != nil {
		return nil, err
	}
	if p.file.Redacted, err = rowproof.NewRedacted(state, d, key, slicesx.Map(t.Values, func(i int) bool { return visible[i] })); err != nil {
		return nil, err
	}
	return p.issue(p.finish())
}
