package analysis

import (
	"slices"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A Footprint has the contracts whose rows a call can read or write, by name. Besides them a call sees only its block, and rows of system contracts
// that no call with another footprint writes. So calls with disjoint footprints give the same results in any order.
// The exception is a Solidity call that asks who occupies an address: it stops there, and runs again in its turn.
type Footprint map[string]*ir.Contract

// Add adds a contract and all that it USEs, directly or not. It returns false if one of them is a system contract, or find returns nil for it.
func (f Footprint) Add(name string, find func(name string) *ir.Contract) bool {
	if f[name] != nil {
		return true
	}
	c := find(name)
	if c == nil || ir.IsSystem(name) {
		return false
	}
	f[name] = c
	return !slices.ContainsFunc(c.Uses, func(u ir.Use) bool { return !f.Add(u.Contract, find) })
}

// ReadsBlock reports whether an action, or one that it calls, has a statement that reads the number or the time of its block.
func (f Footprint) ReadsBlock(contract, action string) bool {
	seen := map[*ir.Action]bool{}
	var reads func(contract, action string) bool
	reads = func(contract, action string) bool {
		a := f[contract].Action(action)
		if a == nil || seen[a] {
			return false
		}
		seen[a] = true
		for st := range a.Statements() {
			if st.EVM != nil || slices.ContainsFunc(queriesOf(st), namesBlock) {
				return true
			}
			if k := st.Call; k != nil && (k.Use == nil && reads(contract, k.Action) || k.Use != nil && reads(k.Use.Contract, k.Action)) {
				return true
			}
		}
		return false
	}
	return reads(contract, action)
}

func namesBlock(q *ir.Query) bool {
	return slices.Contains(q.Params, "@height") || slices.Contains(q.Params, "@time")
}

// Partition divides calls into at most the given number of parts that share no contract. Each part has indexes of calls, ascending.
func Partition(calls []Footprint, most int) (parts [][]int) {
	earlier := make([]int, len(calls)) // a union-find forest
	root := func(i int) int {
		for ; earlier[i] != i; i = earlier[i] {
			earlier[i] = earlier[earlier[i]]
		}
		return i
	}
	user := map[string]int{}
	for i, f := range calls {
		earlier[i] = i
		for name := range f {
			if other, used := user[name]; used {
				a, b := root(i), root(other)
				earlier[max(a, b)] = min(a, b)
			}
			user[name] = i
		}
	}
	part, groups := make([]int, len(calls)), 0
	for i := range calls {
		if part[i] = part[root(i)]; root(i) == i {
			part[i] = groups % most
			if groups++; groups <= most {
				parts = append(parts, nil)
			}
		}
		parts[part[i]] = append(parts[part[i]], i)
	}
	return parts
}
