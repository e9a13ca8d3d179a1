package rewind

import (
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Only the owner of a contract and the roles of RESOLVE ROLE may sign a patch. Whoever may write the rows with SQL signs the same change as
// row changes. The executor checks these like an UPDATE, so they give no further right.

// FitTo lets the plan use row changes for each contract in which an account may write the rows, but may not sign the patch. If a contract
// takes no row changes, the plan keeps its patch, and NoEdit says why.
func (p *Plan) FitTo(account objectstore.Account) error {
	for _, tables := range groupsOf(p.tables, inOneContract) {
		forbidden, err := p.forbiddenAmong(tables, account)
		if err != nil {
			return err
		}
		rights, err := p.l.Authority().Rights(p.head.Get, tables[0].contract.Name, account)
		if err != nil {
			return err
		}
		mayWrite, err := rights.MayWrite()
		if err != nil {
			return err
		}
		if forbidden == "" || !mayWrite {
			continue
		}

		if obstacle := obstacleToRowChanges(tables); obstacle != "" {
			p.NoEdit = obstacle
			continue
		}
		for _, t := range tables {
			t.asRows = true
		}
	}
	return nil
}

func inOneContract(a, b *table) bool { return a.contract.Name == b.contract.Name }

// obstacleToRowChanges says why tables take no row changes, or returns "".
func obstacleToRowChanges(tables []*table) string {
	for _, t := range tables {
		if why := sqlcontract.RefusesRowChanges(t.contract, t.Table); why != "" {
			return why
		}
	}
	return ""
}

// Forbidden names a table in which an account may not set the cells that the patches of the plan change, or returns "". The executor would
// find that too, but perhaps only after some parts.
func (p *Plan) Forbidden(account objectstore.Account) (string, error) {
	return p.forbiddenAmong(p.tables, account)
}

func (p *Plan) forbiddenAmong(tables []*table, account objectstore.Account) (string, error) {
	for _, t := range tables {
		if t.asRows {
			continue
		}
		for column := range t.columns {
			may, err := p.l.Authority().MaySet(p.head.Get, t.contract.Name, t.StoredAs(), column, account)
			if err != nil || !may {
				return t.String(), err
			}
		}
	}
	return "", nil
}

// namedBy returns the ids that the last transaction for a group of tables names as reverted. Row changes name them only for sums, because
// they are otherwise an ordinary edit.
func (p *Plan) namedBy(group []*table) []objectstore.Hash {
	if group[0].asRows && !slices.ContainsFunc(group, (*table).setsSums) {
		return nil
	}
	return p.TakesBack
}
