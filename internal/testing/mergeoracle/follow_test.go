package mergeoracle

import "slices"

// follow changes the model so that it describes the sheet, all of whose differences have an excuse.
func (e *exchange) follow(k knowledge, s sheet) {
	if s.hasTwinColumns() || mixesRows(k, s) || e.decisions.joinsRows || e.decisions.unbounded {
		e.beyondModel = true
		return
	}

	for _, u := range e.decisions.accepted {
		u.hasLostPart = u.hasLostPart || e.hasVerdict(u, isExcluded)
	}

	chosen := &unit{step: e.step.number, form: asChoice}
	for _, d := range differences(k, s) {
		// A choice in a cherry-pick holds only on its target, because a later merge does not know that the two branches have met.
		// So does a choice about a unit, because the other side keeps the unit.
		isLocal := e.step.command == pickCommand || len(e.decisions.leftOut)+len(e.decisions.accepted) > 0
		if isLocal || !e.isChosen(d.slot) && d.row != nil {
			e.blur(d, s)
		}
		e.followDifference(k, d, chosen)
	}
	if len(chosen.writes) > 0 {
		k.units[chosen] = true
	}

	// Of two opposite choices, the later one holds.
	for _, f := range k.live() {
		written := act{unit: f.writer, fact: f}
		isChosen := slices.ContainsFunc(e.decisions.places, func(p place) bool { return p.contains(f.slot) })
		switch {
		case !isChosen || !e.source.known.rulings[written].undone:
		case e.step.command == pickCommand:
			e.blurred = append(e.blurred, f.slot)
		default:
			k.rulings[written] = ruling{step: e.step.number}
		}
	}

	// A row that was kept has its additions again, and a computed cell that was chosen has no rule.
	for _, d := range differences(k, s) {
		e.blurred = append(e.blurred, d.slot)
	}
}

// mixesRows reports whether choices have put a token of one row into another row with the same key. The two then have no identity.
func mixesRows(k knowledge, s sheet) bool {
	for _, c := range s.claims() {
		isForeign := func(f *fact) bool { return f.aspect == holds && f.value == c.value && f.row != c.row }
		if c.aspect == holds && slices.ContainsFunc(k.facts(), isForeign) {
			return true
		}
	}
	return false
}

// blur ends the checks of the slot of a difference, or of its row if that is gone.
func (e *exchange) blur(d difference, s sheet) {
	blurred := d.slot
	if d.row != nil && !s.hasRow(d.row) {
		blurred = slot{row: d.row}
	}
	e.blurred = append(e.blurred, blurred)
}

func (e *exchange) followDifference(k knowledge, d difference, chosen *unit) {
	if d.missing != nil {
		e.followLoss(k, d.missing)
		return
	}
	if d.aspect == holds && d.column.kind != tokenColumn {
		return
	}

	for _, f := range k.facts() {
		if f.claim == d.claim && k.units[f.writer] {
			k.keep(f, e.step.number)
			return
		}
	}
	chosen.writes = append(chosen.writes, &fact{claim: d.claim, writer: chosen})
}

// followLoss lets an accepted unit remove a fact, which then returns if the unit is left out later. Any other lost fact is given up.
func (e *exchange) followLoss(k knowledge, lost *fact) {
	for _, u := range e.decisions.accepted {
		if k.units[u] && u != lost.writer && u.contradicts(lost) && !slices.Contains(u.removes, lost) {
			u.removes = append(u.removes, lost)
			return
		}
	}
	k.giveUp(lost, e.step.number)
}
