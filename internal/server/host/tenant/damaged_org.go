package tenant

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// The ledger of an organisation says who its admins are, so it cannot decide about its own deletion when it is damaged. That is left
// to whoever could found the organisation, and can then found it again.

// lostOrgName, below RecordsOf an organisation's place, exists after its damaged ledger was deleted.
const lostOrgName = "lost"

// MayDeleteOrg reports whether the organisation of an owner is damaged, and the holder of a key may delete it.
func (h *Host) MayDeleteOrg(owner string, key []byte) (bool, error) {
	isFounder, err := h.isFounderOf(owner, key)
	if err != nil || !isFounder {
		return false, err
	}

	org := hosting.OrgOf(owner)
	if is, err := h.use(org); err == nil { // use records a failure, and IsDamaged tells its kind
		defer h.unref(is)
	}
	c, _ := h.conditions.get(org)
	return h.IsDamaged(org) && (c.task == readTask || hasCode(c.err, fault.Damaged, fault.HeadMovedExternally)), nil
}

// isFounderOf reports whether the holder of a key could found an owner's organisation, without asking that organisation.
func (h *Host) isFounderOf(owner string, key []byte) (bool, error) {
	who, org := accountOf(key), hosting.OrgOf(owner)
	h.mu.Lock()
	listed := h.owner(org)
	h.mu.Unlock()
	if listed != "" {
		return listed == who, nil
	}

	admin, err := h.admin()
	if err != nil || admin.Name == "" {
		return false, err
	}
	if admin.Name != owner {
		_, owns, err := h.RoleIn(hosting.OrgOf(admin.Name), key)
		return owns, err
	}
	isStillMember, _, err := h.index.readers(org, key)
	return isStillMember && admin.Account == who, err
}

// noteLostOrg lets the first admin found an organisation again, although its owner has ledgers.
func (h *Host) noteLostOrg(place string) error {
	if !hosting.IsOrg(place) {
		return nil
	}
	_, err := h.Records.Claim(RecordsOf(place)+lostOrgName, []byte("1"))
	return err
}

// hasLostOrg reports whether the organisation of an owner was deleted because it was damaged, and was not founded again.
func (h *Host) hasLostOrg(owner string) (bool, error) {
	org := hosting.OrgOf(owner)
	mark, err := h.Records.Get(RecordsOf(org) + lostOrgName)
	if err != nil || mark == nil {
		return false, err
	}
	h.mu.Lock()
	isListed := h.owner(org) != ""
	h.mu.Unlock()
	exists, err := h.Exists(org)
	return err == nil && !exists && !isListed, err
}
