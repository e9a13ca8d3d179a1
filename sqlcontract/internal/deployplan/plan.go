package deployplan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// PlanClass says how a change affects the users of the contract.
type PlanClass int

// The classes, from harmless to impossible.
const (
	PlanSafe      PlanClass = iota // nobody needs to do anything
	PlanChecked                    // allowed if every stored row satisfies it
	PlanBreaks                     // callers must change too
	PlanMigrated                   // the MIGRATION block converts the stored rows
	PlanForbidden                  // would change stored rows
)

func (c PlanClass) String() string {
	return [...]string{"safe", "checked against the stored rows", "callers break", "migrated", "forbidden"}[c]
}

// PlanEntry is one difference between two versions of a contract.
type PlanEntry struct {
	Class PlanClass
	Sign  string // + added, - removed, ~ changed
	What  string // "action sell", "column item.note"
	Why   string // reason for the class; may be empty

	guaranteed bool        // the active version guarantees that this change never happens
	uncovers   bool        // somebody may read more afterwards
	guardsPast bool        // forbidden because read rules could no longer hide the past
	emptied    string      // table whose rows the deploy deletes; Preview counts them
	needsEmpty string      // table that must have no rows; Preview looks
	protected  *protection // set if KeepInvariants forbids the change
	table      string      // the table that it concerns, if any
}

func (e PlanEntry) String() string {
	s := e.Sign + " " + e.What
	switch {
	case e.uncovers:
		s += " (" + uncovers + ": " + e.Why + ")"
	case e.Class == PlanSafe:
	case e.Why == "":
		s += " (" + e.Class.String() + ")"
	default:
		s += " (" + e.Class.String() + ": " + e.Why + ")"
	}
	return s
}

// Plan lists the changes of a deploy in this order: migration, tables and columns, other schema
// objects, USEs, functions, actions, invariants, merge rules, read rules.
type Plan struct {
	Contract  string
	New       bool // first version of the contract
	From      int  // number of the previous version, 0 for none
	Entries   []PlanEntry
	Migration *ir.Migration // prepared block that the deploy runs; nil for none
	Owner     string        // a sentence about the rights of the owner besides calling actions
	// Disclosures has a sentence for each way in which an action passes on columns that read rules hide. Only a plan on a state has them.
	Disclosures []string
	// Skipped has a sentence if the new version adds a MIGRATION, and none runs. Only a plan on a state has it.
	Skipped string
	// Emptied has the tables that stay but lose their rows, because the MIGRATION does not fill them. A plan on a state omits empty ones.
	Emptied []string
	// Dropped has the tables that go with their rows, and that the MIGRATION does not read. A plan on a state omits empty ones.
	Dropped []string

	replaced   map[string]bool // tables of the previous version whose rows are not copied
	alteration *Alteration
	describes  bool // it is made for Differences, so it goes on after a forbidden change
}

// Compare compares the active version (old, number from; nil for none) with a new version. It
// prepares the new version's MIGRATION block for that number, if there is one. An error comes from
// CompileMigration.
func Compare(old, new *ir.Contract, from int) (Plan, error) {
	return compare(Plan{From: from}, old, new)
}

// compare completes a plan that has only its settings.
func compare(p Plan, old, new *ir.Contract) (Plan, error) {
	p.Contract = new.Name
	p.New = old == nil
	p.replaced = map[string]bool{}
	if old != nil && old.Plain() != nil && new.Plain() != nil { // its deploy has the changed rows, so there is nothing to plan
		return p, nil
	} else if new.Plain() != nil || old != nil && old.Plain() != nil {
		return p, plaindb.ErrNoDeploy
	}
	if old == nil {
		old = &ir.Contract{}
	} else {
		var err error
		if p.Migration, err = compiler.CompileMigration(old, new, p.From); err != nil {
			return p, err
		}
	}
	if m := p.Migration; m != nil {
		p.add(PlanMigrated, "~", "rows", "MIGRATION FROM %d runs once, in this deploy", m.From)
	}
	p.dialect(old, new)
	sameInvariant := func(was, is *ir.Invariant) bool { return was.String() == is.String() }
	if p.New || new.Dialect < 2 {
		p.tables(old, new)
		p.appendOnly(old, new)
		p.objects(old, new)
	} else {
		before, after := outlineOf(old), outlineOf(new)
		p.alter(before, after)
		p.appendOnly(old, new)
		p.alterObjects(before, after)
		p.alterChecks(before, after)
		sameInvariant = func(was, is *ir.Invariant) bool {
			return before.meaning("invariant", was.Name) == after.meaning("invariant", is.Name)
		}
	}
	p.units(old, new)
	p.compareTexts("use", textsOf(old.Uses), textsOf(new.Uses))
	p.functions(old, new)
	p.actions(old, new)
	p.invariants(old, new, sameInvariant)
	p.compareTexts("rule", textsOf(old.Rules), textsOf(new.Rules))
	p.readRules(old, new)
	p.evm(old, new)
	p.owner(old, new)
	return p, nil
}

// ReplacesRows tells whether the deploy does not copy the rows of a table: the table is removed, or the
// MIGRATION block fills it.
func ReplacesRows(p Plan, table string) bool { return p.replaced[table] }

// Class is the worst class of all entries.
func (p Plan) Class() PlanClass {
	worst := PlanSafe
	for _, e := range p.Entries {
		worst = max(worst, e.Class)
	}
	return worst
}

// Forbidden gives nil if the deploy is possible. The executor finds rows that violate a new
// constraint later, when it rebuilds the tables.
func (p Plan) Forbidden() error {
	if err := p.protectionError(); err != nil {
		return err
	}
	var list, broken, exposed []string
	for _, e := range p.Entries {
		if e.Class == PlanForbidden {
			list = append(list, e.Sign+" "+e.What+": "+e.Why)
		}
		if e.guaranteed {
			broken = append(broken, e.What+": "+e.Why)
		}
		if e.guardsPast {
			exposed = append(exposed, e.What+": "+e.Why)
		}
	}
	if broken != nil {
		return fault.New(fault.GuaranteeRemoved, "Keep the guarantee, or deploy the new contract under another name.", "the deploy of %s would remove a permanent guarantee of version %d: %s", p.Contract, p.From, strings.Join(broken, "; "))
	}
	if exposed != nil {
		return fault.New(fault.Restricted, "If all readers may see the past, first deploy a version in which the table has no read rules.",
			"the deploy of %s could uncover hidden data: %s", p.Contract, strings.Join(exposed, "; "))
	}
	if list == nil {
		return nil
	}
	next := fmt.Sprintf("add only new tables, and new columns at the end of a table. Or write a MIGRATION FROM %d AS BEGIN … END; that changes the rows: docs/how-to/evolve-a-contract.md", p.From)
	if p.alteration != nil {
		next = fmt.Sprintf("ALTER TABLE renames and drops tables and columns, and changes types. Or write a MIGRATION FROM %d AS BEGIN … END; that changes the rows: docs/how-to/evolve-a-contract.md", p.From)
	}
	return fault.New(fault.MigrationNeeded, next, "the deploy of %s would change stored rows: %s", p.Contract, strings.Join(list, "; "))
}

// String formats the plan for the command, one line for each entry. For a new contract it only
// counts the objects of each kind, except tables and read rules.
func (p Plan) String() string {
	var b strings.Builder
	b.WriteString("Plan for contract " + p.Contract)
	if p.New {
		b.WriteString(" (new)")
	}
	b.WriteString(":\n")
	if len(p.Entries) == 0 {
		b.WriteString("  nothing changes\n")
	}
	if p.Skipped != "" {
		b.WriteString("  ! " + p.Skipped + "\n")
	}
	if len(p.Entries) == 0 {
		return b.String()
	}
	for i := 0; i < len(p.Entries); i++ {
		e := p.Entries[i]
		noun, _, _ := strings.Cut(e.What, " ")
		same := 1
		for p.New && noun != "table" && noun != "read" && i+1 < len(p.Entries) && strings.HasPrefix(p.Entries[i+1].What, noun+" ") {
			same++
			i++
		}
		if same > 1 {
			b.WriteString("  + " + aergosql.Plural(same, nouns[noun]) + "\n")
		} else {
			b.WriteString("  " + e.String() + "\n")
		}
	}
	for _, sentence := range p.Disclosures {
		b.WriteString("  ! " + sentence + "\n")
	}
	b.WriteString("  " + p.Summary() + "\n")
	if p.New {
		b.WriteString("  " + p.Owner + "\n")
	}
	return b.String()
}

// Summary gives the worst class in words, with the number of the MIGRATION. It also says if read rules hide less afterwards.
func (p Plan) Summary() string {
	switch {
	case !slices.ContainsFunc(p.Entries, func(e PlanEntry) bool { return e.uncovers }):
		return p.worstClass()
	case p.Class() == PlanSafe:
		return uncovers
	}
	return p.worstClass() + ", " + uncovers
}

func (p Plan) worstClass() string {
	if class := p.Class(); class != PlanMigrated {
		return class.String()
	}
	how := fmt.Sprintf("migrated by MIGRATION FROM %d", p.From)
	if slices.ContainsFunc(p.Entries, func(e PlanEntry) bool { return e.Class == PlanBreaks }) {
		how += ", " + PlanBreaks.String()
	}
	return how
}

// nouns has the words for counting entries of a kind.
var nouns = map[string]string{"action": "action", "function": "function", "index": "indexe", "view": "view", "trigger": "trigger", "invariant": "invariant", "rule": "merge rule", "use": "use"}

func (p *Plan) add(class PlanClass, sign, what, why string, args ...any) {
	p.Entries = append(p.Entries, PlanEntry{Class: class, Sign: sign, What: what, Why: fmt.Sprintf(why, args...)})
}

// compareTexts adds an entry for each text that is only in one of the lists.
func (p *Plan) compareTexts(noun string, before, after []string) {
	for _, x := range after {
		if !slices.Contains(before, x) {
			p.add(PlanSafe, "+", noun+" "+x, "")
		}
	}
	for _, x := range before {
		if !slices.Contains(after, x) {
			p.add(PlanSafe, "-", noun+" "+x, "")
		}
	}
}

func textsOf[T fmt.Stringer](list []T) []string {
	return slicesx.Map(list, func(x T) string { return x.String() })
}
