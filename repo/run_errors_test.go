package repo_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// signedSale returns a sale by a new account that needs a number of signatures, and has them.
func (s *story) signedSale(signatures int) request.Request {
	signers := []string{"k1", "k2"}[:signatures]
	account := accountOf("k1")
	if signatures > 1 {
		descriptor, joint, err := keys.Joint(2, []string{keys.PublicLine(keyOf("k1"), ""), keys.PublicLine(keyOf("k2"), "")})
		if err != nil {
			s.Fatal(err)
		}
		if err := s.Change(ctx, s.key, dd.AddIdentity{Name: "board", Descriptor: descriptor}); err != nil {
			s.Fatal(err)
		}
		account = joint
	}
	if err := s.Change(ctx, s.key, dd.Grant{Role: dd.Writer, Pattern: "*", Account: account}); err != nil {
		s.Fatal(err)
	}

	sale := sure(s.Ask(ctx, nil, sell(1), account)).Request
	for _, who := range signers {
		sale = sure(request.Sign(s.Ledger(), keyOf(who), sale, account)).Request
	}
	return sale
}

func TestRunFailsAlikeForOneSignatureAndForTwo(t *testing.T) {
	for obstacle, want := range map[string]error{
		"wrong producer":    fault.Code(fault.NotProducer),
		"cancelled context": context.Canceled,
		"full queue":        fault.Code(fault.TooManyRequests),
		"failing disk":      repo.ErrLocal,
	} {
		for _, signatures := range []int{1, 2} {
			t.Run(fmt.Sprint(obstacle, " ", signatures), func(t *testing.T) {
				var failing atomic.Bool
				disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
					if failing.Load() && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
						return syscall.EIO
					}
					return nil
				}))
				s := &story{T: t, key: keyOf("alice"), dir: t.TempDir(), o: fixed(61)}
				s.Repository = sure(repo.InitOn(disk, s.dir, s.key, s.o))
				t.Cleanup(func() { _ = s.Close() }) // it fails with the disk
				s.tea(100)

				sale, producer := s.signedSale(signatures), s.key
				ctx, cancel := context.WithCancel(ctx)
				defer cancel()
				switch obstacle {
				case "wrong producer":
					producer = keyOf("k1")
				case "cancelled context":
					cancel()
				case "full queue":
					repo.FillQueue(t, s.Repository, s.key, sale.Account())
				case "failing disk":
					failing.Store(true)
				}

				answers, err := s.Repository.Run(ctx, producer, sale)
				if !errors.Is(err, want) || len(answers) > 0 {
					t.Errorf("got %d answers and %v, want none and %v", len(answers), err, want)
				}
			})
		}
	}
}
