package sync

import (
	"bufio"
	"bytes"
	"errors"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

func TestUpcomingShowsWhatHasArrived(t *testing.T) {
	block, err := wire.Marshal(Block{Header: []byte("header"), Seal: []byte("seal")})
	if err != nil {
		t.Fatal(err)
	}
	list, err := objectstore.EncodeList([]objectstore.Leaf{{Data: []byte("call")}})
	if err != nil {
		t.Fatal(err)
	}
	var stream bytes.Buffer
	if err := errors.Join(
		write(&stream, kindGenesis, []byte("genesis")),
		write(&stream, kindBlock, block),
		write(&stream, kindList, []byte{byte(objectstore.KindTransactionList)}, list),
		write(&stream, kindList, []byte{byte(objectstore.KindReceiptList)}, list),
		write(&stream, kindBlock, block),
	); err != nil {
		t.Fatal(err)
	}
	stream.Truncate(stream.Len() - 1)

	r := NewReader(bufio.NewReader(&stream))
	if blocks, _ := r.Upcoming(); len(blocks) != 0 {
		t.Errorf("it has waited for %d blocks", len(blocks))
	}
	if _, err := r.Next(); err != nil {
		t.Fatal(err)
	}
	for range 2 { // it consumes nothing
		blocks, transactions := r.Upcoming()
		if len(blocks) != 1 || string(blocks[0].Seal) != "seal" || len(transactions) != 1 {
			t.Errorf("it shows %v and %v", blocks, transactions)
		}
	}
}
