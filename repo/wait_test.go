package repo_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

// TestNobodyWaitsForTheStateOfAnotherBranch: after a restart, the state of a branch may have to be made
// again. Meanwhile, other branches answer and grow.
func TestNobodyWaitsForTheStateOfAnotherBranch(t *testing.T) {
	s := begin(t, fixed(95))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(1000)})
	s.branch("eu")
	s.query("eu", "SELECT 1 FROM shop.item")
	if err := s.Ledger().States().Save(); err != nil {
		t.Fatal(err)
	}
	s.branch("slow")
	s.call("slow", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	var reads atomic.Int64
	reached, release := make(chan struct{}), make(chan struct{})
	s.o = s.o.Losing(func() bool {
		if reads.Add(1) == 1 {
			close(reached)
			<-release
		}
		return false
	})
	s.reopen(func(string) {})
	slow := make(chan string)
	go func() { slow <- fmt.Sprint(s.lines("slow", "SELECT stock FROM shop.item")) }()
	<-reached
	others := make(chan struct{})
	go func() {
		defer close(others)
		s.same("main", s.lines("main", "SELECT stock FROM shop.item"), []string{"1000"})
		s.call("main", "shop", "sell", args{"sku": "tea", "n": int64(10)})
	}()
	select {
	case <-others:
	case <-time.After(20 * time.Second):
		t.Error("main waits until the state of another branch is read")
	}
	close(release)
	if got := <-slow; got != "[999]" {
		t.Errorf("slow has %s", got)
	}
	<-others
}
