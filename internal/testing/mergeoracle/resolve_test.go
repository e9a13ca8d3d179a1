package mergeoracle

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// maxChoices is more than any history has conflicts.
const maxChoices = 60

// decisions are the choices that a person has made in one exchange.
type decisions struct {
	leftOut  []*unit
	accepted []*unit // their losses were accepted
	places   []place
	// unbounded tells that a choice was about a transaction which belongs to no unit, such as the patch of an earlier merge.
	unbounded bool
	// joinsRows tells that two rows with one key were merged cell by cell. They then have no identity.
	joinsRows bool
}

// A place is a cell or a row about which a person has chosen.
type place struct {
	key    int
	column *column // nil for the whole row

	values  map[*column]string // what the conflict showed for the chosen side
	goneTag string             // the row that the chosen side does not have
}

func (p place) contains(s slot) bool {
	if s.row == nil || s.row.key != p.key {
		return false
	}
	return p.column == nil || p.column == s.column
}

// resolve makes one random choice after another. It reports whether the merge was completed.
func (e *exchange) resolve() (finished bool, err error) {
	for range maxChoices {
		offered := slices.DeleteFunc(slices.Clone(e.result.Conflicts), func(c repo.Conflict) bool { return !isOffered(c) })
		if len(offered) == 0 && slices.ContainsFunc(e.result.Conflicts, repo.Conflict.Resolvable) { // they are about the cells of calls
			e.counts[needlessStops]++
			return false, e.abort()
		}
		if len(offered) == 0 {
			return false, failf(deadEnd, "no choice about the edits resolves: %s", describeAll(e.result.Conflicts))
		}

		conflict := oneOf(e.random, offered...)
		e.note("# conflict: %s", describe(conflict))
		result, err := e.settle(e.operation, e.choose(conflict))
		if err != nil && len(result.Conflicts) == 0 {
			return false, failf(deadEnd, "the choice fails: %v", err)
		}

		e.result = result
		e.counts[choices]++
		if len(result.Conflicts) == 0 {
			return true, nil
		}
		if err := e.checkUnchanged("a choice that leaves conflicts"); err != nil {
			return false, err
		}
	}
	return false, failf(deadEnd, "%d choices leave the conflicts %s", maxChoices, describeAll(e.result.Conflicts))
}

// isOffered reports whether a choice can resolve the conflict. One about a balance does not count, because either side would make money.
func isOffered(c repo.Conflict) bool {
	if len(c.Unit) > 0 {
		return true
	}
	isEdited := c.Table == "t" || c.Table == "t_new"
	return isEdited && c.Resolvable() && len(c.Key) == 1
}

func (e *exchange) choose(c repo.Conflict) request.Choice {
	side := oneOf(e.random, merge.Ours, merge.Theirs)
	if len(c.Unit) > 0 {
		return e.chooseAboutUnit(c, side)
	}

	e.decisions.joinsRows = e.decisions.joinsRows || c.Column == "tag"
	choice := choiceAbout(c, side)
	chosen := e.placeOf(c, side)
	path := fmt.Sprintf("d.%s[%d]", c.Table, chosen.key)
	if c.Column != "" {
		path += "." + c.Column
	}

	takesTokens := chosen.column != nil && chosen.column.kind == tokenColumn
	if takesTokens && c.Kind == "cell" && e.random.IntN(4) == 0 {
		token := fmt.Sprintf("chosen-%d-%d", e.step.number, len(e.decisions.places))
		choice.Take, choice.Value = merge.Value, token
		chosen.values[chosen.column] = token
		e.note("aergo resolve --set '%s=%s'", path, token)
	} else {
		e.note("aergo resolve '%s' --%s", path, side)
	}

	e.decisions.places = append(e.decisions.places, chosen)
	return choice
}

// placeOf returns the cell or row of a conflict, with the values that it shows for a side.
func (e *exchange) placeOf(c repo.Conflict, side merge.Side) place {
	p := place{key: number(text(c.Key[0])), column: e.ids.columnNamed(c.Column), values: map[*column]string{}}
	if p.column != nil && p.column.kind == tagColumn {
		p.column = nil
	}

	chosen, other, isThere := c.Ours, c.Theirs, c.InOurs
	if side == merge.Theirs {
		chosen, other, isThere = c.Theirs, c.Ours, c.InTheirs
	}
	for i, name := range c.Columns {
		shown := e.ids.columnNamed(name)
		switch {
		case shown == nil:
		case isThere && i < len(chosen):
			p.values[shown] = text(chosen[i])
		case shown.kind == tagColumn && i < len(other):
			p.goneTag = text(other[i])
		}
	}
	return p
}

// chooseAboutUnit leaves a unit out, or accepts its loss.
func (e *exchange) chooseAboutUnit(c repo.Conflict, side merge.Side) request.Choice {
	d := &e.decisions
	for _, call := range c.Unit {
		u := e.units[call.Transaction]
		if u == nil {
			d.unbounded = true
			continue
		}

		// The ledger does not know that separate statements belong together, so a choice about one can leave the others.
		isPart := u.form == asSteps
		d.leftOut = slices.DeleteFunc(d.leftOut, func(other *unit) bool { return other == u })
		if side == merge.Ours && !isPart {
			d.leftOut = append(d.leftOut, u)
		} else {
			d.accepted = append(d.accepted, u)
		}
	}

	e.note("aergo resolve %s --%s", c.Unit[0].Transaction.Short(), side)
	return choiceAbout(c, side)
}

func describe(c repo.Conflict) string {
	if len(c.Unit) == 0 {
		return fmt.Sprintf("%s %s%v %s: ours %v, theirs %v", c.Kind, c.Table, c.Key, c.Column, c.Ours, c.Theirs)
	}

	var calls []string
	for _, call := range c.Unit {
		calls = append(calls, call.Text)
	}
	return fmt.Sprintf("%s {%s} %s", c.Kind, strings.Join(calls, "; "), c.Text)
}

func describeAll(conflicts []repo.Conflict) string {
	var all []string
	for _, c := range conflicts {
		all = append(all, describe(c))
	}
	return strings.Join(all, " and ")
}
