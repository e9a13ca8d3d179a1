package replicate

import (
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// choicesToApprove returns the waiting merges with choices that an account may approve. An approval is of the merged rows, so its clone needs
// the choices.
func (s Server) choicesToApprove(state dd.State, account objectstore.Account) (list []request.Status, err error) {
	ids, err := hostBranches(state)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		merges, err := request.Merges(s.ledger, id)
		if err != nil {
			return nil, err
		}
		for _, st := range merges {
			if !st.Ready || len(st.Chosen) == 0 || st.Account == account {
				continue
			}
			may, err := s.mayApprove(state, account, st.Merging())
			if err != nil {
				return nil, err
			}
			if may {
				list = append(list, st)
			}
		}
	}
	return list, nil
}

// mayApprove reports whether an account may approve a merge, and can read its source.
func (s Server) mayApprove(state dd.State, account objectstore.Account, m request.Merging) (bool, error) {
	err := dd.Decide(state, dd.Question{Account: account, Right: dd.RightApprove, Branch: m.Branch})
	if err == nil {
		err = s.ledger.CheckRead(account, m.Source)
	}
	if ledger.IsDenial(err) || fault.Is(err, fault.NoSuchBranch) {
		return false, nil
	}
	return err == nil, err
}
