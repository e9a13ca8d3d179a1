package auditreport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Selection is a period in the user's words. Since and Until are times or revisions. Each field may be empty.
type Selection struct{ Branch, Since, Until string }

// A Period is a part of a branch's first-parent history, and the operations of the directory in the same time. Periods that meet at
// a time or a block leave out nothing, and share nothing.
type Period struct {
	Branch branch.ID        `cbor:"1,keyasint,omitzero"`
	Last   objectstore.Hash `cbor:"2,keyasint,omitzero"` // the head at the end of the period
	Number branch.Number    `cbor:"3,keyasint"`          // of Last

	// It begins after a block, at a time, or else with the ledger.
	After objectstore.Hash `cbor:"4,keyasint,omitzero"`
	Since int64            `cbor:"5,keyasint,omitempty"` // ms since 1970
	// It ends at a time, with the newest data of the signer's replica, or else with Last.
	Until int64 `cbor:"6,keyasint,omitempty"`
	Open  bool  `cbor:"7,keyasint,omitempty"`
}

func (s Selection) resolve(l *ledger.Ledger, b ledger.Branch) (p Period, err error) {
	p = Period{Branch: b.ID, Last: b.Head}
	since, _, sinceIsNoTime := l.Period(strings.TrimPrefix(s.Since, "@"))
	_, until, untilIsNoTime := l.Period(strings.TrimPrefix(s.Until, "@"))
	switch {
	case s.Until == "" || untilIsNoTime == nil && !until.Before(l.Now()):
		p.Open, until = true, l.Now()
	case untilIsNoTime == nil:
		p.Until = until.UnixMilli()
		p.Last, err = l.History().AtTime(b.Head, p.Until)
	default:
		p.Last, err = blockOn(l, b, s.Until)
	}
	if err != nil {
		return p, err
	}
	last, err := l.History().Read(p.Last)
	if err != nil {
		return p, err
	}
	p.Number = last.Number
	ordered := true
	if sinceIsNoTime == nil {
		p.Since = since.UnixMilli()
		ordered = p.Since <= max(last.Time, until.UnixMilli())
	} else if s.Since != "" {
		if p.After, err = blockOn(l, b, s.Since); err == nil {
			ordered, err = l.History().OnLine(p.After, p.Last)
		}
	}
	if err == nil && !ordered {
		err = fault.New(fault.InvalidArgument, "Choose an earlier start, or a later end.", "the period ends before it begins")
	}
	return p, err
}

// blockOn resolves a revision that must be in the first-parent history of a branch.
func blockOn(l *ledger.Ledger, b ledger.Branch, rev string) (objectstore.Hash, error) {
	if strings.HasPrefix(rev, "#") {
		rev = b.Name + rev
	}
	id, err := l.Resolve(rev)
	if err != nil {
		return id, err
	}
	on, err := l.History().OnLine(id, b.Head)
	if err == nil && !on {
		err = fault.New(fault.InvalidArgument, "Name its branch: aergo verify --branch NAME --report FILE.html", "%s is not in the first-parent history of %s", rev, b.Name)
	}
	return id, err
}

// blocks returns the blocks of the period, oldest first.
func (p Period) blocks(ctx context.Context, l *ledger.Ledger) (ids []objectstore.Hash, _ error) {
	for b, err := range l.History().Walk(true, p.Last) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if b.ID == p.After || b.Time < p.Since {
			break
		}
		ids = append(ids, b.ID)
	}
	slices.Reverse(ids)
	return ids, nil
}

func (p Period) String() string {
	var from []string
	if !p.After.IsZero() {
		from = append(from, "the state after block "+p.After.Short())
	}
	if p.Since != 0 {
		from = append(from, timeText(p.Since))
	}
	to := fmt.Sprintf("block #%d", p.Number)
	if p.Until != 0 {
		to = timeText(p.Until)
	} else if p.Open {
		to += ", the newest that the signer had"
	}
	return "From " + cmp.Or(strings.Join(from, " and "), "the start of the ledger") + " to " + to
}

func timeText(ms int64) string { return timeOf(ms).Format(time.DateTime) + " UTC" }

func timeOf(ms int64) time.Time { return time.UnixMilli(ms).UTC() }
