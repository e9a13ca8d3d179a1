package gossip

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
)

// savedPeer is an entry of Options.MembersFile.
type savedPeer struct {
	Member
	Address string
	LeftAt  time.Time `json:",omitzero"`
}

// recall reads the machines of an earlier run. They count as gone until they answer, so retry looks for them.
func (l *List) recall() error {
	if l.o.MembersFile == "" {
		return nil
	}
	data, err := atomicfile.Read(l.o.MembersFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var saved []savedPeer
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}
	for _, p := range saved {
		if p.Account != l.o.Account { // the folder may be a copy of that machine's
			l.known[string(p.Account)] = &peer{Member: p.Member, address: p.Address, leftAt: cmp.Or(p.LeftAt, time.Now())}
		}
	}
	return nil
}

// remember writes the known machines to their file.
func (l *List) remember() {
	if l.o.MembersFile == "" {
		return
	}
	l.mu.Lock()
	saved := []savedPeer{}
	for _, p := range l.known {
		saved = append(saved, savedPeer{p.Member, p.address, p.leftAt})
	}
	l.mu.Unlock()
	slices.SortFunc(saved, func(a, b savedPeer) int { return cmp.Compare(a.Account, b.Account) })

	data, err := json.Marshal(saved)
	if err == nil {
		err = atomicfile.Replace(l.o.MembersFile, data, 0o600)
	}
	if err != nil {
		l.warnOnce("members", "the other machines cannot be remembered for the next start", "error", err)
		return
	}
	l.forget("members")
}
