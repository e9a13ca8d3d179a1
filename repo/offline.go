package repo

import (
	"crypto"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An expired transaction cannot be signed again without a person's decision: its expiry is part of the key that lets it run only once.

// offlineLife is how long the transactions of an Offline view can wait. It leaves a margin to sqlcontract.MaxLife for a producer whose clock is behind.
const offlineLife = 365 * 24 * time.Hour

// Offline is [Repository.Ahead] for a program that nobody watches. What it signs for another producer can wait for a year instead of 90 days.
// If waiting work has expired all the same, reads and writes of its branch fail with AG0431 instead of leaving it out, and PushWork has
// that error among its answers. The requests stay stored until they are dropped.
func (r *Repository) Offline() *Repository {
	v := r.Ahead()
	v.isOffline = true
	return v
}

// extendLife sets the expiry of a new transaction that will wait in an Offline view.
func (s signer) extendLife(q *sqlcontract.Request) error {
	if !s.r.isOffline || !q.Expiry.IsZero() {
		return nil
	}
	state, err := s.r.ledger.DD().Head()
	if err != nil {
		return err
	}
	produces, err := s.r.producesFor(state, s)
	if err != nil || produces {
		return err
	}
	q.Expiry = q.Created.Add(offlineLife)
	return nil
}

// checkNotExpired fails in an Offline view if some work has expired.
func (r *Repository) checkNotExpired(w branchWork) error {
	if !r.isOffline || r.ledger.Now().UnixMilli() <= w.Expiry {
		return nil
	}
	return fault.New(fault.Expired, "To list them: aergo request. To make one again: aergo request redo ID. To give one up: aergo request drop ID",
		"changes of %s have waited in this clone for so long that they have expired", w.record.Name)
}

// expiredWork returns the answers to the expired transactions of a key in an Offline view. No push sends them.
func (r *Repository) expiredWork(key crypto.Signer) (answers []Answer, err error) {
	if !r.isOffline {
		return nil, nil
	}
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return nil, err
	}
	kept, err := request.Kept(r.ledger)
	if err != nil {
		return nil, err
	}

	for _, st := range kept {
		if !st.Request.HasTransactions() || !fault.Is(st.Problem, fault.Expired) {
			continue
		}
		isOwn, err := r.ledger.SignsFor(account, st.Account)
		if err != nil {
			return nil, err
		}
		if isOwn {
			answers = append(answers, Answer{Summary: summaryOfRequest(r.ledger, st), Err: st.Problem})
		}
	}
	return answers, nil
}
