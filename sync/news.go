package sync

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// News announces the heads and requests of a copy that the client may read. It is not trusted: it only
// tells the client when to fetch. A later News of a stream has only the changed heads.
type News struct {
	Directory objectstore.Hash   `cbor:"1,keyasint"`           // newest block of the directory
	Heads     []NewHead          `cbor:"2,keyasint,omitempty"` // of the branches
	Requests  []objectstore.Hash `cbor:"3,keyasint,omitempty"` // stored requests for branches that the client produces
	Refused   []objectstore.Hash `cbor:"4,keyasint,omitempty"` // requests refused since the last News
	Namings   objectstore.Hash   `cbor:"5,keyasint,omitzero"`  // their [DigestOf]; only a peer gets it
}

// NewHead is the head of a branch. Block is zero if the client cannot read the branch any more.
type NewHead struct {
	Branch branch.ID        `cbor:"1,keyasint"`
	Block  objectstore.Hash `cbor:"2,keyasint,omitzero"`
	Number uint64           `cbor:"3,keyasint,omitempty"` // of Block
	Epoch  uint64           `cbor:"4,keyasint,omitempty"` // epoch of the head statement for Block, if there is one
}

// newsOf returns the News for the readable part of a ledger.
func newsOf(what Readable) (n News, err error) {
	state, err := what.Directories[0].Head()
	if err != nil {
		return n, err
	}
	n = News{Directory: state.Block().ID, Requests: what.Waiting, Refused: what.Refused}
	for _, h := range what.Heads {
		number, err := what.History.Number(h.Block)
		if err != nil {
			return n, err
		}
		is := NewHead{Branch: objectstore.Sum(objectstore.KindBranch, h.Descriptor), Block: h.Block, Number: uint64(number)}
		if len(h.Statement) > 0 {
			st, err := dd.DecodeStatement(h.Statement)
			if err != nil {
				return n, err
			}
			is.Epoch = st.Epoch
		}
		n.Heads = append(n.Heads, is)
	}
	return n, nil
}

// Head returns the head of a branch, or false if the copy does not show the branch.
func (n News) Head(id branch.ID) (NewHead, bool) {
	i := slices.IndexFunc(n.Heads, func(h NewHead) bool { return h.Branch == id })
	if i < 0 {
		return NewHead{}, false
	}
	return n.Heads[i], true
}

// Add updates n with a later News.
func (n *News) Add(later News) {
	heads := map[branch.ID]NewHead{}
	for _, h := range later.Heads {
		heads[h.Branch] = h
	}
	all := slices.DeleteFunc(slices.Clone(n.Heads), func(h NewHead) bool { _, newer := heads[h.Branch]; return newer })
	for _, h := range later.Heads {
		if !h.Block.IsZero() {
			all = append(all, h)
		}
	}
	all = all[:min(len(all), MaxHeads)] // an honest server never exceeds this
	refused := append(n.Refused, later.Refused...)
	refused = refused[max(0, len(refused)-maxPush):] // after a reconnect, the client sends all its requests again
	n.Directory, n.Heads, n.Requests, n.Refused = later.Directory, all, later.Requests, refused
	n.Namings = later.Namings
}

// since returns the changes since an earlier News, and whether there are any.
func (n News) since(old News) (change News, any bool) {
	was := map[branch.ID]NewHead{}
	for _, h := range old.Heads {
		was[h.Branch] = h
	}
	change = n
	change.Heads = nil
	told := slicesx.Set(old.Refused)
	change.Refused = slices.DeleteFunc(slices.Clone(n.Refused), func(id objectstore.Hash) bool { return told[id] })
	for _, h := range n.Heads {
		if at := was[h.Branch]; at.Block != h.Block || at.Epoch != h.Epoch {
			change.Heads = append(change.Heads, h)
		}
		delete(was, h.Branch)
	}
	for _, h := range old.Heads {
		if _, gone := was[h.Branch]; gone {
			change.Heads = append(change.Heads, NewHead{Branch: h.Branch})
		}
	}
	hasOtherRequests := len(change.Refused) > 0 || !slices.Equal(n.Requests, old.Requests)
	return change, len(change.Heads) > 0 || n.Directory != old.Directory || n.Namings != old.Namings || hasOtherRequests
}

// watching calls tell with the News of a copy, at once and after each change, until ctx ends or a
// function fails. Without changes it calls tell(nil) at each tick, as a keep-alive.
func watching(ctx context.Context, moved func() <-chan struct{}, read func() (News, error), tell func(*News) error) error {
	var told News
	for first := true; ; first = false {
		changed := moved() // before reading, otherwise a change could be missed
		began := time.Now()
		now, err := read()
		again := began.Add(min(max(beat, readShare*time.Since(began)), tick/10))
		if busy := (*Busy)(nil); errors.As(err, &busy) && !first {
			again, now = again.Add(busy.After), told
		} else if err != nil {
			return err
		}
		if first { // omit old refusals: a new client sends all its requests anyway
			told.Refused = now.Refused
		}
		if change, any := now.since(told); any || first {
			if err := tell(&change); err != nil {
				return err
			}
			told = now
		}
		for waits := true; waits; {
			select {
			case <-changed:
				waits = false
			case <-time.After(tick):
				if err := tell(nil); err != nil {
					return err
				}
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		select { // collect further changes into one News
		case <-time.After(time.Until(again)):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// watch streams News to a client. It checks the right to read for each News, so the stream ends when the right is revoked.
func (h *Server) watch(w http.ResponseWriter, a *asked) {
	ctx, end := context.WithCancel(a.Context())
	defer end()
	if h.Ending != nil {
		defer context.AfterFunc(h.Ending, end)()
	}
	begun, over := false, func() {}
	defer func() { over() }()
	err := watching(ctx, func() <-chan struct{} {
		if a.repository == nil && !a.open() {
			return nil
		}
		return a.repository.Moved()
	}, func() (News, error) {
		if a.repository == nil {
			return News{}, denied
		}
		defer a.close() // a host of many can close the ledger meanwhile
		what, err := a.readable()
		if err == nil && !a.found {
			err = denied
		}
		if err != nil {
			return News{}, err
		}
		if !begun {
			over = h.followers.begin(a, what.Directories[0].Ledger())
		}
		news, err := newsOf(what)
		if IsPeer(ctx) { // only peers follow the names of each other's branches
			news.Namings = DigestOf(what.Namings)
		}
		return news, err
	}, func(n *News) error {
		var data []byte
		if n != nil {
			var err error
			if data, err = wire.Marshal(n); err != nil {
				return err
			}
		}
		begun = true
		if err := write(w, kindNews, data); err != nil {
			return err
		}
		return a.conn.Flush()
	})
	switch {
	case !begun:
		h.may(w, a, err)
	case a.Context().Err() != nil: // the client has gone
	case ctx.Err() != nil:
		_ = write(w, kindEnd)
	case fault.Of(err) != nil: // the client lost the right to read, and gets the same denial as a stranger
		_ = refuse(w, denied)
	default:
		h.completes(a, err)
	}
}

// Watch calls tell with the server's News, at once and after each change, until the connection ends. It fails as Fetch does.
func (c *Client) Watch(ctx context.Context, tell func(News)) error {
	id := rand.Text()
	what := "watch?id=" + id
	if c.Machine != "" {
		what += "&machine=" + string(c.Machine)
	}
	if c.Serves != "" {
		what += "&serves=" + url.QueryEscape(c.Serves)
	}
	answer, err := c.ask(ctx, what, bytesOf(nil), pace{left: firstWait, pause: 3 * tick, calm: true})
	if err != nil {
		return err
	}
	defer answer.Close()
	ctx, end := context.WithCancel(ctx)
	defer end()
	go c.heartbeats(ctx, id)
	for {
		k, data, err := read(answer.from)
		switch {
		case err != nil:
			return err
		case k == kindNews && len(data) == 0:
			time.Sleep(beat) // limits the rate of keep-alive messages
		case k == kindNews:
			var n News
			if err := decode(data, &n); err != nil {
				return err
			}
			tell(n)
		case k == kindRefusal:
			var f refusal
			if err := decode(data, &f); err != nil {
				return err
			}
			return f.asFault()
		case k == kindEnd:
			return fault.New(fault.Unreachable, "Wait until the server runs again.", "the server %s has shut down", c.Address.URL)
		default:
			return lie("it sent other data than change notifications")
		}
	}
}

// Look returns the server's present News.
func (c *Client) Look(ctx context.Context) (News, error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	var first *News
	err := c.Watch(ctx, func(n News) {
		first = cmp.Or(first, &n)
		end()
	})
	if first == nil {
		return News{}, err
	}
	return *first, nil
}

// Ping fails with AG0801 if the server stays silent for a time, as a frozen one does. It ignores all other failures, which a
// request reports at once and in more detail. It needs no signature.
func (c *Client) Ping(ctx context.Context, wait time.Duration) error {
	ctx, end := context.WithTimeout(ctx, wait)
	defer end()
	a, _, err := c.post(ctx, c.Address.URL+"/v1/watch?alive=ping", "", bytesOf(nil), pace{left: firstWait, pause: firstWait})
	if err == nil {
		a.Close()
	} else if ctx.Err() == context.DeadlineExceeded {
		return fault.New(fault.Unreachable, "Check that the server runs, and try again.", "the server %s did not answer within %s", c.Address.URL, wait)
	}
	return nil
}

// heartbeats tells the server at each tick that the client of a watch is alive, until ctx ends. They carry no token, so
// they never need a signature.
func (c *Client) heartbeats(ctx context.Context, id string) {
	for {
		if a, _, err := c.post(ctx, c.Address.URL+"/v1/watch?alive="+id, "", bytesOf(nil), pace{left: firstWait, pause: firstWait}); err == nil {
			_, _, _ = read(a.from) // only so that the connection can be used again
			a.Close()
		}
		select {
		case <-time.After(tick):
		case <-ctx.Done():
			return
		}
	}
}
