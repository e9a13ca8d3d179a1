package webui

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
)

// inboxTimeout is how long the first page of a host opens ledgers to look for merge requests.
const inboxTimeout = 2 * time.Second

// An inbox has the merge requests of a host that wait for the visitor.
type inbox struct {
	Tasks     []task
	Unchecked []string // the places of the ledgers that could not be read in time
}

type task struct {
	mergerequest.Task
	Place  string
	Author string // by name
}

func (p *Pages) inbox(ctx context.Context, client gateway.Client, ledgers []hosting.Ledger) (box inbox) {
	began := time.Now()
	for _, l := range ledgers {
		if !l.Member || l.Archived {
			continue
		}
		if time.Since(began) > inboxTimeout {
			box.Unchecked = append(box.Unchecked, l.Place)
			continue
		}
		tasks, err := p.tasksIn(ctx, client, l.Place)
		if err != nil { // the ledger's own pages say why
			box.Unchecked = append(box.Unchecked, l.Place)
		}
		box.Tasks = append(box.Tasks, tasks...)
	}
	return box
}

func (p *Pages) tasksIn(ctx context.Context, client gateway.Client, place string) (tasks []task, err error) {
	session, _, err := p.OpenFor(gateway.Callers, client, place+"/")
	if err != nil {
		return nil, err
	}
	defer session.Close()
	book, err := mergerequest.Open(session.View)
	if session.CallsOnly || errors.Is(err, mergerequest.ErrNoBook) || fault.Is(err, fault.Restricted) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	waiting, err := book.Inbox(ctx, session.Account)
	for _, t := range waiting {
		tasks = append(tasks, task{t, place, session.View.Ledger().Called(t.Author)})
	}
	return tasks, err
}
