package ledger

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Resolve gives the block that a revision means:
//
//	main, v1, 51d7a0e    a branch, a tag, the beginning of a block id
//	origin/main          the head that a remote had at the last fetch or push, unless a
//	                     branch or tag has this name
//	HEAD                 the current branch's head; an empty revision means it too
//	#1234                block number 1234 of the current branch; main#1234
//	@2026-11-01T12:00    the state at the end of that minute, second or day, in this
//	                     machine's time zone unless one follows; main@2026-11-01
//	yesterday            @ may be left out: now, 12:00, today, yesterday and 2026-11-01 are
//	                     times where no branch, tag or block has that name
//	x~3 x^ x^2           three changes before x, one change before x, the second parent of x
//
// A change is one block, or all blocks of one command, see [Ledger.Continues]. A name wins over the beginning of an id.
func (r *Ledger) Resolve(rev string) (objectstore.Hash, error) {
	base, steps := rev, ""
	if i := strings.IndexAny(rev, "~^"); i >= 0 {
		base, steps = rev[:i], rev[i:]
	}
	if r.real != nil && steps != "" && !CountsFromHead(rev) {
		if _, err := r.Record(base); err == nil {
			return r.Real().Resolve(rev)
		}
	}

	id, err := r.resolveBase(base)
	for err == nil && steps != "" {
		id, steps, err = r.step(rev, id, steps)
	}
	return id, err
}

// CountsFromHead reports whether a revision is HEAD or one of its ancestors, without the name of a branch.
func CountsFromHead(rev string) bool {
	if i := strings.IndexAny(rev, "~^"); i >= 0 {
		rev = rev[:i]
	}
	return rev == "" || rev == "HEAD"
}

func (r *Ledger) resolveBase(base string) (objectstore.Hash, error) {
	if name, number, ok := strings.Cut(base, "#"); ok {
		n, err := strconv.ParseUint(number, 10, 53)
		if err != nil {
			return objectstore.Hash{}, BadRevision(base, "write a block number after #")
		}
		head, err := r.resolveName(name)
		if err != nil {
			return objectstore.Hash{}, err
		}
		return r.history.AtNumber(head, branch.Number(n))
	}
	if name, when, ok := strings.Cut(base, "@"); ok {
		if n, err := strconv.ParseUint(when, 10, 53); err == nil && len(when) < 4 {
			return objectstore.Hash{}, BadRevision(base, fmt.Sprintf("write a time after @; for a block number write #%d", n))
		}
		_, t, err := r.Period(when)
		if err != nil {
			return objectstore.Hash{}, BadRevision(base, "write a time such as 2026-11-01T12:00 after @")
		}
		head, err := r.resolveName(name)
		if err != nil {
			return objectstore.Hash{}, err
		}
		return r.atTime(head, t)
	}
	id, err := r.resolveName(base)
	if fault.Is(err, fault.NoSuchObject) {
		if _, t, e := r.Period(base); e == nil {
			if id, err = r.resolveName(""); err == nil {
				return r.atTime(id, t)
			}
		}
	}
	return id, err
}

// step applies one step of a revision: ~n, ^ or ^n.
func (r *Ledger) step(rev string, id objectstore.Hash, steps string) (objectstore.Hash, string, error) {
	op := steps[0]
	digits := len(steps[1:]) - len(strings.TrimLeft(steps[1:], "0123456789"))
	n, rest := 1, steps[1+digits:]
	if digits > 0 {
		var err error
		if n, err = strconv.Atoi(steps[1 : 1+digits]); err != nil {
			return id, "", BadRevision(rev, "the number is too large")
		}
	}
	if rest != "" && rest[0] != '~' && rest[0] != '^' {
		return id, "", BadRevision(rev, "only a number, ~ or ^ can follow ~ or ^")
	}
	if op == '~' || n <= 1 {
		id, err := r.changesBefore(rev, id, n)
		return id, rest, err
	}

	b, err := r.history.Read(id)
	if err != nil {
		return id, "", err
	}
	if n > len(b.Parents) {
		return id, "", fault.New(fault.NoSuchObject, "aergo log --graph", "revision %s: block %s has %d parents, so the parent that you named does not exist", rev, id.Short(), len(b.Parents))
	}
	return b.Parents[n-1], rest, nil
}

// changesBefore returns the last block of the change that comes n changes before that of a block.
func (r *Ledger) changesBefore(rev string, from objectstore.Hash, n int) (objectstore.Hash, error) {
	id := from
	for left := n; ; {
		b, err := r.history.Read(id)
		if err != nil || left == 0 {
			return id, err
		}
		if uint64(left) > uint64(b.Number) {
			return id, fault.New(fault.NoSuchObject, "aergo log", "%s does not exist: there are fewer than %d changes before block %s", rev, n, from.Short())
		}

		continues, err := r.Continues(b)
		if err != nil {
			return id, err
		}
		if !continues {
			left--
		}
		id = b.Parents[0]
	}
}

// atTime returns the last block of the newest change that was complete at a time.
func (r *Ledger) atTime(head objectstore.Hash, t time.Time) (objectstore.Hash, error) {
	id, err := r.history.AtTime(head, t.UnixMilli())
	if err != nil || id == head {
		return id, err
	}
	number, err := r.history.Number(id)
	if err != nil {
		return id, err
	}
	next, err := r.history.AtNumber(head, branch.Number(number+1))
	if err != nil {
		return id, err
	}
	return r.changesBefore(next.Short()+"~1", next, 1)
}

func (r *Ledger) resolveName(name string) (objectstore.Hash, error) {
	if name == "" || name == "HEAD" {
		current, err := r.current()
		if err != nil {
			return objectstore.Hash{}, err
		}
		name = string(current)
	}
	if n, err := branch.ParseName(name); err == nil {
		rec, err := r.lookup(n)
		if err == nil {
			if _, err := r.Tag(name); err == nil { // a copied directory can have a tag with the name of a local branch
				return objectstore.Hash{}, fault.New(fault.NoSuchObject, "Give the branch another name: aergo branch -m "+name+" NEW", "%s is the name of a branch and of a tag, so it is not clear which is meant", name)
			}
			return branch.Head(r.db, rec.ID)
		}
		if !fault.Is(err, fault.NoSuchBranch) {
			return objectstore.Hash{}, err
		}
	}
	if t, err := r.Tag(name); err == nil {
		if ok, err := r.sees(t.Block); err != nil {
			return t.Block, err
		} else if ok {
			return t.Block, r.checkTagged(name, t.Block)
		}
	} else if unreadable(err) { // the name may be a tag, so it must not be taken for the start of a block's id
		return objectstore.Hash{}, err
	}
	if head, isRemote, err := r.remoteHead(name); isRemote || err != nil {
		return head, err
	}
	name, err := r.currentID(name)
	if err != nil {
		return objectstore.Hash{}, err
	}
	return r.idPrefix(name, objectstore.KindBlock)
}

// checkTagged fails if this copy lacks the block of a tag. Every copy has all tags, also those of branches that it did not get.
func (r *Ledger) checkTagged(name string, block objectstore.Hash) error {
	if here, err := r.history.Whole(block); here || err != nil {
		return err
	}
	return fault.New(fault.NoSuchObject, "Fetch the branch that has the block: aergo fetch. If it is not fetched, ask an admin for the role reader on that branch.",
		"tag %s names block %s, which is on no branch of this replica", name, block.Short())
}

// unreadable reports whether an error comes from the disk or the store, and so says nothing about what the ledger has.
func unreadable(err error) bool {
	_, damaged := errors.AsType[*objectstore.CorruptError](err)
	return damaged || fault.IsLocalFailure(err)
}

// idPrefix finds the only object of a kind whose id begins with prefix.
func (r *Ledger) idPrefix(prefix string, want objectstore.Kind) (objectstore.Hash, error) {
	none := func() (objectstore.Hash, error) {
		next := `aergo branch, aergo tag and aergo log list the branches, tags and blocks. Times are written like this: 2026-11-01, "2026-11-01 12:00", 12:00, yesterday, "2 days ago".`
		if _, err := strconv.ParseUint(prefix, 10, 53); err == nil {
			next = "To name a block by its number write '#" + prefix + "'."
		}
		return objectstore.Hash{}, fault.New(fault.NoSuchObject, next, "there is no branch, tag or block %q", prefix)
	}
	if len(prefix) < 4 || strings.Trim(prefix, "0123456789abcdef") != "" || len(prefix) > 2*objectstore.HashSize {
		return none()
	}
	ids, err := r.db.Prefix(prefix, 64)
	if err != nil {
		return objectstore.Hash{}, err
	}
	var found []objectstore.Hash
	for _, id := range ids {
		kind, _, err := r.db.Get(id)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if kind != want {
			continue
		}
		ok, err := r.sees(id)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if ok {
			found = append(found, id)
		}
	}
	switch len(found) {
	case 0:
		return none()
	case 1:
		return found[0], nil
	}
	return objectstore.Hash{}, fault.New(fault.NoSuchObject, "Write more digits.", "%d blocks begin with %s, so this id is ambiguous", len(found), prefix)
}

// Free refuses the name of a new branch or tag that would hide another revision: a branch name that a
// tag has, a tag name that a branch has, a time, and the short id of a block.
func (r *Ledger) Free(name string, forTag bool) error {
	_, _, err := r.Period(name)
	if err == nil {
		return fault.New(fault.BranchChanged, "Choose another name.", "%s is a time, so it cannot be a name", name)
	}
	if _, err = r.idPrefix(name, objectstore.KindBlock); err == nil && len(name) >= shortID {
		return fault.New(fault.BranchChanged, "Choose another name.", "%s is the id of a block, so it cannot be the name of a branch or tag", name)
	}
	if err := r.checkCase(name); err != nil {
		return err
	}
	what := "tag"
	if forTag {
		if err := r.checkTagCase(name); err != nil {
			return err
		}
		what = "branch"
		_, err = r.Record(name)
	} else {
		_, err = r.Tag(name)
	}
	if errors.Is(err, errNoTag) || fault.Is(err, fault.NoSuchBranch) {
		return nil
	}
	if err != nil {
		return err
	}
	return fault.New(fault.BranchChanged, "Choose another name.", "%s %s exists already", what, name)
}

// checkTagCase refuses a new tag whose name differs from that of another only in case.
func (r *Ledger) checkTagCase(name string) error {
	tags, err := r.Tags()
	for _, t := range tags {
		if t.Name != name && strings.EqualFold(t.Name, name) {
			return fault.New(fault.BranchChanged, "Choose another name.", "%s differs from the tag %s only in case", name, t.Name)
		}
	}
	return err
}

// shortID is how many digits of a block's id are printed.
const shortID = 7

func BadRevision(rev, why string) error {
	return fault.New(fault.InvalidRevision, "Forms: main, a tag, 51d7a0e, main~3, x^2, #1234, @2026-11-01T12:00.", "%q is not a revision: %s", rev, why)
}

// Period parses a time: now, today, yesterday, "2 days ago", a day, a minute of today such as 12:00, or a time to the
// minute, second or millisecond. It returns the first and the last millisecond of that period, because the state as of a day is the
// state at the end of the day. A time without a zone is in this machine's time zone.
func (r *Ledger) Period(text string) (first, last time.Time, err error) {
	s := strings.Replace(text, "T", " ", 1)
	switch now := r.now().In(time.Local); text {
	case "now":
		return now, now, nil
	case "today":
		s = now.Format(time.DateOnly)
	case "yesterday":
		s = now.AddDate(0, 0, -1).Format(time.DateOnly)
	default:
		if _, err := time.Parse("15:04", text); err == nil {
			s = now.Format(time.DateOnly) + " " + text
		}
		var n int
		var unit string
		if _, err := fmt.Sscanf(text, "%d %s ago", &n, &unit); err == nil && strings.HasSuffix(text, " ago") && n > 0 && n < 1e6 {
			switch strings.TrimSuffix(unit, "s") {
			case "minute":
				s = now.Add(-time.Duration(n) * time.Minute).Format("2006-01-02 15:04")
			case "hour":
				s = now.Add(-time.Duration(n) * time.Hour).Format("2006-01-02 15:04")
			case "day":
				s = now.AddDate(0, 0, -n).Format(time.DateOnly)
			case "week":
				s = now.AddDate(0, 0, -7*n).Format(time.DateOnly)
			}
		}
	}
	for _, form := range []struct {
		layout string
		end    func(time.Time) time.Time
	}{
		{"2006-01-02 15:04:05", func(t time.Time) time.Time { return t.Truncate(time.Second).Add(time.Second) }},
		{"2006-01-02 15:04", func(t time.Time) time.Time { return t.Add(time.Minute) }},
		{"2006-01-02", func(t time.Time) time.Time { return t.AddDate(0, 0, 1) }},
	} {
		for _, zone := range []string{"", "Z07:00", " -07:00", " -0700"} {
			t, err := time.ParseInLocation(form.layout+zone, s, time.Local)
			if err == nil && t.Nanosecond() != 0 { // time.Parse accepts fractions of a second that the layout does not have
				return t, t, nil
			}
			if err == nil {
				return t, form.end(t).Add(-time.Millisecond), nil
			}
		}
	}
	return first, last, BadRevision(text, "it is not a time such as 2026-11-01T12:00 or yesterday")
}

// hexPrefix returns the complete bytes at the beginning of a hex id.
func hexPrefix(prefix string) ([]byte, error) {
	if len(prefix) < 4 || len(prefix) > 2*objectstore.HashSize {
		return nil, errors.New("too short or too long")
	}
	return hex.DecodeString(prefix[:len(prefix)&^1])
}
