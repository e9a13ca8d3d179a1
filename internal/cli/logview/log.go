// Package logview prints a history in the sentences of package changelog, which the pages use too.
package logview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/changelog"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A Log turns the blocks of a history into changes.
type Log struct {
	ledger *ledger.Ledger
	stream *changelog.Stream
	words  changelog.Words
	newest ledger.Entry // of the change that has begun last
}

// A Change is one line of a log: a block, or all blocks of an import or a merge.
type Change struct {
	changelog.Line
	Newest    ledger.Entry
	Sentences []changelog.Sentence // several if a block has the work of several people or commands
}

// New begins a log. With everyBlock, each block is a change of its own.
func New(ctx context.Context, p *render.Printer, r *repo.Repository, everyBlock bool) (*Log, error) {
	l := r.Ledger()
	reader, err := changelog.NewReader(l, l, changelog.NewCache(), "")
	if err != nil {
		return nil, err
	}
	stream, err := reader.NewStream(everyBlock)
	if err != nil {
		return nil, err
	}
	requests, err := Requests(ctx, r)
	if err != nil {
		return nil, err
	}

	words := changelog.Words{
		Person:   func(account string) string { return p.Who(objectstore.Account(account)) },
		Table:    tableName,
		BranchOf: func(block objectstore.Hash) string { return branchOf(l, block) },
		Requests: slices.DeleteFunc(requests, func(q mergerequest.Request) bool { return q.State != string(mergerequest.Merged) }),
	}
	return &Log{ledger: l, stream: stream, words: words}, nil
}

// Requests returns the merge requests of a replica. It has none if the ledger has none, or if the replica lacks their rows.
func Requests(ctx context.Context, r *repo.Repository) (list []mergerequest.Request, err error) {
	book, err := mergerequest.Open(r)
	if err == nil {
		list, err = book.List(ctx)
	}
	isRefused := fault.Of(err) != nil && !fault.IsLocalFailure(err)
	if isRefused || errors.Is(err, mergerequest.ErrNoBook) {
		return nil, nil
	}
	return list, err
}

func tableName(contractAndTable string) string {
	contract, table, _ := strings.Cut(contractAndTable, ".")
	return human.TableName(contract, table)
}

// branchOf returns the name of the branch on which a block was made. It is "" if the replica lacks the block or the branch.
func branchOf(l *ledger.Ledger, block objectstore.Hash) string {
	b, err := l.History().Read(block)
	if err != nil {
		return ""
	}
	record, err := l.BranchByID(b.Branch)
	if err != nil {
		return ""
	}
	return string(record.Name)
}

// Describe returns the sentences of the only block of a log.
func (l *Log) Describe(block objectstore.Hash) ([]changelog.Sentence, error) {
	if _, err := l.add(ledger.Entry{ID: block}); err != nil {
		return nil, err
	}
	return l.finish()[0].Sentences, nil
}

// add takes the next block, which must come before its parents. It returns the change that has ended before this block, if any.
func (l *Log) add(e ledger.Entry) ([]Change, error) {
	b, err := l.ledger.History().Read(e.ID)
	if err != nil {
		return nil, err
	}
	finished, begins, err := l.stream.Add(b)
	if err != nil {
		return nil, err
	}
	changes := slicesx.Map(finished, l.describe)
	if begins {
		l.newest = e
	}
	return changes, nil
}

// finish returns the last change, if any.
func (l *Log) finish() []Change { return slicesx.Map(l.stream.Finish(), l.describe) }

func (l *Log) describe(line changelog.Line) Change {
	return Change{Line: line, Newest: l.newest, Sentences: l.words.Changes(line)}
}

// Each calls fn with the changes of a revision or range, the newest first, until it returns fault.ErrEnough.
func (l *Log) Each(ctx context.Context, rev string, firstParent bool, fn func(Change) error) error {
	each := func(changes []Change) error {
		for _, c := range changes {
			if err := fn(c); err != nil {
				return err
			}
		}
		return nil
	}
	err := l.ledger.Log(ctx, rev, firstParent, 0, func(e ledger.Entry) error {
		changes, err := l.add(e)
		if err != nil {
			return err
		}
		return each(changes)
	})
	if errors.Is(err, fault.ErrEnough) {
		return nil
	}
	return fault.Enough(cmp.Or(each(l.finish()), err)) // an unreadable block does not hide the change after it
}

// Authors counts the changes of a range that are no merges, and names their authors: "3 changes by ann, ben". It is "" if there are none.
func (l *Log) Authors(ctx context.Context, blocks string) (string, error) {
	var people []string
	err := l.Each(ctx, blocks, false, func(c Change) error {
		for _, s := range c.Sentences {
			if !c.IsMerge() && s.Person != "" {
				people = append(people, s.Person)
			}
		}
		return nil
	})
	if err != nil || len(people) == 0 {
		return "", err
	}

	count := human.Plural(len(people), "change")
	slices.Sort(people)
	return fmt.Sprintf("%s by %s", count, strings.Join(slices.Compact(people), ", ")), nil
}
