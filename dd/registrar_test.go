package dd

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// named is the change that gives a person's account a name.
func named(name, person string) AddIdentity {
	return AddIdentity{Name: name, Descriptor: descriptor(person).Bytes()}
}

// staff is a ledger with people of every right. rita is registrar of eu/*.
func staff(t *testing.T) *world {
	w := newWorld(t)
	for _, c := range []Change{
		named("bob", "bob"), Grant{Admin, "eu/*", account("bob")}, Grant{Writer, "eu/*", account("bob")},
		named("carol", "carol"), Grant{Writer, "*", account("carol")}, Grant{Writer, "eu/x", account("carol")},
		Grant{Admin, "*", account("dave")}, // has no name
		named("rita", "rita"), Grant{Registrar, "eu/*", account("rita")},
		AddIdentity{Name: "board", Descriptor: mOf(2, "ann", "ben").Bytes()},
		SetKeys{Account: account("dave"), Descriptor: descriptor("dave 2").Bytes()},
	} {
		w.ok(w.do("alice", c))
	}
	w.ok(w.do("alice", SetProducer{Account: account("alice"), After: w.head().Block().ID, Standbys: accounts("heidi")}))
	return w
}

func TestARegistrarEnrollsPeople(t *testing.T) {
	w := staff(t)
	w.ok(w.do("rita", named("erin", "erin")))
	w.ok(w.do("rita", Grant{Writer, "eu/*", account("erin")}))
	w.ok(w.do("rita", Grant{Reader, "eu/x", account("erin")}))
	w.ok(w.do("rita", Revoke{Writer, "eu/*", account("erin")}))
	w.ok(w.do("rita", Grant{Reader, "eu/*", account("carol")})) // besides what an admin gave her
	w.ok(w.do("rita", named("ann", "ann")))                     // who signs for the board only together with ben

	// What an admin gives, too, the registrar cannot take back any more.
	w.ok(w.do("bob", Grant{Reader, "eu/*", account("carol")}))
	w.refused("AG0501", w.do("rita", Revoke{Reader, "eu/*", account("carol")}))
	w.refused("AG0707", w.do("rita", Grant{Reader, "eu/*", account("carol")}))
	w.refused("AG0707", w.do("alice", Grant{Reader, "eu/*", account("carol")}))
	w.ok(w.do("bob", Revoke{Reader, "eu/*", account("carol")}))
	if m, known, err := get[member](w.head(), keyMember(account("carol"))); err != nil || !known || m != (member{Writer: 2}) {
		t.Errorf("carol has %+v %v", m, err)
	}
}

func TestAnAdminRepeatsTheGrantOfAFormerAdmin(t *testing.T) {
	w := staff(t)
	reads := Grant{Reader, "eu/*", account("carol")}
	w.ok(w.do("bob", reads))
	w.refused("AG0707", w.do("alice", reads))

	w.ok(w.do("alice", Revoke{Admin, "eu/*", account("bob")}))
	w.ok(w.do("alice", reads))
	w.refused("AG0707", w.do("alice", reads))
}

func TestARegistrarDoesNothingElse(t *testing.T) {
	w := staff(t)
	main, _, err := w.head().BranchNamed("main")
	w.ok(err)
	register, _ := w.branchOf("rita", "eu/hers")
	for what, c := range map[string]Change{
		"another role":                      Grant{Producer, "eu/*", account("carol")},
		"admin of its pattern":              Grant{Admin, "eu/x", account("carol")},
		"a machine":                         Grant{Machine, "eu/x", account("carol")},
		"a registrar":                       Grant{Registrar, "eu/*", account("carol")},
		"a narrower registrar":              Grant{Registrar, "eu/x", account("carol")},
		"a wider pattern":                   Grant{Reader, "*", account("carol")},
		"the name above its pattern":        Grant{Reader, "eu", account("carol")},
		"another pattern":                   Grant{Reader, "us/*", account("carol")},
		"somebody without a name":           Grant{Reader, "eu/*", account("mallory")},
		"the new key of an admin":           Grant{Reader, "eu/*", account("dave 2")},
		"what an admin gave":                Revoke{Writer, "eu/x", account("carol")},
		"what an admin gave everywhere":     Revoke{Writer, "*", account("carol")},
		"its own role":                      Revoke{Registrar, "eu/*", account("rita")},
		"another's name":                    named("bob", "mallory"),
		"a second name":                     named("robert", "bob"),
		"a name that looks like an account": named(string(account("bob")), "mallory"),
		"the name of an unnamed admin":      named("nobody", "dave"),
		"the new key of an admin, named":    named("nobody", "dave 2"),
		"the name of a stand-by":            named("nobody", "heidi"),
		"an account of several keys":        AddIdentity{Name: "trap", Descriptor: mOf(1, "mallory", "zoe").Bytes()},
		"an account of one key in a list":   AddIdentity{Name: "trap", Descriptor: mOf(1, "zoe").Bytes()},
		"another's keys":                    SetKeys{Account: account("carol"), Descriptor: descriptor("mallory").Bytes()},
		"revoking a key":                    RevokeKey{Account: account("carol")},
		"the threshold":                     SetThreshold{Threshold: 2},
		"the directory":                     SetProducer{Account: account("rita")},
		"who may read":                      SetVisibility{Public: true},
		"a branch":                          register,
		"a policy":                          UpdateBranch{ID: main.ID, Policy: "automatic"},
		"a tag":                             AddTag{Name: "v1", Block: hash("block"), Branch: main.ID},
		"a peer":                            SetPeer{Name: "hers", Descriptor: descriptor("mallory").Bytes()},
	} {
		if err := w.do("rita", c); err == nil {
			t.Errorf("%s: she may", what)
		}
	}
	for _, q := range []Question{{Right: RightRead, Name: "eu/x"}, {Right: RightWrite, Name: "eu/x"}, {Right: RightApprove, Name: "eu/x"}} {
		q.Account = account("rita")
		w.refused("AG0501", Decide(w.head(), q))
	}
	// She names people for the whole ledger, so an admin of a part cannot give the role. He can take it back.
	w.refused("AG0501", w.do("bob", Grant{Registrar, "eu/*", account("carol")}))
	w.ok(w.do("bob", Revoke{Registrar, "eu/*", account("rita")}))
	w.refused("AG0501", w.do("rita", named("zoe", "zoe")))
}

// TestAStolenRegistrar lets a thief try random changes with the key of a registrar, and whatever her own new accounts may
// do then. Nobody else may notice: his name, his keys, his roles, and for whom his key signs.
func TestAStolenRegistrar(t *testing.T) {
	tier.Slow(t)
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 5))
	others := []string{"alice", "bob", "carol", "dave 2", "heidi"}
	w := staff(t)
	names := must(w.head().Identities())
	see := func(s State) map[string]any {
		seen := map[string]any{"admins": must(s.Admins()), "ledger": fmt.Sprint(s.Producer(), s.Threshold(), s.Public(), s.ledger.term())}
		for _, who := range others {
			signs, keys, err := s.Signer(nil, ledgertest.Key(who))
			seen[who] = fmt.Sprint(signs, keys, err)
			for _, r := range must(s.Roles()) {
				if r.Account == account(who) && r.By != account("rita") {
					seen[who] = fmt.Sprint(seen[who], r)
				}
			}
			for _, pattern := range []string{"*", "eu/*", "eu/x", "us/x"} {
				for _, right := range []Right{RightAdmin, RightMerge, RightTag, RightRegister} {
					seen[who] = fmt.Sprint(seen[who], Decide(s, Question{Account: signs, Right: right, Name: pattern}) == nil)
				}
			}
		}
		for _, i := range names {
			is, _, err := s.Identity(i.Name)
			seen[i.Name+" is"] = fmt.Sprint(is, err)
		}
		return seen
	}
	before := see(w.head())
	crowd := append([]string{"rita", "mallory", "mallory 2", "zoe", "dave", "ann"}, others...)
	thieves := []string{"rita", "rita", "mallory", "mallory 2", "zoe"}
	for i := range 9 {
		crowd, thieves = append(crowd, fmt.Sprint("thief ", i)), append(thieves, "rita", fmt.Sprint("thief ", i))
	}
	pick := func(list []string) string { return list[rng.IntN(len(list))] }
	done := 0
	for range 2000 {
		who, pattern, role := pick(crowd), pick([]string{"*", "eu/*", "eu/x", "us/x", "eu"}), Role(pick([]string{"reader", "writer", "writer", "producer", "admin", "machine", "registrar"}))
		var c Change
		switch rng.IntN(5) {
		case 0:
			c = AddIdentity{Name: pick([]string{"bob", fmt.Sprint("m", rng.IntN(50)), fmt.Sprint("n", rng.IntN(50)), fmt.Sprint("o", rng.IntN(50))}), Descriptor: pickDescriptor(rng, who, pick(crowd))}
		case 1, 2:
			c = Grant{role, pattern, account(who)}
		case 3:
			c = Revoke{role, pattern, account(who)}
		case 4:
			c = SetKeys{Account: account(who), Descriptor: pickDescriptor(rng, pick(crowd), pick(crowd))}
		}
		if keys, is := c.(SetKeys); is && keys.Account == account("rita") {
			continue // the thief keeps her key
		}
		if w.do(pick(thieves), c) != nil {
			continue
		}
		done++
		after := see(w.head())
		for what, was := range before {
			if !reflect.DeepEqual(after[what], was) {
				t.Fatalf("seed %d: %T %+v changed %s:\n%v\n%v", seed, c, c, what, was, after[what])
			}
		}
	}
	if t.Logf("%d changes were allowed", done); done < 20 {
		t.Error("that is too few")
	}
}

func pickDescriptor(rng *rand.Rand, a, b string) []byte {
	if a == b || rng.IntN(2) == 0 {
		return descriptor(a).Bytes()
	}
	return mOf(1+rng.IntN(2), a, b).Bytes()
}
