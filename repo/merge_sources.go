package repo

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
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
		j.Source, j.Open = joinLines(base, ours.Source, theirs.Source, string(d.record.Name), "deployed in "+last[name].Short())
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
	t, err := r.readTree(branch)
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
	for n := current - 1; n > 0; n-- {
		v, err := t.Version(contract, n)
		if err != nil {
			return j, err
		}
		kept, undone := false, false
		for was, now := range diff3(v.Source, ours.Source, source) {
			kept = kept || !slices.Equal(was, now[0]) && slices.Equal(now[0], now[1])
			undone = undone || !slices.Equal(was, now[0]) && slices.Equal(was, now[1])
		}
		if kept {
			break
		}
		if far := distance(v.Source, source); undone && (j.From == 0 || far < nearest) {
			j.From, base, nearest = n, v.Source, far
		}
	}
	if j.From > 0 {
		j.Source, j.Open = joinLines(base, ours.Source, source, contract+"@"+strconv.Itoa(current), "the file")
	}
	return j, nil
}

// joinLines merges two texts with the same base, line by line. If both changed the same lines in
// different ways, the result has both forms between markers. open is the number of these conflicts.
func joinLines(base, ours, theirs, ourName, theirName string) (text string, open int) {
	var out strings.Builder
	write := func(lines []string) {
		for _, l := range lines {
			out.WriteString(l)
		}
	}
	mark := func(s string) {
		if out.Len() > 0 && !strings.HasSuffix(out.String(), "\n") {
			out.WriteString("\n")
		}
		out.WriteString(s + "\n")
	}
	for was, now := range diff3(base, ours, theirs) {
		switch mine, yours := now[0], now[1]; {
		case slices.Equal(mine, yours), slices.Equal(was, yours):
			write(mine)
		case slices.Equal(was, mine):
			write(yours)
		default:
			open++
			mark("<<<<<<< " + ourName)
			write(mine)
			mark("=======")
			write(yours)
			mark(">>>>>>> " + theirName)
		}
	}
	return out.String(), open
}

// distance returns the number of lines that differ between two texts.
func distance(a, b string) (n int) {
	for was, now := range diff3(a, b, b) {
		if !slices.Equal(was, now[0]) {
			n += len(was) + len(now[0])
		}
	}
	return n
}

// diff3 splits three texts at the lines that all three have. It yields each part between these
// lines, as it is in the base and in the two other texts, and each of these lines.
func diff3(base, ours, theirs string) iter.Seq2[[]string, [2][]string] {
	split := func(s string) []string {
		lines := strings.SplitAfter(s, "\n")
		if last := len(lines) - 1; lines[last] == "" {
			lines = lines[:last]
		}
		return lines
	}
	b, o, t := split(base), split(ours), split(theirs)
	toOurs, toTheirs := matchLines(b, o), matchLines(b, t)
	return func(yield func([]string, [2][]string) bool) {
		for i, j, k := 0, 0, 0; i < len(b) || j < len(o) || k < len(t); {
			next := i // the next line that all three texts have
			for next < len(b) && (toOurs[next] < 0 || toTheirs[next] < 0) {
				next++
			}
			nextOurs, nextTheirs := len(o), len(t)
			if next < len(b) {
				nextOurs, nextTheirs = toOurs[next], toTheirs[next]
			}
			if !yield(b[i:next], [2][]string{o[j:nextOurs], t[k:nextTheirs]}) {
				return
			}
			if i, j, k = next, nextOurs, nextTheirs; i < len(b) {
				line := b[i : i+1]
				if !yield(line, [2][]string{line, line}) {
					return
				}
				i, j, k = i+1, j+1, k+1
			}
		}
	}
}

// matchLines returns, for each line of a, the index of the matching line of b in ascending order,
// or -1. First it matches lines that occur once in both texts, as far as their order allows, and
// then the neighbours of matched lines. Hostile texts cannot make it slow.
func matchLines(a, b []string) []int {
	count := func(lines []string) map[string]int {
		n := map[string]int{}
		for _, l := range lines {
			n[l]++
		}
		return n
	}
	inA, inB, at := count(a), count(b), map[string]int{}
	for j, l := range b {
		at[l] = j
	}
	var ends []int // the last line of the best ascending sequence of each length
	before := make([]int, len(a))
	for i, l := range a {
		if inA[l] != 1 || inB[l] != 1 {
			continue
		}
		n, _ := slices.BinarySearchFunc(ends, at[l], func(end, j int) int { return at[a[end]] - j })
		if before[i] = -1; n > 0 {
			before[i] = ends[n-1]
		}
		if n == len(ends) {
			ends = append(ends, i)
		} else {
			ends[n] = i
		}
	}
	anchors := []int{len(a)}
	if len(ends) > 0 {
		for i := ends[len(ends)-1]; i >= 0; i = before[i] {
			anchors = append(anchors, i)
		}
	}
	match := slices.Repeat([]int{-1}, len(a))
	i, j := 0, 0
	for _, x := range slices.Backward(anchors) {
		y := len(b)
		if x < len(a) {
			y = at[a[x]]
			match[x] = y
		}
		for ; i < x && j < y && a[i] == b[j]; i, j = i+1, j+1 {
			match[i] = j
		}
		for p, q := x-1, y-1; p >= i && q >= j && a[p] == b[q]; p, q = p-1, q-1 {
			match[p] = q
		}
		i, j = x+1, y+1
	}
	return match
}
