package mergeoracle

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
)

// An expectation is what the laws of merging say about the result of a join.
type expectation struct {
	base           shop
	versions       []shop // of both branches
	triggers       []string
	hasRule        bool
	target, source work
	winner, loser  work // the same two, by the side that the choices take
	sourceWins     bool
	asked          map[field]bool
	replaced       map[tag]tag
	leavesDeleted  bool
	overwritten    []ledger.RowDiff // as the result lists them
}

func (j *join) expectation() expectation {
	main, target, source := j.branches["main"], j.branches[j.target], j.branches[j.source]
	e := expectation{base: main.now, triggers: main.triggers, sourceWins: j.sourceWins, asked: j.asked, leavesDeleted: j.leavesDeleted}
	e.replaced, e.hasRule = j.replaced, main.hasRule
	e.versions = slices.Concat(target.versions, source.versions)
	e.target, e.source = target.workWithout(nil), source.workWithout(j.leftOut)
	e.winner, e.loser = e.target, e.source
	if j.sourceWins {
		e.winner, e.loser = e.source, e.target
	}
	return e
}

func (e expectation) both() work { return slices.Concat(e.target, e.source) }

func (e expectation) isRuled(f field) bool { return e.hasRule && f.column == "city" }

// hasCollision reports whether any two writes of the sides are a reason to ask.
func (e expectation) hasCollision() bool {
	removesBasis := func(deletion, edit write) bool {
		isEdit := edit.manner != indirectly && edit.after != ""
		return deletion.column == "tag" && deletion.after == "" && isEdit && slices.Contains(familyIn(edit.row, e.versions), deletion.row)
	}
	for _, first := range e.target {
		for _, second := range e.source {
			isSetting := second.manner == bySetting || second.manner == indirectly && first.manner == bySetting
			overwrites := first.field == second.field && first.after != second.after && isSetting && !e.isRuled(first.field)
			isUnique := first.column == second.column && (first.column == "id" || first.column == "mail")
			areRivals := isUnique && first.row != second.row && first.after == second.after
			if overwrites || areRivals || removesBasis(first, second) || removesBasis(second, first) {
				return true
			}
		}
	}
	return false
}

// isFamilyAsked reports whether a choice was about the whole row, its parent, a child or a sibling.
func (e expectation) isFamilyAsked(row tag) bool {
	for f := range e.asked {
		if f.column == "tag" && overlap(familyIn(f.row, e.versions), familyIn(row, e.versions)) {
			return true
		}
	}
	return false
}

// isNearChoice is isFamilyAsked for a row or for one of its present children.
func (e expectation) isNearChoice(row tag, got shop) bool {
	return e.isFamilyAsked(row) || slices.ContainsFunc(got.childrenOf(row), e.isFamilyAsked)
}

func (e expectation) check(got shop) error {
	for _, migration := range slices.Sorted(maps.Keys(shopMigrations)) {
		if err := e.checkCell(field{schemaTag, string(migration)}, got); err != nil {
			return err
		}
	}

	rows := got.rows()
	for _, version := range e.versions {
		rows = append(rows, version.rows()...)
	}
	slices.Sort(rows)
	for _, row := range slices.Compact(rows) {
		check := e.checkAbsent
		if got.has(row) {
			check = e.checkPresent
		}
		if err := check(row, got); err != nil {
			return err
		}
	}

	if err := e.checkAudit(got); err != nil {
		return err
	}
	return e.checkTotals(got)
}

func (e expectation) isInserted(row tag) bool {
	return e.base.has(row) || slices.ContainsFunc(e.both().on(field{row, "tag"}), func(w write) bool { return w.after != "" })
}

func (e expectation) checkAbsent(row tag, got shop) error {
	if !e.isInserted(row) {
		return nil
	}
	isAsked := e.isFamilyAsked(row)
	hasLostParent := row.goesWithParent() && slices.ContainsFunc(familyIn(row, e.versions)[1:], func(parent tag) bool { return !got.has(parent) })
	isRejected := e.asked[field{row, "tag"}] && !e.base.has(row) || e.replaced[row] != ""
	staysDeleted := isAsked && e.leavesDeleted && e.target.deletes(row)
	isEdited := e.target.edits(row) || e.source.edits(row)

	switch {
	case isAsked && e.winner.edits(row) && !e.isMovedToDeletedParent(row):
		return failf(wrongChoice, "%s is missing, although the side that has edited it was chosen", row)
	case !isAsked && isEdited:
		return failf(lostWork, "%s is missing with its edit, and nobody was asked", row)
	case !e.both().direct().deletes(row) && !hasLostParent && !isRejected && !staysDeleted:
		return failf(lostWork, "%s is missing, although nobody has deleted it, and its parent is not gone", row)
	}
	return nil
}

// isMovedToDeletedParent reports whether the loser has given a row to a parent that the winner has deleted. The conflict then shows the
// row as deleted on the side of the winner.
func (e expectation) isMovedToDeletedParent(row tag) bool {
	moves := e.loser.on(field{row, "customer"})
	parent := tag(moves.appliedTo(""))
	return parent != "" && e.winner.deletes(parent)
}

func (e expectation) checkPresent(row tag, got shop) error {
	isAsked := e.isFamilyAsked(row)
	switch {
	case !e.isInserted(row):
		return failf(undoneRemoval, "%s is there, although its insertion was reverted or left out", row)
	case isAsked && e.winner.direct().deletes(row):
		return failf(wrongChoice, "%s is there, although the side that has deleted it was chosen", row)
	case !isAsked && e.both().direct().deletes(row):
		return failf(undoneRemoval, "%s is there, although it was deleted, and nobody was asked", row)
	}

	for _, column := range editedColumns {
		if err := e.checkCell(field{row, column}, got); err != nil {
			return err
		}
	}
	return nil
}

func (e expectation) checkCell(f field, got shop) error {
	target, source := e.target.on(f), e.source.on(f)
	ofTarget := target.appliedTo(e.base[f])
	if f.column == "customer" { // SET NULL follows the deletion of the parent that the row has here
		source = source.where(func(w write) bool { return w.manner != indirectly || w.before == ofTarget || len(target) == 0 })
	}
	replayed := source.appliedTo(ofTarget)
	isAsked := e.asked[f] || e.asked[field{f.row, "tag"}] || e.both().deletes(f.row) && e.isFamilyAsked(f.row)
	isSet := slices.ContainsFunc(source, func(w write) bool { return w.manner == bySetting })
	isTargetsOwn := target.isChange() && target[len(target)-1].manner != indirectly
	collides := isSet && source.isChange() && isTargetsOwn && replayed != ofTarget

	allowed, kind := []string{replayed}, misplacedValue
	switch {
	case e.isRuled(f) && e.asked[f]:
		return failf(needlessStop, "somebody was asked about %s, which has a rule", f)
	case e.isRuled(f) && collides && !isAsked:
		allowed = []string{max(ofTarget, replayed)}
	case e.isRuled(f) && collides: // a choice of the whole row may come before or after the rule
		allowed = append(e.chosenValues(f), max(ofTarget, replayed))
	case collides && !isAsked:
		return failf(lostWork, "the sides have given %s the values %q and %q, and nobody was asked", f, ofTarget, replayed)
	case collides || e.asked[f] && len(target) > 0 && len(source) > 0:
		allowed, kind = e.chosenValues(f), wrongChoice
	case isAsked: // A choice of a whole row takes it as the conflict shows it. On the target, it has the source's earlier changes by then.
		allowed = append(allowed, e.winner.on(f).appliedTo(e.base[f]))
		for i := range source {
			if !e.sourceWins {
				allowed = append(allowed, source[:i].appliedTo(ofTarget))
			}
		}
	case !source.isChange():
		allowed = append(allowed, ofTarget)
	}
	if !e.asked[f] && e.isNearChoice(f.row, got) || e.isListedReference(f, got) {
		allowed = append(allowed, e.indirectValues(f, got)...)
	}

	if winner := e.replaced[tag(replayed)]; f.column == "customer" && winner != "" { // a second question is about such children
		allowed = append(allowed, string(winner))
	}

	if !slices.Contains(allowed, got[f]) {
		return failf(kind, "%s is %q, and should be one of %q", f, got[f], slices.Compact(allowed))
	}
	return nil
}

// isListedReference reports whether the result lists the row of a foreign key as overwritten.
// Released: if SET NULL reaches a reference that is new on the target, a merge only lists it.
func (e expectation) isListedReference(f field, got shop) bool {
	return f.column == "customer" && slices.ContainsFunc(e.overwritten, func(r ledger.RowDiff) bool {
		return r.Table == f.row.table() && text(r.Key[0]) == got[field{f.row, "id"}]
	})
}

// chosenValues returns what a cell may hold after a choice. The source's additions run on the chosen value, but one that the source
// has overwritten itself may go with that setting. A later trigger replaces a chosen value that a trigger has written.
func (e expectation) chosenValues(f field) []string {
	if e.sourceWins {
		return []string{e.source.on(f).appliedTo(e.base[f])}
	}

	chosen := e.target.on(f).appliedTo(e.base[f])
	if f.column == "latest" && e.target.on(f).endsIndirectly() && e.source.on(f).endsIndirectly() {
		return []string{e.source.on(f).appliedTo(chosen)}
	}
	var all, latest work
	for _, w := range e.source.on(f) {
		if w.manner == byAdding {
			all, latest = append(all, w), append(latest, w)
		} else {
			latest = nil
		}
	}
	values := []string{all.appliedTo(chosen), latest.appliedTo(chosen)}
	if e.source.deletes(f.row) { // the choice that keeps the row gives up the additions of the deleting transaction
		values = append(values, chosen)
	}
	return values
}

// indirectValues returns what triggers and cascades may leave in a cell, after a choice has kept or removed a related row.
func (e expectation) indirectValues(f field, got shop) []string {
	var values []string
	writes := e.both().on(f)
	for i, w := range writes {
		if w.manner == indirectly {
			values = append(values, writes[:i].appliedTo(e.base[f]))
		}
	}
	if f.column == "latest" {
		values = append(values, e.reinsertedQuantities(f.row, got)...)
	}
	if f.column == "customer" && !got.has(tag(writes.appliedTo(e.base[f]))) {
		values = append(values, "")
	}
	return values
}

// reinsertedQuantities returns what the sales of a customer have had as their quantity, if a choice has made the merge sign their INSERT.
// That is so for a sale that the target has deleted, and for one that the source has first given to a deleted customer.
func (e expectation) reinsertedQuantities(customer tag, got shop) (quantities []string) {
	for _, sale := range got.rowsOf("sale") {
		family := familyIn(sale, e.versions)
		for _, w := range e.source.on(field{sale, "customer"}) {
			family = append(family, tag(w.after))
		}
		if !slices.Contains(family, customer) || !slices.ContainsFunc(family, e.target.deletes) {
			continue
		}
		for _, version := range e.versions {
			quantities = append(quantities, version[field{sale, "qty"}])
		}
	}
	return slices.DeleteFunc(quantities, func(quantity string) bool { return quantity == "" })
}

// checkAudit fails unless each new note of a sale has one audit row. A note that may not have arrived can lack it.
func (e expectation) checkAudit(got shop) error {
	if !slices.Contains(e.triggers, "audit") {
		return nil
	}
	notes := e.both().where(func(w write) bool { return w.row.table() == "sale" && w.column == "note" && w.before != "" })
	for f := range got {
		if f.row == "audit" && !slices.ContainsFunc(notes, func(w write) bool { return w.after == f.column }) {
			return failf(wrongAudit, "the note %s has an audit row, although no edit has set it", f.column)
		}
	}
	for _, w := range notes {
		count := len(got[field{"audit", w.after}])
		hasArrived := got[w.field] == w.after && !e.both().deletes(w.row) || slices.Contains(e.target, w)
		if count > 1 || count == 0 && hasArrived {
			return failf(wrongAudit, "the note %s of %s has %d audit rows", w.after, w.row, count)
		}
	}
	return nil
}

func (e expectation) checkTotals(got shop) error {
	if !slices.Contains(e.triggers, "total") {
		return nil
	}
	for _, customer := range got.rowsOf("customer") {
		sum := 0
		for _, child := range got.childrenOf(customer) {
			sum += number(got[field{child, "qty"}])
		}
		if total := got[field{customer, "total"}]; total != text(sum) {
			return failf(wrongSum, "%s has the total %s, but sales of %d", customer, total, sum)
		}
	}
	return nil
}
