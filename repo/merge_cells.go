package repo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// mergeByCell turns the draft into a consistent merge, if no conflict is open.
func (d *draft) mergeByCell(ctx context.Context, res *MergeResult, o runningMerge) error {
	before := *res
	err := d.mergeCells(ctx, res, o, true)
	if errors.Is(err, merge.ErrCompact) {
		if *res, err = before, d.Restart(nil); err == nil {
			err = d.mergeCells(ctx, res, o, false)
		}
	}
	return err
}

func (d *draft) mergeCells(ctx context.Context, res *MergeResult, o runningMerge, compact bool) error {
	directory, err := d.r.ledger.DD().At(d.Directory())
	if err != nil {
		return err
	}
	in := d.r.ledger.MergeInput(directory, d.record, res.Source, d.Parent().ID)
	in.Compact = compact
	terms, err := d.terms(res.Source, o)
	if err != nil {
		return err
	}
	planner := merge.NewPlanner(in.Past, d.Guard(), terms)
	plan, err := merge.Consistent(ctx, in, d.Session(), o.choices)
	if errors.Is(err, sqlcontract.ErrFull) {
		return d.tooLargeError(res.Source)
	}
	if err != nil {
		return err
	}
	if err := d.mayChoose(o.choices); err != nil {
		return err
	}
	if res.choices, err = d.settleSideEffects(in, &plan, o.choices, !o.requested, res); err != nil {
		return err
	}
	if err := d.describePlan(plan, res, o); err != nil {
		return err
	}
	findings, err := planner.DecideByCell(d.Session(), plan)
	if err != nil {
		return err
	}
	if len(findings) > 0 {
		return d.r.stopError(d.detour(merge.Decision{Findings: findings}, res), d.signer, res.Source, nil, o)
	}
	if len(plan.Unused) > 0 {
		res.unused = plan.Unused
		return nil
	}
	res.directory = d.Directory()
	if plan.Open > 0 {
		for i, c := range res.Conflicts {
			res.Conflicts[i].independence = independenceOf(*plan.Row(c.key))
		}
		return d.addAuthors(res.Conflicts, res.Source, res.Source)
	}
	patch, err := d.patch(directory, res.Source, res.choices)
	if err != nil {
		return err
	}
	plan.AllowEmpty = !o.restarts && d.joinsHistories(o)
	violations, err := plan.Write(in, d.Session(), patch)
	if errors.Is(err, sqlcontract.ErrFull) {
		return d.tooLargeError(res.Source)
	}
	if err != nil {
		return err
	}
	if len(violations) > 0 {
		if err := d.addViolations(in, &plan, violations, res); err != nil {
			return err
		}
		if o.restatesNow {
			if err := d.maySettleReferences(res.Conflicts); err != nil {
				return err
			}
		}
		return d.addAuthors(res.Conflicts, res.Source, res.Source)
	}
	if plan.Nothing {
		res.Kind = upToDate
		return nil
	}
	if findings, err = planner.DecidePatched(d.Session(), plan); err != nil {
		return err
	}
	if len(findings) > 0 {
		return d.r.stopError(d.detour(merge.Decision{Findings: findings}, res), d.signer, res.Source, nil, o)
	}

	record := branch.MergeRecord{Version: 1, Kind: branch.Consistent, Source: res.Source, Bases: plan.Bases}
	if len(patch.Header().Merge) > 0 {
		record.Request, record.RequestSeal = patch.Raw().Data, patch.Raw().Seal
	}
	for _, o := range plan.Outcomes {
		record.Verdicts = append(record.Verdicts, o.Verdict)
	}
	if err := d.acceptProposals(&record, res, o.DryRun); err != nil || o.DryRun && d.reviewed == nil {
		return err
	}
	if err := d.setEffect(res.effect.Rows, res, o); err != nil || o.DryRun {
		return err
	}
	block, err := d.finish(ctx, &record)
	res.Block = block.ID
	return err
}

// describePlan adds to res the row changes that a merge by cell makes on the target.
func (d *draft) describePlan(plan merge.Plan, res *MergeResult, o runningMerge) error {
	state := prolly.Load(d.r.ledger.Nodes(), d.Parent().State)
	if res.effect = (merge.Effect{State: d.Parent().State, Time: d.Time()}); d.Session().MergesSchemas() {
		res.touched = plan.Rows
	}
	res.Kind, res.Bases, res.Rows = branch.Consistent.String(), plan.Bases, plan.Touched
	l, err := d.addVerdicts(plan.Outcomes, res)
	if err != nil {
		return err
	}
	tables := ledger.Remember(func(contract, table string) (before, after *sqlcontract.Table, err error) {
		return l.Tables(contract, table, len(plan.Outcomes)) // the deployed tables after all outcomes
	})
	for _, row := range plan.Rows {
		if name := row.Contract + "." + row.Table.Name; row.Renumbered && !row.Table.IsFile && !slices.Contains(res.NewRowids, name) {
			res.NewRowids = append(res.NewRowids, name)
		}
		if len(row.Conflicts) > 0 {
			c, err := conflictsOf(state, row)
			if err != nil {
				return err
			}
			res.Conflicts = append(res.Conflicts, c...)
		}
	}
	if err := d.keepKeysOfMain(res.Source, res.Conflicts); err != nil {
		return err
	}
	changes, err := plan.Changes()
	if err != nil {
		return err
	} else if o.forReview || len(d.reviewed) > 0 {
		res.effect.Rows = slices.Clone(changes)
	}
	if err := d.listChanges(res, changes, tables); err != nil {
		return err
	}
	res.Overwritten, err = d.r.ledger.OverwrittenByCell(plan.Bases, tables, plan.Rows)
	return err
}

// patch returns the transaction that writes the merged rows and records the choices. If the producer does not decide about
// the merge, the patch is also the request for it.
func (d *draft) patch(state dd.State, source objectstore.Hash, choices []merge.Choice) (none sqlcontract.VerifiedTransaction, err error) {
	if d.mergeRequest != nil {
		return d.r.ledger.Verifier().Verify(d.mergeRequest.Transaction())
	}
	var m request.Merging
	if own, err := d.producerDecides(state); err != nil {
		return none, err
	} else if !own {
		m = d.newMergeRequest()
		m.Source, m.ByCell = source, true
	}
	if m.Choices = choices; len(choices) > 0 {
		m.Target = d.Parent().ID
	}
	q, err := m.Patch()
	if err != nil {
		return none, err
	}
	return d.sign(q)
}

func conflictsOf(state *prolly.Map, row merge.Row) ([]Conflict, error) {
	_, _, primary, err := sqlcontract.RowKey(row.Key)
	if err != nil {
		return nil, err
	}
	names, keyNames := row.Table.Names(row.Table.Values), row.Table.KeyNames()
	cell := func(cells []any, i int) any {
		if i < len(cells) {
			return cells[i]
		}
		return nil
	}
	var list []Conflict
	for _, x := range row.Conflicts {
		c := Conflict{Kind: string(x.Kind), Contract: row.Contract, Table: row.Table.Name, KeyNames: keyNames, Key: primary, key: row.Key,
			InBase: row.Base != nil, InOurs: row.Ours != nil, InTheirs: row.Theirs != nil}
		c.numbered, c.independence = row.HasOneNumber(), independenceOf(row)
		c.renumbers = row.CanRenumber()
		c.IsLine, c.FirstCell = row.Table.IsFile, row.Table.FirstCell(row.Base)
		if row.HasRival() {
			c.rival = row.Key
		}
		if x.Column == merge.WholeRow {
			c.Columns, c.Base, c.Ours, c.Theirs = names, row.Base, row.Ours, row.Theirs
			c.BaseUnknown = slices.Contains(row.Unknown, true)
		} else {
			c.Column, c.Columns = names[x.Column], names[x.Column:x.Column+1]
			c.typ, c.place = row.Table.Columns[row.Table.Values[x.Column]].Type, x.Column
			c.Base, c.Ours, c.Theirs = []any{cell(row.Base, x.Column)}, []any{cell(row.Ours, x.Column)}, []any{cell(row.Theirs, x.Column)}
			c.BaseUnknown = row.Unknown != nil && row.Unknown[x.Column]
		}
		rule, ok, err := sqlcontract.MergeRuleIn(state.Get, c.Contract, c.Table, c.Column)
		if err == nil && !ok && c.Column != "" {
			rule, ok, err = sqlcontract.MergeRuleIn(state.Get, c.Contract, c.Table, "")
		}
		if err != nil {
			return nil, err
		}
		if ok {
			c.Rule = rule.String()
		}
		list = append(list, c)
	}
	return list, nil
}

// violationConflict makes the violation of a declaration readable, with the row as each side has it.
func (d *draft) violationConflict(plan merge.Plan, v sqlcontract.Violation) (Conflict, error) {
	c := Conflict{Kind: violationKind(v.Code), Contract: v.Contract, Table: v.Table, Text: v.Text, Code: v.Code}
	found := plan.Row(v.Key)
	if found == nil {
		return c, nil
	}
	row := *found
	row.Conflicts = []merge.Conflict{{Kind: merge.Kind(c.Kind), Column: merge.WholeRow}}
	full, err := conflictsOf(prolly.Load(d.r.ledger.Nodes(), d.Parent().State), row)
	if err != nil {
		return c, err
	}
	full[0].Text, full[0].Code, full[0].Merged, full[0].Rule = v.Text, v.Code, row.Merged, ""
	return full[0], nil
}

func violationKind(code string) string {
	switch code {
	case fault.CheckViolation, fault.NumericOverflow, fault.InvalidJSON, fault.StatementFailed: // all except AG0411 mean that the CHECK could not be computed for this row
		return "check"
	case fault.UniqueViolation:
		return "unique"
	case fault.NotNullViolation:
		return "not null"
	case fault.ForeignKeyViolation:
		return "foreign key"
	case fault.InvariantViolation:
		return "invariant"
	}
	return fmt.Sprintf("limit (%s)", code)
}
