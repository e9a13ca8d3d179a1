package validator

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TestNobodyFloodsTheNextBlock: one account sends a thousand calls, and says that they are older than all others. The call of
// another one still comes into the next block, and its own calls keep their order.
func TestNobodyFloodsTheNextBlock(t *testing.T) {
	c := callPool{by: map[objectstore.Hash]forwardedCall{}}
	call := func(account string, n int64) objectstore.Hash {
		t := sqlcontract.Transaction{Data: []byte{account[0], byte(n), byte(n >> 8)}}
		c.by[t.ID()] = forwardedCall{Transaction: t, account: objectstore.Account(account), created: n}
		return t.ID()
	}
	for n := range int64(1000) {
		call("mallory", n)
	}
	first, second := call("alice", 5000), call("alice", 6000)
	list, err := c.mergeWith(nil, dd.State{}, objectstore.Hash{})
	if err != nil || len(list) != 1002 {
		t.Fatalf("%d calls, %v", len(list), err)
	}
	at := map[objectstore.Hash]int{}
	for i, t := range list {
		at[t.ID()] = i
	}
	if at[first] > 1 || at[second] > 3 || at[first] > at[second] {
		t.Errorf("the calls of alice come as %d and %d", at[first], at[second])
	}
}
