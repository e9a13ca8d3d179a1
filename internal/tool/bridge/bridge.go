// Package bridge carries proofs between two linked ledgers: the terms of a link, a row for a call, and the coins that are on
// their way. Nobody has to trust it, because each ledger checks what arrives.
package bridge

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// Side is one branch of a ledger, and the key that works on it.
type Side struct {
	*repo.Repository
	Key    crypto.Signer
	Branch string // empty: the current one
	// Server takes the calls if another machine makes the blocks. It may be nil.
	Server repo.Target
	// Copy says that the key must sign no block and no head here, even if it has the right. Its owner may also be the producer
	// at Server, and would have published two lines.
	Copy bool
}

// Link is a row of aergo_link.link with its pins.
type Link struct {
	Name    string            `json:"name"`
	Ledger  string            `json:"ledger"`
	Branch  string            `json:"branch"` // its id
	Term    int64             `json:"term"`
	Signers []string          `json:"signers"`
	Quorum  int64             `json:"quorum"`           // 0: one producer
	Frozen  string            `json:"frozen,omitempty"` // why
	Pins    []sqlcontract.Pin `json:"pins"`
}

// Pin returns the pin of a table.
func (l Link) Pin(contract, table string) (sqlcontract.Pin, bool) {
	i := slices.IndexFunc(l.Pins, func(p sqlcontract.Pin) bool { return p.Contract == contract && p.Table == table })
	if i < 0 {
		return sqlcontract.Pin{}, false
	}
	return l.Pins[i], true
}

// each runs a query at a revision, and calls row for each row. row passes to scan a pointer for each column.
func (s Side) each(ctx context.Context, rev string, row func(scan func(...any) error) error, sql string, args ...any) error {
	rows, err := s.Query(ctx, rev, sql, args...)
	if err != nil {
		return err
	}
	for err == nil && rows.Next() {
		err = row(rows.Scan)
	}
	return errors.Join(err, rows.Err(), rows.Close())
}

// has tells whether a query at a revision gives a row.
func (s Side) has(ctx context.Context, rev, sql string, args ...any) (found bool, err error) {
	err = s.each(ctx, rev, func(func(...any) error) error { found = true; return nil }, sql, args...)
	return found, err
}

// Links returns the links of the branch, by name.
func (s Side) Links(ctx context.Context) (list []Link, err error) {
	if some, err := s.linked(); !some || err != nil {
		return nil, err
	}
	err = s.each(ctx, s.Branch, func(scan func(...any) error) error {
		var l Link
		var signers string
		err := scan(&l.Name, &l.Ledger, &l.Branch, &l.Term, &signers, &l.Quorum, &l.Frozen)
		l.Signers, l.Pins = strings.Split(signers, ","), []sqlcontract.Pin{}
		list = append(list, l)
		return err
	}, "SELECT name, ledger, branch, term, signers, quorum, ifnull(frozen, '') FROM aergo_link.link ORDER BY name")
	for i := 0; i < len(list) && err == nil; i++ {
		err = s.each(ctx, s.Branch, func(scan func(...any) error) error {
			var p sqlcontract.Pin
			err := scan(&p.Contract, &p.Table, &p.Version, &p.Code, &p.Columns, &p.Keys, &p.Defaults, &p.Counts, &p.ADay)
			list[i].Pins = append(list[i].Pins, p)
			return err
		}, "SELECT contract, table_name, version, code, columns, keys, lower(hex(defaults)), counts, a_day FROM aergo_link.pin WHERE ledger = ? ORDER BY 1, 2", list[i].Ledger)
	}
	return list, err
}

// linked tells without a query whether the branch has links, so that a ledger without links pays nothing.
func (s Side) linked() (bool, error) {
	b, err := s.Ledger().Branch(s.Branch)
	if err != nil {
		return false, err
	}
	head, err := s.Ledger().History().Read(b.Head)
	if err != nil {
		return false, err
	}
	n, err := s.Ledger().Engine().CountRows(head.State, sqlcontract.LinkContract, 1)
	return n > 0, err
}

// LinkTo returns the link of the branch to a ledger.
func (s Side) LinkTo(ctx context.Context, id objectstore.Hash) (l Link, ok bool, err error) {
	list, err := s.Links(ctx)
	if i := slices.IndexFunc(list, func(l Link) bool { return l.Ledger == id.String() }); i >= 0 {
		return list[i], true, err
	}
	return l, false, err
}

// Prove proves a row at the head of the branch, or its absence. The producer's key publishes the head for it.
func (s Side) Prove(ctx context.Context, contract, table string, pk []any) (proof.Parts, error) {
	var data []byte
	var err error
	if !s.Copy {
		data, err = s.LinkProofs().ProveRow(ctx, s.Key, s.Branch, contract, table, pk)
	}
	if s.Copy || ledger.IsDenial(err) {
		data, err = s.LinkProofs().ProveRow(ctx, nil, s.Branch, contract, table, pk)
	}
	if err != nil {
		return proof.Parts{}, err
	}
	id := s.Ledger().ID()
	return proof.Split(data, &id)
}

// Offers proves each contract of the branch that has an APPEND ONLY table, or only the named ones. A personal contract must be named.
// The proofs have what a link needs.
func (s Side) Offers(ctx context.Context, only []string) (list []proof.Parts, err error) {
	if len(only) == 0 {
		all, err := s.Ledger().Contracts(s.Branch)
		if err != nil {
			return nil, err
		}
		for _, c := range all {
			if !personal.Is(c.Name) {
				only = append(only, c.Name)
			}
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(only))) {
		c, _, err := s.Ledger().Contract(s.Branch, name)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(c.Tables, func(t *sqlcontract.Table) bool { return t.AppendOnly })
		if i < 0 {
			continue
		}
		p, err := s.Prove(ctx, name, c.Tables[i].Name, slices.Repeat([]any{int64(0)}, len(c.Tables[i].Key))) // any key will do
		if err != nil {
			return nil, err
		}
		list = append(list, p)
	}
	return list, nil
}

// HeadCall returns the call that brings the block of a proof to the branch, or no call if the branch has the block.
func (s Side) HeadCall(ctx context.Context, p proof.Parts) ([]repo.Call, error) {
	known, err := s.has(ctx, s.Branch, `SELECT 1 FROM aergo_link.head WHERE ledger = ?1 AND term = (SELECT term FROM aergo_link.link WHERE ledger = ?1)
		AND number = ?2 AND block = ?3`, p.Ledger.String(), int64(p.Number), p.Block[:])
	if known || err != nil {
		return nil, err
	}
	return []repo.Call{{Contract: sqlcontract.LinkContract, Action: "head", Args: p.Head, Branch: s.Branch}}, nil
}

// Bring brings the block of a proof to the branch.
func (s Side) Bring(ctx context.Context, p proof.Parts) error {
	calls, err := s.HeadCall(ctx, p)
	if err != nil {
		return err
	}
	return s.All(ctx, calls...)
}

// All is Do for calls that must succeed. It returns the first refusal as its error.
func (s Side) All(ctx context.Context, calls ...repo.Call) error {
	refusals, err := s.Do(ctx, calls...)
	return cmp.Or(append(refusals, err)...)
}

// Do makes calls on the branch, in their order. It returns for each call why it was refused, or nil.
func (s Side) Do(ctx context.Context, calls ...repo.Call) (refusals []error, err error) {
	refusals = make([]error, len(calls))
	if len(calls) == 0 {
		return nil, nil
	}
	if s.Copy {
		return refusals, s.push(ctx, calls, refusals)
	}
	if len(calls) > 1 && s.oneProducer() {
		if err := s.inOneBlock(ctx, calls, refusals); !fault.Is(err, fault.NotProducer) || s.Server == nil {
			return refusals, err
		}
		return refusals, s.push(ctx, calls, refusals)
	}
	for i, c := range calls {
		c.Branch = s.Branch
		res, err := s.Call(ctx, s.Key, c)
		if fault.Is(err, fault.NotProducer) && s.Server != nil {
			return refusals, s.push(ctx, calls[i:], refusals[i:])
		}
		if err != nil && res.Transaction.IsZero() {
			return refusals, err
		}
		refusals[i] = err
	}
	return refusals, nil
}

// oneProducer reports whether the branch has a single producer. Several producers put calls into blocks by themselves.
func (s Side) oneProducer() bool {
	b, err := s.Ledger().Branch(s.Branch)
	if err != nil {
		return false
	}
	several, err := s.Node(nil).ValidatorStatus(b.ID)
	return err == nil && several == nil
}

// inOneBlock makes calls that share a block. A block costs several times as much as a claim, here and in each replica.
func (s Side) inOneBlock(ctx context.Context, calls []repo.Call, refusals []error) error {
	var unsigned error
	w, err := s.NewWriter(s.Key, s.Branch, len(calls), func(i int, res repo.Result, err error) {
		if refusals[i] = err; res.Transaction.IsZero() {
			unsigned = cmp.Or(unsigned, err)
		}
	})
	if err != nil {
		return err
	}
	for i := 0; i < len(calls) && err == nil; i++ {
		err = w.Add(ctx, i, calls[i])
	}
	closed := w.Close(ctx)
	return cmp.Or(err, closed, unsigned)
}

// push sends calls to the server, and fetches their blocks. It stores no call, because the next relay sees what is left to do.
func (s Side) push(ctx context.Context, calls []repo.Call, refusals []error) error {
	requests := make([][]byte, len(calls))
	for i, c := range calls {
		c.Branch = s.Branch
		st, err := s.Ask(ctx, s.Key, c, "")
		if err == nil {
			requests[i], err = st.Request.Bytes()
		}
		if err != nil {
			return err
		}
	}
	n := 0
	err := s.Server.Push(ctx, requests, func(v sync.Verdict) error {
		if n < len(refusals) {
			if refusals[n] = v.Err; v.Word == sync.Waiting {
				refusals[n] = fault.New(fault.OutcomeUnknown, "Relay again later.", "the server has queued the call until the branch's producer runs it")
			}
		}
		n++
		return nil
	})
	if err != nil {
		return err
	}
	return s.Refresh(ctx)
}

// Refresh fetches the new blocks of the branch, if there is a Server.
func (s Side) Refresh(ctx context.Context) error {
	if s.Server == nil {
		return nil
	}
	b, err := s.Ledger().Branch(s.Branch)
	if err != nil {
		return err
	}
	did, err := s.Fetch(ctx, s.Server, repo.FetchOptions{Branches: []string{b.Name}})
	for _, b := range did.Branches {
		err = errors.Join(err, b.Refused)
	}
	return err
}
