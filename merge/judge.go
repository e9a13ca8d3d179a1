package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A judge compares what each edit did on the source with what it does on the target, and collects the findings. Calls of actions keep
// their verdicts: they matter only where an edit depends on them, or they on an edit.
type judge struct {
	*Past
	guard *Guard
	terms Terms

	steps    map[objectstore.Hash]*step // empty if the source has no edit
	units    []*unit
	findings []Finding

	// What decides whether a merge by cell can take the place of the replay:
	needsReplay bool // it would skip a check, a refusal, or a computation on the target's rows
	reusesKey   bool // it would take two rows with one key for the same row
	recomputes  bool // a statement computes from values of the target
	backfills   bool // a migration reaches rows of the target
	hasSigned   bool // equal values of signed row changes may have been computed
	hasTracked  bool
	hasMigrated bool // a deploy has run a MIGRATION block
	hasRestated bool // an earlier merge has restated one of the steps

	// kept has the state keys of the rows for which one choice decides about all later steps, after a conflict of the whole row. Only
	// Planner.Restate sets it.
	kept map[string]bool
	// spared has the state keys of the rows that the source lacks, and that stay with a kept row. Only Planner.Restate sets it.
	spared    map[string]bool
	contested contestedValues
	// corrected has the changes that earlier steps have brought. Only Planner.Restate sets it.
	corrected corrections

	missed    missedWork
	carriers  map[carrierName]*carrier
	copied    map[storedColumn]map[string]Row // see copiesIn
	newCopies [][]Row                         // the rows of carriers that copied lacks
	twins     map[string]Row                  // see noteTwin
	converted map[string]bool                 // the state keys of the rows that have followed a migration of the target
	agreed    map[string][]Row                // see noteAgreedCells
	rekeyed   map[string]bool                 // the new state keys of the rows that statements have moved with values of the target
	lastRead  lineBlock                       // cache of entryAt
	target    *ownWork

	files        map[string]*file              // by name
	lines        map[objectstore.Hash]*ownWork // cache of historyOf
	restatesFile bool                          // only restating gives the right version of a file

	cascadedKeys     map[string][]byte      // see keyBeforeCascades
	adoptedContracts map[ownedContract]bool // see followsAdoptedContract

	generated importedTables
	numbered  map[numberedTable]rowCounts // see unseenInserts
	texts     map[string]*statement.Text
	writers   map[string][]*step // see writersOf
	pairs     map[[2]*sqlcontract.Table]*tablePair
}

func newJudge(past *Past, guard *Guard, terms Terms) judge {
	return judge{
		Past:      past,
		guard:     guard,
		terms:     terms,
		missed:    newMissedWork(),
		target:    newOwnWork(past, guard, terms.Source, terms.isPick()),
		files:     map[string]*file{},
		lines:     map[objectstore.Hash]*ownWork{},
		steps:     map[objectstore.Hash]*step{},
		contested: newContestedValues(),
		twins:     map[string]Row{},
		converted: map[string]bool{},
		agreed:    map[string][]Row{},
		rekeyed:   map[string]bool{},
		generated: importedTables{},
		numbered:  map[numberedTable]rowCounts{},
		texts:     map[string]*statement.Text{},
		pairs:     map[[2]*sqlcontract.Table]*tablePair{},
		carriers:  map[carrierName]*carrier{},
		copied:    map[storedColumn]map[string]Row{},

		cascadedKeys:     map[string][]byte{},
		adoptedContracts: map[ownedContract]bool{},
	}
}

// judgesEdits tells whether the planner, which may be nil, has to watch the single transactions.
func (p *Planner) judgesEdits() bool { return p != nil && !p.terms.AllowChanged }

// needsJudge tells whether the loss of a transaction would be that of a person's work on rows.
func (j *judge) needsJudge(h sqlcontract.Header) bool { return MayBeEdit(h) || j.isRevert(h) }

// expectPicks tells the planner, which may be nil, the transactions of a cherry-pick.
func (p *Planner) expectPicks(picks []Pick) error {
	if !p.judgesEdits() || !slices.ContainsFunc(picks, func(pick Pick) bool { return p.judge.needsJudge(pick.Transaction.Header()) }) {
		return nil
	}
	_, err := p.judge.prepare(picks, nil)
	return err
}

// expectCandidates tells the planner, which may be nil, the transactions of a merge.
func (p *Planner) expectCandidates(candidates []Candidate, verified []sqlcontract.VerifiedTransaction) error {
	if !p.judgesEdits() || !slices.ContainsFunc(verified, func(t sqlcontract.VerifiedTransaction) bool { return p.judge.needsJudge(t.Header()) }) {
		return nil
	}
	picks, positions := make([]Pick, len(candidates)), make([]int, len(candidates))
	for i, c := range candidates {
		picks[i], positions[i] = Pick{Transaction: verified[i], Block: c.Block}, c.Position
	}
	_, err := p.judge.prepare(picks, positions)
	return err
}

func (j *judge) prepare(picks []Pick, positions []int) ([]*step, error) {
	steps, err := j.stepsOf(picks, positions)
	if err != nil {
		return nil, err
	}
	for _, e := range steps {
		j.steps[e.id] = e
		if e.class != action && e == e.unit.steps[0] {
			j.units = append(j.units, e.unit)
		}
		j.hasSigned = j.hasSigned || e.class == signedRows
		_, restates := e.header.Restates()
		j.hasRestated = j.hasRestated || restates
		if e.class == tracked {
			j.hasTracked = true
			if err := j.addFileStep(e); err != nil {
				return nil, err
			}
		}
		j.needsReplay = j.needsReplay || e.class == action && !sqlcontract.IsSystem(e.contract())
	}
	if len(picks) > 0 && j.target.source.IsZero() {
		j.target.source = picks[len(picks)-1].Block
	}
	return steps, nil
}

// refersToReusedKey tells whether a transaction of a block knew another row under a key than the target has. Only a careful merge asks
// that of the call of an action.
func (j *judge) refersToReusedKey(h sqlcontract.Header, block objectstore.Hash, key []byte) (bool, error) {
	if block.IsZero() || !j.terms.Careful && !MayBeEdit(h) {
		return false, nil
	}
	return j.target.isReused(block, key)
}

// observe judges the outcome of the last transaction in s. The planner may be nil.
func (p *Planner) observe(s *sqlcontract.Session, o Outcome) error {
	if p == nil {
		return nil
	}
	e := p.judge.steps[o.Transaction.ID()]
	if e == nil || o.Transaction.Arguments() == nil {
		return nil
	}
	if o.excluded() {
		return p.judge.judgeExcluded(s, e, o.Receipt)
	}
	return p.judge.judgeIncluded(s, e, o.Changes)
}

// observeKnown judges a transaction of the source that the target has had already. The planner may be nil.
func (p *Planner) observeKnown(s *sqlcontract.Session, tx objectstore.Hash) error {
	if p == nil {
		return nil
	}
	j, e := &p.judge, p.judge.steps[tx]
	j.needsReplay = true // a merge by cell would take its changes for a conflict
	if e == nil {
		return nil
	}
	e.isKnown = true
	rows, err := j.undoneRows(s, e)
	if len(rows) > 0 {
		j.add(e, Finding{Kind: Omitted, Text: "was picked before earlier edits, which would undo it", Rows: rows, listed: !e.isGenerated()})
	}
	return err
}

// observeStop judges a transaction that the guard has stopped. The planner may be nil.
func (p *Planner) observeStop(s *sqlcontract.Session, tx objectstore.Hash) error {
	if p == nil || p.judge.steps[tx] == nil {
		return nil
	}
	j, e := &p.judge, p.judge.steps[tx]
	stop := j.guard.Stopped[len(j.guard.Stopped)-1]
	if e.class != action && !j.guard.Skip {
		j.add(e, Finding{Kind: Misplaced, Text: "would have another meaning: " + stop.Cause, listed: !e.isGenerated() && !stop.byPlan})
	}
	j.needsReplay = true
	return j.miss(s, e, sqlcontract.Receipt{Code: stop.Code})
}

// add records a finding about a step.
func (j *judge) add(e *step, f Finding) {
	f.Transaction, f.Rows = e.Transaction, f.Rows[:min(len(f.Rows), listedRows)]
	j.findings = append(j.findings, f)
}

// judgeIncluded judges a step that has run and made these changes.
func (j *judge) judgeIncluded(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) error {
	if err := j.judgeRecordedShifts(e, here); err != nil {
		return err
	}
	if e.class == deployment {
		if err := j.judgeHeaders(s, e); err != nil {
			return err
		}
		return j.judgeDeploy(s, e, here)
	}
	if e.class == action || e.class == tracked {
		return j.arrive(s, e, &effect{here: here})
	}

	if isDependent, err := j.judgeHandedOver(e); err != nil || isDependent {
		return err
	}

	x, err := j.compare(s, e, here)
	if err != nil {
		return err
	}
	there, err := j.changesOnSource(e)
	if err != nil {
		return err
	}
	findsWorkDone := countChanged(here) < countChanged(there) // so its revert would undo what the target has done
	e.hasOtherEffect = e.hasOtherEffect || x.computes || len(x.troubled) > 0 || findsWorkDone
	mayRunAgain := e.class == adHoc && (j.textOf(e).ComputesAny() || len(x.troubled) > 0) // the next merge may find rows for it
	missesConversion, err := j.missesConversion(s, e)
	if err != nil {
		return err
	}
	repeats, err := j.hasChangeOf(e.Pick)
	switch {
	case err != nil:
		return err
	case repeats && (x.changesRows() || mayRunAgain):
		j.addRepeated(e)
	case x.stranger != nil:
		j.add(e, Finding{Kind: Misplaced, Text: "would change another row that has the same key", Rows: x.stranger})
	case x.isTangled:
		f := j.tangledFinding()
		f.listed = true
		j.add(e, f)
	case missesConversion:
		j.add(e, Finding{Kind: Omitted, Text: "would insert a default that " + j.terms.Target + " has converted in the other rows", listed: !s.MergesSchemas()})
	case x.otherParent:
		j.add(e, Finding{Kind: Misplaced, Text: "would not give a row the parent that its author did", listed: true})
	case len(x.troubled) > 0:
		f := x.finding()
		f.listed = e.class == adHoc || x.overwrites && j.isListedImport(e)
		j.add(e, f)
	case x.skipsUnfit && e.class == adHoc && !j.sweeps(e):
		j.addSkipped(e, x)
	}
	return j.arrive(s, e, x)
}

// isListedImport tells whether a step belongs to an import whose losses only a careful merge minds.
func (j *judge) isListedImport(e *step) bool { return e.class == imported && j.terms.SecondRelease }

// addSkipped records that a step arrives without one of its rows, which has no form on the target.
func (j *judge) addSkipped(e *step, x *effect) {
	j.add(e, Finding{Kind: Omitted, Text: "would not change one of its rows: " + x.unfit, listed: e.class == adHoc})
}

// addRepeated records that the target has the change of a step already, in another transaction. Restating skips such a step.
func (j *judge) addRepeated(e *step) {
	j.needsReplay = true
	j.add(e, Finding{Kind: Twice, Text: "has arrived already, through a merge that restated it"})
}

// judgeExcluded judges a step that has failed.
func (j *judge) judgeExcluded(s *sqlcontract.Session, e *step, receipt sqlcontract.Receipt) error {
	conflicting := excludedOutcome(e.Pick, receipt).Conflicting()
	if e.class == action {
		return j.judgeExcludedCall(s, e, receipt)
	}
	repeats, err := j.hasChangeOf(e.Pick)
	switch {
	case err != nil:
		return err
	case repeats && isRefusal(receipt.Code):
		return nil
	case repeats:
		j.addRepeated(e)
		return nil
	case conflicting: // the plan has a finding about all of them, see compareWithSource
		if err := j.noteRecordedWrites(e); err != nil {
			return err
		}
		return j.noteReusedKeys(s, e)
	}

	arrived, err := j.hasArrived(s, e)
	if err != nil {
		return err
	}
	if arrived {
		j.addArrived(e, receipt)
		return j.judgeNeedlessRemoval(s, e)
	}
	refused := isRefusal(receipt.Code)
	j.needsReplay = j.needsReplay || refused || e.class != imported
	if err := j.noteTriggersAndRules(s, e); err != nil {
		return err
	}

	if err := j.judgeHeaders(s, e); err != nil {
		return err
	}
	if err := j.noteRenamed(s, e); err != nil {
		return err
	}
	isNeedless, err := j.conflictsInGeneratedActions(s, e, receipt)
	if err != nil {
		return err
	}
	f := Finding{Kind: Omitted, Text: "would be excluded", Receipt: receipt}
	f.listed = refused || j.isListedImport(e) || !e.isGenerated() && !isNeedless
	if isStale(receipt.Code) {
		f.Kind = Stale
	}
	j.add(e, f)
	return j.miss(s, e, receipt)
}

// noteReusedKeys sets reusesKey if restated row changes do not fit because a key means another row here.
func (j *judge) noteReusedKeys(s *sqlcontract.Session, e *step) error {
	if j.reusesKey || !e.isGenerated() {
		return nil
	}
	_, err := j.mergeRows(s, e, nil)
	return err
}

// hasArrived tells whether the target has all that an excluded step would bring.
func (j *judge) hasArrived(s *sqlcontract.Session, e *step) (bool, error) {
	if e.class != adHoc && e.class != imported {
		return false, nil
	}
	if e.class == adHoc && (j.textOf(e).Calls || e.unit.migrates()) {
		return false, nil
	}
	x, err := j.mergeRows(s, e, nil)
	if err != nil {
		return false, err
	}
	return x.unfit == "" && len(x.lostColumns) == 0 && len(x.rows) == 0, nil
}

// addArrived records a step that fails although the target has all that it would bring. A merge only excludes it, but waiting work
// would stay in its clone for ever. One that has read other rows is refused, because its author must run it again.
func (j *judge) addArrived(e *step, receipt sqlcontract.Receipt) {
	if j.terms.IsWaiting && !isRefusal(receipt.Code) && !isStale(receipt.Code) {
		j.add(e, Finding{Kind: Twice, Text: "makes a change that " + j.terms.Target + " has already", Receipt: receipt, listed: e.class == adHoc})
	}
}

// isRefusal tells whether the target excludes a transaction for another reason than its rows and its schema. No other way of merging may
// get round that.
func isRefusal(code string) bool {
	codes := []string{StaysCode, StaleCode, StrictCode, fault.CallerNotAllowed, fault.ContractOwnerChanged, fault.Expired, fault.IdempotencyKeyReused, fault.ArgumentsErased}
	return slices.Contains(codes, code) || fault.ClassOf(code) == fault.ClassDenied
}

// isStale tells whether a transaction was excluded because it had read other rows.
func isStale(code string) bool {
	return code == fault.SerializationFailure || code == fault.PreconditionFailed
}

// arrive notes the effect that a step has on the target, and checks whether it depends on a step that is missing.
func (j *judge) arrive(s *sqlcontract.Session, e *step, x *effect) error {
	u := e.unit
	if e.class != action && u.changed == nil && x.changesRows() {
		u.changed = e
	}
	if err := j.noteTriggersAndRules(s, e); err != nil {
		return err
	}
	if err := j.judgeCopies(s, e, x.here); err != nil {
		return err
	}
	if err := j.judgeRenamed(s, e, x.here); err != nil {
		return err
	}
	if err := j.judgeUniqueParents(s, e, x.here); err != nil {
		return err
	}
	if err := j.judgeAgreedCells(e, x.here); err != nil {
		return err
	}
	if err := j.judgeTwins(e, x.here); err != nil {
		return err
	}
	if e.class == adHoc {
		text := j.textOf(e)
		if x.emptyLookup != "" {
			j.add(e, Finding{Kind: Stale, Text: "would store NULL in " + x.emptyLookup + ", because a subquery finds no value", listed: true})
		}
		j.addCarrier(carrierName{e.contract(), text}, x.differing)
		j.noteRekeyed(x.differing)
		readsContested, err := j.contested.areReadBy(s, text, x.here)
		if err != nil {
			return err
		}
		j.needsReplay = j.needsReplay || text.Calls || x.computes || readsContested
		j.recomputes = j.recomputes || x.computes && text.ComputesAny() || readsContested
		j.backfills = j.backfills || u.migrates() && len(x.differing) > 0
	}
	for _, row := range x.troubled {
		j.contested.add(row)
	}
	if e.class == imported {
		if err := j.judgeDoubles(s, e, x.here); err != nil {
			return err
		}
		if !x.changesRows() && len(x.troubled) == 0 {
			if err := j.judgeNeedlessRemoval(s, e); err != nil {
				return err
			}
		}
		j.judgeContestedRemoval(e, x)
	}
	if err := j.noteRepetition(s, e, x); err != nil {
		return err
	}
	return j.judgeDependence(s, e, x)
}

// noteTriggersAndRules rules out a merge by cell if the contract of an edit has triggers, which would not fire, or merge rules, which a replay
// does not apply.
func (j *judge) noteTriggersAndRules(s *sqlcontract.Session, e *step) error {
	if j.needsReplay {
		return nil
	}
	c, err := contractIn(s, e.contract())
	if c != nil {
		j.needsReplay = len(c.Rules) > 0 || slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" })
	}
	return err
}

// noteRepetition notes what the step of a migration changes again.
func (j *judge) noteRepetition(s *sqlcontract.Session, e *step, x *effect) error {
	u := e.unit
	if e.class == adHoc && len(x.repeated) > 0 && u.repeatedBy == nil {
		u.repeatedBy, u.repeated = e, x.repeated
	}
	if u.replacesRows != nil || u.changesCode || !u.migrates() {
		return nil
	}
	replaces, err := replacesValues(s, x.here)
	if replaces {
		u.replacesRows = e
	}
	return err
}

// conclude judges the units and the result as a whole. It returns the findings that the merge minds, and those that it only lists.
func (j *judge) conclude(s *sqlcontract.Session, outcomes []Outcome) (minded, listed []Finding, err error) {
	for _, u := range j.units {
		j.judgeUnit(u)
		if err := j.judgeReverted(u); err != nil {
			return nil, nil, err
		}
	}
	if err := j.judgeLabels(s, outcomes); err != nil {
		return nil, nil, err
	}
	if j.terms.isPick() {
		if err := j.judgeSelection(); err != nil {
			return nil, nil, err
		}
	}
	j.markOutcomes(outcomes)
	minded, listed = j.sortFindings()
	return minded, listed, nil
}

// markOutcomes sets Outcome.Converts, Outcome.Loses and Outcome.Doubles.
func (j *judge) markOutcomes(outcomes []Outcome) {
	hasFinding, loses := map[*unit]bool{}, map[*step]bool{}
	for _, f := range j.findings {
		e := j.steps[f.Transaction.ID()]
		hasFinding[e.unit] = true
		loses[e] = loses[e] || f.listed && (f.Kind == Overwritten || f.Kind == Omitted || f.Kind == Twice)
	}
	for i, o := range outcomes {
		e := j.steps[o.Transaction.ID()]
		if e == nil {
			continue
		}
		outcomes[i].Doubles = e.doubles
		outcomes[i].Loses = loses[e] && !o.excluded()
		outcomes[i].Converts = !hasFinding[e.unit] && (e.isPlain || e.class == adHoc && e.unit.migrates())
	}
}

// judgeUnit finds a unit that arrives in part, or that the target has had already.
func (j *judge) judgeUnit(u *unit) {
	migrates := u.migrates()
	switch {
	case u.repeatedBy != nil:
		j.add(u.repeatedBy, Finding{Kind: Twice, Text: "would change values that have its result already", Rows: u.repeated, listed: !migrates})
	case u.classes[deployment] && u.replacesRows != nil && !u.changesCode && !u.isAcceptedRepeat && u.missed == nil:
		j.add(u.replacesRows, Finding{Kind: Twice, Text: "belongs to a migration whose schema " + j.terms.Target + " has already"})
	case u.missed != nil && u.changed != nil:
		split := Finding{Kind: Split, Text: "would be excluded, but the rest of its " + u.noun() + " would arrive"}
		if !isLeftOut(u.missedBy) { // otherwise the plan has excluded it, and another finding says why
			split.Receipt = u.missedBy
		}
		j.add(u.missed, split)
	}
}

func (u *unit) noun() string {
	if u.imports() {
		return "import"
	}
	return "transaction"
}

// sortFindings gives each finding its unit, and separates those that the merge minds from those that it only lists.
func (j *judge) sortFindings() (minded, listed []Finding) {
	picks := map[*unit][]Pick{}
	for _, f := range j.findings {
		u := j.steps[f.Transaction.ID()].unit
		if picks[u] == nil {
			picks[u] = u.picks()
		}
		f.Unit, f.OfImport = picks[u], u.imports()

		if f.listed && !j.terms.Careful {
			listed = append(listed, f)
			continue
		}
		minded = append(minded, f)
		onlyCells := f.Kind == Overwritten || u.imports() && (f.Kind == Omitted || f.Kind == Split)
		j.needsReplay = j.needsReplay || !onlyCells
	}
	return minded, listed
}

// suitsMergeByCell tells whether a merge by cell would give all that a replay gives, apart from the cells in conflict.
func (j *judge) suitsMergeByCell() bool {
	return !j.needsReplay && !j.reusesKey && !j.hasSigned && !j.hasTracked
}

// textOf returns the statements of an adHoc step.
func (j *judge) textOf(e *step) *statement.Text {
	if e.text == nil {
		sql := e.header.Action
		if j.texts[sql] == nil {
			j.texts[sql] = statement.Parse(sql)
		}
		e.text = j.texts[sql]
	}
	return e.text
}

// sweeps tells whether a step has statements for all rows of their tables.
func (j *judge) sweeps(e *step) bool { return e.class == adHoc && j.textOf(e).Sweeps() }

// locate finds the position of a step in its block.
func (j *judge) locate(e *step) error {
	if e.position != unknownPosition {
		return nil
	}
	found, err := j.find(e.Block, e.id)
	e.position = found.position
	return err
}

// changesOnSource returns the rows that a step changed on the source, in key order.
func (j *judge) changesOnSource(e *step) ([]sqlcontract.RowChange, error) {
	if err := j.locate(e); err != nil {
		return nil, err
	}
	return j.guard.rows.of(e.Block, e.position)
}

// writersOf returns the steps that change a row on the source, in their order.
func (j *judge) writersOf(key []byte) ([]*step, error) {
	if j.writers != nil {
		return j.writers[string(key)], nil
	}
	j.writers = map[string][]*step{}
	for _, e := range slices.SortedFunc(maps.Values(j.steps), func(a, b *step) int { return a.index - b.index }) {
		changes, err := j.changesOnSource(e)
		if err != nil {
			return nil, err
		}
		for _, c := range changes {
			j.writers[string(c.Key)] = append(j.writers[string(c.Key)], e)
		}
	}
	return j.writers[string(key)], nil
}

// hasChangedNothing tells whether a step has left all rows of the source as they were.
func (j *judge) hasChangedNothing(e *step) (bool, error) {
	changes, err := j.changesOnSource(e)
	return len(onlyChanged(onlyData(changes))) == 0, err
}

// contractOnSource returns a contract as the source had it after a step, or nil.
func (j *judge) contractOnSource(e *step, name string) (*sqlcontract.Contract, error) {
	if err := j.locate(e); err != nil {
		return nil, err
	}
	versions, _, err := j.guard.versionsIn(e.Block, e.position, name)
	if err != nil || len(versions) == 0 {
		return nil, err
	}
	return versions[0].Contract(), nil
}

// contractIn returns a contract of a session, or nil.
func contractIn(s *sqlcontract.Session, name string) (*sqlcontract.Contract, error) {
	c, _, _, err := s.Contract(name)
	if fault.Is(err, fault.NotDeployed) {
		return nil, nil
	}
	return c, err
}
