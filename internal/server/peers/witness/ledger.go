package witness

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// ledgerWitness returns a ledger as a witness. recordAndProve returns the proof of its record of a head.
func ledgerWitness(id objectstore.Hash, recordAndProve func(context.Context, stamp.Head) ([]byte, error)) Witness {
	fill := func(ctx context.Context, s *stamp.Stamp) (err error) {
		if s.Ledger == id {
			return ErrOwnWitness
		}
		s.Proof, err = recordAndProve(ctx, s.Head)
		return err
	}
	return Witness{"ledger " + id.Short(), stamp.Stamp{Witness: id}, stamp.Trust{Ledgers: []objectstore.Hash{id}}, fill}
}

// ErrOwnWitness refuses a ledger's word about itself.
var ErrOwnWitness = fault.New(fault.InvalidArgument, "Name a ledger that somebody else runs.", "a ledger cannot be its own witness")

// Local returns an open ledger as a witness. The key must administer it, and make its blocks.
func Local(r *repo.Repository, key crypto.Signer) Witness {
	return ledgerWitness(r.Ledger().ID(), func(ctx context.Context, h stamp.Head) ([]byte, error) {
		l, d := r.Ledger(), Records()
		me, err1 := l.AccountFor(key)
		deployed, err2 := Deployed(l, d)
		err := cmp.Or(err1, err2, MayWitness(l, me))
		if err == nil && !deployed {
			_, err = r.Deploy(ctx, key, d.Branch, d.Contract, d.Source)
		}
		if err == nil {
			admit := Admit(h.Ledger, me)
			admit.IdempotencyKey = h.Ledger.String()
			_, err = r.Call(ctx, key, admit)
		}
		if err == nil {
			_, err = r.Call(ctx, key, record(h))
		}
		if err != nil {
			return nil, fmt.Errorf("in the witness ledger: %w", err)
		}
		return r.ProveRow(ctx, key, d.Branch, d.Contract, stamp.WitnessTable, h.Key())
	})
}

// servedLedger returns the ledger with an address for cloning as a witness.
func servedLedger(c connection, u *url.URL) (Witness, error) {
	at, err := sync.ParseAddress(u.String())
	if err != nil {
		return Witness{}, err
	}
	if at.Ledger.IsZero() || c.user == nil {
		return Witness{}, fault.New(fault.InvalidArgument, "Ask its admin, who runs: aergo stamp accept LEDGER NAME",
			"the address of a witness ledger needs a token and the ledger's id: https://NAME:SECRET@HOST/PATH#ID")
	}
	c.transport.TLSClientConfig = at.Server.TLSConfig()
	remote := api{c.client(), (&url.URL{Scheme: u.Scheme, Host: u.Host}).JoinPath("api/v1", u.Path)}
	return ledgerWitness(at.Ledger, func(ctx context.Context, h stamp.Head) ([]byte, error) {
		data, err := remote.recordAndProve(ctx, h)
		if err != nil {
			return nil, noStamp(at.URL, err)
		}
		return data, nil
	}), nil
}

// api is the HTTP API of a witness ledger.
type api struct {
	client *http.Client
	base   *url.URL
}

func (a api) recordAndProve(ctx context.Context, h stamp.Head) ([]byte, error) {
	call := record(h)
	body, err := json.Marshal(map[string]any{"contract": call.Contract, "action": call.Action, "args": call.Args, "branch": call.Branch})
	if err != nil {
		return nil, err
	}
	if body, err = a.send(ctx, http.MethodPost, a.base.JoinPath("calls").String(), body); err != nil {
		return nil, err
	}
	var result struct{ Status, Reason string }
	if err := json.Unmarshal(body, &result); err != nil {
		return nil, err
	} else if result.Status != "ok" {
		return nil, fmt.Errorf("it answers %.300q", cmp.Or(result.Reason, result.Status))
	}
	query := url.Values{"at": {call.Branch}}
	for _, cell := range h.Key() {
		query.Add("key", fmt.Sprint(cell))
	}
	return a.send(ctx, http.MethodGet, a.base.JoinPath("proofs/rows", call.Contract+"."+stamp.WitnessTable).String()+"?"+query.Encode(), nil)
}

func (a api) send(ctx context.Context, method, to string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, to, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(io.LimitReader(response.Body, stamp.MaxSize))
	switch {
	case response.StatusCode != http.StatusOK:
		var refusal struct{ What string }
		_ = json.Unmarshal(data, &refusal) // a proxy answers in HTML
		return nil, fmt.Errorf("it answers %.300q", cmp.Or(refusal.What, response.Status))
	case len(data) == stamp.MaxSize:
		return nil, fmt.Errorf("its response is too large for a stamp of %d bytes", stamp.MaxSize)
	}
	return data, err
}
