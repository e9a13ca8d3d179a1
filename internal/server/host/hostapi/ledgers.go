package hostapi

import (
	"cmp"
	"path/filepath"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func (c caller) directory(place string) (data []byte, err error) {
	err = c.member(place, func(_ string, s *gateway.Session) (err error) {
		data, err = s.Repository.Ledger().ExportDirectory(s.Account)
		return err
	})
	return data, err
}

func (c caller) apply(changes hosting.Changes) error {
	return c.member(changes.Place, func(place string, s *gateway.Session) error {
		if err := c.check(place, s, changes.Operations); err != nil {
			return err
		}
		return c.ledgers.Write(place, func(n repo.Node) error { return n.Apply(changes.Operations...) })
	})
}

// check fails unless the host can apply operations, and the caller has signed them.
func (c caller) check(place string, s *gateway.Session, ops []dd.SignedOperation) error {
	state, err := s.Repository.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if err := c.ledgers.checkProducer(place, state); err != nil {
		return err
	}
	if len(ops) > dd.MaxOperations {
		return errForeignChanges
	}
	for _, signed := range ops {
		isOwn, err := hasSigned(state, s.Account, signed)
		if err != nil {
			return err
		}
		if !isOwn {
			return errForeignChanges
		}
	}
	_, err = after(state, ops)
	return err
}

var errForeignChanges = fault.New(fault.InvalidRequest, "", "the changes must be your own, and at most %d", dd.MaxOperations)

// hasSigned reports whether an operation claims to be by an account, to have its consent, or to be by the team. It verifies no signature.
func hasSigned(state dd.State, account objectstore.Account, signed dd.SignedOperation) (bool, error) {
	op, _, err := dd.DecodeOperation(signed.Data)
	if err != nil {
		return false, fault.New(fault.InvalidRequest, "", "%v", err)
	}
	hasConsented := slices.ContainsFunc(signed.Consents, func(c dd.Consent) bool { return c.Account == account })
	if op.Account == account || hasConsented {
		return true, nil
	}
	return state.IsHeldByTeam(op.Account)
}

// after returns a directory with operations, without storing them.
func after(state dd.State, ops []dd.SignedOperation) (_ dd.State, err error) {
	for _, op := range ops {
		if state, err = state.With(op, time.Now().UnixMilli()); err != nil && fault.Of(err) == nil && !fault.IsLocalFailure(err) {
			err = fault.New(fault.InvalidRequest, "", "%v", err)
		}
		if err != nil {
			break
		}
	}
	return state, err
}

// hosted are the ledgers of a host.
type hosted struct{ *tenant.Host }

func (hosted) isOwner(name string) bool {
	return name == hosting.FirstOwner || tenant.IsPlace(hosting.OrgOf(name))
}

func (h hosted) checkProducer(place string, state dd.State) error {
	if err := checkProducerKey(h.Host); err != nil || state.Producer() == keys.Account(h.Key) {
		return err
	}
	return hosting.NotHosted(place)
}

// checkProducerKey fails if a host only relays. h is nil on a server with one ledger, which always has a key.
func checkProducerKey(h *tenant.Host) error {
	if h != nil && h.Key == nil {
		return fault.New(fault.NotHosted, "Its operator must copy "+filepath.ToSlash(tenant.ProducerFile)+" from the first host.", "this host lacks the key with which to make blocks")
	}
	return nil
}

// mayCreate fails unless the caller may have a new ledger at a place.
func (c caller) mayCreate(place string) error {
	owner := hosting.OwnerOf(place)
	if err := cmp.Or(tenant.CheckPlace(place), checkProducerKey(c.host)); err != nil {
		return err
	}
	may, err := c.host.Administers(owner, c.key)
	if may || err != nil {
		return err
	}
	if !hosting.IsOrg(place) {
		return fault.New(fault.PermissionDenied, "To list where you may: aergo db list. An admin of "+owner+" can invite you as an admin, and the first admin of the host can run: aergo org create "+owner,
			"you may not create ledgers of %s on this host", owner)
	}
	if may, err = c.host.MayFound(owner, c.key); !may && err == nil {
		err = fault.New(fault.PermissionDenied, "", "the name %s is taken, or you are not the first admin of this host, who makes its organisations", owner)
	}
	return err
}

func (c caller) prepare(place string) ([]byte, error) {
	err := c.mayCreate(place)
	if err == nil {
		err = c.host.Reuse(place)
	} else if fault.Is(err, fault.PermissionDenied) {
		if admin, _, failed := c.host.RoleIn(place, c.key); admin || failed != nil { // of the ledger that is there
			err = failed
		}
	}
	if err != nil {
		return nil, err
	}
	return keys.PublicKey(c.host.Key)
}

func (c caller) create(l hosting.NewLedger) error {
	if err := c.mayCreate(l.Place); err != nil {
		return err
	}
	if err := c.host.Create(c.ctx, l.Place, c.key, l.Bundle); err != nil {
		return err
	}
	return c.produce(l.Place)
}

func (c caller) produce(place string) error {
	return c.admin(place, func(place string, s *gateway.Session) error {
		if err := c.check(place, s, nil); err != nil {
			return err
		}
		return c.host.Produce(c.ctx, place)
	})
}

// managed returns the place of a ledger that the caller may rename and archive, as its admin or as one of its organisation. With owner, an admin of
// only the ledger must also own it.
func (c caller) managed(asked string, owner bool) (string, error) {
	place, err := c.host.Current(asked)
	if err := cmp.Or(err, tenant.CheckPlace(asked)); err != nil {
		return "", err
	}
	if owner && hosting.IsOrg(place) {
		if may, err := c.host.MayDeleteOrg(hosting.OwnerOf(place), c.key); may || err != nil {
			return place, err
		}
	}
	above, err := c.host.Administers(hosting.OwnerOf(place), c.key)
	if err != nil && !c.host.IsDamaged(hosting.OrgOf(hosting.OwnerOf(place))) { // otherwise only the ledger's own admins count
		return "", err
	}
	var admin, owns bool
	if !above { // the admins of the organisation need not open the ledger, which may be damaged
		admin, owns, err = c.host.RoleIn(place, c.key)
		if err != nil {
			return "", err
		}
	}

	exists, err := c.host.Exists(place)
	exists = exists || c.host.IsDamaged(place) // a rebuilt index lacks it
	switch {
	case err != nil:
		return "", err
	case !exists || hosting.IsOrg(place) || !above && !admin:
		return "", fault.New(fault.PermissionDenied, "To list the ledgers: aergo db list", "there is no ledger %s on this host, or you are not one of its admins", asked)
	case owner && !above && !owns:
		return "", fault.New(fault.PermissionDenied, "You can archive it.", "only the owner of %s and the admins of its organisation can delete it", place)
	case owner && place != asked:
		return "", fault.New(fault.InvalidArgument, "Use its new name.", "%s was renamed to %s", asked, place)
	case !owner || above:
		return place, nil
	}

	hasLeft, err := c.host.HasLeft(hosting.OwnerOf(place), c.key)
	if err != nil || !hasLeft {
		return place, err
	}
	return "", fault.New(fault.PermissionDenied, "Ask an admin of the organisation.",
		"you have left the organisation %s, so you cannot delete its ledger %s", hosting.OwnerOf(place), place)
}

func (c caller) rename(n hosting.Named) error {
	place, err := c.managed(n.Place, false)
	to := hosting.OwnerOf(n.Place) + "/" + n.Name
	if err := cmp.Or(err, tenant.CheckPlace(to), hosting.CheckOrdinary(to)); err != nil {
		return err
	}
	return c.host.Rename(place, to)
}

func (c caller) archive(asked string, on bool) error {
	place, err := c.managed(asked, false)
	if err != nil {
		return err
	}
	return c.host.Archive(place, on)
}

func (c caller) delete(asked string) (hosting.Deleted, error) {
	place, err := c.managed(asked, true)
	if err != nil {
		return hosting.Deleted{}, err
	}
	return c.host.Delete(place)
}
