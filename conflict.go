package aergo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/goarg"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A Conflict is work of two sides that cannot both be kept. Ours is the DB whose method you have called. Theirs is the source of
// the merge, or the remote. The usual conflict is a column of one row to which both sides have given a value:
//
//	func higherPrice(c aergo.Conflict) aergo.Choice {
//		if c.Table != "shop.item" || c.Column != "price" {
//			return aergo.Choice{} // undecided
//		}
//		return c.Set(max(c.Ours["price"].(int64), c.Theirs["price"].(int64)))
//	}
type Conflict struct {
	Table  string // such as "shop.item"; empty if no single row is concerned
	Key    Row    // the columns of the primary key
	Column string // empty if the conflict is about the whole row or transaction

	// Base is the row before the sides diverged, and Ours and Theirs are what they have made of it. Each is nil if the row does not exist
	// there. If Column is set, they have only the key and that column. If a statement reaches a row that it did not reach on its own
	// side, that side has what the statement would make of the row. The side that receives the work includes the earlier
	// writes of that work which had no conflict. A row that both sides have inserted is shown without the later calls of actions on it.
	Base, Ours, Theirs Row

	// CanKeepBoth says that each side has a new row, and the two have one number or one UNIQUE value. See [Conflict.KeepBoth].
	CanKeepBoth bool
	// SuspectedReferences has the columns that look like references to Table, such as "item.list_id", but have neither a foreign key nor a
	// merge rule. If there are some, [Conflict.KeepBoth] decides nothing: choose [Conflict.KeepBothWithReferences] or
	// [Conflict.KeepBothWithoutReferences].
	SuspectedReferences []string

	// Reason is empty if the sides merely have different values. Otherwise it names the constraint that their rows break together, or
	// says why a transaction cannot arrive as its author meant it. Taking the side that lacks such a transaction leaves all of it out.
	// That choice decides nothing if the merge or the sync has joined separate commits of a plain database, because all would be lost.
	// In a sync it begins with "at the remote", and its word "here" means the remote.
	Reason string
	// Writes has the statements of that transaction with all their values, so that you can write them again in another way. Each entry
	// begins with the name of the contract or the plain database.
	Writes []string
	// Changes has the rows of the Writes that were signed as rows and not as statements, as all those of a plain database are.
	// Writes lists them as text.
	Changes []Change
}

// A Choice resolves a [Conflict]. The zero Choice leaves it undecided, which stops the merge or the sync.
type Choice struct {
	take  merge.Side
	value any
	err   error // the value cannot be used

	references plainrules.Answer
}

// TakeOurs keeps our side. As aergo.Conflict.TakeOurs, it is a resolver. It cannot bring a transaction that does not fit at all.
// In a Sync, it also brings a transaction whose reads are out of date, unless that has a CALL or computes a number that the other side
// has changed. So keep stock and balances in a contract, and change them with actions. A choice is about one row or cell,
// so either side can bring half of a transfer that was written as SQL.
func (Conflict) TakeOurs() Choice { return Choice{take: merge.Ours} }

// TakeTheirs keeps their side. As aergo.Conflict.TakeTheirs, it is a resolver. It cannot bring a transaction that does not fit at all.
func (Conflict) TakeTheirs() Choice { return Choice{take: merge.Theirs} }

// KeepBoth loses neither of two new rows. If they have one UNIQUE value, they become one row under the key of the side that receives the
// work, and the resolver is then asked about each column in which they differ. If they have only one number, the row that is merged or
// delivered gets another number. In both cases, the rows that refer to it follow. It decides nothing unless CanKeepBoth is set, and
// there are no SuspectedReferences.
func (Conflict) KeepBoth() Choice { return Choice{take: merge.Both} }

// KeepBothWithReferences is [Conflict.KeepBoth], but the SuspectedReferences follow too. [DB.AcceptMergeRules] accepts them for all merges.
// It decides nothing if the name of such a column tells no table, until a [MergeRule] says what that column is.
func (Conflict) KeepBothWithReferences() Choice {
	return Choice{take: merge.Both, references: plainrules.Follow}
}

// KeepBothWithoutReferences is [Conflict.KeepBoth], and says that the SuspectedReferences are none, so they keep their values.
func (Conflict) KeepBothWithoutReferences() Choice {
	return Choice{take: merge.Both, references: plainrules.Stay}
}

// Set gives the Column of the conflict a new value, which must fit its type, as the argument of a CALL must. Without a Column it decides nothing.
// In a Merge of a plain database, a value that neither side has may need the owner. Others take a side, and write the value afterwards.
// In a contract, a conflict is about one write, so a later n = n + 1 of that side adds to the value. After a migration of
// the column, the conflict may show the sum instead. Take a side then, and correct the value afterwards.
func (Conflict) Set(value any) Choice {
	copied, err := goarg.Copy(value)
	return Choice{take: merge.Value, value: copied, err: err}
}

// String describes the conflict for a log.
func (c Conflict) String() string {
	switch {
	case c.Reason != "" && c.Table != "" && len(c.Writes) == 0:
		return fmt.Sprintf("%s %s: %s", c.Table, rowText(c.Key), c.Reason)
	case c.Reason != "":
		return c.Reason
	case c.Column != "" && literal(c.Ours[c.Column]) == literal(c.Theirs[c.Column]):
		return fmt.Sprintf("%s %s: both sides have changed %s from %s to %s, which may be two changes, such as two sales",
			c.Table, rowText(c.Key), c.Column, literal(c.Base[c.Column]), literal(c.Ours[c.Column]))
	case c.Column != "":
		return fmt.Sprintf("%s %s: our %s is %s, and theirs is %s", c.Table, rowText(c.Key), c.Column, literal(c.Ours[c.Column]), literal(c.Theirs[c.Column]))
	}
	return fmt.Sprintf("%s %s: our row is %s, and theirs is %s", c.Table, rowText(c.Key), rowText(c.Ours), rowText(c.Theirs))
}

// A resolution settles the open conflicts of one branch with a resolver.
type resolution struct {
	db      *DB
	branch  string
	resolve func(Conflict) Choice // may be nil
	// isMirrored says that the ledger calls Ours what the program calls Theirs.
	isMirrored bool

	asked     map[question]bool         // the conflicts for which a choice was made, so that one which returns ends the loop
	isLeftOut map[objectstore.Hash]bool // the transactions that a choice has given up
	leftOut   []string                  // their texts
	undecided []Conflict                // of the last round
	hasStored bool                      // the open merge has choices of this resolution

	hasKeptJoined bool // in the last round, a choice was refused because it would leave out joined commits
}

// A question is a conflict between two heads, with the choice for it.
type question struct {
	source, target objectstore.Hash
	kind, choice   string
}

func (db *DB) newResolution(branch string, resolve func(Conflict) Choice) *resolution {
	return &resolution{db: db, branch: branch, resolve: resolve, asked: map[question]bool{}, isLeftOut: map[objectstore.Hash]bool{}}
}

// settle resolves the conflicts of a merge, and those that the choices uncover. It fails if one stays undecided. Then it gives up the
// choices for the others, so that the next resolver is asked about all of them.
func (s *resolution) settle(ctx context.Context, open repo.MergeResult) (repo.MergeResult, error) {
	for len(open.Conflicts) > 0 {
		choices, err := s.choose(open)
		if err != nil {
			return open, errors.Join(err, s.giveUpChoices())
		}
		s.hasStored = true
		next, err := s.db.sending().Settle(ctx, s.db.Key(), s.branch, choices...)
		if err != nil && !client.HasStopped(next, err) {
			return open, err
		}
		open = next
	}
	s.undecided = nil // other choices have ended them
	return open, nil
}

func (s *resolution) giveUpChoices() error {
	if !s.hasStored {
		return nil
	}
	_, err := s.db.repo.Unsettle(s.branch, request.Choice{})
	if fault.Is(err, fault.NoSuchConflict) { // they belonged to an earlier stage of the waiting writes, which has taken them in
		return nil
	}
	return err
}

// choose asks the resolver about each conflict. It fails only if it gets no new choice, because one choice may end other conflicts too.
func (s *resolution) choose(open repo.MergeResult) (choices []request.Choice, err error) {
	revisions := []string{s.branch}
	if !open.OfPush && !open.Source.IsZero() {
		revisions = append(revisions, open.Source.String())
	}
	types := newColumnTypes(s.db.repo.Ledger(), revisions...)
	writes := &writeReader{ledger: s.db.repo.Ledger(), branch: s.branch}
	finder := mergechoice.NewSuspects(s.db.repo.Ledger(), open.Target, open.Source)

	s.undecided, s.hasKeptJoined = nil, false
	round := map[string]bool{}
	keepsBoth := false
	for _, found := range withOneRivalEach(open.Conflicts) {
		if keepsBoth && len(found.Unit) > 0 && !found.CanKeepBoth() { // it may only have lacked the row that is kept now
			continue
		}
		conflict, err := s.conflictOf(found, types, writes)
		if err != nil {
			return nil, err
		}
		var suspects []plainrules.Suspect
		if conflict.CanKeepBoth {
			if suspects, err = finder.Of(found.KeptTable()); err != nil {
				return nil, err
			}
			conflict.SuspectedReferences = mergechoice.Columns(suspects)
		}
		if len(found.Unit) == 0 && !found.Open() {
			conflict.Reason += remainingChanges(found, open.SideEffects)
		}
		texts := slices.Clone(conflict.Writes) // the resolver may change them
		choice, isDecided, err := s.ask(found, conflict, suspects)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", conflict, err)
		}

		name := choice.String()
		asked := question{open.Source, open.Target, found.Kind, name}
		if !isDecided || s.asked[asked] {
			s.undecided = append(s.undecided, conflict)
			continue
		}
		if !round[name] { // one row may break several constraints
			choices = append(choices, choice)
			s.asked[asked], round[name] = true, true
		}
		keepsBoth = keepsBoth || choice.Take == merge.Both
		if len(found.Unit) > 0 && choice.Take == merge.Ours {
			s.leaveOut(found.Unit, texts)
		}
	}
	if len(choices) == 0 {
		return nil, s.undecidedError()
	}
	return choices, nil
}

// withOneRivalEach repeats a conflict about a transaction for each of its rows that KeepBoth can join, so that the resolver sees them all.
func withOneRivalEach(conflicts []repo.Conflict) (list []repo.Conflict) {
	for _, found := range conflicts {
		if len(found.Unit) == 0 || !found.JoinsRows() {
			list = append(list, found)
			continue
		}
		for _, row := range found.Rows {
			if row.JoinsRows() {
				single := found
				single.Rows = []repo.Conflict{row}
				list = append(list, single)
			}
		}
	}
	return list
}

func (s *resolution) leaveOut(unit []ledger.CallSummary, texts []string) {
	for _, member := range unit {
		s.isLeftOut[member.Transaction] = true
	}
	s.leftOut = append(s.leftOut, texts...)
}

// ask returns the choice of the resolver. isDecided is false if it has made none that can settle the conflict.
func (s *resolution) ask(found repo.Conflict, conflict Conflict, suspects []plainrules.Suspect) (_ request.Choice, isDecided bool, err error) {
	if s.resolve == nil {
		return request.Choice{}, false, nil
	}
	given := s.resolve(conflict)
	if given.err != nil {
		return request.Choice{}, false, unusableValueError(given.err)
	}
	mayKeepBoth := conflict.CanKeepBoth && given.references.Settles(suspects)
	isUnfit := given.take == merge.Value && conflict.Column == "" || given.take == merge.Both && !mayKeepBoth
	if given.take == 0 || isUnfit {
		return request.Choice{}, false, nil
	}

	if s.isMirrored {
		given.take = otherSide(given.take)
	}
	choice, isDecided, err := found.Choose(given.take, given.value)
	if err != nil {
		return request.Choice{}, false, unusableValueError(err)
	}
	if found.IsJoined && choice.Take == merge.Ours {
		s.hasKeptJoined = true
		return request.Choice{}, false, nil
	}
	choice.FollowsReferences = given.references == plainrules.Follow
	choice.HasNoReferences = given.references == plainrules.Stay
	return choice, isDecided, nil
}

// unusableValueError does not wrap its cause, because ErrRefused says of a merge that the rest has arrived.
func unusableValueError(cause error) error {
	return fault.New(fault.InvalidValue, "", "the value of Conflict.Set cannot be used: %v", cause)
}

func otherSide(side merge.Side) merge.Side {
	switch side {
	case merge.Ours:
		return merge.Theirs
	case merge.Theirs:
		return merge.Ours
	}
	return side
}

// conflictOf converts a conflict. One about a transaction shows the first of its rows.
func (s *resolution) conflictOf(found repo.Conflict, types columnTypes, writes *writeReader) (Conflict, error) {
	conflict := Conflict{Column: found.Column, CanKeepBoth: found.CanKeepBoth(), Reason: found.Text}
	if len(found.Unit) == 0 && !found.Open() {
		conflict.Reason = fmt.Sprintf("the rows of both sides together break a constraint in %s: %s %s",
			found.Contract, strings.ToUpper(found.Kind), found.Text)
	}
	if s.isMirrored && conflict.Reason != "" {
		conflict.Reason = "at the remote, " + conflict.Reason
	}
	for _, member := range found.Unit {
		text, changes, err := writes.read(member)
		if err != nil {
			return Conflict{}, err
		}
		conflict.Writes = append(conflict.Writes, text)
		conflict.Changes = append(conflict.Changes, changes...)
	}

	if len(found.Rows) > 0 {
		found = found.Rows[0]
	}
	if found.Table == "" {
		return conflict, nil
	}
	kinds, err := types.of(found.Contract, found.Table)
	if err != nil {
		return Conflict{}, err
	}

	columns := slices.Concat(found.KeyNames, found.Columns)
	side := func(cells []any, exists bool) Row {
		if !exists {
			return nil
		}
		return rowOf(columns, slices.Concat(found.Key, cells), kinds)
	}
	conflict.Table = found.Contract + "." + found.Table
	conflict.Key = rowOf(columns, found.Key, kinds)
	conflict.Base = side(found.Base, found.InBase)
	conflict.Ours = side(found.Ours, found.InOurs)
	conflict.Theirs = side(found.Theirs, found.InTheirs)
	if s.isMirrored {
		conflict.Ours, conflict.Theirs = conflict.Theirs, conflict.Ours
	}
	return conflict, nil
}

// remainingChanges names what the transactions behind broken constraints have also changed, for the Reason of a conflict.
func remainingChanges(found repo.Conflict, effects []repo.SideEffect) string {
	var paths []string
	for _, e := range effects {
		for _, cell := range e.Cells {
			if len(paths) == listedConflicts {
				return remainingText + strings.Join(paths, ", ") + " and more"
			}
			if cell.Path.Contract == found.Contract {
				paths = append(paths, cell.Path.String())
			}
		}
	}
	if len(paths) == 0 {
		return ""
	}
	return remainingText + strings.Join(paths, ", ")
}

const remainingText = "; a choice decides only about these rows, and their transactions have also changed "

// listedConflicts is the number of conflicts that an error names.
const listedConflicts = 3

func (s *resolution) undecidedError() error {
	conflicts := s.undecided
	lines := slicesx.Map(conflicts[:min(len(conflicts), listedConflicts)], Conflict.String)
	if more := len(conflicts) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	next := "Pass a resolver to DB.Merge, or set Options.Resolve for DB.Sync."
	if s.resolve != nil {
		next = "The resolver has made no choice with Conflict.TakeOurs, TakeTheirs or Set, or one that cannot arrive. " +
			"Make another choice, or first remove the cause on the target: " +
			"change the rows that are in the way, or grant the role that is missing. " +
			"If a migration has made a write impossible, give it up with TakeOurs in a merge or TakeTheirs in a sync, and make it again."
	}
	if s.hasKeptJoined {
		next = "Separate commits have been joined, and a resolver cannot leave them out, because that would give up unrelated writes too. " +
			"Change the rows that are in the way on the target or at the remote, and try again. In a merge, you can also correct the source. " +
			"To give up all of Conflict.Writes, use Settle of DB.Repository."
	}
	if slices.ContainsFunc(conflicts, func(c Conflict) bool { return c.CanKeepBoth }) {
		next += " Conflict.KeepBoth keeps two new rows with one number, and joins two with one UNIQUE value."
	}
	if slices.ContainsFunc(conflicts, func(c Conflict) bool { return len(c.SuspectedReferences) > 0 }) {
		next += " If a conflict has SuspectedReferences, choose KeepBothWithReferences or KeepBothWithoutReferences, or give them a MergeRule."
	}
	return fault.New(fault.OpenConflicts, next, "conflicts are not resolved: %s", strings.Join(lines, "; "))
}
