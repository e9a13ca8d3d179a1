package hosting

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// peoplePattern is the pattern on which everybody in an organisation has a role.
const peoplePattern = "people"

// orgPattern is a pattern on which the founder has a role. It ties the ledger to its name, so the host cannot show another one of theirs.
func orgPattern(owner string) string {
	sum := sha256.Sum256([]byte(owner)) // not every owner is a valid name of a branch
	return "org/" + hex.EncodeToString(sum[:16])
}

// Org returns the directory of an organisation, if it is the one that the client knows and not older than before.
func (c *Client) Org(ctx context.Context, owner string) (*Directory, error) {
	d, err := c.Directory(ctx, OrgOf(owner), objectstore.Hash{})
	if err != nil || c.Known == nil {
		return d, err
	}
	pin, known := c.Known.Seen[d.Place]
	if known {
		known = pin.Ledger == d.Ledger().String() && d.hasBlock(pin.Directory)
	} else if known, err = c.founded(ctx, d); err != nil {
		return nil, err
	}
	if !known {
		next := fault.Advise(fault.Plain, "Nothing was signed. If the organisation was made again, ask one of its admins for a new invitation.")
		if pin.Ledger == d.Ledger().String() {
			next = c.rejoinAdvice()
		}
		return nil, fault.Advised(fault.VerificationFailed, next, "the host shows people and teams of %s that are older or other than those that you know", owner)
	}
	c.Known.Remember(d.Place, Pin{d.Ledger().String(), d.Block().ID.String()})
	return d, nil
}

// founded reports whether one of the client's devices has made an organisation, under this name.
func (c *Client) founded(ctx context.Context, org *Directory) (bool, error) {
	roles, err := org.rolesOf(org.Owner())
	if !slices.ContainsFunc(roles, func(r dd.RoleRecord) bool { return r.Pattern == orgPattern(OwnerOf(org.Place)) && r.By == org.Owner() }) {
		return false, err
	}
	if own := org.Owner() == keys.Account(c.Key); own || OrgOf(c.Known.Home) == org.Place {
		return own, nil
	}
	me, err := c.me(ctx, c.Known.Home)
	return slices.ContainsFunc(me.Devices(), func(key []byte) bool { return keys.Account(keys.Public(key)) == org.Owner() }), err
}

// memberOf is Org, but returns nil if the client is not in the organisation, or if there is none.
func (c *Client) memberOf(ctx context.Context, owner string) (*Directory, error) {
	org, err := c.Org(ctx, owner)
	if fault.Is(err, fault.PermissionDenied) {
		return nil, nil
	}
	return org, err
}

// me returns the client's name and devices in an organisation, or the zero value.
func (c *Client) me(ctx context.Context, owner string) (Person, error) {
	org, err := c.memberOf(ctx, owner)
	if org == nil {
		return Person{}, err
	}
	return org.person(org.Me)
}

// CreateOrg makes an organisation, whose first admin is the client.
func (c *Client) CreateOrg(ctx context.Context, owner string) (err error) {
	me := Person{Name: owner}
	if c.Known != nil && c.Known.Home != owner {
		if me, err = c.me(ctx, c.Known.Home); err != nil {
			return err
		}
	}
	id, err := c.create(ctx, OrgOf(owner), me)
	if err == nil && c.Known != nil {
		delete(c.Known.Seen, OrgOf(owner))
		if _, err = c.Directory(ctx, OrgOf(owner), id); err == nil {
			_, err = c.Org(ctx, owner)
		}
	}
	return err
}

// founder returns the client as a person of an organisation. It makes the organisation if the folder has none yet.
func (c *Client) founder(ctx context.Context, owner string) (Person, error) {
	if me, err := c.me(ctx, owner); err != nil || me.Account != "" {
		return me, err
	}
	if err := c.CreateOrg(ctx, owner); fault.Is(err, fault.AlreadyExists) || fault.Is(err, fault.PermissionDenied) { // an admin of one ledger only
		return Person{}, nil
	} else if err != nil {
		return Person{}, err
	}
	return c.me(ctx, owner)
}

// Create makes an empty private ledger of the client on the host, and returns its id.
func (c *Client) Create(ctx context.Context, place string) (id objectstore.Hash, err error) {
	if _, err := c.prepare(ctx, place); err != nil {
		return id, err
	}
	err = c.Exclusively(ctx, OwnerOf(place), func() error {
		me, err := c.founder(ctx, OwnerOf(place))
		if err != nil {
			return err
		}
		id, err = c.create(ctx, place, me)
		return err
	})
	return id, err
}

// prepare checks that the client can have an ordinary ledger at a place, and returns the key of the host.
func (c *Client) prepare(ctx context.Context, place string) ([]byte, error) {
	if err := CheckOrdinary(place); err != nil {
		return nil, err
	}
	return OpPrepare.Do(ctx, c, place)
}

func (c *Client) create(ctx context.Context, place string, me Person) (id objectstore.Hash, err error) {
	host, err := OpPrepare.Do(ctx, c, place)
	if err != nil {
		return id, err
	}
	r, err := repo.InMemory(c.Key, repo.Options{
		Random: rand.NewChaCha8(c.random("ledger", place)),
		Now:    func() time.Time { return c.Now },
	})
	if err != nil {
		return id, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	apply := func(list []dd.Change) error {
		for _, change := range list {
			if err := r.Change(ctx, c.Key, change); err != nil {
				return err
			}
		}
		return nil
	}
	if IsOrg(place) {
		err = apply([]dd.Change{dd.Grant{Role: dd.Reader, Pattern: orgPattern(OwnerOf(place)), Account: r.Ledger().Owner()}})
	} else {
		err = mergerequest.Enable(ctx, r, c.Key)
	}
	if err == nil {
		err = c.handOver(r.Ledger(), me, host, apply)
	}
	var bundle bytes.Buffer
	if err == nil {
		err = r.WriteBundle(ctx, &bundle, c.Key, repo.BundleOptions{NoFiles: true})
	}
	if err == nil {
		_, err = OpCreate.Do(ctx, c, NewLedger{place, bundle.Bytes()})
	}
	return r.Ledger().ID(), err
}
