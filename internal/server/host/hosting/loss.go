package hosting

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Loss is what a directory on a host lacks of the one that the client has seen, when the host cannot take the lost blocks back.
type Loss struct {
	Place string `json:"place"`
	// Repeatable has the changes that [Client.Rejoin] signs again, and Manual those that an admin must repeat in a clone.
	// NeedsAdmin has both kinds if the client is no admin.
	Repeatable []string `json:"repeatable"`
	Manual     []string `json:"manual"`
	NeedsAdmin []string `json:"needs_admin"`
	// IsUnknown says that the client has no copy, so it knows only that something is lost.
	IsUnknown bool `json:"unknown"`

	d        *Directory
	repeats  []repeat
	isPinned bool // it is an organisation, which lacks the block of the client's pin
}

// lossOf compares a directory with those that the client has seen, and with its pin. It returns nil if the host lacks nothing.
func (c *Client) lossOf(d *Directory, lost []*Directory) (*Loss, error) {
	loss := &Loss{Place: d.Place, d: d}
	if c.Known != nil && IsOrg(d.Place) {
		pin := c.Known.Seen[d.Place]
		loss.isPinned = pin.Ledger == d.Ledger().String() && !d.hasBlock(pin.Directory)
	}
	if len(lost) == 0 && !loss.isPinned {
		return nil, nil
	}

	loss.IsUnknown = len(lost) == 0
	for i, seen := range lost {
		isInOther := slices.ContainsFunc(lost[i+1:], func(other *Directory) bool { return other.hasAllOf(seen.file) }) ||
			slices.ContainsFunc(lost[:i], func(other *Directory) bool { return other.hasAllOf(seen.file) && !seen.hasAllOf(other.file) })
		if isInOther {
			continue
		}
		if err := loss.add(seen); err != nil {
			return nil, err
		}
	}
	return loss, nil
}

// add plans how to repeat the changes of a lost history, and sorts them by who can.
func (l *Loss) add(seen *Directory) error {
	repeats, manual, err := planRepeats(l.d, seen)
	if err != nil {
		return err
	}
	denied := l.d.mayAdminister()
	if denied != nil && !fault.Is(denied, fault.PermissionDenied) {
		return denied
	}

	isAdmin := denied == nil
	for _, r := range repeats {
		keys, setsKeys := r.change.(dd.SetKeys)
		if isAdmin || setsKeys && keys.Account == l.d.Me {
			l.repeats, l.Repeatable = append(l.repeats, r), append(l.Repeatable, r.text)
		} else {
			l.NeedsAdmin = append(l.NeedsAdmin, r.text)
		}
	}
	if isAdmin {
		l.Manual = append(l.Manual, manual...)
	} else {
		l.NeedsAdmin = append(l.NeedsAdmin, manual...)
	}
	return nil
}

// Name returns the place of the ledger, or the name of the organisation.
func (l *Loss) Name() string { return displayName(l.Place) }

// needsClient reports whether the client could repeat some of the lost changes.
func (l *Loss) needsClient() bool { return len(l.Repeatable)+len(l.Manual) > 0 }

func (l *Loss) refusal() error {
	return fault.Advised(fault.VerificationFailed, l.d.c.rejoinAdvice(),
		"the host shows an older state of %s than you have seen. It lacks these changes:\n  %s", l.Name(), strings.Join(slices.Concat(l.Repeatable, l.Manual), "\n  "))
}

func (c *Client) rejoinAdvice() fault.Advice {
	command := "aergo rejoin"
	if c.Known != nil && c.Known.URL != "" {
		command += " --on " + c.Known.URL
	}
	return fault.Advise(fault.Rejoin, "Nothing was signed. If its operator has restored the host from a backup, follow it and repeat the lost changes: %s", command)
}

// An AbsentLedger is a place that the client knows, and that the host does not show.
type AbsentLedger struct {
	Name    string
	ShownAs string // the place at which the host has the same ledger, as after a lost rename, or ""

	id string
}

// Losses compares each directory that the client can read on the host with the one that it has seen, and gives back what the host can
// take. clones has the files of directories in clones, by their places.
func (c *Client) Losses(ctx context.Context, clones map[string][]byte) (losses []*Loss, absent []AbsentLedger, err error) {
	list, err := OpList.Do(ctx, c, "")
	if err != nil {
		return nil, nil, err
	}
	places := map[string]bool{}
	for _, l := range list.Ledgers {
		if l.Member {
			places[l.Place] = true
		}
	}
	for place := range c.Known.Seen {
		places[place] = true
	}

	shown := map[string]string{} // by the id of the ledger
	for _, place := range slices.Sorted(maps.Keys(places)) {
		d, loss, err := c.compare(ctx, place, objectstore.Hash{}, clones[place])
		if err == nil {
			shown[d.Ledger().String()] = place
		}
		if err == nil && loss == nil {
			err = c.checkTokens(ctx, d)
		}
		switch {
		case isPassing(err):
			return nil, nil, err
		case fault.Is(err, fault.PermissionDenied):
			absent = append(absent, AbsentLedger{Name: displayName(place), id: c.Known.Seen[place].Ledger})
		case fault.Is(err, fault.Restricted): // such a member never gets the directory
		case err != nil:
			c.Skipped = append(c.Skipped, SkippedLedger{place, err})
		case loss != nil:
			losses = append(losses, loss)
		}
	}
	for i, l := range absent {
		absent[i].ShownAs = shown[l.id]
	}
	return losses, absent, nil
}

// Rejoin signs the repeatable changes of a loss again, and accepts the directory that the host has. failed names the changes that the
// client cannot sign, each with the reason. After an error the loss remains, so that Rejoin can be repeated.
func (c *Client) Rejoin(ctx context.Context, l *Loss) (failed []string, err error) {
	d := l.d
	isUnknown := map[objectstore.Account]bool{} // the account lacks its name or its keys, so it must get no role
	for _, r := range l.repeats {
		grant, isGrant := r.change.(dd.Grant)
		if isGrant && isUnknown[grant.Account] {
			failed = append(failed, r.text)
			continue
		}

		before := d.State
		refusal := d.sign(r.message, r.change)
		if refusal == nil {
			continue
		}
		if fault.Of(refusal) == nil || fault.IsLocalFailure(refusal) {
			return nil, refusal
		}
		d.State, isUnknown[r.account] = before, true
		failed = append(failed, fmt.Sprintf("%s: %v", r.text, refusal))
	}

	if err := d.apply(ctx); err != nil {
		return nil, err
	}
	return failed, c.accept(ctx, d)
}

// accept replaces what the client has seen of a directory by what the host has now.
func (c *Client) accept(ctx context.Context, changed *Directory) error {
	d, err := c.read(ctx, changed.Place, changed.Ledger())
	if fault.Is(err, fault.PermissionDenied) { // the client has repeated its own leaving
		return nil
	}
	if err != nil {
		return err
	}
	if IsOrg(d.Place) && c.Known.Seen[d.Place].Ledger == d.Ledger().String() {
		c.Known.Remember(d.Place, Pin{d.Ledger().String(), d.Block().ID.String()})
	}
	return errors.Join(c.Copies.put(d), c.checkTokens(ctx, d))
}
