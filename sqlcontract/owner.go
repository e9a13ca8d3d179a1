package sqlcontract

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The rights that OWNER MAY NOT can name, besides the right to grant a role.
const (
	mayDeploy = "DEPLOY" // deploy a new version
	mayWrite  = "WRITE"  // write rows without an action: by typed statements, a revert, a chosen value in a merge, or a MIGRATION
	mayGrant  = "GRANT " // with a role: hold it as the owner, grant it and revoke it
)

// codeAppendOnly is the code of a transaction that would change or delete a row of an APPEND ONLY
// table (text: the table).
const codeAppendOnly = fault.AppendOnlyViolation

// OwnerMay tells whether the contract leaves a right to its owner: "DEPLOY", "WRITE", or "GRANT
// role".
func (c *Contract) OwnerMay(right string) bool { return !slices.Contains(c.OwnerMayNot, right) }

// ownerMayNot parses OWNER MAY NOT (DEPLOY, GRANT role, WRITE).
func (p *parser) ownerMayNot() error {
	start := p.off()
	p.i++
	if p.contract.OwnerMayNot != nil {
		return p.Fail(codeSchema, start, "write all rights in one list", "there are two OWNER MAY NOT statements")
	}
	if err := p.expect("MAY", "NOT", "("); err != nil {
		return err
	}
	for {
		at, right := p.off(), ""
		switch {
		case p.take("DEPLOY"):
			right = mayDeploy
		case p.take("WRITE"):
			right = mayWrite
		case p.take("GRANT"):
			role, err := p.ownName("a role")
			if err != nil {
				return err
			}
			right = mayGrant + role
		default:
			return p.unexpected("expected DEPLOY, WRITE or GRANT with a role")
		}
		if slices.Contains(p.contract.OwnerMayNot, right) {
			return p.Fail(codeSchema, at, "", "%s is listed twice", right)
		}
		p.places[right] = at
		p.contract.OwnerMayNot = append(p.contract.OwnerMayNot, right)
		if len(p.contract.OwnerMayNot) > maxRoles {
			return p.Fail(codeLimit, at, "combine several roles into one", "more than %d rights", maxRoles)
		}
		if !p.takeOp(",") {
			break
		}
	}
	slices.Sort(p.contract.OwnerMayNot)
	return p.expect(")", ";")
}

// roleMayWrite parses ROLE (a, b) MAY WRITE.
func (p *parser) roleMayWrite() (err error) {
	start := p.off()
	p.i++
	if p.contract.Writers != nil {
		return p.Fail(codeSchema, start, "write all roles in one list", "there are two ROLE … MAY WRITE statements")
	}
	if p.contract.Writers, err = p.roles(); err != nil {
		return err
	}
	return p.expect("MAY", "WRITE", ";")
}

// Roles gives the roles that the contract uses, in order.
func (c *Contract) Roles() []string {
	roles := slices.Clone(c.Writers)
	for _, a := range c.Actions {
		roles = append(roles, a.Roles...)
	}
	for _, r := range c.Rules {
		roles = append(roles, r.Roles...)
	}
	slices.Sort(roles)
	return slices.Compact(roles)
}

// limits checks OWNER MAY NOT: the contract uses each role in it, and nobody may write if the owner
// may not.
func (c *compiler) limits() error {
	roles := c.contract.Roles()
	if len(c.contract.Writers) > 0 && !c.contract.OwnerMay(mayWrite) {
		return c.Fail(codeSchema, c.places[mayWrite], "remove one of them", "ROLE … MAY WRITE contradicts OWNER MAY NOT (WRITE), which holds for everybody")
	}
	for _, right := range c.contract.OwnerMayNot {
		role, isRole := strings.CutPrefix(right, mayGrant)
		if !isRole {
			continue
		}
		if !slices.Contains(roles, role) {
			return c.Fail(codeUnknown, c.places[right], "name a role that an action, a RESOLVE ROLE or a ROLE … MAY WRITE uses", "the contract does not use the role %s", role)
		}
	}
	return nil
}

// promised forbids a change that the version in force has permanently ruled out.
func (p *Plan) promised(what, why string) {
	p.Entries = append(p.Entries, PlanEntry{Class: PlanForbidden, Sign: "~", What: what, Why: why, promise: true})
}

// owner compares the rights of the owner in two versions. A later version can take rights away, but
// cannot add any.
func (p *Plan) owner(old, new *Contract) {
	if !old.OwnerMay(mayDeploy) {
		p.promised("contract "+p.Contract, "OWNER MAY NOT (DEPLOY)")
	}
	if !old.OwnerMay(mayWrite) && p.Migration != nil {
		p.promised("rows", "the contract says OWNER MAY NOT (WRITE), and a MIGRATION writes rows")
	}
	for _, right := range new.OwnerMayNot {
		if old.OwnerMay(right) && !p.New {
			p.add(PlanSafe, "+", "OWNER MAY NOT ("+right+")", "")
		}
	}
	for _, right := range old.OwnerMayNot {
		if new.OwnerMay(right) {
			p.promised("OWNER MAY NOT ("+right+")", "it cannot be removed")
		}
	}
	for _, role := range new.Writers {
		if !slices.Contains(old.Writers, role) && !p.New {
			p.add(PlanSafe, "+", "ROLE ("+role+") MAY WRITE", "")
		}
	}
	for _, role := range old.Writers {
		if !slices.Contains(new.Writers, role) {
			p.add(PlanSafe, "-", "ROLE ("+role+") MAY WRITE", "")
		}
	}
	p.Owner = new.ownerMay()
}

// appendOnly forbids changes to the rows of an APPEND ONLY table, and a version that removes APPEND
// ONLY.
func (p *Plan) appendOnly(old, new *Contract) {
	for _, t := range old.Tables {
		next := new.Table(t.Name)
		switch {
		case !t.AppendOnly && next != nil && next.AppendOnly:
			p.add(PlanSafe, "~", "table "+t.Name+", now APPEND ONLY", "")
		case !t.AppendOnly:
		case next == nil && p.Migration == nil: // only an empty table can be dropped
		case next == nil || p.remade[t.Name]:
			p.promised("rows of "+t.Name, "the table is APPEND ONLY")
		case !next.AppendOnly:
			p.promised("table "+t.Name, "APPEND ONLY cannot be removed")
		}
	}
}

// ownerMay returns a sentence about the rights of the owner besides calling actions.
func (c *Contract) ownerMay() string {
	var may, not []string
	if c.OwnerMay(mayDeploy) {
		may = append(may, "deploy new versions")
	}
	for _, right := range c.OwnerMayNot {
		if role, ok := strings.CutPrefix(right, mayGrant); ok {
			not = append(not, role)
		}
	}
	if roles := "have and grant every role"; len(not) > 0 {
		may = append(may, roles+" but "+strings.Join(not, ", "))
	} else {
		may = append(may, roles)
	}
	if c.OwnerMay(mayWrite) {
		may = append(may, "write rows with SQL", "revert what others wrote")
	}
	last := len(may) - 1
	if last == 0 {
		return "The owner may " + may[0] + "."
	}
	return "The owner may " + strings.Join(may[:last], ", ") + " and " + may[last] + "."
}

// ownerHolds tells whether an account has a role because it owns the contract.
func (d *deployed) ownerHolds(account objectstore.Account, role string) bool {
	return account == d.owner && d.contract.OwnerMay(mayGrant+role)
}

// A contract is identified by its name and its owner's account, because another branch may have a
// contract of another owner under the same name. So a transaction signs both: Header.Owners has the
// owners of the contracts that it names, Precondition.Owner that of a precondition's contract.
// Along one line of blocks the owner of a name never changes, so checking the USEs at the deploy
// also covers every later CALL.

// owner returns the owner that the signer expects for the i-th contract that the transaction names.
func (h *Header) owner(i int) objectstore.Account {
	if i < len(h.Owners) {
		return h.Owners[i]
	}
	return h.Account
}

// Owner gives the owner of the called or deployed contract that the signer meant; empty for a
// system contract.
func (h *Header) Owner() objectstore.Account {
	switch {
	case IsSystem(h.Contract):
		return ""
	case h.Kind == KindCall:
		return h.owner(0)
	}
	return h.Account
}

// of fails (AG0728) if the contract has another owner than the signer meant. It accepts system
// contracts, and a missing contract.
func (d *deployed) of(owner objectstore.Account) error {
	if d == nil || d.version == 0 || d.owner == owner {
		return nil
	}
	return fail(fault.ContractOwnerChanged, d.contract.Name)
}

// Complete fills in the parts of a request that depend on the state: the owners of the named
// contracts, the version that a deploy replaces, and the salt for an IdempotencyKey. Ledger and
// Account must be set. A name without a contract counts as the signer's own. Complete also converts
// the arguments, as [Param.Value] does.
func (e *Engine) Complete(state objectstore.Hash, r *Request) error {
	get := prolly.Load(e.nodes, state).Get
	if err := e.convert(get, r); err != nil {
		return err
	}
	owner := func(name string) (objectstore.Account, error) {
		c, ok, err := currentIn(get, name)
		if !ok {
			return r.Account, err
		}
		return c.owner, err
	}
	names, err := e.named(r)
	if err != nil {
		return err
	}
	r.Owners = make([]objectstore.Account, len(names))
	for i, name := range names {
		if r.Owners[i], err = owner(name); err != nil {
			return err
		}
	}
	for n := len(r.Owners); n > 0 && r.Owners[n-1] == r.Account; n-- {
		r.Owners = r.Owners[:n-1]
	}
	if r.Replaces = nil; r.Kind == KindDeploy {
		if r.Replaces, err = replacedIn(get, r.Contract); err != nil {
			return err
		}
	}
	r.Preconditions = slices.Clone(r.Preconditions)
	for i := range r.Preconditions {
		p := &r.Preconditions[i]
		if p.Owner, err = owner(p.contract()); err != nil {
			return err
		}
		if p.Owner == r.Account {
			p.Owner = ""
		}
	}
	if r.IdempotencyKey != "" {
		h := Header{Kind: r.Kind, Contract: r.Contract, Account: r.Account, Owners: r.Owners}
		r.Keyed = true
		if r.AnyAction {
			r.Salt, err = IdempotencySalt(r.Ledger, "", "", "", r.IdempotencyKey)
		} else {
			r.Salt, err = IdempotencySalt(r.Ledger, r.Contract, h.Owner(), r.Action, r.IdempotencyKey)
		}
	}
	return err
}

// named lists the contracts that a request names, in the order of Header.Owners: the called
// contract, or the contract that gets or loses a role; the contracts that a deploy USEs; the
// contracts whose rows a revert sets.
func (e *Engine) named(r *Request) ([]string, error) {
	switch {
	case r.Kind == KindCall && r.Contract == systemRole:
		if holder, _ := r.Args["account"].(string); !strings.HasPrefix(holder, accountStart) {
			return []string{holder}, nil
		}
	case r.Kind == KindCall && !IsSystem(r.Contract):
		return []string{r.Contract}, nil
	case r.Kind == KindDeploy:
		source, _ := r.Args["source"].(string)
		c, err := e.contract(r.Contract, source, false)
		if fault.Of(err) != nil {
			return nil, nil // the deploy will report the error
		}
		if err != nil {
			return nil, err
		}
		return slicesx.Map(c.Uses, func(u Use) string { return u.Contract }), nil
	case r.Kind == KindPatch && r.Contract != systemMerge:
		rows, err := PatchOf(r.Args)
		if err != nil {
			return nil, err
		}
		return contractsOfRows(rows)
	}
	return nil, nil
}

// replacedIn gives the version that a deploy of a contract would replace in a state.
func replacedIn(from get, name string) (*Replaced, error) {
	c, ok, err := currentIn(from, name)
	if !ok {
		return nil, err
	}
	v, err := findVersion(from, name, c.version)
	if v == nil {
		return nil, errors.Join(err, errNoVersion(name, int(c.version)))
	}
	return &Replaced{Version: c.version, Code: v.code}, err
}

// contractsOfRows gives the names of the contracts of a patch's rows, without duplicates.
func contractsOfRows(rows []PatchRow) ([]string, error) {
	var names []string
	for _, r := range rows { // keys ascend and begin with the contract
		name, _, _, err := RowKey(r.Key)
		if err != nil {
			return nil, err
		}
		if len(names) == 0 || names[len(names)-1] != name {
			names = append(names, name)
		}
	}
	return names, nil
}
