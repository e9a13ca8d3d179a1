package repo

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Together returns one call for several that [Plain.Call] has made for one branch. All of them take effect, or none. signed gets the id
// of the request that has them, before their own functions get the ids of their transactions.
func Together(calls []Call, signed func(request objectstore.Hash)) Call {
	if len(calls) == 1 {
		return calls[0]
	}

	lastOf := make([]objectstore.Hash, len(calls)) // the last transaction of each call
	all := rowsCall(calls[0].Contract, nil)
	all.Branch, all.Args, all.parts = calls[0].Branch, nil, calls
	all.members = func(emit func(Call) error) error {
		for i, c := range calls {
			err := c.eachMember(func(member Call) error {
				member.claims.IsTyped = c.claims.IsTyped
				member.tried = func(out outcome) { lastOf[i] = out.result.Transaction }
				return emit(member)
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	all.unchanged = func(state objectstore.Hash) error {
		for _, c := range calls {
			if !c.IsGroup() {
				continue // its rows name the values that they replace
			}
			if err := c.unchanged(state); err != nil {
				return err
			}
		}
		return nil
	}
	all.signed = func(request objectstore.Hash) error {
		signed(request)
		for i, c := range calls {
			if err := c.announce(lastOf[i]); err != nil {
				return err
			}
		}
		return nil
	}
	return all
}

// eachMember gives the members of a group, or else the call itself.
func (c Call) eachMember(emit func(Call) error) error {
	if c.IsGroup() {
		return c.members(emit)
	}
	return emit(c)
}

// IsJoint reports whether Together has made the call of several.
func (c Call) IsJoint() bool { return len(c.parts) > 0 }

// Subject names the contract of the call, or all of them.
func (c Call) Subject() string {
	if !c.IsJoint() {
		return c.Contract
	}
	return strings.Join(slicesx.Map(c.parts, Call.Subject), ", ")
}
