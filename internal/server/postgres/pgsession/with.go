package pgsession

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// checkPlan refuses the plan for writes inside WITH if it cannot know what its steps change, or if a merge could not check them.
func (s *session) checkPlan(plan *pgsql.Plan) error {
	n, err := s.namespace()
	if err != nil {
		return err
	}
	for _, name := range plan.Written {
		if s.isPlain(name) {
			return pgvalue.Unsupported("this way to write a plain database")
		}
		c := n.contract(name)
		if c != nil && slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" }) {
			return pgvalue.Unsupported("a write in WITH on a contract with triggers")
		}

		// Only signed row changes tell a merge that the selected values are out of date.
		refusesRows := c != nil && slices.ContainsFunc(c.Tables, func(t *sqlcontract.Table) bool { return sqlcontract.RefusesRowChanges(c, t) != "" })
		if plan.WritesSelected() && (refusesRows || n.access.Restricts(name)) {
			return pgclient.NewError("0A000", "a write that depends on a table which another part of the statement writes is not supported in schema "+name,
				"Its contract or its read rules forbid row changes. Pass the values with RETURNING, or run the writes one after another.")
		}
	}
	return nil
}

// runPlan is run for a statement with writes inside WITH.
func (s *session) runPlan(q *query, cells []any) (*pgclient.Result, int, error) {
	c, plan := s.client, q.translated.Plan
	if err := s.checkPlan(plan); err != nil {
		return nil, 0, err
	}
	if err := s.atomic(); err != nil {
		return nil, 0, err
	}
	snapshot, err := c.SQL.BeginSteps(c.Context(), c.Target(), plan.Written, plan.IsExclusive)
	if err != nil {
		return nil, 0, err
	}

	run := pgsql.NewRun()
	for _, step := range plan.Steps {
		err := s.runStep(run, step, snapshot, cells)
		if step.IsEarly && isForeignKeyViolation(err) {
			return nil, 0, pgclient.NewError("0A000", "a part of the statement violates a foreign key before the other parts have run, which is not supported",
				"Run the writes one after another, or declare the foreign key DEFERRABLE INITIALLY DEFERRED.")
		}
		if err != nil {
			return nil, 0, err
		}
	}

	tag := pgclient.TagOf(q.translated.Verb)
	if q.columns == nil {
		return pgclient.Tag(fmt.Sprint(tag, " ", run.Count)), run.Count, nil
	}
	result := pgclient.Rows(tag, q.columns, run.Rows)
	result.Count = true
	return result, run.Count, nil
}

func (s *session) runStep(run *pgsql.Run, step *pgsql.Step, snapshot *sqlsession.Snapshot, cells []any) error {
	t, err := run.Statement(step)
	if err != nil {
		return err
	}
	q := &query{translated: t}
	if q.classified, err = sqlsession.Parse(t.SQL); err != nil {
		return err
	}
	if step.AtSnapshot {
		q.classified.At = snapshot
	}
	if t.Columns != nil {
		q.columns = slicesx.Map(t.Columns, s.describe)
	}

	result, written, err := s.run(q, cells)
	if err != nil {
		return err
	}
	rows, err := s.collect(result)
	if err != nil {
		return err
	}
	return run.Finish(step, rows, written)
}

func isForeignKeyViolation(err error) bool {
	e := pgclient.Public(err)
	return e != nil && e.State == "23503"
}
