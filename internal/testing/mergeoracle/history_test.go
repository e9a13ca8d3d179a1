package mergeoracle

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A story is the outline of a history. What a step does exactly is drawn when it is played, from the seed and the step's number.
type story struct {
	tracksFile bool // it is about a tracked SQLite file, and not about a contract
	hasRules   bool // that file declares no foreign key, and has merge rules instead
	undoes     bool // people delete rows of that file by mistake, and revert or restore them

	seed     uint64
	imported bool // an import makes the table
	takes    bool // the contract has an action that lowers a counter
	branches []string
	steps    []step

	deployment deployment
	cloneNames []string // their waiting edits of main are branches of the model

	// These are the percentages of the edits.
	imports, migrations, calls int
}

// A step is an edit of a branch, or a command that brings the work of source to it.
type step struct {
	number  int
	branch  string
	command command // empty for an edit
	source  string
}

// newStory draws rounds of edits and commands. Other branches exchange work only with main.
func newStory(seed uint64) story {
	random := rand.New(rand.NewPCG(seed, 0))
	random.IntN(3) // the stories of the pinned seeds begin after this draw
	s := story{deployment: inFolder, seed: seed, imported: random.IntN(5) < 2}
	s.branches = oneOf(random, []string{"work"}, []string{"work"}, []string{"work"}, []string{"work", "side"})
	s.migrations = oneOf(random, 0, 20, 40)
	s.calls = oneOf(random, 0, 0, 35)
	s.takes = s.calls > 0 && random.IntN(2) == 0
	switch {
	case s.imported:
		s.imports = oneOf(random, 50, 100)
	case s.calls == 0: // The importer adds no actions to a table whose contract has some of its own.
		s.imports = oneOf(random, 0, 0, 0, 20)
	}

	for range 1 + random.IntN(3) {
		branch := oneOf(random, s.branches...)
		for range oneOf(random, 0, 1, 1, 1, 2, 2, 3) {
			s.add(step{branch: "main"})
		}
		for range oneOf(random, 0, 1, 1, 1, 2, 2, 3) {
			s.add(step{branch: branch})
		}
		s.add(drawCommand(random, branch))
	}
	for _, branch := range s.branches {
		s.add(step{branch: "main", command: mergeCommand, source: branch})
	}
	return s
}

func drawCommand(random *rand.Rand, branch string) step {
	up := step{branch: "main", source: branch}
	up.command = oneOf(random, mergeCommand, mergeCommand, mergeCommand, pickCommand)
	down := step{branch: branch, source: "main"}
	down.command = oneOf(random, mergeCommand, mergeCommand, pullCommand, pullCommand, rebaseCommand, rebaseCommand, pickCommand)
	return oneOf(random, up, down)
}

// add numbers the steps from 2, because step 1 makes the table.
func (s *story) add(next step) {
	next.number = len(s.steps) + 2
	s.steps = append(s.steps, next)
}

// A branch is what a branch of the ledger shows, and the model of it.
type branch struct {
	known knowledge
	head  objectstore.Hash
	sheet sheet
	bank  bank
}

func (b branch) isSameAs(other branch) bool {
	return b.head == other.head && b.sheet.csv() == other.sheet.csv() && b.bank.String() == other.bank.String()
}

// A history is a story while it is played.
type history struct {
	story
	*driver
	ids    identities
	state  map[string]branch
	units  map[objectstore.Hash]*unit // by transaction
	counts tally

	// drafted has the units that have waited in clones, by the times of their transactions. What a push signs in their place keeps only that time.
	drafted map[int64]*unit

	// blurred has the slots whose values depend on the order of the units, after an overwrite that was allowed or chosen.
	blurred []slot
	// beyondModel tells that somebody has chosen a table which the model cannot describe. The history ends there.
	beyondModel bool
	// minding makes a needless stop a failure.
	minding bool
}

// play plays all steps, and verifies the ledger.
func (h *history) play() error {
	if err := h.begin(); err != nil {
		return err
	}

	for _, next := range h.steps {
		if h.beyondModel {
			h.counts[endedEarly]++
			break
		}
		if err := h.playStep(next); err != nil {
			return fmt.Errorf("step %d: %w", next.number, err)
		}
	}

	if _, err := h.repo.Verify(h.ctx, audit.Options{Full: true}); err != nil {
		return failf(notVerified, "%v", err)
	}
	return nil
}

func (h *history) begin() error {
	if h.calls > 0 {
		if err := h.deploy(bankSource); err != nil {
			return err
		}
	}
	head, err := h.head("main")
	if err != nil {
		return err
	}
	h.state["main"] = branch{known: newKnowledge(), head: head}

	a := h.newAuthor(step{number: 1, branch: "main"})
	a.unit.form = asTransaction
	if h.imported {
		a.unit.form = asImport
	}
	a.createTable()
	if err := h.commit(a); err != nil {
		return err
	}
	if h.takes {
		if err := h.addTake(); err != nil {
			return err
		}
	}

	for _, name := range h.branches {
		if err := h.createBranch(name); err != nil {
			return err
		}
		h.state[name] = h.state["main"]
	}
	for _, name := range h.cloneNames {
		if err := h.addClone(name); err != nil {
			return err
		}
		h.state[name] = h.state["main"]
	}
	return nil
}

// addTake adds the action take to the contract on main.
func (h *history) addTake() error {
	if err := h.extendContract(takeSource); err != nil {
		return err
	}

	main, err := h.observe("main")
	main.known = h.state["main"].known
	h.state["main"] = main
	return err
}

func (h *history) playStep(s step) error {
	if s.command == pushCommand {
		h.noteSwitch(s.source)
		return h.playPush(s)
	}

	h.noteSwitch(s.branch)
	if s.command == fetchCommand {
		return h.playFetch(s)
	}
	if s.command != "" {
		_, err := h.newExchange(s).play()
		return err
	}

	a := h.newAuthor(s)
	h.drawEdit(a)
	return h.commit(a)
}

func (h *history) randomFor(s step) *rand.Rand {
	return rand.New(rand.NewPCG(h.seed, uint64(s.number)))
}

func (h *history) newAuthor(s step) *author {
	b := h.state[s.branch]
	u := &unit{step: s.number, branch: s.branch}
	u.assigns = map[slot]string{}
	return &author{random: h.randomFor(s), ids: h.ids, known: b.known, before: b.sheet, sheet: b.sheet.clone(), unit: u}
}

func (h *history) drawEdit(a *author) {
	switch {
	case len(a.sheet.lines) == 0:
		a.insert()
	case a.chance(h.calls):
		a.unit.form = asCall
		if h.takes && a.chance(40) {
			a.take()
		} else {
			a.pay(h.state[a.unit.branch].bank)
		}
	case a.chance(h.imports):
		a.unit.form = asImport
		a.editRows()
		if a.chance(40) {
			a.editRows()
		}
		if a.chance(h.migrations) {
			a.addColumn()
		}
	case a.chance(h.migrations):
		a.migrate()
	case a.chance(30):
		a.unit.form = asTransaction
		if a.chance(30) {
			a.read()
		}
		a.editRows()
		a.editRows()
	default:
		a.editRows()
	}
}

// commit makes the unit of an author on its branch, which must then show what the author wanted.
func (h *history) commit(a *author) error {
	a.finish()
	u := a.unit
	before := h.state[u.branch]
	h.note("# step %d", u.step)
	if err := h.express(a); err != nil {
		return err
	}
	if err := h.deliverEdit(u.branch); err != nil {
		return err
	}

	after, err := h.observe(u.branch)
	if err != nil {
		return err
	}
	u.headBefore, u.headAfter = before.head, after.head
	if err := h.noteTransactions(u); err != nil {
		return err
	}
	u.deploys = u.rebuilds || !before.sheet.hasSchemaOf(after.sheet)

	after.known = before.known.clone()
	after.known.units[u] = true
	h.state[u.branch] = after
	for _, d := range differences(after.known, after.sheet) {
		if !h.isBlurred(d.slot) {
			return fmt.Errorf("the model does not describe the edit: %s", d.text)
		}
	}
	return nil
}

// noteTransactions records which transactions a new unit has made.
func (h *history) noteTransactions(u *unit) error {
	if !h.isClone(u.branch) {
		made, err := h.transactions(u.headBefore, u.headAfter)
		for _, t := range made {
			h.units[t.Id] = u
		}
		return err
	}

	waiting, err := h.waitingTransactions(u.branch)
	for _, t := range waiting {
		if h.units[t.Id] == nil {
			h.units[t.Id], h.drafted[t.Header.Created] = u, u
		}
	}
	return err
}

// noteRestated counts each transaction that restates another one as a part of that one's unit.
func (h *history) noteRestated(transactions []ledger.Body) {
	for _, t := range transactions {
		if h.units[t.Id] != nil {
			continue
		}
		if original, ok := t.Header.Restates(); ok {
			h.units[t.Id] = h.units[original.Transaction]
		} else {
			h.units[t.Id] = h.drafted[t.Header.Created]
		}
	}
}

func (h *history) express(a *author) error {
	u := a.unit
	if u.form != asImport {
		return h.runSQL(u.branch, a.script())
	}
	return h.importFile(u.branch, a.sheet.csv(), len(u.clears) > 0 || a.chance(30))
}

// observe reads a branch. The result has no model yet.
func (h *history) observe(name string) (branch, error) {
	head, err := h.head(name)
	if err != nil {
		return branch{}, err
	}
	sheet, err := h.readSheet(name, h.ids)
	if err != nil || h.calls == 0 {
		return branch{head: head, sheet: sheet}, err
	}
	bank, err := h.readBank(name)
	return branch{head: head, sheet: sheet, bank: bank}, err
}

func (h *history) isBlurred(s slot) bool {
	return slices.ContainsFunc(h.blurred, func(blurred slot) bool { return blurred.contains(s) })
}
