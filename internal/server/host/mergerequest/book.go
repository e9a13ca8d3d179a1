package mergerequest

import (
	"cmp"
	"context"
	"crypto"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/builtin"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

const (
	// Branch is the name of the branch with the merge requests.
	Branch = branch.MergeRequests
	// Contract is the name of their contract.
	Contract = "merge_request"
)

// source is compared with the deployed contract, so it can never change.
//
//go:embed merge_request.sql
var source string

// Kind is what an entry does. It is also the name of its event.
type Kind string

// The kinds of entries.
const (
	Opened    Kind = "opened"
	Updated   Kind = "updated"
	Commented Kind = "commented"
	Approved  Kind = "approved"
	Refused   Kind = "refused"
	Withdrawn Kind = "withdrawn"
	Merged    Kind = "merged"

	ChangesRequested Kind = "changes_requested"
	ReviewWithdrawn  Kind = "review_withdrawn" // withdraws its author's approval, or their request for changes
)

// Verb returns what the author of an entry has done, as in "ben asked for changes".
func (k Kind) Verb() string {
	switch k {
	case ChangesRequested:
		return "asked for changes"
	case ReviewWithdrawn:
		return "withdrew their review"
	}
	return string(k)
}

// Entry is one signed step of a merge request.
type Entry struct {
	Position int64               `json:"position"`
	Kind     Kind                `json:"kind"`
	Author   objectstore.Account `json:"author"`
	Time     time.Time           `json:"time"`
	Title    string              `json:"title,omitempty"`
	Text     string              `json:"text,omitempty"`
	Row      string              `json:"row,omitempty"`    // of a comment, as in shop.item[tea]
	Source   string              `json:"source,omitempty"` // id of a block
	Effect   string              `json:"effect,omitempty"` // of an approval, see repo.MergeResult

	height uint64 // the number of its block
}

// HasOwnText reports whether the text of an entry belongs in the discussion, and is neither a description nor a fixed sentence.
func (e Entry) HasOwnText() bool {
	return e.Text != "" && e.Kind != Opened && e.Kind != Updated && e.Kind != ReviewWithdrawn
}

// Request is a merge request.
type Request struct {
	Number      int64               `json:"number"`
	State       string              `json:"state"` // open, updated, refused, withdrawn or merged
	Title       string              `json:"title"`
	Description string              `json:"description"`
	Author      objectstore.Account `json:"author"`
	From        string              `json:"from"`
	Into        string              `json:"into"`   // empty if the reader has no such branch
	Source      string              `json:"source"` // id of the block to merge: the head of its branch while it is open
	Entries     []Entry             `json:"entries"`

	branch, target branch.ID
	named          string // the source in its last entry that has one
	closed         bool   // by an entry; a request is also merged without one
}

// IsOpen reports whether the request waits for a decision.
func (q Request) IsOpen() bool { return q.State == "open" || q.State == string(Updated) }

// Book reads the merge requests of a ledger, and makes the calls that change them.
type Book struct {
	// Approvals returns the accounts whose approvals the producer of a branch has, or ErrApprovalsUnknown. It may be nil.
	Approvals func(into string, source objectstore.Hash) ([]objectstore.Account, error)

	r        *repo.Repository
	l        *ledger.Ledger
	head     ledger.Branch
	revision string // that queries read
}

// ErrNoBook means that the ledger has no merge requests, or that the reader cannot see them.
var ErrNoBook = fault.New(fault.NoSuchBranch, "An admin turns them on with aergo publish, or with aergo request enable where the blocks are made. You need a role on the branch "+Branch+".",
	"this ledger has no merge requests that you can read")

// ErrUnknownContract means that the merge requests cannot be read. Nothing may be merged then, because it may have been refused.
var ErrUnknownContract = fault.New(fault.StateConflict,
	"Use the program that deployed it. To go on without its requests, an admin runs: aergo branch -m "+Branch+" NEW",
	"this program does not recognise the contract %s on branch %s, so it cannot tell which merges were refused",
	Contract, Branch)

// Open returns the merge requests of a repository as they are now, or ErrNoBook.
func Open(r *repo.Repository) (*Book, error) {
	l := r.Ledger()
	if err := l.CheckUnrestricted("use merge requests"); err != nil {
		return nil, err
	}
	head, err := l.Branch(Branch)
	if fault.Is(err, fault.NoSuchBranch) || err == nil && !head.Registered {
		return nil, ErrNoBook
	} else if err != nil {
		return nil, err
	}
	c, _, err := l.Contract(Branch, Contract)
	if fault.Is(err, fault.NotDeployed) || fault.Is(err, branch.ShallowCode) {
		return nil, ErrNoBook
	} else if err != nil {
		return nil, err
	}
	if !builtin.Same(c.Source, source) {
		return nil, ErrUnknownContract
	}
	return &Book{r: r, l: l, head: head, revision: Branch}, nil
}

// Enable gives a ledger its branch for merge requests, unless it has one. The key must belong to an admin, and this replica must make the blocks
// of the directory. If a server makes the blocks of main, it makes these too.
func Enable(ctx context.Context, r *repo.Repository, key crypto.Signer) error {
	l := r.Ledger()
	if _, err := Open(r); !errors.Is(err, ErrNoBook) {
		return err
	}
	main, err := l.Record(string(branch.Main))
	if err != nil {
		return err
	}
	rec, err := l.Record(Branch)
	if fault.Is(err, fault.NoSuchBranch) {
		_, err = r.CreateBranch(Branch, main.From.String(), key, false)
	} else if err == nil && rec.From != main.From { // otherwise an earlier attempt has made it
		err = fault.New(fault.BranchNameTaken, "Rename it: aergo branch -m "+Branch+" NEW", "the name %s is needed for the merge requests, and another branch has it", Branch)
	}
	if err != nil {
		return err
	}
	if _, err := r.Deploy(ctx, key, Branch, Contract, source); err != nil {
		return err
	}
	registration, err := change.Registration(l, Branch)
	if err != nil {
		return err
	}
	if err := r.Change(ctx, key, registration); err != nil {
		return err
	}
	return handToServer(ctx, r, key, main.ID)
}

// handToServer appoints the producer of main for the merge requests, if that is a server.
func handToServer(ctx context.Context, r *repo.Repository, key crypto.Signer, main branch.ID) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	known, _, err1 := state.Branch(main)
	server, err2 := state.IsMachine(known.Producer)
	if err := cmp.Or(err1, err2); err != nil || !server {
		return err
	}
	epoch, _, err := change.Epoch(r.Ledger(), Branch, known.Producer, "")
	if err != nil {
		return err
	}
	return r.Change(ctx, key, epoch)
}

// List returns all merge requests, the newest first, without their comments and approvals.
func (b *Book) List(ctx context.Context) ([]Request, error) {
	list, err := b.read(ctx, "kind NOT IN (?1, ?2)", string(Commented), string(Approved))
	slices.Reverse(list)
	return list, err
}

// Get returns one merge request.
func (b *Book) Get(ctx context.Context, number int64) (Request, error) {
	list, err := b.read(ctx, "e.number = ?1", number)
	if err != nil || len(list) == 0 {
		return Request{}, cmp.Or[error](err, fault.New(fault.NoSuchRequest, "To list them: aergo request list --all", "there is no merge request %d", number))
	}
	return list[0], nil
}

// Find returns the number of an open request for the merge of a block into a branch, or 0.
func (b *Book) Find(ctx context.Context, source, into string) (int64, error) {
	list, err := b.List(ctx)
	return slicesx.Find(list, func(q Request) bool { return q.IsOpen() && q.Source == source && q.Into == into }).Number, err
}

// ValidEvents returns the events of a branch without those of entries that do not count.
func ValidEvents(ctx context.Context, r *repo.Repository, on string, events []ledger.EmittedEvent) (valid []ledger.EmittedEvent, err error) {
	if on != Branch {
		return events, nil
	}
	b, err := Open(r)
	if errors.Is(err, ErrNoBook) {
		return events, nil
	} else if err != nil {
		return nil, err
	}
	b.revision = b.head.Head.String() // a query by the branch's name may still read the block before that of the events
	for _, event := range events {
		if event.Contract == Contract && len(event.Values) > 1 { // each begins with the number and the position
			number, _ := event.Values[0].(int64)
			q, err := b.Get(ctx, number)
			if err != nil {
				return nil, err
			}
			i := slices.IndexFunc(q.Entries, func(e Entry) bool { return event.Values[1] == e.Position })
			if i < 0 {
				continue
			}
			event.Name = string(q.Entries[i].Kind) // a review is stored as a comment
		}
		valid = append(valid, event)
	}
	return valid, nil
}

// read returns the requests with those of their valid entries that match a condition.
func (b *Book) read(ctx context.Context, where string, args ...any) (list []Request, err error) {
	rows, err := b.r.Query(ctx, b.revision, `SELECT e.number, branch, name, target, position, kind, author, created, height, title, body, path, source, effect
		FROM merge_request.entry e JOIN merge_request.request r ON r.number = e.number WHERE `+where+` ORDER BY e.number, position`, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var q Request
		var e Entry
		var from, target, kind, author string
		var created, height int64
		if err := rows.Scan(&q.Number, &from, &q.From, &target, &e.Position, &kind, &author, &created, &height, &e.Title, &e.Text, &e.Row, &e.Source, &e.Effect); err != nil {
			return nil, err
		}
		e.Kind, e.Author, e.Time, e.Source = Kind(kind), objectstore.Account(author), time.UnixMilli(created).UTC(), jsonview.ID(hashOf(e.Source))
		e.decodeReview()
		if e.Kind == Opened {
			q.Author, q.State, q.branch, q.target = e.Author, "open", hashOf(from), hashOf(target)
			list = append(list, q)
		}
		if len(list) == 0 || list[len(list)-1].Number != q.Number {
			return nil, fault.New(fault.VerificationFailed, "aergo verify --full", "merge request %d has no first entry", q.Number)
		}
		if err := b.apply(&list[len(list)-1], e, uint64(height)); err != nil {
			return nil, err
		}
	}
	for i := range list {
		err = cmp.Or(err, b.complete(&list[i]))
	}
	return list, cmp.Or(rows.Err(), err)
}

// hashOf reads an id that a writer has stored. A text that is no id becomes zero, which names nothing.
func hashOf(text string) objectstore.Hash {
	id, err := objectstore.ParseHash(text)
	if err != nil {
		return objectstore.Hash{}
	}
	return id
}

// apply adds an entry to a request if it was allowed in its block.
func (b *Book) apply(q *Request, e Entry, height uint64) error {
	err := b.allowed(*q, e, func() (dd.State, error) { return b.directoryAt(height) })
	if fault.Of(err) != nil && !fault.Local(err) {
		return nil
	}
	if err == nil && e.Kind.opposesMerge() {
		isLate, err := b.wasMergedBefore(*q, height)
		lacksHistory := fault.Of(err) != nil && !fault.Local(err)
		if !lacksHistory && (err != nil || isLate) {
			return err
		}
	}

	e.height = height
	q.Entries = append(q.Entries, e)
	switch e.Kind {
	case Updated:
		q.State = string(Updated)
		fallthrough
	case Opened:
		q.Source, q.named = e.Source, e.Source
		q.Title, q.Description = cmp.Or(e.Title, q.Title), cmp.Or(e.Text, q.Description)
	case Merged:
		q.Source = cmp.Or(e.Source, q.Source)
		fallthrough
	case Refused, Withdrawn:
		q.State, q.closed = string(e.Kind), true
	}
	return err
}

// directoryAt returns the rights in a block of the branch. A call that still waits has no block, and gets the newest rights.
func (b *Book) directoryAt(height uint64) (dd.State, error) {
	if height > b.head.Number {
		return b.l.DD().Head()
	}
	block, err := b.blockAt(height)
	if err != nil {
		return dd.State{}, err
	}
	return b.l.DD().At(block.Directory)
}

func (b *Book) blockAt(height uint64) (branch.Block, error) {
	id, err := b.l.History().AtNumber(b.head.Head, branch.Number(height))
	if err != nil {
		return branch.Block{}, err
	}
	return b.l.History().Read(id)
}

// allowed has the rules of the life cycle.
func (b *Book) allowed(q Request, e Entry, directory func() (dd.State, error)) error {
	switch own := e.Author == q.Author; {
	case e.Kind == Opened || e.Kind == Commented:
		return nil
	case q.IsFinished() || !q.IsOpen() && e.Kind != Merged: // a merge is a fact, also after a refusal
		return q.closedError()
	case (e.Kind == Updated || e.Kind == Withdrawn) && !own:
		return fault.New(fault.PermissionDenied, fmt.Sprintf("To refuse it: aergo request reject %d", q.Number), "only %s, who opened merge request %d, can change or withdraw it", b.l.Called(q.Author), q.Number)
	case e.Kind == Updated || e.Kind == Withdrawn:
		return nil
	case e.Kind == Approved && own:
		return fault.New(fault.PermissionDenied, "Ask a colleague.", "you cannot approve your own merge request")
	case e.Kind.isReview() && own:
		return fault.New(fault.PermissionDenied, "Ask a colleague.", "you cannot review your own merge request")
	}
	state, err := directory()
	if err != nil {
		return err
	}
	if e.Kind.isReview() {
		return dd.Decide(state, dd.Question{Account: e.Author, Right: dd.RightApprove, Branch: q.target})
	}
	if e.Kind == Merged {
		if err := b.checkMergedAt(q, e.Source); err != nil {
			return err
		}
	}
	return request.MayDecide(state, q.target, e.Author)
}

// checkMergedAt fails unless the target of a request has its source, and also the block that an entry claims as merged.
func (b *Book) checkMergedAt(q Request, claimed string) error {
	notMerged := fault.New(fault.StateConflict, "", "merge request %d is not merged", q.Number)
	for _, q.Source = range []string{q.Source, cmp.Or(claimed, q.Source)} {
		if merged, known, err := b.isMerged(q); err != nil || known && !merged {
			return cmp.Or[error](err, notMerged)
		}
	}
	return nil
}

// IsFinished reports whether the request is merged, and has the entry that says so.
func (q Request) IsFinished() bool { return q.closed && q.State == string(Merged) }

func (q Request) closedError() error {
	next := "To open another one: aergo request open BRANCH --title TEXT"
	if q.State == string(Merged) {
		next += fmt.Sprintf("\nTo see what its merge has left out, and how to bring that in: aergo request show %d", q.Number)
	}
	return fault.New(fault.MergeRequestClosed, next, "merge request %d is %s", q.Number, q.State)
}

// isMerged reports whether the target has the source. known is false if this replica lacks the target.
func (b *Book) isMerged(q Request) (merged, known bool, err error) {
	head, err := branch.Head(b.l.Store(), q.target)
	if err != nil || head.IsZero() || q.Source == "" {
		return false, false, err
	}
	if here, err := b.l.History().Whole(hashOf(q.Source)); !here {
		return false, true, err
	}
	merged, err = b.l.History().IsAncestor(hashOf(q.Source), head)
	return merged, true, err
}

// complete adds what a request has from the branches. An open one is merged when its target has its source, however that came about.
func (b *Book) complete(q *Request) error {
	q.From, q.Into = cmp.Or(string(b.l.SignedFor(q.branch[:]).Name), q.From), string(b.l.SignedFor(q.target[:]).Name)
	if !q.IsOpen() {
		return nil
	}
	return b.follow(q)
}
