package dd

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// rules is an independent model of Decide: plain lists. It matches patterns by trying
// every name of a small set.
type rules struct {
	owner, director string
	public          bool
	grants          []grantOf
	named           []string
	registered      map[string]string // branch name -> producer; its creator is "alice"
}

type grantOf struct{ role, pattern, person string }

// Each pattern below matches at least two of these names. Each prefix has one name that
// no pattern is equal to.
var (
	universe = []string{"main", "eu", "eu/a", "eu/b", "eu/zzz", "eu/a/x", "eu/a/y", "eu/a/zzz", "us", "us/a", "us/zzz", "eux", "eux/a", "zzz"}
	patterns = []string{"*", "eu/*", "eu/a/*", "us/*", "eux/*", "main", "eu", "eu/a", "eu/b", "eu/a/x", "us", "us/a", "eux"}
	people   = []string{"alice", "bob", "carol", "dave", "mallory"}
)

func matches(pattern, name string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "*"); ok {
		return strings.HasPrefix(name, prefix)
	}
	return pattern == name
}

// covers reports whether pattern matches every name that target matches.
func covers(pattern, target string) bool {
	for _, name := range universe {
		if matches(target, name) && !matches(pattern, name) {
			return false
		}
	}
	return true
}

func (r rules) has(person, target string, roles ...string) bool {
	if person == r.owner {
		return true
	}
	for _, g := range r.grants {
		if g.person == person && slices.Contains(roles, g.role) && (target == "" || covers(g.pattern, target)) {
			return true
		}
	}
	return false
}

// allows applies the rules of the design. unregistered is set if the question has the id
// of an unregistered branch.
func (r rules) allows(person string, right Right, target string, unregistered bool, creator string) bool {
	producer, registered := r.registered[target]
	if unregistered && registered && (right != RightRead || creator != person) {
		return false // the name is another branch's
	}
	switch right {
	case RightRead:
		return r.public || unregistered && creator == person || r.has(person, target, "reader", "writer", "producer", "admin", "machine") || target == "" && r.has(person, "", "registrar")
	case RightWrite:
		return r.has(person, target, "writer", "producer")
	case RightProduce:
		if registered {
			return producer == person && r.has(person, target, "producer", "machine")
		}
		return unregistered && creator == person && r.has(person, target, "writer", "producer")
	case RightMerge, RightTag:
		return r.has(person, target, "producer", "admin")
	case RightAdmin:
		return r.has(person, target, "admin")
	case RightRegister:
		return r.has(person, target, "admin") || creator == person && r.has(person, target, "producer")
	case RightDirect:
		return person == r.director
	}
	return false
}

// enrolls reports whether a person may change the role of another one, which somebody gave (empty: a new one).
func (r rules) enrolls(person, target, whom, by string) bool {
	return r.has(person, target, "admin") || r.has(person, target, "registrar") && slices.Contains(r.named, whom) && (by == "" || by == person)
}

// names reports whether a person may give another one a name.
func (r rules) names(person, whom string) bool {
	return r.has(person, "*", "admin") || r.has(person, "", "registrar") && !r.has(whom, "", "reader", "writer", "producer", "admin", "machine", "registrar") && whom != r.director
}

func randomRules(rng *rand.Rand) rules {
	pick := func(list []string) string { return list[rng.IntN(len(list))] }
	r := rules{owner: "alice", director: pick(people), public: rng.IntN(8) == 0, registered: map[string]string{}}
	for range rng.IntN(12) {
		g := grantOf{pick([]string{"reader", "writer", "producer", "admin", "machine", "registrar", "registrar"}), pick(patterns), pick(people[1:])}
		if !slices.Contains(r.grants, g) {
			r.grants = append(r.grants, g)
		}
	}
	r.named = []string{"alice", pick(people[1:])} // alice is the owner
	r.registered["main"] = "alice"
	for range rng.IntN(5) {
		r.registered[pick(universe[1:])] = pick(people)
	}
	return r
}

// state makes a directory state with these rules.
func (r rules) state(t *testing.T) State {
	g := genesisOf("alice")
	g.Producer = account(r.director)
	_, ledger, err := DecodeGenesis(must(g.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	s, _, err := begin(g, ledger, nothing{})
	if err != nil {
		t.Fatal(err)
	}
	l := s.ledger
	l.Public = r.public
	list := []record{{keyLedger(), l}}
	for _, g := range r.grants {
		s = must(s.put(must(s.grantRecords(RoleRecord{Role: Role(g.role), Pattern: g.pattern, Account: account(g.person)}))))
	}
	for _, person := range r.named[1:] {
		list = append(list, record{keyAccount(account(person)), person})
	}
	for name, producer := range r.registered {
		if name != mainBranch {
			id := registeredID(s, name)
			list = append(list, record{keyBranch(id), Branch{ID: id, Name: name, Creator: account("alice"), Producer: account(producer)}}, record{keyName(name), id})
		}
	}
	return must(s.put(list))
}

func registeredID(s State, name string) objectstore.Hash {
	if name == mainBranch {
		b, _, _ := s.BranchNamed(name)
		return b.ID
	}
	return must(branchID(s.Ledger(), account("alice"), hash("registered "+name)))
}

func TestDecideIsWhatTheModelSays(t *testing.T) {
	tier.Slow(t)
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 2))
	var yes, no int
	for range 150 {
		r := randomRules(rng)
		s := r.state(t)
		for range 80 {
			person, creator := people[rng.IntN(len(people))], people[rng.IntN(len(people))]
			right := Right(1 + rng.IntN(int(RightDirect)+2))
			if right > RightDirect {
				right += RightEnroll - RightDirect - 1 // the rights between have tests of their own
			}
			q := Question{Account: account(person), Right: right}
			whom, by := people[rng.IntN(len(people))], append(people, "")[rng.IntN(len(people)+1)]
			target, unregistered := "", false
			switch rng.IntN(5) {
			case 0: // the whole ledger
				if right != RightRead && right != RightDirect && right != RightName {
					continue
				}
			case 1: // a registered branch by its id; the other fields are ignored
				names := slices.Sorted(maps.Keys(r.registered)) // the same for a seed
				target = names[rng.IntN(len(names))]
				q.Branch, q.Name = registeredID(s, target), "zzz"
				q.Creator = account(creator)
			case 2: // a branch that the directory does not know
				target, unregistered = universe[rng.IntN(len(universe))], true
				q.Name, q.Creator, q.Salt = target, account(creator), hash("local")
				q.Branch = must(branchID(s.Ledger(), q.Creator, q.Salt))
				if right == RightRegister {
					continue
				}
			case 3: // a name
				target = universe[rng.IntN(len(universe))]
				q.Name, q.Creator = target, account(creator)
			case 4: // a pattern
				if right != RightAdmin && right != RightEnroll {
					continue
				}
				target = patterns[rng.IntN(len(patterns))]
				q.Name = target
			}
			if right == RightDirect {
				target, unregistered = "", false
			}
			want := r.allows(person, right, target, unregistered, creator)
			switch right {
			case RightEnroll:
				q.Whom, q.By = account(whom), ""
				if by != "" {
					q.By = account(by)
				}
				registered := r.registered[target] != ""
				want = !(unregistered && registered) && r.enrolls(person, target, whom, by)
			case RightName:
				q.Keys = descriptor(whom).Bytes()
				want = r.names(person, whom)
			}
			err := Decide(s, q)
			if err != nil && (fault.Of(err) == nil || !strings.HasPrefix(fault.Of(err).ID, "AG05")) &&
				!(right == RightProduce && q.Branch.IsZero() && fault.Is(err, "AG0102")) {
				t.Fatalf("seed %d: %+v gave %v, which is no denial", seed, q, err)
			}
			if (err == nil) != want {
				t.Fatalf("seed %d\nrules %+v\nmay %s %s %q (creator %s, unregistered %v)? the model says %v, Decide %v",
					seed, r, person, right, target, creator, unregistered, want, err)
			}
			if want {
				yes++
			} else {
				no++
			}
		}
	}
	if yes < 500 || no < 500 {
		t.Errorf("%d yes and %d no: the test asks too one-sidedly", yes, no)
	}
}

func TestDenialsSayWhoMayAndWhatToDo(t *testing.T) {
	w := newWorld(t)
	w.ok(w.do("alice", AddIdentity{Name: "bob", Descriptor: descriptor("bob").Bytes()}))
	w.ok(w.do("alice", Grant{Role: Writer, Pattern: "eu/*", Account: account("bob")}))
	s := w.head()
	main, _, err := s.BranchNamed("main")
	w.ok(err)
	for _, c := range []struct {
		q          Question
		code       string
		says, next string
	}{
		{Question{Account: account("bob"), Right: RightWrite, Branch: main.ID}, "AG0501",
			"bob may not write to main: that needs the role writer or producer there; accounts with this right: owner",
			"ask an admin for: aergo grant writer --to bob --branch 'main'\nThen, in a clone: aergo fetch"},
		{Question{Account: account("bob"), Right: RightProduce, Branch: main.ID}, "AG0502",
			"bob may not make blocks of main: its producer is owner", "Sign with its producer's key (--key), or work on a branch of your own: aergo switch -c NAME"},
		{Question{Account: account("bob"), Right: RightDirect}, "AG0503",
			"bob may not make directory blocks: only owner may", "Send a request to owner."},
		{Question{Account: account("mallory"), Right: RightWrite, Name: "eu/x"}, "AG0501",
			fmt.Sprintf("%s may not write to eu/x: that needs the role writer or producer there; accounts with this right: bob, owner", account("mallory")), ""},
		{Question{Account: account("mallory"), Right: RightRead, Branch: main.ID}, "AG0501",
			"you may not read this, or it does not exist", ""},
		{Question{Account: account("mallory"), Right: RightRead, Branch: hash("no such branch")}, "AG0501",
			"you may not read this, or it does not exist", ""},
		{Question{Account: account("mallory"), Right: RightRead, Branch: hash("no such branch"), Name: "main", Creator: account("mallory")}, "AG0501",
			"you may not read this, or it does not exist", ""},
		{Question{Right: RightRead}, "AG0501", "you may not read this, or it does not exist", ""},
	} {
		err := Decide(s, c.q)
		if !fault.Is(err, c.code) || err.Error() != c.says || c.next != "" && fault.Of(err).Next != c.next {
			t.Errorf("%+v: %v", c.q, err)
		}
	}
	// The id of a branch proves who created it.
	lie := Question{Account: account("bob"), Right: RightProduce, Branch: hash("x"), Name: "eu/x", Creator: account("bob"), Salt: hash("s")}
	w.refused("AG0601", Decide(s, lie))
	lie.Branch = must(branchID(s.Ledger(), account("bob"), hash("s")))
	w.ok(Decide(s, lie))
	lie.Name = "main"
	w.refused("AG0504", Decide(s, lie))
}
