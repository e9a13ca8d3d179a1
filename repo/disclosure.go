package repo

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A merge or cherry-pick can show something to accounts that cannot read it yet. This file finds such blocks, and
// disclosure_rules.go finds such data that read rules hide.

// checkNewReaders returns the accounts that could read a block only after a merge or cherry-pick into a
// branch. If there are any, it fails with AG0730, unless allowed is set.
func checkNewReaders(l *ledger.Ledger, source objectstore.Hash, target branch.Record, allowed bool) ([]objectstore.Account, error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	list, err := newReaders(l, state, source, target)
	if err != nil || len(list) == 0 || allowed {
		return list, err
	}
	const most = 5
	var names []string
	for _, a := range list[:min(most, len(list))] {
		name, known, err := state.NameOf(a)
		if err != nil {
			return nil, err
		}
		if !known {
			name = string(a)
		}
		names = append(names, name)
	}
	if len(list) > most {
		names = append(names, "and others")
	}
	return list, fault.New(fault.WouldDisclose, "To allow this add --disclose, or grant them the role reader on the source first.",
		"this would show block %s and its ancestors to %s, who can read %s but not the source", source.Short(), strings.Join(names, ", "), target.Name)
}

// newReaders lists, sorted, the accounts that could read a block only after a merge or cherry-pick
// into a branch. They may read the target, but no branch of this repository that reaches the block.
// The list is empty for a public ledger, and if both branches have the same roles.
func newReaders(l *ledger.Ledger, state dd.State, source objectstore.Hash, target branch.Record) ([]objectstore.Account, error) {
	if state.Public() {
		return nil, nil
	}
	roles, err := state.Roles()
	if err != nil {
		return nil, err
	}
	records, err := branch.Branches(l.Store())
	if err != nil {
		return nil, err
	}
	b, err := l.History().Read(source)
	if err != nil {
		return nil, err
	}
	made, err := l.BranchByID(b.Branch) // finds the branch even if it was renamed or its head moved
	if err != nil {
		return nil, err
	}
	from := []branch.Record{made}
	for _, rec := range records {
		head, err := branch.Head(l.Store(), rec.ID)
		if err != nil {
			return nil, err
		}
		if head.IsZero() || rec.ID == made.ID {
			continue
		}
		reaches, err := l.History().IsAncestor(source, head)
		if err != nil {
			return nil, err
		}
		if reaches {
			from = append(from, rec)
		}
	}
	var list []objectstore.Account
	seen := map[objectstore.Account]bool{state.Owner(): true} // the owner may read everything
	for _, role := range roles {
		if seen[role.Account] {
			continue
		}
		seen[role.Account] = true
		shown, err := ledger.Reads(state, role.Account, target)
		if err != nil {
			return nil, err
		}
		for i := 0; shown && i < len(from); i++ {
			knows, err := ledger.Reads(state, role.Account, from[i])
			if err != nil {
				return nil, err
			}
			shown = !knows
		}
		if shown {
			list = append(list, role.Account)
		}
	}
	slices.Sort(list)
	return withoutTokens(l, list, roles)
}

// TokenGrant is the message of the grant that lets a token or hook use one branch. Such a program is meant to see all that is merged there, so
// no merge asks about it.
const TokenGrant = dd.TokenMessage

// withoutTokens removes the accounts from a list that have a role with the message TokenGrant.
func withoutTokens(l *ledger.Ledger, list []objectstore.Account, roles []dd.RoleRecord) ([]objectstore.Account, error) {
	if len(list) == 0 {
		return nil, nil
	}
	messages, err := dd.GrantMessages(l.DD().Log())
	tokens := map[objectstore.Account]bool{}
	for _, role := range roles {
		tokens[role.Account] = tokens[role.Account] || messages[role.Grant()] == TokenGrant
	}
	return slices.DeleteFunc(list, func(a objectstore.Account) bool { return tokens[a] }), err
}
