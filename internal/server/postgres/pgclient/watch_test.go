package pgclient

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSilenceCountsFromTheLastProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 10 * time.Minute
		var c Client
		c.LimitSilence(limit)
		defer c.watch.close()
		for _, idle := range []time.Duration{0, limit / 3, 2 * limit} {
			_ = c.Watch(t.Context(), func() error { return nil })
			time.Sleep(idle)
			began := time.Now()
			err := c.Watch(t.Context(), func() error {
				c.watch.allowSilence(maxWait)
				time.Sleep(100 * time.Second)
				c.Progress()
				<-c.Context().Done()
				return c.Context().Err()
			})
			if took := time.Since(began); !strings.Contains(err.Error(), "no row for 10m") || took != 100*time.Second+limit {
				t.Errorf("after %v without a statement: %v after %v", idle, err, took)
			}
		}
	})
}

// A cancel request arrives while Describe opens the rows. Only the Execute that follows notices it.
func TestALaterReadReportsWhyItsResultWasCancelled(t *testing.T) {
	var c Client
	c.LimitSilence(time.Minute)
	defer c.watch.close()
	var rows Result
	if err := c.Watch(t.Context(), func() error {
		ctx := c.Context()
		rows.Next = func() ([]any, error) { return nil, ctx.Err() }
		c.Use(&rows)
		c.Interrupt()
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if err := c.Watch(t.Context(), func() error {
		c.Use(&rows)
		_, err := rows.Next()
		return err
	}); err != errCancelled {
		t.Errorf("the read fails with: %v", err)
	}
}
