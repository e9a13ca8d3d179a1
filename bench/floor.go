package main

import (
	crand "crypto/rand"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// floor measures the parts that the work of rivals cannot do without, each alone in a loop. A server pays more for them, because
// they displace each other from the processor's caches.
func floor(b *bench) {
	key := must(keys.New(nil))
	bare("an Ed25519 signature", 5000, func() { must(sign.Sign(key, sign.PurposeBlock, [32]byte{}, [32]byte{})) })
	storeFloor(b)
	loopbackFloor()
	sqliteFloor(b)
	stateFloor()
}

// bare runs work n times, and prints the mean of its time and its CPU time.
func bare(what string, n int, work func()) {
	c := costOf(n, func() {
		for range n {
			work()
		}
	})
	const unit = 100 * time.Nanosecond
	figure(what, c.wall.Round(unit), fmt.Sprint(c.cpu.Round(unit), " of CPU"))
}

// storeFloor writes about as much as a block with one transfer does.
func storeFloor(b *bench) {
	db := must(objectstore.Open(b.fresh(), objectstore.Options{}))
	defer db.Close()
	entry := make([]byte, 160)
	bare("a synced Pebble batch of 12 keys and 2 KB", 3000, func() {
		check(db.Update(func(batch objectstore.Batch) error {
			for range 12 {
				must(crand.Read(entry[:objectstore.HashSize]))
				check(batch.SetIndex(entry[:objectstore.HashSize], entry[objectstore.HashSize:]))
			}
			return nil
		}))
	})
}

func loopbackFloor() {
	listener := must(net.Listen("tcp", "localhost:0"))
	defer listener.Close()
	client := must(net.Dial("tcp", listener.Addr().String()))
	defer client.Close()
	server := must(listener.Accept())
	go func() {
		defer server.Close()                                                     // so the client notices an error
		_, _ = io.Copy(struct{ io.Writer }{server}, struct{ io.Reader }{server}) // hides the types, or Linux would splice
	}()
	message := make([]byte, 40)
	bare("a loopback round trip, both ends in one process", 10_000, func() {
		must(client.Write(message))
		must(io.ReadFull(client, message))
	})
}

// sqliteFloor runs prepared statements with the settings of a working tree.
func sqliteFloor(b *bench) {
	conn := must(sqlite.Open(filepath.Join(b.fresh(), "floor.db"), sqlite.Options{WAL: true, Exclusive: true, CacheKiB: 64 << 10}))
	defer conn.Close()
	check(conn.Exec("PRAGMA synchronous = OFF; " + plainTable + " STRICT, WITHOUT ROWID; BEGIN"))
	prepare := func(sql string) func(args ...any) {
		st, _, err := conn.Prepare(sql)
		check(err)
		return func(args ...any) { check(st.Run(args...)) }
	}
	insert, read := prepare("INSERT INTO account VALUES (?, ?)"), prepare("SELECT balance FROM account WHERE id = ?")
	update, begin, commit := prepare("UPDATE account SET balance = balance + ? WHERE id = ?"), prepare("BEGIN IMMEDIATE"), prepare("COMMIT")
	transfer := func() {
		update(int64(-1), rand.Int64N(1000))
		update(int64(1), rand.Int64N(1000))
	}
	var id int64
	bare("SQLite: 500 inserted rows", rivalRows/500, func() {
		for range 500 {
			insert(id, int64(rivalBalance))
			id++
		}
	})
	bare("SQLite: a row by its key", 50_000, func() { read(rand.Int64N(rivalRows)) })
	bare("SQLite: two UPDATEs", 20_000, transfer)
	commit()
	bare("SQLite: two UPDATEs and their commit, without a sync", 10_000, func() { begin(); transfer(); commit() })
}

// stateFloor edits a state map in memory. A transfer changes two rows, and adds one to the table of recorded transactions.
func stateFloor() {
	state := prolly.Empty(prolly.NewCache(nil, 0))
	row := func(table string, id int, cells ...any) prolly.Edit {
		return prolly.Edit{Key: must(wire.AppendKey(nil, "money", table, int64(id))), Value: must(wire.AppendRow(nil, cells))}
	}
	var edits []prolly.Edit
	advance := func() { state, edits = must(state.Advance(edits)), edits[:0] }
	id := 0
	bare("state map: 500 inserted rows", rivalRows/500, func() {
		for range 500 {
			edits = append(edits, row("account", id, int64(rivalBalance)))
			id++
		}
		advance()
	})
	for _, size := range []int{1, 8, 64} {
		bare(fmt.Sprint("state map: a block in 100,000 rows; transfers: ", size), 6400/size, func() {
			share := 1000 / (2 * size) // of the busy accounts for each edit, because keys must differ
			for i := range 2 * size {
				edits = append(edits, row("account", i*share+rand.IntN(share), int64(id)))
			}
			for range size {
				edits = append(edits, row("seen", id, make([]byte, objectstore.HashSize)))
				id++
			}
			advance()
		})
	}
}
