package sqlcontract

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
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

	promise bool     // the version in force guarantees that this change never happens
	gone    string   // table whose rows the deploy deletes; Tree.Plan counts them
	kept    *failure // failure if KeepInvariants forbids the change, or nil
}

func (e PlanEntry) String() string {
	s := e.Sign + " " + e.What
	switch {
	case e.Class == PlanSafe:
	case e.Why == "":
		s += " (" + e.Class.String() + ")"
	default:
		s += " (" + e.Class.String() + ": " + e.Why + ")"
	}
	return s
}

// Plan lists the changes of a deploy in this order: migration, tables and columns, other schema
// objects, USEs, functions, actions, invariants, merge rules.
type Plan struct {
	Contract  string
	New       bool // first version of the contract
	From      int  // number of the previous version, 0 for none
	Entries   []PlanEntry
	Migration *Migration // prepared block that the deploy runs; nil for none
	Owner     string     // a sentence about the rights of the owner besides calling actions

	remade map[string]bool // tables of the previous version whose rows are not copied
}

// PlanDeploy compares the version in force (old, number from; nil for none) with a new version. It
// prepares the new version's MIGRATION block for that number, if there is one. An error comes from
// CompileMigration.
func PlanDeploy(old, new *Contract, from int) (Plan, error) {
	p := Plan{Contract: new.Name, New: old == nil, From: from, remade: map[string]bool{}}
	if old == nil {
		old = &Contract{}
	} else {
		var err error
		if p.Migration, err = CompileMigration(old, new, from); err != nil {
			return p, err
		}
	}
	if m := p.Migration; m != nil {
		p.add(PlanMigrated, "~", "rows", "MIGRATION FROM %d runs once, in this deploy", m.From)
	}
	p.tables(old, new)
	p.appendOnly(old, new)
	p.objects(old, new)
	p.differ("use", textsOf(old.Uses), textsOf(new.Uses))
	p.functions(old, new)
	p.actions(old, new)
	p.invariants(old, new)
	p.differ("rule", textsOf(old.Rules), textsOf(new.Rules))
	p.evm(old, new)
	p.owner(old, new)
	return p, nil
}

// remakes tells whether the deploy does not copy the rows of a table: the table is removed, or the
// MIGRATION block fills it.
func (p *Plan) remakes(table string) bool { return p.remade[table] }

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
	if err := p.kept(); err != nil {
		return err
	}
	var list, broken []string
	for _, e := range p.Entries {
		if e.Class == PlanForbidden {
			list = append(list, e.Sign+" "+e.What+": "+e.Why)
		}
		if e.promise {
			broken = append(broken, e.What+": "+e.Why)
		}
	}
	if broken != nil {
		return fault.New(fault.GuaranteeRemoved, "Keep the guarantee, or deploy the new contract under another name.", "the deploy of %s would remove a permanent guarantee of version %d: %s", p.Contract, p.From, strings.Join(broken, "; "))
	}
	if list == nil {
		return nil
	}
	next := fmt.Sprintf("add only new tables, and new columns at the end of a table. Or write a MIGRATION FROM %d AS BEGIN … END; that changes the rows: docs/how-to/evolve-a-contract.md", p.From)
	return fault.New(fault.MigrationNeeded, next, "the deploy of %s would change stored rows: %s", p.Contract, strings.Join(list, "; "))
}

// String formats the plan for the command, one line for each entry. For a new contract it only
// counts the objects of each kind, except tables.
func (p Plan) String() string {
	var b strings.Builder
	b.WriteString("Plan for contract " + p.Contract)
	if p.New {
		b.WriteString(" (new)")
	}
	b.WriteString(":\n")
	if len(p.Entries) == 0 {
		b.WriteString("  nothing changes\n")
		return b.String()
	}
	for i := 0; i < len(p.Entries); i++ {
		e := p.Entries[i]
		noun, _, _ := strings.Cut(e.What, " ")
		same := 1
		for p.New && noun != "table" && i+1 < len(p.Entries) && strings.HasPrefix(p.Entries[i+1].What, noun+" ") {
			same++
			i++
		}
		if same > 1 {
			b.WriteString("  + " + aergosql.Plural(same, nouns[noun]) + "\n")
		} else {
			b.WriteString("  " + e.String() + "\n")
		}
	}
	b.WriteString("  " + p.Summary() + "\n")
	if p.New {
		b.WriteString("  " + p.Owner + "\n")
	}
	return b.String()
}

// Summary gives the worst class in words, with the number of the MIGRATION.
func (p Plan) Summary() string {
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

func (c *Contract) object(typ, name string) *Object {
	for i := range c.Schema {
		if c.Schema[i].Type == typ && c.Schema[i].Name == name {
			return &c.Schema[i]
		}
	}
	return nil
}

// canonical gives SQL without comments and blanks, with words in lower case. Equal results mean
// equal statements.
func canonical(sql string) string { return strings.Join(significant(sql), " ") }

func significant(sql string) []string {
	var words []string
	for _, t := range aergosql.Lex(sql) {
		x := sql[t.Start:t.End]
		switch t.Kind {
		case aergosql.Space:
			continue
		case aergosql.Word, aergosql.Variable, aergosql.Integer:
			x = aergosql.Fold(x)
		}
		words = append(words, x)
	}
	return words
}

// objects compares indexes, views and triggers.
func (p *Plan) objects(old, new *Contract) {
	for _, o := range new.Schema {
		if o.Type == "table" {
			continue
		}
		was := old.object(o.Type, o.Name)
		switch {
		case was == nil && o.Type == "index" && old.Table(o.Table) != nil && isUnique(o):
			p.add(PlanChecked, "+", "index "+o.Name, "")
		case was == nil:
			p.add(PlanSafe, "+", o.Type+" "+o.Name, "")
		case canonical(was.SQL) == canonical(o.SQL):
		case isUnique(o):
			p.add(PlanChecked, "~", "index "+o.Name, "")
		default:
			p.add(PlanSafe, "~", o.Type+" "+o.Name, "")
		}
	}
	for _, o := range old.Schema {
		if o.Type != "table" && new.object(o.Type, o.Name) == nil {
			p.add(PlanSafe, "-", o.Type+" "+o.Name, "")
		}
	}
}

func isUnique(o Object) bool {
	w := significant(o.SQL)
	return o.Type == "index" && len(w) > 1 && w[1] == "unique"
}

func (p *Plan) actions(old, new *Contract) {
	for _, a := range new.Actions {
		was := old.Action(a.Name)
		what := "action " + a.Name
		switch {
		case was == nil:
			p.add(PlanSafe, "+", what, "")
		case breaks(was, a) != "":
			p.add(PlanBreaks, "~", what, "%s", breaks(was, a))
		case was.text() != a.text():
			p.add(PlanSafe, "~", what, "")
		}
	}
	for _, a := range old.Actions {
		if new.Action(a.Name) != nil {
			continue
		}
		class := PlanBreaks
		if a.Visibility == Private {
			class = PlanSafe // only the contract itself and its merge rules can use it
		}
		p.add(class, "-", "action "+a.Name, "")
	}
}

// breaks says why callers of the old action cannot call the new one, or gives "".
func breaks(old, new *Action) string {
	if old.Visibility == Private {
		return "" // a PRIVATE action has no outside callers
	}
	for i, x := range old.Params {
		if i >= len(new.Params) || new.Params[i].Name != x.Name {
			return "parameter :" + x.Name + " was removed or moved"
		}
		n := new.Params[i]
		if n.Declared() != x.Declared() {
			return "parameter :" + x.Name + " is " + n.Declared()
		}
		if x.HasDefault && !n.HasDefault {
			return "parameter :" + x.Name + " no longer has a default"
		}
	}
	for _, n := range new.Params[len(old.Params):] {
		if !n.HasDefault {
			return "new parameter :" + n.Name + " has no default"
		}
	}
	switch {
	case new.Constructor:
		return "a CONSTRUCTOR cannot be called"
	case !wider(old, new):
		return "fewer accounts can call it"
	case old.ReadOnly && !new.ReadOnly:
		return "it is no longer READONLY"
	}
	if !slices.EqualFunc(old.Returns, new.Returns, func(a, b Param) bool { return a.Name == b.Name && a.Type == b.Type }) {
		return "it returns other columns"
	}
	return ""
}

// wider tells whether everybody who may call old may also call new.
func wider(old, new *Action) bool {
	switch {
	case new.Visibility == Public:
		return true
	case old.Visibility == Public:
		return false
	case new.Visibility == Owner:
		return old.Visibility == Owner
	case new.Visibility == Role: // the owner has every role
		for _, r := range old.Roles {
			if !slices.Contains(new.Roles, r) {
				return false
			}
		}
		return true
	}
	return false
}

func (p *Plan) invariants(old, new *Contract) {
	find := func(c *Contract, name string) *Invariant {
		return slicesx.Find(c.Invariants, func(v *Invariant) bool { return v.Name == name })
	}
	for _, v := range new.Invariants {
		was := find(old, v.Name)
		class := PlanChecked
		if p.New || old.Table(v.Table) == nil {
			class = PlanSafe // there are no rows yet
		}
		switch {
		case was == nil:
			p.add(class, "+", "invariant "+v.Name, "")
		case was.String() != v.String():
			p.add(class, "~", "invariant "+v.Name, "")
		}
	}
	for _, v := range old.Invariants {
		if find(new, v.Name) == nil {
			p.add(PlanSafe, "-", "invariant "+v.Name, "")
		}
	}
}

// differ adds an entry for each text that is only in one of the lists.
func (p *Plan) differ(noun string, before, after []string) {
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

// Codes of a failed deploy if Block.Invariants is set.
const (
	codeKept     = fault.InvariantProtected // the deploy drops or changes an INVARIANT in force (text: its name)
	codeDeclared = fault.InvariantRequired  // a new contract has tables but no INVARIANT (text: the contract's name)
)

// KeepInvariants adapts a plan to a branch that keeps its INVARIANTs. It forbids dropping or
// changing one, and a new contract that has tables but no INVARIANT.
func (p *Plan) KeepInvariants() {
	tables, declared := 0, false
	for i := range p.Entries {
		e := &p.Entries[i]
		switch noun, name, _ := strings.Cut(e.What, " "); {
		case noun == "table" && e.Sign == "+":
			tables++
		case noun == "invariant" && e.Sign == "+":
			declared = true
		case noun == "invariant":
			e.Class, e.Why, e.kept = PlanForbidden, "this branch protects its INVARIANTs", &failure{code: codeKept, text: name}
		}
	}
	if p.New && tables > 0 && !declared {
		p.Entries = append(p.Entries, PlanEntry{Class: PlanForbidden, Sign: "+", What: "contract " + p.Contract,
			Why: "it has no INVARIANT, but this branch requires one", kept: &failure{code: codeDeclared, text: p.Contract}})
	}
}

// unkept gives the first failure that KeepInvariants has found, or nil.
func (p Plan) unkept() *failure {
	i := slices.IndexFunc(p.Entries, func(e PlanEntry) bool { return e.kept != nil })
	if i < 0 {
		return nil
	}
	return p.Entries[i].kept
}

// kept returns the error for a change that KeepInvariants forbids, or nil.
func (p Plan) kept() error {
	f := p.unkept()
	switch {
	case f == nil:
		return nil
	case f.code == codeKept:
		return fault.New(f.code, "Keep the INVARIANT, or ask an admin to change the protection: aergo branch protect",
			"the deploy of %s would remove or change the INVARIANT %s, which this branch protects", p.Contract, f.text)
	}
	return fault.New(f.code, "Declare a rule that its rows must always keep, for example: INVARIANT positive FOR EACH account CHECK (balance >= 0);",
		"contract %s has tables but no INVARIANT, and this branch requires one", p.Contract)
}

// Plan gives the changes that deploying a source would make on the committed state, see PlanDeploy.
// It counts the rows that tables would lose, and lists contracts in force whose calls would fail.
// AG0443 shows a USE or CALL in the source that does not match the contracts in force. For a source
// with errors, the error lists all of them, see Check.
func (t *Tree) Plan(name, source string) (Plan, error) {
	next, err := Check(name, source)
	if err != nil {
		return Plan{}, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	find := func(name string) (*deployed, error) { return t.find(t.state.Get, name) }
	d, err := find(name)
	if err != nil {
		return Plan{}, err
	}
	if d != nil && d.contract.Source == source {
		return Plan{Contract: name, From: int(d.version)}, nil // the same version is in force
	}
	broken, err := brokenCalls(next, find)
	if err != nil {
		return Plan{}, err
	}
	if len(broken) > 0 {
		return Plan{}, broken[0].fault(next)
	}
	if d == nil {
		return PlanDeploy(nil, next, 0)
	}
	p, err := PlanDeploy(d.contract, next, int(d.version))
	if err != nil {
		return p, err
	}
	for i := range p.Entries {
		e := &p.Entries[i]
		if e.gone == "" {
			continue
		}
		n, err := t.countRows(tablePrefix(name, e.gone))
		if err != nil {
			return p, fmt.Errorf("planning the deploy of %s: %w", name, err)
		}
		switch {
		case e.Class == PlanChecked && n == 0:
			e.Class, e.Why = PlanSafe, ""
		case e.Class == PlanChecked:
			e.Class, e.Why = PlanForbidden, "its "+aergosql.Plural(n, "row")+" would be deleted"
		case n == 1:
			e.Why = "its 1 row is deleted"
		default:
			e.Why = "its " + aergosql.Plural(int(n), "row") + " are deleted"
		}
	}
	return p, p.callers(t, find, &deployed{contract: next, owner: d.owner, version: d.version + 1})
}

func (t *Tree) countRows(table []byte) (n int, err error) {
	c := t.state.Cursor()
	ok, err := c.Seek(table, wire.KeyPrefixEnd(table))
	for ; ok; ok, err = c.Next() {
		n++
	}
	return n, err
}
