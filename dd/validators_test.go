package dd

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore"
)

func validatorSet(names string) SetValidators {
	return SetValidators{Validators: slices.Sorted(slices.Values(slicesx.Map(strings.Fields(names), account)))}
}

func writerRole(person string) Grant {
	return Grant{Role: Writer, Pattern: "*", Account: account(person)}
}

// consortium is alice's ledger after she has handed the directory to four validators.
func consortium(t *testing.T) *world {
	w := newWorld(t)
	w.signs("alice", "alice", SetEngine{Engine: 2})
	w.signs("alice", "alice", validatorSet("acme bolt cargo dock"))
	return w
}

func (w *world) draft(c Change) Draft {
	return must(w.head().Draft(3000, []SignedOperation{w.sign("alice", c)}))
}

// certificate has the ballots of some validators of the head. "acme=x" signs for acme with the key of x.
func (w *world) certificate(kind simplex.Kind, d Draft, voters string) []byte {
	head := w.head()
	x := simplex.Certificate{Ballot: simplex.Ballot{Kind: kind, Epoch: head.block.Number + 1, Round: 1, Block: simplex.ID(d.ID)}}
	ballot := DraftBallotID(head.block.ID, byte(kind), x.Epoch, x.Round, d.ID)
	for i, a := range head.Validators() {
		for voter := range strings.FieldsSeq(voters) {
			if names := strings.Split(voter, "="); account(names[0]) == a {
				key := names[len(names)-1]
				x.Who[0] |= 1 << i
				x.Sigs = append(x.Sigs, must(makeSeal(descriptor(key), sign.PurposeVote, head.Ledger(), ballot, signers(key))))
			}
		}
	}
	return must(wire.Marshal(x))
}

func (w *world) certified(c Change, voters string) SealedBlock {
	d := w.draft(c)
	return must(d.Block.Certified(w.certificate(simplex.Final, d, voters)))
}

func (w *world) receives(block SealedBlock) error {
	return w.commit(func(b objectstore.Batch) error {
		_, err := w.d.Accept(b, []SealedBlock{block}, 3000)
		return err
	})
}

func TestOnlyAQuorumExtendsTheDirectory(t *testing.T) {
	w := consortium(t)
	for _, person := range []string{"alice", "acme"} {
		_, _, err := w.head().Make(3000, []SignedOperation{w.sign("alice", writerRole("bob"))}, nil, signers(person)...)
		w.refused(fault.BadSignature, err)
	}
	d := w.draft(writerRole("bob"))
	valid := w.certificate(simplex.Final, d, "acme bolt dock")
	damaged := bytes.Clone(valid)
	damaged[len(damaged)-10] ^= 1
	forged := map[string][]byte{
		"no certificate":      nil,
		"two of four":         w.certificate(simplex.Final, d, "acme bolt"),
		"one ballot twice":    w.certificate(simplex.Final, d, "acme bolt cargo=bolt"),
		"a stranger's ballot": w.certificate(simplex.Final, d, "acme bolt cargo=alice"),
		"only notarized":      w.certificate(simplex.Vote, d, "acme bolt dock"),
		"another block's":     w.certificate(simplex.Final, w.draft(writerRole("carol")), "acme bolt dock"),
		"a damaged signature": damaged,
	}
	for name, certificate := range forged {
		if err := w.receives(must(d.Block.Certified(certificate))); !fault.Is(err, fault.BadSignature) {
			t.Errorf("a block with %s: %v", name, err)
		}
	}
	w.ok(w.receives(must(d.Block.Certified(valid))))

	var file excerptFile
	w.ok(wire.Unmarshal(w.excerpt(writes("bob")), &file))
	for name, certificate := range forged {
		file.Steps[len(file.Steps)-1].Seal = certificate
		if _, err := OpenExcerpt(must(wire.Marshal(file))); err == nil {
			t.Errorf("an excerpt with %s is valid", name)
		}
	}
}

func TestWhoMayAppointValidators(t *testing.T) {
	w := newWorld(t)
	w.refused(fault.NeedsEngine2, w.do("alice", validatorSet("acme bolt")))
	w.signs("alice", "alice", SetEngine{Engine: 2})
	w.refused(fault.PermissionDenied, w.do("mallory", validatorSet("acme mallory")))
	w.refused(fault.InvalidValue, w.do("alice", validatorSet("acme")))
	w.refused(fault.InvalidValue, w.do("alice", validatorSet("acme acme bolt")))
	w.signs("alice", "alice", append(enrolled("bob", Admin), SetThreshold{Threshold: 2})...)
	w.refused(fault.SignaturesMissing, w.do("alice", validatorSet("acme bolt")))
}

func TestTheProducerCanHandOverInOnlyOneBlock(t *testing.T) {
	w := newWorld(t)
	before := w.signs("alice", "alice", SetEngine{Engine: 2})
	grant, handover := w.sign("alice", writerRole("bob")), w.sign("alice", validatorSet("acme bolt cargo dock"))
	at, _ := before.handoverTime(handover.Data)
	try := func(edit func(*Header), ops ...SignedOperation) error {
		h, sl, err := before.build(at, ops, account("alice"))
		w.ok(err)
		edit(&h)
		_, err = before.Next(must(seal(h, sl, descriptor("alice"), signers("alice"))))
		return err
	}
	w.ok(try(func(*Header) {}, handover))
	w.refused(fault.BadSignature, try(func(*Header) {}, handover, grant))
	w.refused(fault.BadSignature, try(func(h *Header) { h.Time++ }, handover))
	w.refused(fault.BadSignature, try(func(h *Header) { h.Extensions[7] = []byte{1} }, handover))
	w.ok(w.append(grant))
	w.refused(fault.StaleBranch, w.append(handover))
}

func TestTwoCertifiedChainsAreEvidence(t *testing.T) {
	w := consortium(t)
	a, b := w.certified(writerRole("bob"), "acme bolt cargo"), w.certified(writerRole("carol"), "bolt cargo dock")
	w.ok(w.receives(a))
	w.ok(w.receives(b))
	if f := must(w.d.StandingFork(w.head())); f == nil || !strings.Contains(w.head().Refusal(*f).Error(), "validators made two chains") {
		t.Fatalf("the fork is %+v", f)
	}
	if s := w.signs("alice", "alice", SetProducer{Account: account("alice")}); must(w.d.StandingFork(s)) != nil {
		t.Error("the admins have not settled the fork")
	}
}

// The validators finalize their successors and a new key. Then their quorum is lost, and the admins replace them.
func TestValidatorsVector(t *testing.T) {
	w := consortium(t)
	w.ok(w.receives(w.certified(validatorSet("acme bolt echo ferry"), "bolt cargo dock")))
	w.refused(fault.BadSignature, w.receives(w.certified(writerRole("bob"), "bolt echo=cargo ferry=dock")))
	w.ok(w.receives(w.certified(newKey("acme", "acme2"), "acme echo ferry")))
	w.refused(fault.BadSignature, w.receives(w.certified(writerRole("bob"), "acme echo ferry")))
	w.ok(w.receives(w.certified(writerRole("bob"), "acme=acme2 echo ferry")))

	late := w.certified(writerRole("mallory"), "bolt echo ferry")
	replaced := w.signs("alice", "alice", SetProducer{Account: account("alice")})
	if w.ok(w.receives(late)); w.head().block.ID != replaced.block.ID {
		t.Fatal("the replaced validators have come back")
	}
	w.signs("alice", "alice", validatorSet("bolt cargo dock echo"))
	w.ok(w.receives(w.certified(writerRole("carol"), "bolt cargo dock")))

	export := must(wire.Marshal(File{Version: 1, Genesis: must(genesisBytes(w.db, w.d.Ledger())), Directory: w.chain()}))
	report := must(VerifyFile(export, nil))
	made := append(must(json.MarshalIndent(map[string]string{
		"comment": "Validators have certified blocks 3, 4, 5 and 8 of the exported directory. The excerpt shows that bob may write to main.",
		"ledger":  report.Ledger.String(), "head": report.Block.String(),
		"export": hex.EncodeToString(export), "excerpt": hex.EncodeToString(w.excerpt(writes("bob"))),
	}, "", " ")), '\n')
	const file = "../testdata/vectors/directory-validators.json"
	if *update {
		w.ok(os.WriteFile(file, made, 0o644))
	}
	if !bytes.Equal(made, must(os.ReadFile(file))) {
		t.Fatalf("%s is not what this code makes: a format has changed", file)
	}
}
