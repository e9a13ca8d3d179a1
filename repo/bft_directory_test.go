package repo_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// consortium is a council that makes the directory too.
type consortium struct {
	*council
	owner    *story
	machines map[string]*story
}

func directoryValidators(names ...string) dd.SetValidators {
	return dd.SetValidators{Validators: slices.Sorted(slices.Values(accountsOf(names...)))}
}

func writerOfMain(name string) dd.Grant {
	return dd.Grant{Role: dd.Writer, Pattern: "main", Account: accountsOf(name)[0]}
}

func newConsortium(t *testing.T, names ...string) consortium {
	s, c, machines := gather(t, repo.Options{}, names...)
	k := consortium{c, s, machines}
	k.expect("AG0501", s.Change(ctx, keyOf(names[0]), directoryValidators(names...)))
	k.expect("", s.Change(ctx, s.key, directoryValidators(names...)))
	at := s.serve()
	for _, name := range names {
		machines[name].fetch(s.asks(at, keyOf(name)))
	}
	time.Sleep(time.Second)
	return k
}

func (k consortium) expect(want string, err error) {
	k.Helper()
	if want == "" && err != nil || want != "" && code(err) != want {
		k.Fatalf("got %v, want %q", err, want)
	}
}

// change is the owner's change on one of the servers.
func (k consortium) change(at string, c dd.Change) error {
	return k.machines[at].Change(ctx, k.owner.key, c)
}

func (k consortium) mayWrite(at, who string) bool {
	head, err := k.machines[at].Ledger().DD().Head()
	k.expect("", err)
	return dd.Decide(head, dd.Question{Account: accountsOf(who)[0], Right: dd.RightWrite, Name: "main"}) == nil
}

func TestValidatorsMakeTheDirectory(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		names := []string{"acme", "bolt", "cargo", "dock"}
		k := newConsortium(t, names...)
		k.expect("AG0503", k.owner.Change(ctx, k.owner.key, writerOfMain("mallory")))
		k.expect("AG0501", k.machines["acme"].Change(ctx, keyOf("acme"), writerOfMain("mallory")))

		for i, dead := range names {
			here, there := names[(i+1)%4], names[(i+2)%4]
			sell := func() error {
				_, err := k.machines[there].Call(ctx, keyOf("mallory"), sells(1))
				return err
			}
			k.stops[dead]()
			k.expect("", k.change(there, writerOfMain("mallory")))
			k.expect("", sell())
			k.expect("", k.change(here, dd.Revoke(writerOfMain("mallory"))))
			until(t, "the revocation arrives", func() bool { return !k.mayWrite(there, "mallory") })
			k.expect("AG0501", sell())
			k.sit(dead, k.machines[dead])
			time.Sleep(3 * time.Second)
		}
		k.expect("", k.machines["bolt"].Node(keyOf("bolt")).Enroll(k.owner.key, writerOfMain("bob"), writerOfMain("carol")))

		// No validator signs a refusal. The requester gets the reason from a push, and also from its own replica.
		laptop, server := k.owner, k.owner.asks(k.machines["bolt"].serveAs(keyOf("bolt")), k.owner.key)
		laptop.fetch(server)
		late := laptop.keeps(repo.Change{Change: dd.Revoke(writerOfMain("bob"))})
		k.expect("", k.change("bolt", dd.Revoke(writerOfMain("bob"))))
		laptop.fetch(server)
		st, err := request.Look(laptop.Ledger(), late)
		k.expect("", err)
		if words := laptop.pushes(server, late); st.Problem == nil || !strings.Contains(words[0], code(st.Problem)) {
			t.Errorf("the validator says %q, and the requester's replica %v", words, st.Problem)
		}

		// Without a quorum a request waits, also through a restart.
		k.stops["cargo"]()
		k.stops["dock"]()
		bolt := k.machines["bolt"]
		answers, err := bolt.Repository.Run(ctx, k.owner.key, bolt.askedBy(k.owner.key, repo.Change{Change: writerOfMain("erin")}))
		k.expect("", err)
		k.expect("AG0808", answers[0].Err)
		k.stops["acme"]()
		k.stops["bolt"]()
		for _, name := range names {
			k.sit(name, k.machines[name])
		}
		until(t, "the request has run", func() bool { return k.mayWrite("dock", "erin") && bolt.waiting() == 0 })

		k.expect("", k.change("dock", directoryValidators("acme", "bolt", "cargo")))
		k.expect("AG0503", k.change("dock", writerOfMain("frank")))
		k.expect("", k.change("acme", writerOfMain("frank")))
		k.machines["acme"].verify()
	})
}

func TestACopiedValidatorDoesNotVoteOnTheDirectory(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		k := newConsortium(t, "acme", "bolt", "cargo", "dock")
		k.stops["dock"]()
		k.stops["cargo"]()
		backup := k.machines["cargo"].killed()
		copied := &story{T: t, key: backup.key, dir: backup.dir, o: backup.o}
		k.expect("", copied.opens(copied.o))
		k.sit("cargo", copied)
		k.expect("AG0808", k.change("acme", writerOfMain("bob")))

		k.stops["cargo"]()
		_, _, err := copied.RestoreHead("main")
		k.expect("", err)
		k.sit("cargo", copied)
		until(t, "the restored validator votes", func() bool { return k.mayWrite("bolt", "bob") })
		k.stops["cargo"]()
	})
}
