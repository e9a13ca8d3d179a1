package hostapi

import (
	"bytes"
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"reflect"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/server/auth/token"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A token is the record tokens/NAME/VERSION of its ledger, so that a change is atomic: the highest version counts. The record is encrypted with the
// producer key, so whoever reads only the store cannot sign as the token.

func tokenPrefix(place string) string { return tenant.RecordsOf(place) + "tokens/" }

func (s *Service) cipher() (cipher.AEAD, error) {
	private, _ := s.host.Key.(ed25519.PrivateKey)
	if private == nil {
		return nil, cmp.Or(checkProducerKey(s.host), errors.New("the producer key is not a plain Ed25519 key"))
	}
	key, err := hkdf.Key(sha256.New, private.Seed(), nil, "aergo-git tokens of ledgers", 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// Tokens returns the token with a name of the ledger at a place, if there is one, or all for token.AnyName. It opens no ledger.
func (s *Service) Tokens(place, name string) ([]token.Token, error) {
	place, err := s.host.Current(place)
	if err != nil || !tenant.IsPlace(place) {
		return nil, err
	}
	if name == token.AnyName {
		return s.readTokens(tokenPrefix(place))
	}
	if dd.CheckIdentityName(name) != nil {
		return nil, nil
	}
	return s.readTokens(tokenPrefix(place) + name + "/")
}

// readTokens returns the newest version of each token below a prefix.
func (s *Service) readTokens(prefix string) ([]token.Token, error) {
	list := []token.Token{}
	names, err := s.records.List(prefix)
	if len(names) == 0 {
		return list, err
	}
	aead, err := s.cipher()
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		if i+1 < len(names) && path.Dir(names[i+1]) == path.Dir(name) {
			continue
		}
		data, err := s.records.Get(prefix + name)
		if data == nil && err == nil { // it has just been replaced
			return s.readTokens(prefix)
		}
		var t token.Token
		if err == nil {
			data, err = aead.Open(nil, nil, data, nil)
		}
		if err = cmp.Or(err, json.Unmarshal(data, &t)); err != nil {
			return nil, fmt.Errorf("reading the record %s: %w", prefix+name, err)
		}
		list = append(list, t)
	}
	return list, nil
}

func (c caller) listTokens(place string) (list []token.Token, err error) {
	err = c.admin(place, func(place string, _ *gateway.Session) (err error) {
		list, err = c.readTokens(tokenPrefix(place))
		return err
	})
	for _, t := range list {
		clear(t.Key[:ed25519.SeedSize]) // the public half stays
	}
	return list, err
}

func (c caller) passwordID(place string) (id string, err error) {
	err = c.admin(place, func(place string, _ *gateway.Session) error {
		login, err := c.Password(place)
		id = hosting.PasswordID(login)
		return err
	})
	return id, err
}

func (c caller) sqlPort(place string) (int, error) {
	return c.SQLPort, c.admin(place, func(string, *gateway.Session) error { return nil })
}

func (c caller) putToken(change hosting.TokenChange) error {
	return c.admin(change.Place, func(place string, s *gateway.Session) error {
		if err := dd.CheckIdentityName(change.Name); err != nil {
			return err
		}
		prefix := tokenPrefix(place) + change.Name + "/"
		old, err := c.records.List(prefix)
		if err == nil && change.Token != nil {
			version := 0
			if len(old) > 0 {
				version, err = strconv.Atoi(old[len(old)-1])
				if err != nil {
					return err
				}
			}
			change.Token.Name = change.Name
			err = c.writeToken(place, fmt.Sprintf("%s%010d", prefix, version+1), *change.Token, s.Account)
		}
		if err != nil {
			return err
		}
		return c.records.Delete(slicesx.Map(old, func(version string) string { return prefix + version })...)
	})
}

// writeToken stores a version of a token. The key of a token never changes, and whoever has made it or a secret is one of its holders.
func (c caller) writeToken(place, record string, t token.Token, by objectstore.Account) error {
	if err := t.CheckSettings(); err != nil {
		return err
	}

	list, err1 := c.readTokens(tokenPrefix(place))
	aead, err2 := c.cipher()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	t.Holders = []string{string(by)}
	if i := slices.IndexFunc(list, func(old token.Token) bool { return old.Name == t.Name }); i < 0 {
		list = append(list, t)
	} else if old := list[i]; slices.Contains(old.Holders, string(by)) || bytes.Equal(old.Hash, t.Hash) && reflect.DeepEqual(old.Login, t.Login) {
		t.Key, t.Holders = old.Key, old.Holders
	} else {
		t.Key, t.Holders = old.Key, append(old.Holders, string(by))
	}
	data, err := json.Marshal(t)
	if err := cmp.Or(err, t.CheckLimits(len(list))); err != nil {
		return err
	}
	// The public half says as whom the token reads, so it must belong to the private half.
	if len(t.Key) != ed25519.PrivateKeySize || !t.Key.Equal(ed25519.NewKeyFromSeed(t.Key.Seed())) || len(data) > maxToken {
		return fault.New(fault.InvalidArgument, "Make the token again.", "the token has no valid key, or is too large")
	}
	won, err := c.records.Claim(record, aead.Seal(nil, nil, data, nil))
	if !won && err == nil {
		err = fault.New(fault.StateConflict, "Try again.", "somebody else has changed the token at the same time")
	}
	return err
}

// maxToken is the largest size of a token in JSON.
const maxToken = 32 << 10
