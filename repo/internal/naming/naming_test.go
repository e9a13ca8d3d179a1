package naming_test

import (
	"bytes"
	"crypto"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/repo/internal/naming"
)

var ann, ben, cat = ledgertest.Key("ann"), ledgertest.Key("ben"), ledgertest.Key("cat")

// team is Ann's ledger, in which Ben and Cat write. Ben has made the branch fix.
type team struct {
	testing.TB
	*repo.Repository
	rename, deletion naming.Naming // of that branch
}

func newTeam(t testing.TB) team {
	r, err := repo.Init(t.TempDir(), ann, repo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	s := team{TB: t, Repository: r}
	s.change(dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(ben)})
	s.change(dd.Grant{Role: dd.Writer, Pattern: "*", Account: keys.Account(cat)})
	b, err := r.CreateBranch("fix", "main", ben, false)
	if err != nil {
		t.Fatal(err)
	}
	_, descriptor, err := r.Ledger().Store().Get(b.ID)
	if err != nil {
		t.Fatal(err)
	}
	s.rename = naming.Naming{Descriptor: descriptor, Name: "prices", Time: time.Now().UnixMilli()}
	s.deletion = s.rename
	s.deletion.DeletedAt = b.Head
	return s
}

func (s team) change(c dd.Change) {
	if err := s.Change(s.Context(), ann, c); err != nil {
		s.Fatal(err)
	}
}

func (s team) state() dd.State {
	state, err := s.Ledger().DD().Head()
	if err != nil {
		s.Fatal(err)
	}
	return state
}

func (s team) sign(key crypto.Signer, n naming.Naming) naming.Signed {
	signed, err := naming.Sign(s.state(), key, n)
	if err != nil {
		s.Fatal(err)
	}
	return signed
}

func TestWhoMayName(t *testing.T) {
	s := newTeam(t)
	for _, c := range []struct {
		what    string
		key     crypto.Signer
		naming  naming.Naming
		allowed bool
	}{
		{"the creator renames", ben, s.rename, true},
		{"the creator deletes", ben, s.deletion, true},
		{"an admin deletes", ann, s.deletion, true},
		{"an admin renames", ann, s.rename, false},
		{"a colleague renames", cat, s.rename, false},
		{"a colleague deletes", cat, s.deletion, false},
	} {
		signed, err := naming.Sign(s.state(), c.key, c.naming)
		if err == nil {
			err = signed.Verify(s.state(), time.Now())
		}
		if c.allowed && err != nil || !c.allowed && !fault.Is(err, fault.PermissionDenied) {
			t.Errorf("%s: %v", c.what, err)
		}
	}
}

func TestEarlierRightsDoNotCount(t *testing.T) {
	s := newTeam(t)
	s.change(dd.Grant{Role: dd.Admin, Pattern: "*", Account: keys.Account(cat)})
	deletion := s.sign(cat, s.deletion)
	s.change(dd.Revoke{Role: dd.Admin, Pattern: "*", Account: keys.Account(cat)})
	if err := deletion.Verify(s.state(), time.Now()); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("the deletion by a former admin: %v", err)
	}
}

func TestNamingFromTheFutureIsRefused(t *testing.T) {
	s := newTeam(t)
	if err := s.sign(ben, s.rename).Verify(s.state(), time.Now().Add(-24*time.Hour)); !fault.Is(err, fault.ClockSkew) {
		t.Error(err)
	}
}

func TestExactlyOneOfTwoNamingsCounts(t *testing.T) {
	s := newTeam(t)
	rename, deletion := s.sign(ben, s.rename), s.sign(ann, s.deletion)
	if rename.Replaces(deletion) == deletion.Replaces(rename) || rename.Replaces(rename) {
		t.Error("two namings of one time have no order")
	}
	s.rename.Time++
	if later := s.sign(ben, s.rename); !later.Replaces(deletion) || deletion.Replaces(later) {
		t.Error("the later naming does not count")
	}
}

func TestEveryChangedByteIsRefused(t *testing.T) {
	s := newTeam(t)
	valid := s.sign(ben, s.rename).Bytes
	for i := range valid {
		data := bytes.Clone(valid)
		data[i] ^= 1
		signed, err := naming.Decode(s.Ledger().ID(), data)
		if err == nil && signed.Verify(s.state(), time.Now()) == nil {
			t.Errorf("a naming with another byte %d is accepted", i)
		}
	}
	if _, err := naming.Decode(objectstore.Hash{1}, valid); err == nil {
		t.Error("another ledger accepts the naming")
	}
}

func FuzzDecode(f *testing.F) {
	s := newTeam(f)
	f.Add(s.sign(ben, s.rename).Bytes)
	f.Add(s.sign(ann, s.deletion).Bytes)
	state := s.state()
	f.Fuzz(func(t *testing.T, data []byte) {
		signed, err := naming.Decode(state.Ledger(), data)
		if err != nil {
			return
		}
		if err := signed.Verify(state, time.Now()); err != nil && fault.Of(err) == nil {
			t.Errorf("a foreign naming causes an error without a code, which counts as this machine's: %v", err)
		}
	})
}
