package hosting

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
)

// A person cannot read a ledger in which they have no role. So their account there misses each device that they add or remove meanwhile.

// Readmit gives an account without a role the present devices of its person in the organisation. It must come before a grant, which would
// otherwise be valid for a lost device. A key that only this ledger knows stays. Readmit reports whether it has changed anything.
func (c *Client) Readmit(ctx context.Context, d *Directory, account objectstore.Account) (isChanged bool, err error) {
	here, err := d.person(account)
	if err != nil || here.Name == "" || d.mayAdminister() != nil {
		return false, err
	}
	org, err := c.memberOf(ctx, OwnerOf(d.Place))
	if err != nil || org == nil {
		return false, err
	}
	inOrg, _, err := org.named(here.Name)
	if err != nil {
		return false, err
	}
	isSame, err := here.isSameAs(inOrg)
	if err != nil || !isSame {
		return false, err
	}

	knownToOrg, err := inOrg.keysEver()
	if err != nil {
		return false, err
	}
	onlyHere := slices.DeleteFunc(here.Devices(), func(key []byte) bool { return hasKey(knownToOrg, key) })
	devices := slices.Concat(inOrg.Devices(), onlyHere)
	if !lacksAny(devices, here.Devices()) && !lacksAny(here.Devices(), devices) {
		return false, nil
	}

	if err := d.setDevices(account, devices); err != nil {
		return false, err
	}
	return true, d.send(ctx)
}
