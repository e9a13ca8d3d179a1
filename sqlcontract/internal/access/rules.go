package access

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Rules has the read rules of main's contracts. It serves all states that have the same contracts. After the last Add, it is safe for
// concurrent use.
type Rules struct {
	pool     *Pool
	names    []string // of all deployed contracts
	ruled    []ruledContract
	policies opaque.Memo[string, *policy] // by a reader's standings
}

type ruledContract struct {
	*ir.Contract
	owner objectstore.Account
}

// NewRules returns the rules for the contracts with these names. Call Add for each that has read rules.
func NewRules(pool *Pool, names []string) *Rules { return &Rules{pool: pool, names: names} }

// Add adds the read rules of a contract.
func (r *Rules) Add(c *ir.Contract, owner objectstore.Account) {
	if len(c.ReadRules) > 0 {
		r.ruled = append(r.ruled, ruledContract{c, owner})
	}
}

// Any reports whether a contract has a read rule.
func (r *Rules) Any() bool { return len(r.ruled) > 0 }

// Contracts returns those with read rules.
func (r *Rules) Contracts() []*ir.Contract {
	return slicesx.Map(r.ruled, func(c ruledContract) *ir.Contract { return c.Contract })
}

// Rights are those of the reader in one contract.
type Rights struct {
	IsOwner   bool
	IsGranted func(roles ...string) (bool, error)
}

// RightsIn returns the rights of the reader in a contract with an owner.
type RightsIn func(c *ir.Contract, owner objectstore.Account) (Rights, error)

// For returns what an account sees while main has a state, or nil if it sees everything. The anonymous reader has the empty account.
func (r *Rules) For(account objectstore.Account, main *prolly.Map, rightsIn RightsIn) (*Access, error) {
	standings := make([]byte, 0, 64)
	for _, c := range r.ruled {
		rights, err := rightsIn(c.Contract, c.owner)
		if err != nil {
			return nil, err
		}
		for i := range c.ReadRules {
			s, err := rights.standing(&c.ReadRules[i])
			if err != nil {
				return nil, err
			}
			standings = append(standings, s)
		}
	}
	p, known := opaque.MemoOf(&r.policies).Get(string(standings))
	if !known {
		p = r.newPolicy(standings)
		opaque.MemoOf(&r.policies).Put(string(standings), p)
	}
	if len(p.restricted) == 0 {
		return nil, nil
	}
	return &Access{policy: p, account: account, main: main, pool: r.pool}, nil
}

// A reader has one of these standings for each rule.
const (
	ruleExcludes byte = iota
	ruleApplies
	ownsContract
)

func (r Rights) standing(rule *ir.ReadRule) (byte, error) {
	if r.IsOwner {
		return ownsContract, nil
	}
	if rule.For == ir.Public {
		return ruleApplies, nil
	}
	isGranted, err := r.IsGranted(rule.Roles...)
	if err != nil || !isGranted {
		return ruleExcludes, err
	}
	return ruleApplies, nil
}

// newPolicy returns the policy for a reader's standings, which are in the order of the contracts and their rules.
func (r *Rules) newPolicy(standings []byte) *policy {
	p := &policy{restricted: map[string]*restriction{}, open: map[string]bool{}}
	for _, c := range r.ruled {
		x := &restriction{Contract: c.Contract}
		for i := range c.ReadRules {
			if standings[i] == ruleApplies {
				x.applying = append(x.applying, i)
			}
		}
		if standings[0] != ownsContract && x.hidesAnything() {
			p.restricted[c.Name] = x
			p.fingerprint += x.fingerprint()
		}
		standings = standings[len(c.ReadRules):]
	}
	for _, name := range slices.Concat(r.names, openSystemContracts) {
		p.open[name] = p.restricted[name] == nil
	}
	return p
}

// A policy is shared by the readers to whom the same rules apply.
type policy struct {
	open        map[string]bool         // the contracts of which nothing is hidden
	restricted  map[string]*restriction // the other contracts of main
	fingerprint string
	filters     opaque.Memo[tableVersion, *filter]
}

// A restriction is main's version of a contract, with the rules that apply to a reader.
type restriction struct {
	*ir.Contract
	applying []int // indexes into ReadRules
}

// hidesAnything is false if each table with rules has an applying rule without a column list and without a condition.
func (x *restriction) hidesAnything() bool {
	whole := map[string]bool{}
	for _, i := range x.applying {
		if rule := &x.ReadRules[i]; len(rule.Columns) == 0 && rule.Where == "" {
			whole[rule.Table] = true
		}
	}
	return slices.ContainsFunc(x.ReadRules, func(rule ir.ReadRule) bool { return !whole[rule.Table] })
}

func (x *restriction) fingerprint() string {
	text := x.Name + "@" + x.Code.String()
	for _, i := range x.applying {
		text += "," + strconv.Itoa(i)
	}
	return text + ";"
}
