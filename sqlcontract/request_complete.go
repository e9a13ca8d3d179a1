package sqlcontract

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Complete fills in the parts of a request that depend on the state: the owners of the named
// contracts, the version that a deploy replaces, and the salt for an IdempotencyKey. Ledger and
// Account must be set. A name without a contract counts as the signer's own. Complete also converts
// the arguments, as [Param.Value] does.
func (e *Engine) Complete(state objectstore.Hash, r *Request) error {
	return e.complete(prolly.Load(e.nodes, state), r)
}

func (e *Engine) complete(rows *prolly.Map, r *Request) error {
	active, get := e.activeAt(rows.Root()), rows.Get
	if err := e.convert(rows, r); err != nil {
		return err
	}
	owner := func(name string) (objectstore.Account, error) {
		if d, _ := opaque.MemoOf(active).Get(name); d != nil && !IsSystem(name) {
			return d.owner, nil
		}
		c, ok, err := currentIn(get, name)
		if !ok {
			return r.Account, err
		}
		return c.owner, err
	}
	err := e.setOwners(r, owner)
	if err != nil {
		return err
	}
	if r.Replaces = nil; r.Kind == KindDeploy {
		if r.Replaces, err = replacedIn(get, r.Contract); err != nil {
			return err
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

// setOwners fills in the owners of the contracts that a request and its preconditions name.
func (e *Engine) setOwners(r *Request, owner func(contract string) (objectstore.Account, error)) error {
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

	r.Preconditions = slices.Clone(r.Preconditions)
	for i := range r.Preconditions {
		p := &r.Preconditions[i]
		p.Key, p.Hash = slices.Clone(p.Key), slices.Clone(p.Hash)
		if p.Owner, err = owner(preconditionContract(*p)); err != nil {
			return err
		}
		if p.Owner == r.Account {
			p.Owner = ""
		}
	}
	return nil
}

// named lists the contracts that a request names, in the order of Header.Owners: the called
// contract, or the contract that gets or loses a role; the contracts that a deploy USEs; the
// contracts whose rows a revert sets.
func (e *Engine) named(r *Request) ([]string, error) {
	switch {
	case r.Kind == KindCall && r.Contract == systemRole:
		if holder, _ := r.Args["account"].(string); !strings.HasPrefix(holder, ir.AccountPrefix) {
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

// convert replaces the arguments of a request by copies with the types of the action's parameters. An argument
// that the action does not have stays: running the action refuses it. convert refuses a mistyped account.
func (e *Engine) convert(state *prolly.Map, r *Request) error {
	given, copied := r.Args, false
	for name, v := range given {
		if text, ok := v.(string); ok && !utf8.ValidString(text) {
			return fault.New(fault.ArgumentMismatch, "Convert the text to UTF-8.", "argument %s is not UTF-8", name)
		}
		switch v.(type) {
		case nil, int64, string:
			continue
		}

		value, err := e.convertArgument(state, r, name, v)
		if err != nil {
			return err
		}
		if !copied {
			r.Args, copied = maps.Clone(given), true // do not modify the caller's map
		}
		r.Args[name] = value
	}
	if IsTyped(r.Action) { // an ad-hoc statement may name any text, so that a row with a mistyped account can be repaired
		return nil
	}
	return ir.CheckAccounts(r.Action, r.Args)
}

// convertArgument returns the cell for one argument of a request.
func (e *Engine) convertArgument(state *prolly.Map, r *Request, name string, v any) (any, error) {
	blob, isBlob := v.([]byte)
	hasParameters := r.Action != "" && !IsSystem(r.Contract)
	if isBlob && (blob != nil || !hasParameters) {
		return ir.CopyArgument(name, v)
	}

	c, err := e.called(state, r.Contract)
	if err != nil {
		return nil, err
	}
	if action := c.Action(r.Action); action != nil {
		for _, p := range action.Params {
			if p.Name == name {
				return p.Value(v)
			}
		}
	}
	return ir.CopyArgument(name, v)
}

// called returns a contract of a state, or AG0401.
func (e *Engine) called(state *prolly.Map, name string) (*Contract, error) {
	d, err := e.findIn(state, name)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return nil, ir.NoContractError(name)
	}
	return d.contract, nil
}
