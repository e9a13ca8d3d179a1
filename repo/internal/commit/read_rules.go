package commit

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Read rules come from the stored head of main, but a transaction runs on the rows of all earlier ones, stored or not. The methods in
// this file keep the rules from being older than those rows. Otherwise an account could read what was written after it lost a role.

// The prefixes of the state keys that decide which rules apply to an account. Encoding these texts cannot fail.
var (
	contractRows, _ = wire.AppendKey(nil, "aergo_contract")
	roleRows, _     = wire.AppendKey(nil, "aergo_role")
)

// ruleChanges says for whom the transactions of a block may have changed the read rules.
type ruleChanges struct {
	everybody bool
	roles     [][]byte // state keys, each of which contains its account
	checked   int      // the number of transactions
}

// CheckRulesStored returns sqlcontract.ErrFull if the block has changed the read rules of an account, whose transaction must
// therefore wait for the next block.
func (b *Builder) CheckRulesStored(account objectstore.Account) error {
	if b.rules.everybody || slices.ContainsFunc(b.rules.roles, func(key []byte) bool { return bytes.Contains(key, []byte(account)) }) {
		return sqlcontract.ErrFull
	}
	return nil
}

// decidesRules reports whether the block can change read rules.
func (b *Builder) decidesRules() bool {
	return b.block.Engine >= 2 && b.spec.Branch.Name == branch.Main
}

// noteRuleChanges adds the new transactions of the session to b.rules.
func (b *Builder) noteRuleChanges() error {
	for ; b.decidesRules() && b.rules.checked < b.session.Len(); b.rules.checked++ {
		for _, row := range b.session.Changes(b.rules.checked) {
			isRole := bytes.HasPrefix(row.Key, roleRows)
			if !isRole && !bytes.HasPrefix(row.Key, contractRows) {
				continue
			}
			switch ruled, err := b.hasRulesAfter(b.rules.checked); {
			case err != nil:
				return err
			case ruled && isRole:
				b.rules.roles = append(b.rules.roles, row.Key)
			case ruled:
				b.rules.everybody = true
			}
		}
	}
	return nil
}

// hasRulesAfter reports whether the ledger has read rules, or gets its first one from transaction i of the block.
func (b *Builder) hasRulesAfter(i int) (bool, error) {
	if ruled, err := b.ledger.HasReadRules(); ruled || err != nil {
		return ruled, err
	}
	h, err := sqlcontract.DecodeHeader(b.session.Transaction(i).Data)
	if err != nil || h.Kind != sqlcontract.KindDeploy {
		return false, err
	}
	c, _, _, err := b.session.Contract(h.Contract)
	return err == nil && len(c.ReadRules) > 0, err
}

// waitForRules waits until the sealed block is stored, if it has changed read rules.
func (b *Builder) waitForRules() error {
	if !b.rules.everybody && b.rules.roles == nil {
		return nil
	}
	return b.WaitForParent()
}

// cutIfRulesPending leaves a validator's proposal empty if its parent, which is not final yet, may have other read rules than the head.
func (b *Builder) cutIfRulesPending() error {
	if b.spec.Round == nil || b.parent.ID == b.head || !b.decidesRules() {
		return nil
	}
	l := b.ledger
	head, err := l.History().Read(b.head)
	if err != nil {
		return err
	}
	before, after := prolly.Load(l.Nodes(), head.State), prolly.Load(l.Nodes(), b.parent.State)
	sameContracts, err1 := prolly.Same(before, after, contractRows, wire.KeyPrefixEnd(contractRows))
	sameRoles, err2 := prolly.Same(before, after, roleRows, wire.KeyPrefixEnd(roleRows))
	if err := cmp.Or(err1, err2); err != nil || sameContracts && sameRoles {
		return err
	}
	b.cut, err = l.Engine().HasReadRules(b.parent.State)
	return err
}

// DeferDiffs returns a function that gives the changes of the last transaction, which is a call, as an account sees them. Use it when the
// block is stored, because earlier transactions may have changed the rows that the subqueries of rules read.
func (b *Builder) DeferDiffs(account objectstore.Account) (func() ([]ledger.RowDiff, error), error) {
	_, changes := b.session.Last()
	contracts := fixedContracts{}
	for _, row := range changes {
		name, _, _, err := sqlcontract.RowKey(row.Key)
		if err == nil && contracts[name] == nil && !sqlcontract.IsSystem(name) {
			contracts[name], _, _, err = b.session.Contract(name)
		}
		if err != nil {
			return nil, err
		}
	}
	layouts, err := ledger.LayoutsOf(contracts, nil)
	return func() ([]ledger.RowDiff, error) { return b.ledger.For(account).RowDiffs(layouts, 0, changes) }, err
}

// fixedContracts has one version of each contract, and outlives the session.
type fixedContracts map[string]*sqlcontract.Contract

func (f fixedContracts) Contract(name string) (*sqlcontract.Contract, objectstore.Account, int, error) {
	return f[name], "", 1, nil
}

func (f fixedContracts) Deployed(name string, _ int) (*sqlcontract.Contract, error) {
	return f[name], nil
}
