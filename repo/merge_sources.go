package repo

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/linemerge"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Joined is a contract that was changed twice since the same version. After a merge, one change is
// on the target, which stays in force, and the other on the source. For Outdated, one change is in
// force and the other in a file. The owner of the contract can deploy a version with both changes.
type Joined struct {
	Contract string
	From     int    // version on which the file is based; 0 after a merge
	Version  int    // deployed version on the target
	Ours     string // source of that version
	Source   string // source with both changes; where they conflict, both forms are between markers as in Git
	Open     int    // number of conflicts
	// Additions has the change of the source as statements for Exec, if it has only added columns and objects. Outdated leaves it nil.
	Additions []string
}

// mergeContractSources merges the sources of contracts whose deploys were excluded because another version is in
// force.
func (d *draft) mergeContractSources(outcomes []merge.Outcome) ([]Joined, error) {
	last := map[string]objectstore.Hash{} // the last block with a deploy of the contract on the other side
	var names []string
	for _, o := range outcomes {
		if h := o.Transaction.Header(); o.Code == branch.Excluded && o.Receipt.Code == fault.DeployOutdated {
			if last[h.Contract].IsZero() {
				names = append(names, h.Contract)
			}
			last[h.Contract] = o.Block
		}
	}
	var list []Joined
	for _, name := range names {
		ours, _, version, err := d.Session().Contract(name)
		if err != nil {
			return nil, err
		}
		b, err := d.r.ledger.History().Read(last[name])
		if err != nil {
			return nil, err
		}
		there := prolly.Load(d.r.ledger.Nodes(), b.State)
		theirs, err := d.r.ledger.Engine().ContractIn(there.Get, name)
		if err != nil {
			return nil, err
		}
		if theirs.Source == ours.Source {
			continue
		}
		base, err := sqlcontract.CommonVersion(prolly.Load(d.r.ledger.Nodes(), d.Parent().State).Get, there.Get, name)
		if err != nil {
			return nil, err
		}
		j := Joined{Contract: name, Version: version, Ours: ours.Source, Additions: sqlcontract.Additions(name, base, theirs.Source)}
		j.Source, j.Open = linemerge.Merge(base, ours.Source, theirs.Source, string(d.record.Name), "deployed in "+last[name].Short())
		if j.Source != j.Ours { // otherwise the target already has the other change
			list = append(list, j)
		}
	}
	return list, nil
}

// Outdated reports whether a source is based on an older version of a contract than the version in
// force on a branch. Such a source lacks the later changes, and has the older text in some of those
// places. If several versions match, From is the latest one; if none matches, it is 0. Outdated
// compares texts only, so the file can come from anywhere. If source changes every line that
// changed since, the two versions cannot be told apart, and Outdated assumes the newer one.
func (r *Repository) Outdated(branch, contract, source string) (j Joined, err error) {
	t, err := readTree(r.ledger, branch)
	if err != nil {
		return j, err
	}
	defer t.Close()
	ours, _, current, err := t.Contract(contract)
	if err != nil {
		return j, err
	}
	j = Joined{Contract: contract, Version: current, Ours: ours.Source}
	var base string
	nearest := 0
	newer, file := withoutEditorRule(ours.Source), withoutEditorRule(source)
	for n := current - 1; n > 0; n-- {
		v, err := t.Version(contract, n)
		if err != nil {
			return j, err
		}
		older := withoutEditorRule(v.Source)
		kept, undone := linemerge.CompareChanges(older, newer, file)
		if kept {
			break
		}
		undone = undone && !lacksOnlyMigrations(older, newer, file, current)
		if far := linemerge.Distance(older, file); undone && (j.From == 0 || far < nearest) {
			j.From, base, nearest = n, v.Source, far
		}
	}
	if j.From > 0 {
		j.Source, j.Open = linemerge.Merge(base, ours.Source, source, contract+"@"+strconv.Itoa(current), "the file")
	}
	return j, nil
}

// withoutEditorRule removes the lines that the ledger appends to a source of the team. Later declarations follow them in the ledger, but
// precede them in a file, so a comparison of lines would not find those declarations.
func withoutEditorRule(source string) string {
	appended := strings.TrimPrefix(importactions.Share(""), "\n")
	return strings.Replace(source, appended, "", 1)
}

// lacksOnlyMigrations tells whether a file undoes nothing but the text of MIGRATION blocks. One that has run may be deleted, and a merge may
// have renumbered it. If the contract has changed in nothing else, only their statements show that the file is not older.
func lacksOnlyMigrations(older, newer, file string, version int) bool {
	written := sqltext.MigrationBlocks(file)
	lacksStatements := slices.ContainsFunc(sqltext.MigrationBlocks(newer), func(m sqltext.MigrationBlock) bool {
		return !slices.ContainsFunc(written, m.HasStatementsOf)
	})

	var past []int64
	for n := range version {
		past = append(past, int64(n))
	}
	bare := func(source string) string {
		return strings.TrimSpace(sqltext.WithoutMigrationsFrom(source, past...)) + "\n"
	}
	older, newer = bare(older), bare(newer)
	_, undone := linemerge.CompareChanges(older, newer, bare(file))
	return (older != newer || !lacksStatements) && !undone
}
