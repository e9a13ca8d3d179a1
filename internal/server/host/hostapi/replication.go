package hostapi

import (
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

func (c caller) offers(hosting.None) (hosting.Offers, error) {
	if !c.Replicates {
		return hosting.Offers{}, nil
	}
	list, err := c.host.Offers(c.key)
	return hosting.Offers{Host: keys.Account(c.host.Key), Ledgers: list}, err
}

func (c caller) replacements(heads []hosting.DirectoryHead) (list []hosting.Replacement, err error) {
	if c.key == nil {
		return nil, sync.Denied()
	}
	for _, head := range heads {
		directory, err := c.ledgers.Replacement(head, c.key)
		if err != nil {
			return nil, err
		}
		if directory != nil {
			list = append(list, hosting.Replacement{Ledger: head.Ledger, Directory: directory})
		}
	}
	return list, nil
}

func (c caller) replicator(place string) (key []byte, err error) {
	if !c.Replicates {
		return nil, nil
	}
	if err := c.member(place, func(string, *gateway.Session) error { return nil }); err != nil {
		return nil, err
	}
	return keys.PublicKey(c.host.Key)
}
