package judge

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Judge compares what each edit did on the source with what it does on the target, and collects the findings. Calls of actions keep
// their verdicts: they matter only where an edit depends on them, or they on an edit.
type Judge struct {
	incoming.Sides
	pairs    *tablepair.Matcher
	comparer *effects.Comparer
	files    *filemerge.Merger

	findings     []finding.Finding
	stepProgress map[*incoming.Step]*stepProgress
	unitProgress map[*incoming.Unit]*unitProgress
	traits       traits

	Missed    incoming.Footprint
	contested contestedValues
	numbered  map[lineage.NumberedTable]tablerow.Counts // see unseenInserts
}

// traits has what a replay has shown about the other ways to bring its steps.
type traits struct {
	NeedsReplay  bool // a merge by cell would skip a check, a refusal, or a computation on the target's rows
	ReusesKey    bool // a merge by cell would take two rows with one key for the same row
	recomputes   bool // a statement computes from values of the target
	Backfills    bool // a migration reaches rows of the target
	HasMigrated  bool // a deploy has run a MIGRATION block
	RestatesFile bool // only restating gives the right version of a file
}

// New returns the judge for one run through the steps.
func New(s incoming.Sides, pairs *tablepair.Matcher, comp *effects.Comparer, files *filemerge.Merger) *Judge {
	return &Judge{
		Sides: s, pairs: pairs, comparer: comp, files: files,
		stepProgress: map[*incoming.Step]*stepProgress{}, unitProgress: map[*incoming.Unit]*unitProgress{},
		Missed: incoming.NewFootprint(), contested: newContestedValues(), numbered: map[lineage.NumberedTable]tablerow.Counts{},
	}
}

// Traits returns the traits of the steps that were judged.
func (j *Judge) Traits() traits {
	callsAction := func(e *incoming.Step) bool { return e.Class == incoming.Action && !sqlcontract.IsSystem(e.Contract()) }
	t := j.traits
	t.NeedsReplay = t.NeedsReplay || j.comparer.NeedsReplay || j.Source.HasClass[incoming.Action] && slices.ContainsFunc(j.Source.InOrder, callsAction)
	t.ReusesKey = t.ReusesKey || j.comparer.ReusesKey
	return t
}

// Known judges a transaction of the source that the target has had already. e is nil if the source has no edits.
func (j *Judge) Known(s *sqlcontract.Session, e *incoming.Step) error {
	j.traits.NeedsReplay = true // a merge by cell would take its changes for a conflict
	if e == nil {
		return nil
	}
	j.NoteKnown(e)
	rows, err := j.comparer.UndoneRows(s, e)
	if len(rows) > 0 {
		j.Add(e, finding.Finding{Kind: model.Omitted, Cause: finding.PickedEarly, Text: "was picked before earlier edits, which would undo it", Rows: rows})
	}
	return err
}

// Stopped notes that the guard has stopped a step with a code.
func (j *Judge) Stopped(s *sqlcontract.Session, e *incoming.Step, code string) error {
	j.traits.NeedsReplay = true
	return j.Miss(s, e, sqlcontract.Receipt{Code: code})
}

// Add records a finding about a step.
func (j *Judge) Add(e *incoming.Step, f finding.Finding) {
	f.Step, f.Rows = j.Source.Steps[e.Transaction.ID()], f.Rows[:min(len(f.Rows), finding.MaxRows)]
	j.findings = append(j.findings, f)
}

// Included judges a step that has run and made these changes.
func (j *Judge) Included(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) error {
	if err := j.judgeRecordedShifts(e, here); err != nil {
		return err
	}
	if e.Class == incoming.Deployment {
		if err := j.judgeHeaders(s, e); err != nil {
			return err
		}
		return j.Deploy(s, e, here)
	}
	if e.Class == incoming.Action || e.Class == incoming.Tracked {
		return j.Arrive(s, e, &effects.Effect{Here: here})
	}

	if isDependent, err := j.HandedOver(s, e); err != nil || isDependent {
		return err
	}

	x, err := j.comparer.Compare(s, e, here)
	if err != nil {
		return err
	}
	there, err := e.Changes()
	if err != nil {
		return err
	}
	findsWorkDone := tablerow.CountChanged(here) < tablerow.CountChanged(there) // so its revert would undo what the target has done
	j.progressOf(e).hasOtherEffect = j.progressOf(e).hasOtherEffect || x.Computes || len(x.Troubled) > 0 || findsWorkDone || deletesOtherValues(there, here)
	mayRunAgain := e.Class == incoming.AdHoc && (e.SQL().ComputesAny() || len(x.Troubled) > 0) // the next merge may find rows for it
	missesConversion, err := j.pairs.MissesConversion(s, e)
	if err != nil {
		return err
	}
	repeats, err := j.Past.HasChangeOf(e.Pick)
	switch {
	case err != nil:
		return err
	case repeats && (x.ChangesRows() || mayRunAgain):
		j.addRepeated(e)
	case x.Stranger != nil:
		j.Add(e, finding.Finding{Kind: model.Misplaced, Text: "would change another row that has the same key", Rows: x.Stranger})
	case x.IsTangled:
		f := j.TangledFinding()
		f.Cause = finding.TangledKeys
		j.Add(e, f)
	case missesConversion:
		f := finding.Finding{Kind: model.Omitted, Text: "would insert a default that " + j.Terms.Target + " has converted in the other rows"}
		if !s.MergesSchemas() {
			f.Cause = finding.DefaultOnEngine1
		}
		j.Add(e, f)
	case x.OtherParent:
		j.Add(e, finding.Finding{Kind: model.Misplaced, Cause: finding.OtherParent, Text: "would not give a row the parent that its author did"})
	case len(x.Troubled) > 0:
		f := x.Finding()
		if x.MissesMoved && e.Class == incoming.AdHoc && e.SQL().Upserts { // the row would exist twice
			f.Cause = 0
		}
		j.Add(e, f)
	case x.SkipsUnfit && e.Class == incoming.AdHoc && !e.Sweeps():
		j.AddSkipped(e, x)
	}
	return j.Arrive(s, e, x)
}

// deletesOtherValues tells whether a replay deletes a row with other values than on the source. A revert would bring back those of the source.
func deletesOtherValues(there, here []sqlcontract.RowChange) bool {
	return slices.ContainsFunc(here, func(c sqlcontract.RowChange) bool {
		original := tablerow.ChangeOf(there, c.Key)
		return len(c.New) == 0 && tablerow.IsData(c.Key) && (original == nil || !original.Same(c))
	})
}

// AddSkipped records that a step arrives without one of its rows, which has no form on the target.
func (j *Judge) AddSkipped(e *incoming.Step, x *effects.Effect) {
	j.Add(e, finding.Finding{Kind: model.Omitted, Cause: finding.MissedChange, Text: "would not change one of its rows: " + x.Unfit})
}

// addRepeated records that the target has the change of a step already, in another transaction. Restating skips such a step.
func (j *Judge) addRepeated(e *incoming.Step) {
	j.traits.NeedsReplay = true
	j.Add(e, finding.Finding{Kind: model.Twice, Text: "has arrived already, through a merge that restated it"})
}

// Excluded judges a step that has failed.
func (j *Judge) Excluded(s *sqlcontract.Session, e *incoming.Step, receipt sqlcontract.Receipt) error {
	conflicting := e.ExcludedOutcome(receipt).Conflicting()
	if e.Class == incoming.Action {
		return j.ExcludedCall(s, e, receipt)
	}
	repeats, err := j.Past.HasChangeOf(e.Pick)
	switch {
	case err != nil:
		return err
	case repeats && verdict.IsRefusal(receipt.Code):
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

	arrived, err := j.HasArrived(s, e)
	if err != nil {
		return err
	}
	if arrived {
		j.addArrived(e, receipt)
		return j.judgeNeedlessRemoval(s, e)
	}
	refused := verdict.IsRefusal(receipt.Code)
	j.traits.NeedsReplay = j.traits.NeedsReplay || refused || e.Class != incoming.Imported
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
	f := finding.Finding{Kind: model.Omitted, Text: "would be excluded", Receipt: receipt}
	switch {
	case refused:
		f.Cause = finding.Refusal
	case !isNeedless:
		f.Cause = finding.Failure
	}
	if verdict.IsStale(receipt.Code) {
		f.Kind = model.Stale
	}
	j.Add(e, f)
	return j.Miss(s, e, receipt)
}

// noteReusedKeys sets ReusesKey if restated row changes do not fit because a key means another row here.
func (j *Judge) noteReusedKeys(s *sqlcontract.Session, e *incoming.Step) error {
	if j.traits.ReusesKey || j.comparer.ReusesKey || !e.IsGenerated() {
		return nil
	}
	_, err := j.comparer.MergeRows(s, e, nil)
	return err
}

// HasArrived tells whether the target has all that an excluded step would bring.
func (j *Judge) HasArrived(s *sqlcontract.Session, e *incoming.Step) (bool, error) {
	if e.Class != incoming.AdHoc && e.Class != incoming.Imported {
		return false, nil
	}
	if e.Class == incoming.AdHoc && (e.SQL().Calls || e.Unit.Migrates()) {
		return false, nil
	}
	x, err := j.comparer.MergeRows(s, e, nil)
	if err != nil {
		return false, err
	}
	return x.Unfit == "" && len(x.LostColumns) == 0 && len(x.Rows) == 0, nil
}

// addArrived records a step that fails although the target has all that it would bring. A merge only excludes it, but waiting work
// would stay in its clone for ever. One that has read other rows is refused, because its author must run it again.
func (j *Judge) addArrived(e *incoming.Step, receipt sqlcontract.Receipt) {
	if j.Terms.IsWaiting && !verdict.IsRefusal(receipt.Code) && !verdict.IsStale(receipt.Code) {
		j.Add(e, finding.Finding{Kind: model.Twice, Cause: finding.DoneAlready, Text: "makes a change that " + j.Terms.Target + " has already", Receipt: receipt})
	}
}

// Arrive notes the effect that a step has on the target, and checks whether it depends on a step that is missing.
func (j *Judge) Arrive(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	u := j.progressOfUnit(e.Unit)
	if e.Class != incoming.Action && u.changed == nil && x.ChangesRows() {
		u.changed = e
	}
	if err := j.noteTriggersAndRules(s, e); err != nil {
		return err
	}
	if err := j.judgeCopies(s, e, x.Here); err != nil {
		return err
	}
	if !x.IsTranslated {
		if err := j.judgeRenamed(s, e, x.Here); err != nil {
			return err
		}
	}
	if err := j.judgeUniqueParents(s, e, x.Here); err != nil {
		return err
	}
	if err := j.judgeAgreedCells(e, x.Here); err != nil {
		return err
	}
	if err := j.judgeTwins(e, x.Here); err != nil {
		return err
	}
	if e.Class == incoming.AdHoc {
		text := e.SQL()
		if x.EmptyLookup != "" {
			j.Add(e, finding.Finding{Kind: model.Stale, Cause: finding.EmptyLookup, Text: "would store NULL in " + x.EmptyLookup + ", because a subquery finds no value"})
		}
		j.comparer.AddCarrier(effects.CarrierName{Contract: e.Contract(), Text: text}, x.Differing)
		j.comparer.NoteRekeyed(x.Differing)
		readsContested, err := j.contested.areReadBy(s, text, x.Here)
		if err != nil {
			return err
		}
		j.traits.NeedsReplay = j.traits.NeedsReplay || text.Calls || x.Computes || readsContested
		j.traits.recomputes = j.traits.recomputes || x.Computes && text.ComputesAny() || readsContested
		j.traits.Backfills = j.traits.Backfills || u.Migrates() && len(x.Differing) > 0
	}
	for _, row := range x.Troubled {
		j.contested.add(row)
	}
	if e.Class == incoming.Imported {
		if err := j.judgeDoubles(s, e, x.Here); err != nil {
			return err
		}
		if !x.ChangesRows() && len(x.Troubled) == 0 {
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
func (j *Judge) noteTriggersAndRules(s *sqlcontract.Session, e *incoming.Step) error {
	if j.traits.NeedsReplay {
		return nil
	}
	c, err := tablerow.ContractIn(s, e.Contract())
	if c != nil {
		j.traits.NeedsReplay = len(c.Rules) > 0 || slices.ContainsFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" })
	}
	return err
}

// noteRepetition notes what the step of a migration changes again.
func (j *Judge) noteRepetition(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	u := j.progressOfUnit(e.Unit)
	if e.Class == incoming.AdHoc && len(x.Repeated) > 0 && u.repeatedBy == nil {
		u.repeatedBy, u.repeated = e, x.Repeated
	}
	if u.replacesRows != nil || u.changesCode || !u.Migrates() {
		return nil
	}
	replaces, err := effects.ReplacesValues(s, x.Here)
	if replaces {
		u.replacesRows = e
	}
	return err
}

// Conclude judges the units and the result as a whole. It returns the findings that the merge minds, and those that it only lists.
func (j *Judge) Conclude(s *sqlcontract.Session, outcomes []model.Outcome) (minded, listed []finding.Finding, err error) {
	for _, u := range j.Source.Units {
		j.judgeUnit(j.progressOfUnit(u))
		if err := j.judgeReverted(u); err != nil {
			return nil, nil, err
		}
	}
	if err := j.judgeLabels(s, outcomes); err != nil {
		return nil, nil, err
	}
	if j.Terms.IsPick() {
		if err := j.judgeSelection(); err != nil {
			return nil, nil, err
		}
	}
	j.markOutcomes(outcomes)
	minded, listed = j.sortFindings()
	return minded, listed, nil
}

// markOutcomes sets Outcome.Converts, Outcome.Loses and Outcome.Doubles.
func (j *Judge) markOutcomes(outcomes []model.Outcome) {
	hasFinding, loses := map[*incoming.Unit]bool{}, map[*incoming.Step]bool{}
	for _, f := range j.findings {
		e := f.Step
		hasFinding[e.Unit] = true
		loses[e] = loses[e] || f.IsListedIfPlain(j.Terms) && (f.Kind == model.Overwritten || f.Kind == model.Omitted || f.Kind == model.Twice)
	}
	for i, o := range outcomes {
		e := j.Source.Steps[o.Transaction.ID()]
		if e == nil {
			continue
		}
		outcomes[i].Doubles = j.progressOf(e).doubles
		outcomes[i].Loses = loses[e] && !o.IsExcluded()
		outcomes[i].Converts = !hasFinding[e.Unit] && (j.progressOf(e).isPlain || e.Class == incoming.AdHoc && e.Unit.Migrates())
	}
}

// judgeUnit finds a unit that arrives in part, or that the target has had already.
func (j *Judge) judgeUnit(u *unitProgress) {
	switch {
	case u.repeatedBy != nil:
		f := finding.Finding{Kind: model.Twice, Text: "would change values that have its result already", Rows: u.repeated}
		if !u.Migrates() {
			f.Cause = finding.Repetition
		}
		j.Add(u.repeatedBy, f)
	case u.Classes[incoming.Deployment] && u.replacesRows != nil && !u.changesCode && !u.isAcceptedRepeat && u.missed == nil:
		j.Add(u.replacesRows, finding.Finding{Kind: model.Twice, Text: "belongs to a migration whose schema " + j.Terms.Target + " has already"})
	case u.missed != nil && u.changed != nil:
		split := finding.Finding{Kind: model.Split, Text: "would be excluded, but the rest of its " + u.Noun() + " would arrive"}
		if !verdict.IsLeftOut(u.missedBy) { // otherwise the plan has excluded it, and another finding says why
			split.Receipt = u.missedBy
		}
		j.Add(u.missed, split)
	}
}

// sortFindings separates the findings that the merge minds from those that it only lists.
func (j *Judge) sortFindings() (minded, listed []finding.Finding) {
	for _, f := range j.findings {
		if !f.Stops(j.Terms) {
			listed = append(listed, f)
			continue
		}
		minded = append(minded, f)
		onlyCells := f.Kind == model.Overwritten || f.Step.Unit.Imports() && (f.Kind == model.Omitted || f.Kind == model.Split)
		j.traits.NeedsReplay = j.traits.NeedsReplay || !onlyCells
	}
	return minded, listed
}

// SuitsMergeByCell tells whether a merge by cell would give all that a replay gives, apart from the cells in conflict.
func (j *Judge) SuitsMergeByCell() bool {
	t := j.Traits()
	return !t.NeedsReplay && !t.ReusesKey && !j.Source.HasClass[incoming.SignedRows] && !j.Source.HasClass[incoming.Tracked] // equal values of row changes may have been computed
}
