package stamp_test

import (
	"bytes"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/testing/tsatest"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var head = stamp.Head{Ledger: object.Hash{1}, Branch: object.Hash{2}, Number: 3, Block: object.Hash{4}}

func trusting(roots []byte) stamp.Trust {
	t := stamp.Trust{Roots: x509.NewCertPool()}
	t.Roots.AppendCertsFromPEM(roots)
	return t
}

// vector has a stamp of openssl ts, whose certificates were valid for one day.
type vector struct{ Message, Roots, Stamp, Finding string }

func readVector(t testing.TB) (v vector, data []byte) {
	if err := json.Unmarshal(must(os.ReadFile("../../testdata/vectors/stamp.json")), &v); err != nil {
		t.Fatal(err)
	}
	return v, must(hex.DecodeString(v.Stamp))
}

func refused(t *testing.T, f stamp.Finding, reason string) {
	t.Helper()
	if f.Verified || !f.Time.IsZero() || !strings.Contains(f.Reason, reason) || strings.Contains(f.String(), "existed") {
		t.Errorf("the block %s; want a refusal with %q", f, reason)
	}
}

func TestAStampOutlivesItsCertificates(t *testing.T) {
	v, data := readVector(t)
	s := must(stamp.Decode(data))
	if f := s.Verify(trusting([]byte(v.Roots)), nil); !f.Verified || f.String() != v.Finding || string(s.Message()) != v.Message {
		t.Errorf("%s %s", s.Message(), f)
	}
}

func TestEveryChangedByteIsRefused(t *testing.T) {
	v, data := readVector(t)
	for i := range data {
		changed := bytes.Clone(data)
		changed[i] ^= 1
		if _, err := stamp.Decode(changed); err == nil {
			t.Fatalf("byte %d can change", i)
		}
	}
	s := must(stamp.Decode(data))
	s.Token[len(s.Token)-1] ^= 1
	refused(t, s.Verify(trusting([]byte(v.Roots)), nil), "verification failure")
	data[2] = 2
	if _, err := stamp.Decode(data); !fault.Is(err, fault.NewerFormat) {
		t.Errorf("version 2: %v", err)
	}
}

func TestOnlyATrustedAuthorityCounts(t *testing.T) {
	tier.Needs(t, "openssl")
	a, other := must(tsatest.New(t.TempDir())), must(tsatest.New(t.TempDir()))
	trust := trusting(must(os.ReadFile(filepath.Join(a.Dir, "root.pem"))))
	query := must(a.OpenSSL(head.Message(), "ts -query -data input -sha256 -cert"))
	const reply = "ts -reply -section tsa -queryfile input -token_out"
	asked := time.Now()
	s := stamp.Stamp{Head: head, Token: must(a.OpenSSL(query, reply))}
	if f := s.Verify(trust, nil); !f.Verified || f.Witness != tsatest.Name || f.Time.Before(asked) {
		t.Fatal(f)
	}
	refused(t, s.Verify(stamp.Trust{}, nil), "no root certificates")
	refused(t, stamp.Stamp{Head: head, Token: must(other.OpenSSL(query, reply))}.Verify(trust, nil), "unknown authority")

	info := must(a.OpenSSL(s.Token, "cms -verify -noverify -inform DER -in input"))
	byServer := must(a.OpenSSL(info, "cms -sign -cades -binary -nodetach -econtent_type id-smime-ct-TSTInfo -signer serving.pem -inkey serving.key -in input -outform DER"))
	refused(t, stamp.Stamp{Head: head, Token: byServer}.Verify(trust, nil), "key usage")

	s.Number++
	refused(t, s.Verify(trust, nil), "mismatched message")
}

func TestOnlyTheRecordOfATrustedLedgerCounts(t *testing.T) {
	s := stamp.Stamp{Head: head, Witness: object.Hash{9}, Proof: []byte("proof")}
	trust := stamp.Trust{Ledgers: []object.Hash{s.Witness}}
	proving := func(change func(*stamp.Record)) stamp.Opener {
		r := stamp.Record{Branch: "main", Time: time.UnixMilli(1001), Contract: "witness", Table: "witnessed_head", Key: head.Key(), Present: true}
		change(&r)
		return func([]byte, object.Hash) (stamp.Record, error) { return r, nil }
	}
	right := proving(func(*stamp.Record) {})
	if f := s.Verify(trust, right); f.String() != "existed no later than 1970-01-01 00:00:02 UTC, says ledger "+s.Witness.String() {
		t.Error(f)
	}
	refused(t, s.Verify(stamp.Trust{}, right), "not given as a witness")
	refused(t, s.Verify(trust, nil), "no proofs")
	refused(t, s.Verify(trust, func([]byte, object.Hash) (stamp.Record, error) { return stamp.Record{}, errors.New("forged") }), "forged")
	for _, change := range []func(*stamp.Record){
		func(r *stamp.Record) { r.Present = false },
		func(r *stamp.Record) { r.Branch = "draft" },
		func(r *stamp.Record) { r.Contract = "shop" },
		func(r *stamp.Record) { r.Key[3] = []byte("another block") },
	} {
		refused(t, s.Verify(trust, proving(change)), "not that of a record")
	}
}

// FuzzStamp reads its input as a stamp, and as a token, which the checksum would otherwise shield.
func FuzzStamp(f *testing.F) {
	v, data := readVector(f)
	trust := trusting([]byte(v.Roots))
	f.Add(data)
	f.Add(must(stamp.Decode(data)).Token)
	f.Fuzz(func(t *testing.T, data []byte) {
		if s, err := stamp.Decode(data); err == nil && !bytes.Equal(must(s.Encode()), data) {
			t.Error("a stamp has two encodings")
		}
		if found := (stamp.Stamp{Head: head, Token: data}).Verify(trust, nil); found.Verified && found.String() != v.Finding {
			t.Errorf("a changed token says that the block %s", found)
		}
	})
}
