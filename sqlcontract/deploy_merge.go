package sqlcontract

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/adhoc"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sourcemerge"
)

// From engine 2 on, a deploy that is replayed on another version than it replaced brings only its own changes: they are merged into
// the active version, see package sourcemerge. In an ordinary block such a deploy fails, because its signer asked to replace a
// certain version.

// DeployBasis returns the basis of a deploy on a state, or nil if it needs none. With it a merge can tell what the deploy has changed,
// also on a branch that never had the replaced version. q must have been completed by Engine.Complete.
func (e *Engine) DeployBasis(state objectstore.Hash, q Request) (*Basis, error) {
	return deployBasis(prolly.Load(e.nodes, state).Get, q)
}

// Rebase lets a completed deploy replace the version that is active in the session.
func (s *Session) Rebase(q *Request) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.Replaces, err = replacedIn(s.get, q.Contract); err == nil {
		q.Basis, err = deployBasis(s.get, *q)
	}
	return err
}

func deployBasis(from get, q Request) (*Basis, error) {
	if q.Kind != KindDeploy || q.Replaces == nil || q.Args[BaseArg] != nil {
		return nil, nil
	}
	v, err := findVersion(from, q.Contract, q.Replaces.Version)
	if v == nil {
		return nil, err
	}
	source, _ := q.Args["source"].(string)
	delta := sourcemerge.Delta(v.source, source)
	if len(delta) > maxBaseDelta {
		return nil, nil
	}
	return &Basis{Replaced: delta}, nil
}

// maxBaseDelta bounds Basis.Replaced in a new deploy, so that the basis never makes the transaction too large.
const maxBaseDelta = maxTransaction / 4

// mergedDeploy is a deploy whose changes were merged into the active version.
type mergedDeploy struct {
	sourcemerge.Result
	contract     *Contract // compiled from the merged source
	ours, signed *Contract // the active version and the deploy's own, each with the renames of the other
}

// sourceMerge computes a mergedDeploy. run pays for it.
type sourceMerge struct {
	*run
	ours *deployed
}

// mergeSource returns the source to deploy for the signed one, and sets d.merged if they differ.
func (d *deploy) mergeSource(source string) (_ string, err error) {
	if d.merged, err = (sourceMerge{d.run, d.old}).do(source); d.merged == nil || err != nil {
		return source, err
	}
	constructor := slicesx.Find(d.merged.signed.Actions, func(a *Action) bool { return a.Constructor })
	if d.header.Replaces == nil && constructor != nil && (len(constructor.Params) > 0 || d.old.contract.Action(constructor.Name) == nil) {
		return "", sourceMerge{d.run, d.old}.conflict("its CONSTRUCTOR cannot run, because the contract exists")
	}
	return d.merged.Source, nil
}

// do merges the source of the running deploy into the active version. It returns nil if the source needs no merge or cannot have one.
func (m sourceMerge) do(source string) (*mergedDeploy, error) {
	if !m.s.MergesSchemas() || m.ours == nil || m.ours.contract.Source == source {
		return nil, nil
	}
	was, ours := m.header.Replaces, m.ours.contract
	if was != nil && was.Code == ours.Code && was.Version == m.ours.version {
		return nil, nil
	}
	signed, err := m.compile(source)
	if err != nil {
		return nil, err
	}
	in, base := sourcemerge.Input{OursVersion: int(m.ours.version)}, &Contract{}
	if was != nil {
		text, err := m.base(source)
		if text == "" {
			return nil, err
		}
		if base, err = m.compile(text); err != nil {
			return nil, err
		}
		in.BaseVersion = int(was.Version)
	}
	named, err := sourcemerge.SameNames(base, ours, signed, m.rename)
	if err != nil {
		return nil, err
	}
	in.Base, in.Ours, in.Theirs = named[0].Source, named[1].Source, named[2].Source
	in.Columns = func(table string) (added, removed []string) {
		return columnsOnlyIn(ours, base, table), columnsOnlyIn(base, ours, table)
	}
	in.Version = func(number int) (text string, ok bool) {
		if err == nil {
			text, err = m.version(int64(number))
		}
		return text, err == nil
	}
	if err := m.pay(in.Base, in.Ours); err != nil {
		return nil, err
	}
	merged := &mergedDeploy{Result: sourcemerge.Merge(in), ours: named[1], signed: named[2]}
	if err != nil {
		return nil, err
	}
	if len(merged.Conflicts) > 0 {
		return nil, m.conflict(merged.Conflicts...)
	}
	if merged.contract, err = m.s.tree.engine.contract(ours.Name, merged.Source, false); fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return nil, m.notCompiled(merged, err)
	} else if err != nil {
		return nil, err
	}
	return merged, m.sameMeaning(merged, base)
}

func (m sourceMerge) compile(source string) (*Contract, error) {
	c, err := m.s.tree.engine.contract(m.ours.contract.Name, source, false)
	return c, m.compiled(c, err)
}

// rename renames a table or column of a contract. It returns nil if the contract does not allow that.
func (m sourceMerge) rename(c *Contract, table, column, to string) (*Contract, error) {
	var unpaid error
	renamed, err := adhoc.Rename(c, table, column, aergosql.Name(to), func(name, source string) (*Contract, error) {
		c, err := m.s.tree.engine.contract(name, source, false)
		if failed := m.compiled(c, err); m.meter.over() {
			unpaid = failed
		}
		return c, err
	})
	if unpaid != nil || fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return nil, unpaid
	}
	return renamed, err
}

// pay charges for reading sources.
func (m sourceMerge) pay(sources ...string) error {
	for _, text := range sources {
		m.meter.add(uint64(len(text)) * gasSource)
	}
	if m.meter.over() {
		return fail(fault.OutOfGas, "")
	}
	return nil
}

// version returns the source of a version on the target.
func (m sourceMerge) version(number int64) (string, error) {
	v, err := findVersion(m.s.get, m.ours.contract.Name, number)
	if v == nil {
		return "", err
	}
	return v.source, m.pay(v.source)
}

// base returns the source that the deploy replaced, or "" if neither the deploy nor the target has it. The basis is only a hint:
// the hash in Header.Replaces proves the text.
func (m sourceMerge) base(source string) (string, error) {
	was := m.header.Replaces
	if basis, _, err := (VerifiedTransaction{header: *m.header}).Basis(); err == nil {
		if text, ok := sourcemerge.Restore(basis.Replaced, source); ok && codeHash(text) == was.Code {
			return text, nil
		}
	}
	for _, number := range []int64{was.Version, m.ours.version} {
		if text, err := m.version(number); err != nil {
			return "", err
		} else if text != "" && codeHash(text) == was.Code {
			return text, nil
		}
	}
	return "", nil
}

// columnsOnlyIn returns the names of the stored columns of a table that another version does not have under these names.
func columnsOnlyIn(c, other *Contract, table string) (names []string) {
	t, u := c.Table(table), other.Table(table)
	if t == nil || u == nil {
		return nil
	}
	for _, column := range t.Columns {
		if !column.Generated && ir.ColumnIndex(u, column.Name) < 0 {
			names = append(names, aergosql.Fold(column.Name))
		}
	}
	return names
}

// sameMeaning fails if a part that one side has written would read a column that the other side has given another meaning.
func (m sourceMerge) sameMeaning(merged *mergedDeploy, base *Contract) error {
	ours := m.ours.contract
	for _, e := range merged.Theirs {
		if change := analysis.TextIn(merged.signed, e.SQL).Misread(merged.contract); change != "" {
			return m.conflict(fmt.Sprintf("its %s does not fit here: %s", e.Name, change))
		}
	}
	if change := analysis.TextIn(base, merged.Migration).Misread(ours); change != "" {
		return m.conflict("its MIGRATION does not fit here: " + change)
	}
	if _, err := compiler.CompileMigration(ours, merged.contract, int(m.ours.version)); fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return m.conflict("its MIGRATION does not compile here (" + fault.Of(err).ID + ")")
	}
	rewrites := analysis.RewritesOf(ours, merged.contract, int(m.ours.version))
	rewrites = slices.DeleteFunc(rewrites, func(r analysis.Rewrite) bool { return r.Drop }) // the compiler finds their users
	for _, e := range merged.Ours {
		text := analysis.TextIn(merged.ours, e.SQL)
		if change := text.Misread(merged.contract); change != "" {
			return m.conflict(fmt.Sprintf("%s of this branch would not fit any more: %s", e.Name, change))
		}
		if r, ok := text.Touched(rewrites); ok {
			return m.conflict(fmt.Sprintf("its MIGRATION changes %s, on which %s of this branch depends", r.What, e.Name))
		}
	}
	return nil
}

// notCompiled returns the conflict for a merged source that does not compile. The receipt names the part and the code of the
// compiler's error, because the compiler's words may change.
func (m sourceMerge) notCompiled(merged *mergedDeploy, err error) error {
	if failed := m.compiled(nil, err); m.meter.over() {
		return failed
	}
	name := "the contract"
	if place, ok := errors.AsType[*aergosql.Place](err); ok {
		name = sourcemerge.PartAt(merged.Source, place.Off)
	}
	return m.conflict(fmt.Sprintf("%s does not compile with the changes of both (%s)", name, fault.Of(err).ID))
}

// listedConflicts is the number of parts that the receipt of a deploy names.
const listedConflicts = 5

// conflict returns the failure of a deploy that cannot be merged.
func (m sourceMerge) conflict(list ...string) error {
	text := strings.Join(list[:min(len(list), listedConflicts)], "; ")
	if more := len(list) - listedConflicts; more > 0 {
		text += fmt.Sprintf("; %d more parts conflict", more)
	}
	return fail(fault.DeployOutdated, fmt.Sprintf("%s@%d, and %s", m.ours.contract.Name, m.ours.version, text))
}

// ownerOfUse returns the owner that the deploy expects for a contract in the USEs of the new version. used is that contract.
func (d *deploy) ownerOfUse(i int, used *deployed) objectstore.Account {
	if d.merged != nil && used != nil {
		if i = slices.IndexFunc(d.merged.signed.Uses, func(u Use) bool { return u.Contract == used.contract.Name }); i < 0 {
			return used.owner // the deploy that added this USE has named the owner
		}
	}
	return d.header.owner(i)
}
