package tenant

import (
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	answers "github.com/aergo-git/aergo-git/sync"
)

// Quota limits the total usage of one owner's ledgers. Zero means no limit.
type Quota struct {
	Bytes    int64 `toml:"bytes"`
	Ledgers  int   `toml:"ledgers"`
	Requests int   `toml:"requests"` // in a minute
	CPU      int   `toml:"cpu"`      // seconds in a minute
}

// use is the total usage of one owner's ledgers.
type use struct {
	bytes   int64
	ledgers int
	pushed  map[objectstore.Account]int64 // bytes by sender, since the host started

	since time.Time // start of the minute that the fields below count
	spent
	by map[objectstore.Account]spent // by client
}

type spent struct {
	requests int
	cpu      time.Duration
}

// may tells whether a client may use more of an owner's quota. The owner may use all of it; any other client may use half of the
// amount that the others do not use. Limit 0 means no limit. The caller holds mu.
func (h *Host) may(place string, who objectstore.Account, has, total, limit int64) bool {
	if limit == 0 || who != "" && who == h.owner(place) {
		return limit == 0 || total < limit
	}
	return has < fairshare.Share(has, total, limit)
}

// owner gives the account that may store new ledgers in the folder of a place, or "". The caller holds mu.
func (h *Host) owner(place string) objectstore.Account {
	folder, _, _ := split(place)
	return h.set.Accounts[folder]
}

// useOf is the use of a place's owner. The caller holds mu.
func (h *Host) useOf(place string) *use {
	folder, _, _ := split(place)
	u := h.uses[folder]
	if u == nil {
		u = &use{pushed: map[objectstore.Account]int64{}}
		h.uses[folder] = u
	}
	return u
}

// charge counts a client's request for a place; who is empty if the ledger does not know the client. It returns an error if the
// client has used up its requests or CPU time for this minute.
func (h *Host) charge(place string, who objectstore.Account) *answers.Busy {
	h.mu.Lock()
	defer h.mu.Unlock()
	u, now := h.useOf(place), time.Now()
	if now.Sub(u.since) >= time.Minute {
		u.since, u.spent, u.by = now, spent{}, map[objectstore.Account]spent{}
	}
	his := u.by[who]
	if !h.may(place, who, int64(his.requests), int64(u.requests), int64(h.set.Quota.Requests)) || !h.may(place, who, int64(his.cpu), int64(u.cpu), int64(h.set.Quota.CPU)*int64(time.Second)) {
		return &answers.Busy{After: u.since.Add(time.Minute).Sub(now), Why: fault.New(fault.TooManyRequests, "Try again in a minute.", "you have used up your share of this owner's quota for one minute; the quota is %d requests and %v of CPU time", his.requests, his.cpu.Round(time.Millisecond))}
	}
	u.requests++
	his.requests++
	u.by[who] = his
	return nil
}

// used adds the CPU time of a request.
func (h *Host) used(place string, who objectstore.Account, cpu time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.useOf(place)
	u.cpu += cpu
	if his, ok := u.by[who]; ok { // otherwise the request began in the previous minute
		his.cpu += cpu
		u.by[who] = his
	}
}

// oneMore fails if the owner of a place has reached the maximum number of ledgers.
func (h *Host) oneMore(place string) error {
	var stored []string
	if owner, _, _ := split(place); h.store != nil {
		var err error
		if stored, err = h.store.list(placesPrefix + owner + "/"); err != nil {
			return err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, known := h.stamps[place]; known { // an earlier push was cut
		return nil
	}
	if most := h.set.Quota.Ledgers; most > 0 && max(h.useOf(place).ledgers, len(stored)) >= most {
		return full("%d ledgers", most)
	}
	return nil
}

// fill counts bytes that somebody sends to a place. It fails if there is no room for them.
func (h *Host) fill(place string, who objectstore.Account, n int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.useOf(place)
	if !h.may(place, who, u.pushed[who]+n, u.bytes+n, h.set.Quota.Bytes) {
		return full("%d bytes, and there is no room for more of yours", h.set.Quota.Bytes)
	}
	u.bytes += n
	u.pushed[who] += n
	return nil
}

// filled stops counting received bytes, because the index now has the stored size.
func (h *Host) filled(place string, n int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.useOf(place).bytes -= n
}

// full is the error for an exhausted quota that does not reset each minute.
func full(most string, args ...any) error {
	return &answers.Busy{After: time.Hour, Why: fault.New(fault.TooManyRequests, "Ask the person who runs the host for more, or delete a ledger there.", "the quota of this owner is used up: the host allows "+most, args...)}
}
