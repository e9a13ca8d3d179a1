package tenant

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/objectstore"
	answers "github.com/aergo-git/aergo-git/sync"
)

// Admin is the first admin of a host. They own the folder with their name, and make organisations.
type Admin struct {
	Name    string              `json:"name"`
	Account objectstore.Account `json:"account"` // counts until their organisation exists, which knows their devices
}

func (h *Host) admin() (Admin, error) { return h.Records.admin() }

func (r Records) admin() (a Admin, err error) {
	data, err := r.Get(adminRecord)
	if data != nil {
		err = json.Unmarshal(data, &a)
	}
	return a, err
}

// IsNew reports whether nobody may store a ledger here yet.
func (h *Host) IsNew() (bool, error) {
	admin, err := h.admin()
	h.mu.Lock()
	defer h.mu.Unlock()
	return err == nil && admin.Name == "" && len(h.settings.Accounts) == 0, err
}

// ClaimAdmin makes somebody the first admin, and reports false if the host is not new.
func (h *Host) ClaimAdmin(a Admin) (bool, error) {
	if err := checkAdminName(a.Name); err != nil {
		return false, err
	}
	data, err := json.Marshal(a)
	if isNew, failed := h.IsNew(); !isNew || err != nil {
		return false, cmp.Or(err, failed)
	}
	return h.Records.Claim(adminRecord, data)
}

func checkAdminName(name string) error {
	if err := CheckPlace(hosting.OrgOf(name)); err != nil {
		return err
	}
	return dd.CheckIdentityName(name)
}

// Administers reports whether the holder of a key may create and delete the ledgers of an owner: the settings list their account, or they are
// an admin of the organisation.
func (h *Host) Administers(owner string, key []byte) (bool, error) {
	who, org := accountOf(key), hosting.OrgOf(owner)
	h.mu.Lock()
	listed := h.owner(org) == who
	h.mu.Unlock()
	if who == "" || listed {
		return who != "" && listed, nil
	}
	if is, _, err := h.RoleIn(org, key); is || err != nil {
		return is, err
	}
	if admin, err := h.admin(); admin != (Admin{owner, who}) {
		return false, err
	}
	exists, err := h.Exists(org)
	return !exists && err == nil, err
}

// MayFound reports whether the holder of a key may make an organisation for an owner that the host does not have yet.
func (h *Host) MayFound(owner string, key []byte) (bool, error) {
	admin, err := h.admin()
	if admin.Name == "" {
		return false, err
	}
	if _, owns, err := h.RoleIn(hosting.OrgOf(admin.Name), key); !owns {
		return false, err
	}
	if isLost, err := h.hasLostOrg(owner); isLost || err != nil {
		return isLost, err
	}
	places, err := h.Places(owner)
	h.mu.Lock()
	defer h.mu.Unlock()
	return err == nil && len(places) == 0 && h.settings.Accounts[owner] == "", err
}

// RoleIn reports whether the holder of a key is an admin of the whole ledger at a place, and whether they own it. After its founder has
// left, its admins own it.
func (h *Host) RoleIn(place string, key []byte) (admin, owner bool, err error) {
	l := &lease{h: h, place: place}
	defer l.end()
	r, err := l.open(key)
	if errors.Is(err, answers.Denied()) || err == nil && l.client == "" {
		return false, false, nil
	} else if err != nil {
		return false, false, err
	}
	state, err1 := r.Ledger().DD().Head()
	account, err2 := gateway.Identify(r, key)
	if err := cmp.Or(err1, err2); err != nil {
		return false, false, err
	}
	admins, err := state.Admins()
	if err != nil || !slices.Contains(admins, account) {
		return false, false, err
	}
	hasFounderLeft, err := state.IsHeldByTeam(state.Owner())
	return true, account == state.Owner() || hasFounderLeft, err
}

// HasLeft reports whether the holder of a key was in an organisation, and no longer is.
func (h *Host) HasLeft(owner string, key []byte) (bool, error) {
	org, err := h.use(hosting.OrgOf(owner))
	if errors.Is(err, answers.Denied()) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer h.unref(org)

	state, err := org.r.Ledger().DD().Head()
	if err != nil {
		return false, err
	}
	account, isPresent, err := hosting.SignsFor(state, key)
	if err != nil {
		return false, err
	}
	_, isNamed, err := state.NameOf(account)
	if err != nil || !isNamed {
		return false, err
	}
	isMember, err := state.IsMember(account)
	return !isMember || !isPresent, err
}

// Exists reports whether a place has a whole ledger.
func (h *Host) Exists(place string) (bool, error) {
	if h.store != nil {
		log, err := h.store.logOf(place)
		return log != "", err
	}
	e, _, err := h.index.get(place)
	return !e.Directory.IsZero(), err
}

// Places returns the places of an owner's ledgers in order, or those of all owners.
func (h *Host) Places(owner string) (list []string, err error) {
	prefix := strings.TrimPrefix(owner+"/", "/")
	if h.store != nil {
		list, err = h.store.list(placesPrefix + prefix)
		return slicesx.Map(list, func(rest string) string { return prefix + rest }), err
	}
	err = h.index.scan(placeKey(prefix), func(key, _ []byte) error {
		list = append(list, string(key[1:]))
		return nil
	})
	return list, err
}

// List returns the ledgers of an owner, or of all, that the holder of a key may read or administers. It opens only their organisations.
func (h *Host) List(owner string, key []byte) (list hosting.Listing, err error) {
	list = hosting.Listing{Ledgers: []hosting.Ledger{}, Owners: []string{}}
	if owner != "" && !IsPlace(hosting.OrgOf(owner)) {
		return list, nil
	}
	places, err1 := h.Places(owner)
	readers, err2 := h.readersBelow(owner, key)
	records, err3 := h.Records.List(strings.Replace(RecordsOf(owner), "//", "/", 1))
	admin, err4 := h.admin()
	if err := cmp.Or(err1, err2, err3, err4); err != nil {
		return list, err
	}
	candidates := append(h.listedAs(key), admin.Name)
	for _, place := range places {
		l := hosting.Ledger{Place: place}
		_, l.Archived = slices.BinarySearch(records, strings.TrimPrefix(place, owner+"/")+"/"+archivedName)
		if l.Member, l.Public, err = readers(place); err != nil {
			return list, err
		}
		if list.Ledgers = append(list.Ledgers, l); l.Member && hosting.IsOrg(place) {
			candidates = append(candidates, hosting.OwnerOf(place))
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(candidates))) {
		if owner != "" && name != owner {
			continue
		}
		is, err := h.Administers(name, key)
		if err != nil && !h.IsDamaged(hosting.OrgOf(name)) { // a damaged organisation has no admins, and hides no ledger
			return list, err
		}
		if is {
			list.Owners = append(list.Owners, name)
		}
	}
	list.Ledgers = slices.DeleteFunc(list.Ledgers, func(l hosting.Ledger) bool {
		return !l.Member && !l.Public && !slices.Contains(list.Owners, hosting.OwnerOf(l.Place))
	})
	list.Deleted, list.KeepDays = h.deletedOf(list.Owners), h.KeepDays()
	return list, nil
}

// listedAs returns the owners for which the settings list the account of a key.
func (h *Host) listedAs(key []byte) (owners []string) {
	who := accountOf(key)
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, account := range h.settings.Accounts {
		if account == who {
			owners = append(owners, name)
		}
	}
	return owners
}

// readersBelow returns index.readers for the places of an owner, or of all. With a store it needs one listing, and not two requests for each place.
func (h *Host) readersBelow(owner string, key []byte) (func(place string) (member, public bool, err error), error) {
	if h.store == nil {
		return func(place string) (bool, bool, error) { return h.index.readers(place, key) }, nil
	}
	prefix, who := strings.TrimPrefix(owner+"/", "/"), string(accountOf(key))
	names, err := h.store.list(readerPrefix + prefix)
	return func(place string) (member, public bool, _ error) {
		_, member = slices.BinarySearch(names, place[len(prefix):]+"/"+who)
		_, public = slices.BinarySearch(names, place[len(prefix):]+"/"+everybody)
		return member, public, nil
	}, err
}
