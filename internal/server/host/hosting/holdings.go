package hosting

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Holdings is what an account has in the branches of a ledger. The directory does not know it.
type Holdings struct {
	ContractRoles []jsonview.ContractRole `json:"contract_roles,omitempty"`
	Contracts     []string                `json:"contracts,omitempty"` // that it owns on a registered branch
	Produces      []string                `json:"produces,omitempty"`  // the registered branches whose blocks it makes
	Work
	Unchecked []string `json:"unchecked,omitempty"` // branches whose rows the replica lacks
	// Revocable has the ContractRoles on registered branches, with all that is needed to revoke them without a clone.
	Revocable []ContractGrant `json:"revocable,omitempty"`
}

// Work is what an account has begun, and what is not in main yet.
type Work struct {
	Branches []string `json:"unmerged_branches,omitempty"`
	Requests []int64  `json:"open_requests,omitempty"`
}

// String lists the work, or returns "" if there is none.
func (w Work) String() string {
	var parts []string
	for _, number := range w.Requests {
		parts = append(parts, fmt.Sprintf("merge request %d", number))
	}
	for _, name := range w.Branches {
		parts = append(parts, "branch "+name)
	}
	return strings.Join(parts, ", ")
}

// ContractGrant is a role of a contract on one branch.
type ContractGrant struct {
	Contract string              `json:"contract"`
	Role     string              `json:"role"`
	Account  objectstore.Account `json:"account"`
	Owner    objectstore.Account `json:"owner"` // of the contract, who alone can revoke the role
	Branch   string              `json:"branch"`
	BranchID objectstore.Hash    `json:"branch_id"`
	Price    uint64              `json:"price"` // to which a call on the branch must agree
}

// Holder names an account in a ledger.
type Holder struct {
	Place   string              `json:"place"`
	Account objectstore.Account `json:"account"`
}

// HoldingsIn reads the holdings of an account from the heads of all branches.
func HoldingsIn(ctx context.Context, r *repo.Repository, account objectstore.Account) (h Holdings, err error) {
	branches, err := r.Ledger().Branches()
	if err != nil {
		return h, err
	}
	for _, b := range branches {
		if b.Deleted {
			continue
		}
		err := h.readBranch(ctx, r.Ledger(), b, account)
		if fault.Is(err, branch.ShallowCode) {
			h.Unchecked = append(h.Unchecked, b.Name)
		} else if err != nil {
			return h, err
		}
	}

	if h.Produces, err = producedBy(r.Ledger(), account); err != nil {
		return h, err
	}
	h.Work, err = WorkIn(ctx, r, account)
	return h, err
}

// readBranch adds the contracts and contract roles of one branch. It reads the stored state, without building a working tree.
func (h *Holdings) readBranch(ctx context.Context, l *ledger.Ledger, b ledger.Branch, account objectstore.Account) error {
	state, err := l.StateOf(b.Head.String())
	if err != nil {
		return err
	}
	tree, err := l.TreeOf(state)
	if err != nil {
		return err
	}
	defer tree.Close()
	contracts, err := tree.Contracts()
	if err != nil {
		return err
	}

	isShared := b.Registered && b.Name != mergerequest.Branch
	owners := map[string]objectstore.Account{}
	for _, c := range contracts {
		owners[c.Name] = c.Owner
		if isShared && c.Owner == account && !slices.Contains(h.Contracts, c.Name) {
			h.Contracts = append(h.Contracts, c.Name)
		}
	}

	rows, err := tree.Query(ctx, "SELECT contract, role FROM aergo_role.role WHERE account = ?1", string(account))
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		g := ContractGrant{Account: account, Branch: b.Name, BranchID: b.ID, Price: b.Offer}
		if err := rows.Scan(&g.Contract, &g.Role); err != nil {
			return err
		}
		h.ContractRoles = withContractRole(h.ContractRoles, g)
		if g.Owner = owners[g.Contract]; isShared {
			h.Revocable = append(h.Revocable, g)
		}
	}
	return rows.Err()
}

// withContractRole adds a grant to a list that has each role once.
func withContractRole(list []jsonview.ContractRole, g ContractGrant) []jsonview.ContractRole {
	if ledger.IsTeamMark(g.Role) {
		return list
	}
	i := slices.IndexFunc(list, g.isOf)
	if i < 0 {
		return append(list, jsonview.ContractRole{Contract: g.Contract, Role: g.Role, Branches: []string{g.Branch}})
	}
	list[i].Branches = append(list[i].Branches, g.Branch)
	return list
}

func (g ContractGrant) isOf(r jsonview.ContractRole) bool {
	return r.Contract == g.Contract && r.Role == g.Role
}

func producedBy(l *ledger.Ledger, account objectstore.Account) (names []string, err error) {
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	branches, err := state.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		if b.Producer == account {
			names = append(names, b.Name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// WorkIn returns the part of HoldingsIn that is not in main yet. A shallow clone knows none of it.
func WorkIn(ctx context.Context, r *repo.Repository, account objectstore.Account) (w Work, err error) {
	shallow, err := r.Ledger().Shallow()
	if err != nil || shallow != nil {
		return w, err
	}
	unmerged, err := change.Unmerged(r.Ledger(), account)
	if err != nil {
		return w, err
	}
	w.Branches = slices.DeleteFunc(unmerged, func(name string) bool { return name == mergerequest.Branch })

	book, err := mergerequest.Open(r)
	if errors.Is(err, mergerequest.ErrNoBook) || errors.Is(err, mergerequest.ErrUnknownContract) { // no request can be merged
		return w, nil
	}
	if err != nil {
		return w, err
	}
	requests, err := book.List(ctx)
	if err != nil {
		return w, err
	}
	for _, q := range slices.Backward(requests) {
		if q.IsOpen() && q.Author == account {
			w.Requests = append(w.Requests, q.Number)
		}
	}
	return w, nil
}

// include adds the holdings of another account of the same person.
func (h *Holdings) include(more Holdings) {
	h.ContractRoles = append(h.ContractRoles, more.ContractRoles...)
	h.Contracts = append(h.Contracts, more.Contracts...)
	h.Produces = append(h.Produces, more.Produces...)
	h.Branches = append(h.Branches, more.Branches...)
	h.Requests = append(h.Requests, more.Requests...)
	h.Unchecked = append(h.Unchecked, more.Unchecked...)
}

// OwnWork returns what the client has begun in a ledger, and what is not in main yet.
func (c *Client) OwnWork(ctx context.Context, place string) (Work, error) {
	return OpOwnWork.Do(ctx, c, place)
}
