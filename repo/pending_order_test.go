package repo_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/repo"
)

// Waiting writes run in the order of their times, so a later write must get a later time whatever the clock says.
func TestWaitingWritesKeepTheirOrderWhenTheClockGoesBack(t *testing.T) {
	restock := repo.Call{Contract: "room", Action: "restock"}
	ways := []struct {
		name  string
		write func(clone *repo.Repository) error
		want  string
	}{
		{"a statement", func(clone *repo.Repository) error {
			_, err := clone.Exec(ctx, keyOf("bob"), "main", "UPDATE room.item SET n = 7")
			return err
		}, "7\n"},
		{"a call", func(clone *repo.Repository) error {
			_, err := clone.Call(ctx, keyOf("bob"), restock)
			return err
		}, "150\n"},
		{"a writer", func(clone *repo.Repository) error {
			w, err := clone.NewWriter(keyOf("bob"), "main", 10, nil)
			if err != nil {
				return err
			}
			err = w.Add(ctx, 1, restock)
			return errors.Join(err, w.Close(ctx))
		}, "150\n"},
		{"a revert", func(clone *repo.Repository) error {
			_, err := clone.Revert(ctx, keyOf("bob"), "HEAD", repo.RevertOptions{})
			return err
		}, "10\n"},
		{"a restore", func(clone *repo.Repository) error {
			_, err := clone.RestoreRows(ctx, keyOf("bob"), "HEAD~2", repo.RestoreOptions{})
			return err
		}, "1\n"},
	}

	for _, way := range ways {
		t.Run(way.name, func(t *testing.T) {
			var ahead atomic.Int64
			o := fixed(112)
			tick := o.Now
			o.Now = func() time.Time { return tick().Add(time.Duration(ahead.Load())) }
			r := newStockroom(t, o)
			r.server.execOn("main", "INSERT INTO room.item VALUES ('salt', 1)")
			if _, err := r.clone.Fetch(ctx, r.to, full); err != nil {
				t.Fatal(err)
			}

			ahead.Store(int64(time.Hour / 2))
			for range 2 {
				if _, err := r.clone.Ahead().Exec(ctx, r.clone.key, "main", "UPDATE room.item SET n = n * 10"); err != nil {
					t.Fatal(err)
				}
			}
			ahead.Store(0)
			if err := way.write(r.clone.Ahead()); err != nil {
				t.Fatal(err)
			}

			ahead.Store(int64(time.Hour))
			pushed, plans, err := r.clone.PushWork(ctx, r.clone.key, r.to, repo.PushOptions{})
			if err != nil || pushed.Err() != nil || r.clone.waiting() > 0 {
				t.Fatalf("the push gives %v and %v, with the plans %+v", err, pushed.Err(), plans)
			}
			if got := r.server.query("", "SELECT n FROM room.item"); got != way.want {
				t.Errorf("the server has %q, want %q", got, way.want)
			}
		})
	}
}
