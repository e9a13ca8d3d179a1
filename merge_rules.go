package aergo

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/tool/mergerules"
)

// A MergeRule says what an application means by a column of a plain database, so that merges and syncs need not ask about it.
type MergeRule struct {
	Table, Column string
	// Rule is one of these:
	//
	//	MAX, MIN                  keep the later or the earlier of two times, or the higher or lower number
	//	SAME                      take two equal numbers as one change, as for a flag
	//	DELTA, DELTA FROM 0       add the changes of both sides; the second form also does so in a row that both have inserted
	//	REFERENCES list (id)      follow that row, as a foreign key would
	//	RENUMBER                  keep two new rows that have one INTEGER PRIMARY KEY, and give the arriving one another number
	//	MANUAL                    have no rule, and decline the proposed one
	Rule string
}

// MergeRules returns the accepted rules of a plain database, and those that its schema suggests for the other columns.
func (db *DB) MergeRules(ctx context.Context, database string) (accepted, proposed []MergeRule, err error) {
	if err := db.admit(ctx); err != nil {
		return nil, nil, err
	}
	d, err := mergerules.Read(ctx, db.repo, db.branch, database)
	if err != nil {
		return nil, nil, err
	}
	return slicesx.Map(d.Accepted, mergeRuleOf), slicesx.Map(d.Proposed(), mergeRuleOf), nil
}

func mergeRuleOf(r plainrules.Rule) MergeRule {
	return MergeRule{Table: r.Column.Table, Column: r.Column.Name, Rule: r.Text()}
}

// AcceptMergeRules accepts the rules that [DB.MergeRules] proposes, and your own ones, which come first. It writes nothing if the
// database has them all, so the owner of a database can call it after the migrations at each start. Clones get the rules with their next sync.
func (db *DB) AcceptMergeRules(ctx context.Context, database string, own ...MergeRule) error {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return err
	}
	defer end()

	d, err := mergerules.Read(ctx, db.repo, db.branch, database)
	if err != nil {
		return err
	}
	rules := d.Accepted.With(d.Proposed()...)
	for _, given := range own {
		rule, err := plainrules.ParseFor(d.Schema, plainrules.Column{Table: given.Table, Name: given.Column}, given.Rule)
		if err != nil {
			return err
		}
		rules = rules.With(rule)
	}

	call, some, err := d.CallToStore(db.Key(), rules)
	if err != nil || !some {
		return err
	}
	_, err = db.repo.Call(ctx, db.Key(), call)
	return err
}
