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

// ownerUsage is the total usage of one owner's ledgers.
type ownerUsage struct {
	bytes   int64
	ledgers int
	pushed  map[objectstore.Account]int64 // bytes by sender, since the host started

	since time.Time // start of the minute that the fields below count
	clientUsage
	by map[objectstore.Account]clientUsage // by client
}

type clientUsage struct {
	requests int
	cpu      time.Duration
}

// checkQuota tells whether a client may use more of an owner's quota. The owner may use all of it; any other client may use half of the
// amount that the others do not use. Limit 0 means no limit. The caller holds mu.
func (h *Host) checkQuota(place string, who objectstore.Account, has, total, limit int64) bool {
	if limit == 0 || who != "" && who == h.owner(place) {
		return limit == 0 || total < limit
	}
	return has < fairshare.Share(has, total, limit)
}

// owner gives the account that may store new ledgers in the folder of a place, or "". The caller holds mu.
func (h *Host) owner(place string) objectstore.Account {
	folder, _, _ := split(place)
	return h.settings.Accounts[folder]
}

// usageOf returns the usage of a place's owner. The caller holds mu.
func (h *Host) usageOf(place string) *ownerUsage {
	folder, _, _ := split(place)
	u := h.usage[folder]
	if u == nil {
		u = &ownerUsage{pushed: map[objectstore.Account]int64{}}
		h.usage[folder] = u
	}
	return u
}

// charge counts a client's request for a place; who is empty if the ledger does not know the client. It returns an error if the
// client has used up its requests or CPU time for this minute.
func (h *Host) charge(place string, who objectstore.Account) *answers.Busy {
	h.mu.Lock()
	defer h.mu.Unlock()
	u, now := h.usageOf(place), time.Now()
	if now.Sub(u.since) >= time.Minute {
		u.since, u.clientUsage, u.by = now, clientUsage{}, map[objectstore.Account]clientUsage{}
	}
	own := u.by[who]
	if !h.checkQuota(place, who, int64(own.requests), int64(u.requests), int64(h.settings.Quota.Requests)) || !h.checkQuota(place, who, int64(own.cpu), int64(u.cpu), int64(h.settings.Quota.CPU)*int64(time.Second)) {
		return &answers.Busy{After: u.since.Add(time.Minute).Sub(now), Why: fault.New(fault.TooManyRequests, "The host limits the load on the ledgers of each owner. Try again in a minute.", "you have used up your share of this owner's quota for one minute; the quota is %d requests and %v of CPU time", own.requests, own.cpu.Round(time.Millisecond))}
	}
	folder, _, _ := split(place)
	h.pacer.noteRequest(folder, now)
	u.requests++
	own.requests++
	u.by[who] = own
	return nil
}

// chargeCPU adds the CPU time of a request.
func (h *Host) chargeCPU(place string, who objectstore.Account, cpu time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.usageOf(place)
	u.cpu += cpu
	if own, ok := u.by[who]; ok { // otherwise the request began in the previous minute
		own.cpu += cpu
		u.by[who] = own
	}
}

// checkLedgerQuota fails if the owner of a place has reached the maximum number of ledgers.
func (h *Host) checkLedgerQuota(place string) error {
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
	if most := h.settings.Quota.Ledgers; most > 0 && max(h.usageOf(place).ledgers, len(stored)) >= most {
		return quotaError("%d ledgers", most)
	}
	return nil
}

// reserveBytes counts bytes that somebody sends to a place. It fails if there is no room for them.
func (h *Host) reserveBytes(place string, who objectstore.Account, n int64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	u := h.usageOf(place)
	if !h.checkQuota(place, who, u.pushed[who]+n, u.bytes+n, h.settings.Quota.Bytes) {
		return quotaError("%d bytes, and your share of them is used up", h.settings.Quota.Bytes)
	}
	u.bytes += n
	u.pushed[who] += n
	return nil
}

// releaseBytes stops counting received bytes, because the index now has the stored size.
func (h *Host) releaseBytes(place string, n int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.usageOf(place).bytes -= n
}

// quotaError is the error for an exhausted quota that does not reset each minute.
func quotaError(most string, args ...any) error {
	why := fault.New(fault.TooManyRequests, "Ask the person who runs the host for more, or purge a ledger there: aergo db delete OWNER/NAME --purge",
		"the quota of this owner is used up: the host allows "+most, args...)
	return &answers.Busy{After: time.Hour, Why: why}
}
