package hosting

import (
	"cmp"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// Publish stores a ledger on the host, and makes the host its producer. push sends all that the host lacks, and apply makes changes of the
// directory in this replica. Publish can be repeated after any error.
func (c *Client) Publish(ctx context.Context, r *repo.Repository, place string, push func() error, apply func([]dd.Change) error) error {
	l := r.Ledger()
	state, err1 := l.DD().Head()
	account, err2 := l.AccountFor(c.Key)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if state.HasValidators() {
		return fault.New(fault.NotDirectoryProducer, "First replace them with yourself: aergo dd producer you", "validators make the directory, so you cannot hand it to a host")
	}
	host, err := c.prepare(ctx, place)
	if err != nil {
		return err
	}
	appointed := state.Producer() == keys.Account(keys.Public(host))
	if !appointed && state.Producer() != account {
		return fault.New(fault.NotDirectoryProducer, "Take the production back first: aergo publish --revoke for a host, or aergo serve --revoke for a server of your own.",
			"only the account that makes the blocks of a ledger can hand them to a host, and that is %s", l.Called(state.Producer()))
	}
	if _, err := c.read(ctx, place, l.ID()); fault.Is(err, fault.VerificationFailed) {
		return fault.New(fault.AlreadyExists, "Choose another name.", "the host has another ledger at %s", place)
	}
	if err := push(); err != nil { // first, so that a refusal leaves the ledger as it was
		return err
	}
	err = c.Exclusively(ctx, OwnerOf(place), func() error { // only now, because the first push may take long
		me, err := c.founder(ctx, OwnerOf(place))
		if !appointed { // the host gets all blocks while the client is still their producer
			for _, step := range []func() error{
				func() error { return mergerequest.Enable(ctx, r, c.Key) }, push,
				func() error { return c.handOver(l, me, host, apply) }, push,
			} {
				if err == nil {
					err = step()
				}
			}
		}
		if err == nil {
			_, err = OpProduce.Do(ctx, c, place)
		}
		return err
	})
	if err == nil {
		c.Known.Remember(place, Pin{Ledger: l.ID().String()})
	}
	return err
}

// handOver gives the client the name and the devices that they have in the organisation, and appoints the host for all that they produce.
func (c *Client) handOver(l *ledger.Ledger, me Person, host []byte, apply func([]dd.Change) error) error {
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	account, present, err1 := state.Signer(nil, c.Key)
	machine, err2 := sign.KeyDescriptor(host)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	list, err := change.KnownAs(l, machine.Bytes(), dd.HostName)
	if err != nil {
		return err
	}
	own, err := sign.ParseDescriptor(present)
	if err != nil {
		return err
	}
	if missing := slices.DeleteFunc(me.Devices(), own.Has); len(missing) > 0 {
		all, err := anyOf(append(missing, own.Keys()...))
		if err != nil {
			return err
		}
		list = append(list, dd.SetKeys{Account: account, Descriptor: all.Bytes()})
	}
	// The owner stays "owner" if the name is taken.
	if p, err := dd.NewProposal(state, dd.NameOwner{Name: me.Name}, account, c.Now.UnixMilli(), c.random("name")); err != nil {
		return err
	} else if p.Check(state, c.Now.UnixMilli()) == nil {
		list = append(list, dd.NameOwner{Name: me.Name})
	}
	if err := apply(list); err != nil {
		return err
	}
	if list, err = change.Appoint(l, account, machine.Bytes()); err != nil {
		return err
	}
	return apply(list)
}
