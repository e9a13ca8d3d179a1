package hosting

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Tokens returns the store of a ledger's tokens on the host.
func (c *Client) Tokens(ctx context.Context, place string) token.Store {
	return &hostedTokens{ctx: ctx, c: c, place: place}
}

type hostedTokens struct {
	ctx    context.Context
	c      *Client
	place  string
	loaded []token.Token
}

// Load implements token.Store. It stops the tokens whose secrets the client has ended before, which a restored host accepts again.
func (h *hostedTokens) Load() ([]token.Token, error) {
	list, err := OpTokens.Do(h.ctx, h.c, h.place)
	if err != nil {
		return nil, err
	}
	for i, t := range list {
		if !h.c.Known.hasRetired(t.Hash) {
			continue
		}
		if err := h.stop(&list[i]); err != nil {
			return nil, err
		}
		h.c.recovered("The host accepted an old secret of the token %s of %s, and no longer does. If you still need the token: aergo token edit %[1]s --new-secret", t.Name, h.place)
	}
	h.loaded = list
	return list, nil
}

// Save implements token.Store.
func (h *hostedTokens) Save(list []token.Token, changed string) error {
	isChanged := func(t token.Token) bool { return t.Name == changed }
	change := TokenChange{Named: Named{h.place, changed}}
	if i := slices.IndexFunc(list, isChanged); i >= 0 {
		change.Token = &list[i]
	}
	if _, err := OpPutToken.Do(h.ctx, h.c, change); err != nil {
		return err
	}

	saved := slicesx.Find(list, isChanged)
	if old := slicesx.Find(h.loaded, isChanged).Hash; !bytes.Equal(old, saved.Hash) {
		h.c.Known.retire(old)
	}
	h.c.Known.noteSetting(Setting{Place: h.place, Kind: tokenSetting, Token: changed, Value: limitsOf(saved)})
	return nil
}

// stop invalidates the secret of a token.
func (h *hostedTokens) stop(t *token.Token) error {
	t.Hash, t.Login = nil, token.Login{}
	_, err := OpPutToken.Do(h.ctx, h.c, TokenChange{Named{h.place, t.Name}, t})
	return err
}

// maxRetired is how many ended secrets a person remembers for a host.
const maxRetired = 1000

// retire notes that the person has revoked or replaced the secret with a hash. k may be nil.
func (k *Known) retire(hash []byte) {
	if k == nil || len(hash) == 0 {
		return
	}
	k.Retired = append(k.Retired, fingerprint(hash))
	k.Retired = k.Retired[max(0, len(k.Retired)-maxRetired):]
}

func (k *Known) hasRetired(hash []byte) bool {
	return k != nil && len(hash) > 0 && slices.Contains(k.Retired, fingerprint(hash))
}

func fingerprint(hash []byte) string {
	sum := sha256.Sum256(hash)
	return hex.EncodeToString(sum[:16])
}

// checkTokens brings the tokens of a restored host into line with the directory, if the client is an admin. Tokens are in no block, so
// the host has them as the backup had them.
func (c *Client) checkTokens(ctx context.Context, d *Directory) error {
	denied := d.mayAdminister()
	if fault.Is(denied, fault.PermissionDenied) {
		return nil
	}
	if denied != nil {
		return denied
	}
	isHosted, err := d.Hosted()
	if err != nil || !isHosted || IsOrg(d.Place) {
		return err
	}

	store := &hostedTokens{ctx: ctx, c: c, place: d.Place}
	list, err := store.Load()
	if err != nil {
		return err
	}
	granted, err := dd.TokenAccounts(d.Log())
	if err != nil {
		return err
	}
	for _, account := range granted {
		if err := store.check(d, account, slicesx.Find(list, func(t token.Token) bool { return t.Account() == account })); err != nil {
			return err
		}
	}
	return nil
}

// check compares the account of a token with the host's record t, which is empty if there is none.
func (h *hostedTokens) check(d *Directory, account objectstore.Account, t token.Token) error {
	hasRole, err := d.HasRole(account)
	if err != nil {
		return err
	}
	if hasRole && t.Name == "" {
		h.c.recovered("The host does not have the token %s of %s. If it was made after the backup, make one with another name: aergo token new NAME", d.called(account), h.place)
	}
	if hasRole || len(t.Hash) == 0 {
		return nil
	}

	for _, holder := range t.Holders {
		isMember, err := d.HasRole(objectstore.Account(holder))
		if err != nil {
			return err
		}
		person, err := d.person(objectstore.Account(holder))
		if err != nil {
			return err
		}
		if !isMember || person.isHandedOver {
			return h.deleteKnownTo(d.called(objectstore.Account(holder)), t)
		}
	}
	if err := h.stop(&t); err != nil {
		return err
	}
	h.c.recovered("The token %s of %s has lost its roles, so its secret is revoked too.", t.Name, h.place)
	return nil
}

// deleteKnownTo deletes a token whose key a removed person may have, as the removal had done.
func (h *hostedTokens) deleteKnownTo(leaver string, t token.Token) error {
	if _, err := OpPutToken.Do(h.ctx, h.c, TokenChange{Named: Named{h.place, t.Name}}); err != nil {
		return err
	}
	h.c.recovered("The token %s of %s is revoked again, because %s may have its key.", t.Name, h.place, leaver)
	return nil
}
