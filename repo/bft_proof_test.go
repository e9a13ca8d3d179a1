package repo_test

import (
	"crypto"
	"errors"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// TestAStrangerChecksWhatIsFinal: he has a proof file and the id of the ledger. Whoever forges the file, also with the keys of too few
// producers or of those who were replaced, does not convince him.
func TestAStrangerChecksWhatIsFinal(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock", "echo")
		for name, m := range machines {
			m.follows(keyOf(name), s.serveAs(s.key))
			s.follows(s.key, m.serveAs(keyOf(name)))
		}
		together := func(names ...string) {
			t.Helper()
			s.protect("main", ledger.Protection{Council: accountsOf(names...)})
			for name, m := range machines {
				until(t, "the directory reaches "+name, func() bool { return m.says().Block().ID == s.says().Block().ID })
			}
		}
		sell := func() repo.Result {
			t.Helper()
			res, err := machines["acme"].Call(ctx, keyOf("acme"), sells(1))
			if err != nil {
				t.Fatal(err)
			}
			until(t, "the sale reaches the owner", func() bool { return s.head("main").Head == res.Block })
			return res
		}
		_, err := s.ProveRow(ctx, s.key, "", "shop", "item", []any{"tea"})
		s.wants("AG0502", err) // no producer can prove it alone, and no quorum has signed yet
		together("acme", "bolt", "cargo", "dock")
		first, last := sell(), sell()
		id := s.Ledger().ID()
		row := func() []byte {
			t.Helper()
			data, err := s.FullProofs().ProveRow(ctx, nil, "", "shop", "item", []any{"tea"})
			if err != nil {
				t.Fatal(err)
			}
			return data
		}
		real := row()
		rep, err := proof.Verify(real, &id)
		if err != nil || rep.Row[2] != int64(98) || rep.Published != last.Block || len(rep.Producers) != 4 || len(rep.Quorum) < 3 || len(rep.Notices) > 0 {
			t.Fatalf("a row: %+v, %v", rep, err)
		}
		data, err := s.ProveTransaction(ctx, nil, first.Transaction.String())
		if err != nil {
			t.Fatal(err)
		}
		if rep, err := proof.Verify(data, &id); err != nil || rep.Block != first.Block || rep.Call != "shop.sell(n=1, sku=tea)" {
			t.Errorf("a transaction: %+v, %v", rep, err)
		}

		old := made(s)
		together("acme", "bolt", "cargo", "echo")
		sell() // of the old producers, who hand the branch over
		sell() // of the new ones
		for what, data := range map[string][]byte{"of the last producers": real, "that is short": data, "of the present ones": row()} {
			if rep, err := proof.JudgeHere(s.Ledger(), data); err != nil || len(rep.Notices) > 0 {
				t.Errorf("a proof %s: %+v, %v", what, rep.Notices, err)
			}
		}
		now := made(s)

		forged := map[string]func(p *proof.ProofFile){
			"a signature twice": func(p *proof.ProofFile) { x := &p.Final.Certificate; x.Sigs[1] = x.Sigs[0] },
			"a member twice":    func(p *proof.ProofFile) { x := &p.Final.Certificate; x.Sigs = append(x.Sigs[:2:2], x.Sigs[0]) },
			"too few": func(p *proof.ProofFile) {
				x := &p.Final.Certificate
				for x.Sigs = x.Sigs[:2]; len(now.Signers(*x)) > 2; {
					x.Who[0] &= x.Who[0] - 1
				}
			},
			"nobody":                     func(p *proof.ProofFile) { p.Final.Certificate.Who, p.Final.Certificate.Sigs = [2]uint64{}, nil },
			"another epoch":              func(p *proof.ProofFile) { p.Final.Certificate.Epoch++ },
			"another round":              func(p *proof.ProofFile) { p.Final.Certificate.Round++ },
			"votes, which end nothing":   func(p *proof.ProofFile) { p.Final.Certificate.Kind = simplex.Vote },
			"another appointment":        func(p *proof.ProofFile) { p.Final.Since-- },
			"another parent":             func(p *proof.ProofFile) { p.Final.Parents = [][]byte{p.Headers[0]} },
			"no block before the parent": func(p *proof.ProofFile) { p.Final.Parents = p.Final.Parents[:1] },
			"no block at all before the parent": func(p *proof.ProofFile) {
				h := sure(branch.DecodeHeader(p.Final.Parents[0]))
				h.Parents, h.Number, h.Generation, h.MergeRecord, h.Conduct = nil, 0, 0, objectstore.Hash{}, nil
				parent := sure(wire.Marshal(h))
				h = sure(branch.DecodeHeader(p.Headers[0]))
				h.Parents, h.Number, h.Generation = []objectstore.Hash{objectstore.Sum(objectstore.KindBlock, parent)}, 1, 1
				p.Headers, p.Final.Parents = [][]byte{sure(h.Encode())}, [][]byte{parent}
			},
			"another branch": func(p *proof.ProofFile) {
				p.Branch = sure(branch.Descriptor{Version: 1, Ledger: id, Creator: s.Ledger().Owner(), Salt: objectstore.Hash{1}}.Encode())
			},
			"an older directory":    func(p *proof.ProofFile) { p.Directory = p.Directory[:len(p.Directory)-1] },
			"also a head statement": func(p *proof.ProofFile) { p.Statement, p.Seal = []byte{0xa0}, []byte{0xa0} },
			"no certificate":        func(p *proof.ProofFile) { p.Final = nil },
			"a block of one producer after it": func(p *proof.ProofFile) {
				h := next(p.Headers[0])
				h.Round, h.Producer = 0, accountsOf("acme")[0]
				p.Headers = append([][]byte{sure(h.Encode())}, p.Headers...)
			},
			"a block of one producer before it": func(p *proof.ProofFile) {
				h := sure(branch.DecodeHeader(p.Final.Parents[0]))
				h.Round = 0
				p.Headers = append(p.Headers, sure(h.Encode()))
			},
			"a block after it that a quorum of those before has signed": func(p *proof.ProofFile) { signs(p, old, "acme", "bolt", "cargo", "dock") },
			"a block after it that too few have signed":                 func(p *proof.ProofFile) { signs(p, now, "bolt", "echo") },
		}
		check := func(forge func(p *proof.ProofFile)) error {
			var p proof.ProofFile
			if err := wire.Unmarshal(row(), &p); err != nil {
				t.Fatal(err)
			}
			forge(&p)
			_, err := proof.Verify(sure(wire.Marshal(p)), &id)
			return err
		}
		for what, forge := range forged {
			if err := check(forge); code(err) != "AG0604" {
				t.Errorf("%s: %v", what, err)
			} else {
				t.Logf("%s: %v", what, err)
			}
		}
		if err := check(func(p *proof.ProofFile) { signs(p, now, "acme", "bolt", "echo") }); err != nil {
			t.Errorf("the forger of this test signs wrongly: %v", err)
		}

		// The producers before sign another past, on their last block. Who knows only their directory cannot tell, others can.
		past := sure(wire.Marshal(func() (p proof.ProofFile) {
			if err := wire.Unmarshal(real, &p); err != nil {
				t.Fatal(err)
			}
			signs(&p, old, "acme", "bolt", "dock")
			return p
		}()))
		if _, err := proof.Verify(past, &id); err != nil {
			t.Errorf("who knows nothing else: %v", err)
		}
		s.wants("AG0604", second(proof.Judge(past, proof.Options{Directory: s.export()})))
		if rep, err := proof.Judge(past, proof.Options{Directory: s.export(), Accept: proof.Gaps{Unconfirmed: true}}); err != nil || len(rep.Notices) != 1 {
			t.Errorf("who knows the newest directory: %+v, %v", rep.Notices, err)
		}
		_, err = proof.JudgeHere(s.Ledger(), past)
		s.wants("AG0606", err)

		// Once two of its three signers have left, they alone could have forged it.
		together("acme", "cargo", "echo")
		s.wants("AG0502", second(proof.Judge(past, proof.Options{Directory: s.export()})))
	})
}

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// made returns the council that has made the head of main.
func made(s *story) quorum.Set {
	s.Helper()
	return sure(validatorset.ForBlock(s.Ledger(), sure(s.Ledger().History().Read(s.head("main").Head))))
}

// next returns a header that can follow another one.
func next(after []byte) branch.Header {
	b := sure(branch.DecodeBlock(after))
	h := b.Header
	h.Parents, h.Number, h.Generation, h.Round = []objectstore.Hash{b.ID}, b.Number+1, b.Generation+1, b.Round+1
	return h
}

// signs puts another block on the first one of a proof, which some members of a council sign.
func signs(p *proof.ProofFile, by quorum.Set, names ...string) {
	h := next(p.Headers[0])
	h.Epoch = by.Epoch
	h.Producer = by.Members[by.Leader(h.Round)]
	data := sure(h.Encode())
	x := simplex.Certificate{Ballot: simplex.Ballot{Kind: simplex.Final, Epoch: h.Epoch, Round: h.Round, Block: simplex.ID(sure(h.ID()))}}
	keys := map[objectstore.Account]crypto.Signer{}
	for _, name := range names {
		keys[accountsOf(name)[0]] = keyOf(name)
	}
	for i, a := range by.Members {
		if keys[a] != nil {
			x.Who[0] |= 1 << i
			x.Sigs = append(x.Sigs, sure(by.Sign(x.Ballot, a, keys[a])))
		}
	}
	p.Final.Parents, p.Final.Since, p.Final.Certificate = [][]byte{p.Headers[0], p.Final.Parents[0]}, by.Since(), x
	p.Headers = append([][]byte{data}, p.Headers...)
}

// TestProofsOfOldBlocksStayShort: there is a certificate near each block, also when the branch has gone on for long.
func TestProofsOfOldBlocksStayShort(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		m := machines["acme"]
		var old objectstore.Hash
		for i := range 20 {
			res, err := m.Call(ctx, s.key, repo.Call{Contract: "shop", Action: "add_item", Args: args{"sku": fmt.Sprint(i), "price": int64(1), "stock": int64(1)}})
			if err != nil {
				t.Fatal(err)
			}
			if i == 0 {
				old = res.Transaction
			}
		}
		data, err := m.FullProofs().ProveTransaction(ctx, nil, old.String())
		if err != nil {
			t.Fatal(err)
		}
		var p proof.ProofFile
		if err := wire.Unmarshal(data, &p); err != nil || len(p.Headers) > 16 {
			t.Errorf("%d headers, %v", len(p.Headers), err)
		}
		if _, err := proof.JudgeHere(m.Ledger(), data); err != nil {
			t.Error(err)
		}
	})
}

// TestNothingStandsOnAProposal: a machine stores blocks before the producers have agreed on them. Nobody can merge one, or begin a
// branch or another ledger there.
func TestNothingStandsOnAProposal(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		m := machines["acme"]
		if _, err := m.CreateBranch("mine", "main", s.key, false); err != nil {
			t.Fatal(err)
		}
		res, err := m.Call(ctx, s.key, sells(1))
		if err != nil {
			t.Fatal(err)
		}
		proposal := sure(branch.DecodeBlock(sure(next(sure(sure(m.Ledger().History().Read(res.Block)).Encode())).Encode())))
		b := m.Ledger().Store().NewBatch()
		defer b.Close()
		if err := errors.Join(m.Ledger().History().Put(b, proposal, []byte{0xa0}), b.Commit()); err != nil {
			t.Fatal(err)
		}
		into := repo.MergeOptions{Into: "mine", Automatic: true}
		_, err = m.Merge(ctx, s.key, proposal.ID.String(), into)
		m.wants("AG0736", err)
		_, err = m.CreateBranch("other", proposal.ID.String(), s.key, false)
		m.wants("AG0736", err)
		if did, err := m.Merge(ctx, s.key, res.Block.String(), into); err != nil || did.Included != 1 {
			t.Errorf("what is final can be merged: %+v, %v", did.Verdicts, err)
		}
		c.stops["acme"]()
		if err := m.Close(); err != nil {
			t.Fatal(err)
		}
		_, _, err = repo.InitPrivate(ctx, t.TempDir(), s.key, repo.From{Path: m.dir, Revision: proposal.ID.String()}, repo.Options{})
		m.wants("AG0544", err)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		_, _, err = repo.InitPrivate(ctx, t.TempDir(), s.key, repo.From{Path: s.dir, Final: true}, repo.Options{}) // it has only the owner's blocks
		m.wants("AG0736", err)
		private, did, err := repo.InitPrivate(ctx, t.TempDir(), s.key, repo.From{Path: m.dir, Revision: "main", Final: true}, repo.Options{})
		if err != nil || did.Block != res.Block {
			t.Fatalf("a ledger begins at what is final: %+v, %v", did, err)
		}
		if err := private.Close(); err != nil {
			t.Error(err)
		}
	})
}
