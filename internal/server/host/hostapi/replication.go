package hostapi

import (
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/keys"
)

func (c caller) offers(hosting.None) ([]hosting.Offer, error) {
	if !c.Replicates {
		return []hosting.Offer{}, nil
	}
	return c.host.Offers(c.key)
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
