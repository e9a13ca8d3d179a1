package daemon

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/peers/gossip"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// joinGossip discovers the user's other machines, if a gossip key is set. It reports whether it has made the key.
func (s *server) joinGossip() (newKey bool, err error) {
	set := s.Settings.Serve
	if set.GossipKey == "" {
		if set.Join != "" || set.Gossip != "" {
			return false, fault.New(fault.InvalidArgument, "aergo serve --join HOST --gossip-key FILE", "--join and --gossip need --gossip-key, the file with the key that your machines share")
		}
		return false, nil
	}
	machine, err := repo.MachineKey(s.dir)
	if err != nil {
		return false, err
	}
	o := gossip.Options{
		Member: gossip.Member{Account: keys.Account(machine), Version: s.Version},
		Listen: set.Gossip, KeyFile: set.GossipKey, MembersFile: metadir.Path(s.dir, "members.json"), Log: s.Log,
	}
	if s.web != nil {
		if o.URL, o.Pin = s.url(), s.pin(); set.Address == "" && s.cert != nil {
			o.URL = fmt.Sprintf("https://:%d", s.tcp.Port) // the name of this machine may mean nothing to others
		}
	}
	if set.Join != "" {
		o.Join = strings.Split(set.Join, ",")
	} else if newKey, err = gossip.MakeKeys(o.KeyFile); err != nil {
		return false, err
	}
	s.gossip, err = gossip.Join(o)
	return newKey, err
}
