package repo_test

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

const teaShop = `
DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL, stock INTEGER NOT NULL CHECK (stock >= 0));
CREATE ACTION open() CONSTRUCTOR AS BEGIN INSERT INTO item VALUES ('tea', 400, 10); END;
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC RETURNS (total INTEGER) AS
BEGIN
  REQUIRE :n > 0 ELSE 'sell at least one';
  UPDATE item SET stock = stock - :n WHERE sku = :sku;
  SELECT price * :n AS total FROM item WHERE sku = :sku;
END;
`

// orExit ends an example at an error. A real program handles it.
func orExit[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

// openTeaShop returns a new ledger with ten packets of tea, the key of its owner, and a function that deletes it.
func openTeaShop() (*repo.Repository, crypto.Signer, func()) {
	dir, key := orExit(os.MkdirTemp("", "books")), orExit(keys.New(nil))
	r := orExit(repo.Init(filepath.Join(dir, "shop"), key, repo.Options{}))
	orExit(r.Deploy(context.Background(), key, "", "shop", teaShop))
	return r, key, func() { _ = errors.Join(r.Close(), os.RemoveAll(dir)) }
}

func teaSale(branch string, n int) repo.Call {
	return repo.Call{Branch: branch, Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": n}}
}

func printTeaStock(r *repo.Repository, rev string) {
	rows := orExit(r.Query(context.Background(), rev, "SELECT sku, stock FROM shop.item"))
	defer rows.Close()
	for rows.Next() {
		fmt.Println(rows.Values()...)
	}
	if err := rows.Err(); err != nil {
		log.Fatal(err)
	}
}

// A program opens its ledger, deploys a contract, signs a call and reads the result with SQL.
func Example() {
	ctx, dir := context.Background(), orExit(os.MkdirTemp("", "books"))
	defer os.RemoveAll(dir)
	key := orExit(keys.New(nil)) // keys.Save and keys.Load keep it in a file
	r := orExit(repo.OpenOrInit(dir, key, repo.Options{}))
	defer r.Close()

	orExit(r.Deploy(ctx, key, "", "shop", teaShop))
	res := orExit(r.Call(ctx, key, repo.Call{Contract: "shop", Action: "sell", Args: map[string]any{"sku": "tea", "n": 2}}))
	fmt.Println(res.Receipt.Status, res.Receipt.Rows)
	printTeaStock(r, "")
	// Output:
	// ok [[800]]
	// tea 8
}

// The first start creates the ledger, and every later one opens it.
func ExampleOpenOrInit() {
	dir, key := orExit(os.MkdirTemp("", "books")), orExit(keys.New(nil))
	defer os.RemoveAll(dir)
	first := orExit(repo.OpenOrInit(dir, key, repo.Options{}))
	id := first.Ledger().ID()
	if err := first.Close(); err != nil {
		log.Fatal(err)
	}
	second := orExit(repo.OpenOrInit(dir, key, repo.Options{}))
	defer second.Close()
	fmt.Println(second.Ledger().ID() == id)
	// Output: true
}

// Deploying a changed source under the same name makes a new version, and keeps the rows.
func ExampleRepository_Deploy() {
	r, key, remove := openTeaShop()
	defer remove()
	orExit(r.Deploy(context.Background(), key, "", "shop", teaShop+"CREATE TABLE supplier (name TEXT PRIMARY KEY);"))
	_, info, err := r.Ledger().Contract("", "shop")
	fmt.Println(info.Version, err)
	printTeaStock(r, "")
	// Output:
	// 2 <nil>
	// tea 10
}

// With an idempotency key, a call can be repeated after a timeout: it runs only once.
func ExampleRepository_Call() {
	r, key, remove := openTeaShop()
	defer remove()
	call := teaSale("", 2)
	call.IdempotencyKey = "order 17"
	for range 2 {
		res := orExit(r.Call(context.Background(), key, call))
		fmt.Println(res.Receipt.Rows, res.Repeated)
	}
	printTeaStock(r, "")
	// Output:
	// [[800]] false
	// [[800]] true
	// tea 8
}

// A call that the contract refuses gives an error with a code. The attempt is recorded in a block.
func ExampleError() {
	r, key, remove := openTeaShop()
	defer remove()
	res, err := r.Call(context.Background(), key, teaSale("", 0))
	fmt.Println(errors.Is(err, repo.ErrRefused), errors.Is(err, repo.ErrDenied))
	if e, ok := errors.AsType[*repo.Error](err); ok {
		fmt.Println(e.Code(), e)
	}
	fmt.Println(res.Receipt.Status, !res.Block.IsZero())
	// Output:
	// true false
	// AG0410 sell at least one
	// failed true
}

// The owner of a contract can also write its tables with SQL.
func ExampleRepository_Exec() {
	r, key, remove := openTeaShop()
	defer remove()
	for range 2 {
		_, err := r.Exec(context.Background(), key, "", "INSERT INTO shop.item VALUES (?, ?, ?)", "jam", 250, 3)
		fmt.Println(err == nil, errors.Is(err, repo.ErrDuplicate))
	}
	// Output:
	// true false
	// false true
}

// The statements of a transaction are signed together, and take effect together.
func ExampleRepository_Begin() {
	r, key, remove := openTeaShop()
	defer remove()
	ctx := context.Background()
	tx := orExit(r.Begin("main", keys.Account(key)))
	for _, sql := range []string{"UPDATE shop.item SET stock = stock - 4", "INSERT INTO shop.item VALUES ('tea set', 1500, 1)"} {
		if err := orExit(tx.Query(ctx, r, sql)).Close(); err != nil {
			log.Fatal(err)
		}
	}
	orExit(tx.Commit(ctx, r, key)) // after ErrSerialization, begin again
	printTeaStock(r, "")
	// Output:
	// tea 6
	// tea set 1
}

// A query reads the head of a branch, or any earlier block.
func ExampleRepository_Query() {
	r, key, remove := openTeaShop()
	defer remove()
	ctx := context.Background()
	orExit(r.Call(ctx, key, teaSale("", 3)))
	for _, rev := range []string{"main", "main~1"} {
		rows := orExit(r.Query(ctx, rev, "SELECT stock FROM shop.item WHERE sku = ?", "tea"))
		for rows.Next() {
			fmt.Println(rev, rows.Values()[0])
		}
		if err := errors.Join(rows.Err(), rows.Close()); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// main 7
	// main~1 10
}

// A Writer puts many calls into few blocks, and reports each result in order.
func ExampleRepository_NewWriter() {
	r, key, remove := openTeaShop()
	defer remove()
	ctx := context.Background()
	w := orExit(r.NewWriter(key, "", 0, func(line int, res repo.Result, _ error) { fmt.Println(line, res.Receipt.Status) }))
	for line := range 3 {
		if err := w.Add(ctx, line, teaSale("", 4)); err != nil {
			log.Fatal(err)
		}
	}
	if err := w.Close(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// 0 ok
	// 1 ok
	// 2 failed
}

// Watch delivers the blocks after a known one, and then waits for new blocks.
func ExampleRepository_Watch() {
	r, key, remove := openTeaShop()
	defer remove()
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	seen := orExit(r.Ledger().Resolve("main"))
	orExit(r.Call(ctx, key, teaSale("", 2)))
	err := r.Watch(ctx, "main", seen, func(u ledger.Update) error {
		fmt.Println("block", u.Number, "changed", len(u.Rows), "row")
		stop()
		return nil
	})
	fmt.Println(err)
	// Output:
	// block 2 changed 1 row
	// context canceled
}

// Two branches sell from one stock. The merge runs the branch's sales again on main, and excludes the one for which too little is left.
func ExampleRepository_Merge() {
	r, key, remove := openTeaShop()
	defer remove()
	ctx := context.Background()
	orExit(r.CreateBranch("eu", "main", key, false))
	for _, call := range []repo.Call{teaSale("eu", 8), teaSale("eu", 1), teaSale("main", 5)} {
		orExit(r.Call(ctx, key, call))
	}
	m := orExit(r.Merge(ctx, key, "eu", repo.MergeOptions{Into: "main"}))
	fmt.Println(m.Kind, m.Included, "included,", m.Excluded, "excluded")
	for _, v := range m.Verdicts {
		fmt.Println(v.Text, v.Included, v.Code)
	}
	// Output:
	// automatic 1 included, 1 excluded
	// shop.sell(sku=tea, n=8) false AG0411
	// shop.sell(sku=tea, n=1) true
}

// A revert is a new block that undoes the rows of an earlier one.
func ExampleRepository_Revert() {
	r, key, remove := openTeaShop()
	defer remove()
	ctx := context.Background()
	mistake := orExit(r.Call(ctx, key, teaSale("", 9)))
	orExit(r.Revert(ctx, key, mistake.Block.String(), repo.RevertOptions{}))
	printTeaStock(r, "")
	// Output: tea 10
}

// A clone trusts only the ledger id, and verifies all that it receives. Here the source is a folder. For a server, use a
// sync.Client, as the example of package server does.
func ExampleClone() {
	r, key, remove := openTeaShop()
	defer remove()
	id, dir := r.Ledger().ID(), r.Dir()
	if err := r.Close(); err != nil { // only one process, and one Repository, can have a folder open
		log.Fatal(err)
	}
	source := orExit(repo.OpenFolder(dir, key, repo.Options{}))
	defer source.Close()
	replica, fetched, err := repo.Clone(context.Background(), dir+"-replica", id, source, repo.FetchOptions{}, repo.Options{})
	if err = errors.Join(err, fetched.Err()); err != nil {
		log.Fatal(err)
	}
	defer replica.Close()
	printTeaStock(replica, "")
	// Output: tea 10
}

// Verify trusts nothing but the ledger id. With Full it executes every transaction again.
func ExampleRepository_Verify() {
	r, key, remove := openTeaShop()
	defer remove()
	ctx := context.Background()
	orExit(r.Call(ctx, key, teaSale("", 2)))
	report := orExit(r.Verify(ctx, audit.Options{Full: true}))
	fmt.Println(report.Blocks, "blocks,", report.Executed, "of", report.Transactions, "transactions executed again,", report.Signatures, "signatures")
	// Output: 3 blocks, 2 of 2 transactions executed again, 5 signatures
}

// Anybody who knows the ledger id can check the proof of a row, without the ledger.
func ExampleRepository_ProveRow() {
	r, key, remove := openTeaShop()
	defer remove()
	id := r.Ledger().ID()
	file := orExit(r.ProveRow(context.Background(), key, "main", "shop", "item", []any{"tea"}))

	report := orExit(proof.Verify(file, &id))
	fmt.Println(report.Kind, report.Branch, report.Number, report.Columns, report.Row)

	file[len(file)/2] ^= 1
	_, err := proof.Verify(file, &id)
	fmt.Println(err != nil)
	// Output:
	// row main 1 [sku price stock] [tea 400 10]
	// true
}
