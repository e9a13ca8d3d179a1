package tenant

import (
	"encoding/json"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
)

// CheckNewAdmin fails unless the holder of a key can become the first admin under a name. The name must be free, or that of an organisation
// which they own. So they get no right to the ledgers of anybody else.
func (h *Host) CheckNewAdmin(name string, key []byte) error {
	if err := checkAdminName(name); err != nil {
		return err
	}
	_, isOwner, err := h.RoleIn(hosting.OrgOf(name), key)
	if isOwner || err != nil {
		return err
	}

	places, err := h.Places(name)
	if err != nil {
		return err
	}
	h.mu.Lock()
	listed := h.settings.Accounts[name]
	h.mu.Unlock()
	isListedForAnother := listed != "" && listed != accountOf(key)
	if len(places) > 0 || isListedForAnother || len(h.deletedOf([]string{name})) > 0 {
		return fault.New(fault.AlreadyExists, "The link is still valid. Use it with another name: aergo join LINK --name NAME", "%s is the name of an organisation that your key does not own", name)
	}
	return nil
}

// ReplaceAdmin makes somebody the first admin in place of the present one. Call CheckNewAdmin first.
func (h *Host) ReplaceAdmin(a Admin) error {
	data, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return h.Records.replace(adminRecord, string(data))
}
