package cli

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gossip"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// meet discovers the user's other machines, if a gossip key is set.
func (s *serving) meet() error {
	a, set := s.a, s.set.Serve
	if set.GossipKey == "" {
		if set.Join != "" || set.Gossip != "" {
			return fault.New(fault.InvalidArgument, "aergo serve --join HOST --gossip-key FILE", "--join and --gossip need --gossip-key, the file with the key that your machines share")
		}
		return nil
	}
	machine, err := repo.MachineKey(s.dir)
	if err != nil {
		return err
	}
	o := gossip.Options{
		Member: gossip.Member{Account: keys.Account(machine), Version: thisVersion().Version},
		Listen: set.Gossip, KeyFile: a.path(set.GossipKey), Log: s.log,
	}
	if s.web != nil {
		if o.URL, o.Pin = s.url(), s.pin(); set.Address == "" && s.cert != nil {
			o.URL = fmt.Sprintf("https://:%d", s.tcp.Port) // the name of this machine may mean nothing to others
		}
	}
	if set.Join != "" {
		o.Join = strings.Split(set.Join, ",")
	} else if made, err := gossip.MakeKeys(o.KeyFile); err != nil {
		return err
	} else if made {
		a.Done("A new key for your machines is in %s. Copy the file to each of them.", o.KeyFile)
	}
	s.members, err = gossip.Join(o)
	return err
}
