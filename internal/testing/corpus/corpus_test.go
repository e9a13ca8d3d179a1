// Package corpus_test makes a ledger of engine 2 from fixed statements, and compares its blocks with the golden vectors. make
// other-sqlite and make cross run it with another SQLite and on other processors, which must give the same block ids.
package corpus_test

import (
	"encoding/hex"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/oldledger"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

var update = flag.Bool("update", false, "write the golden vectors; only before the engine is released")

const vectorFile = "../../../testdata/vectors/engine2.json"

// step is a line of testdata/steps.txt, and what it has led to.
type step struct {
	Step   string `json:"step"`
	Result string `json:"result"`
	Block  string `json:"block"` // the head of its branch afterwards

	// The hashed bytes of that block, in hex, for a step that begins with *.
	Header       string   `json:"header,omitempty"`
	Transactions []string `json:"transactions,omitempty"`
	Receipts     []string `json:"receipts,omitempty"`
	Changes      []string `json:"changes,omitempty"`
}

type player struct {
	*testing.T
	*repo.Repository
	branch string
}

var owner = ledgertest.Key("owner")

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestEngine2Vectors(t *testing.T) {
	tier.Slow(t)
	t.Log("SQLite", sqlite.Source)
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	p := &player{T: t, branch: "main", Repository: must(oldledger.Init(t.TempDir(), owner, 2, repo.Options{Now: func() time.Time { return now }, Random: rand.NewChaCha8([32]byte{2}), RecordRefusals: true}))}
	defer p.Close()
	var got []step
	for line := range strings.Lines(string(must(os.ReadFile("testdata/steps.txt")))) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			now = now.Add(time.Minute)
			got = append(got, p.step(line))
		}
	}
	if _, err := p.Verify(t.Context(), audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
	if *update {
		var text strings.Builder
		e := json.NewEncoder(&text)
		e.SetEscapeHTML(false)
		e.SetIndent("", " ")
		if err := e.Encode(got); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(vectorFile, []byte(text.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var want []step
	if err := json.Unmarshal(must(os.ReadFile(vectorFile)), &want); err != nil || len(want) != len(got) || len(got) == 0 {
		t.Fatalf("%d steps, and %d vectors: %v", len(got), len(want), err)
	}
	for i := range want {
		if !reflect.DeepEqual(got[i], want[i]) {
			t.Fatalf("the first step that differs gives\n%+v\nnot\n%+v", got[i], want[i])
		}
	}
	t.Log("the last block is", got[len(got)-1].Block)
}

func (p *player) step(line string) step {
	text, withBytes := strings.CutPrefix(line, "* ")
	text, isReplay := strings.CutSuffix(text, " as a bare replay")
	s := step{Step: text}
	if isReplay {
		s.Result = p.replay(strings.TrimPrefix(text, "merge "))
	} else {
		s.Result = p.run(text)
	}
	l := p.Ledger()
	b := must(l.History().Read(must(l.Resolve(p.branch))))
	s.Block = b.ID.String()
	list := func(kind objectstore.Kind, of branch.List) (data []string) {
		for _, leaf := range must(branch.ReadList(l.Store(), kind, of)) {
			data = append(data, hex.EncodeToString(leaf.Data))
		}
		return data
	}
	if withBytes {
		s.Header, s.Transactions = hex.EncodeToString(must(b.Encode())), list(objectstore.KindTransactionList, b.Transactions)
		s.Receipts, s.Changes = list(objectstore.KindReceiptList, b.Receipts), list(objectstore.KindChangeList, b.Changes)
	}
	return s
}

// run runs a step, and describes its result.
func (p *player) run(text string) string {
	ctx, words := p.Context(), strings.Fields(text)
	switch words[0] {
	case "deploy":
		return describe(p.Deploy(ctx, owner, p.branch, words[1], string(must(os.ReadFile("testdata/"+words[2])))))
	case "call":
		c := repo.Call{Branch: p.branch, Args: map[string]any{}}
		c.Contract, c.Action, _ = strings.Cut(words[1], ".")
		for _, word := range words[2:] {
			name, value, _ := strings.Cut(word, "=")
			c.Args[name] = value
			if n, err := strconv.ParseInt(value, 10, 64); err == nil {
				c.Args[name] = n
			}
		}
		return describe(p.Call(ctx, owner, c))
	case "branch":
		must(p.CreateBranch(words[1], p.branch, owner, false))
		fallthrough
	case "switch":
		p.branch = words[1]
		return "ok"
	case "merge":
		m := must(p.Merge(ctx, owner, words[1], repo.MergeOptions{Consistent: len(words) > 2}))
		return fmt.Sprint(m.Included, " included, ", m.Excluded, " excluded")
	case "CREATE", "ALTER", "DROP":
		return describe(p.Alter(ctx, owner, p.branch, text))
	case "revert":
		must(p.Revert(ctx, owner, words[1], repo.RevertOptions{}))
		return "ok"
	case "draw":
		random, ran := rand.New(rand.NewPCG(2, 0)), 0
		for range must(strconv.Atoi(words[1])) {
			if _, err := p.Exec(ctx, owner, p.branch, drawStatement(random)); err == nil {
				ran++
			}
		}
		return fmt.Sprint(ran, " have succeeded")
	}
	return describe(p.Exec(ctx, owner, p.branch, text))
}

func describe(res repo.Result, err error) string {
	switch r := res.Receipt; {
	case !res.Block.IsZero():
		return strings.Join(strings.Fields(fmt.Sprintf("%s %s %s gas %d, changed %d, %v", r.Status, r.Code, r.Text, r.Gas, r.Changed, r.Rows)), " ")
	case fault.Of(err) != nil:
		return "refused " + fault.Of(err).ID
	}
	return fmt.Sprint("no block: ", err)
}

// drawStatement returns a statement on the contract library, for which SQLite has several plans.
func drawStatement(random *rand.Rand) string {
	one := func(list ...string) string { return list[random.IntN(len(list))] }
	filter := func() string {
		return one("b.shelf IN ('s1', 's3')", "b.shelf > 's1'", "b.price < 12.5", "b.price BETWEEN 8 AND 20", "b.copies <> 2", "b.bought >= DATE '2026-01-15'", "b.rare",
			"EXISTS (SELECT 1 FROM library.loan x WHERE x.isbn = b.isbn)", "b.isbn NOT IN (SELECT isbn FROM library.loan)", "b.isbn LIKE 'b1%'",
			"b.price > (SELECT avg(price) FROM library.book y WHERE y.shelf = b.shelf)")
	}
	where := " WHERE " + filter() + one("", " AND "+filter(), " OR "+filter())
	from := " FROM " + one("library.book b JOIN library.loan l ON l.isbn = b.isbn", "library.loan l JOIN library.book b USING (isbn)",
		"library.book b LEFT JOIN library.loan l ON l.isbn = b.isbn", "library.book b, (SELECT * FROM library.loan WHERE reader < 3) l") + where
	limit := one("", " LIMIT 1", " LIMIT 5", " LIMIT 3 OFFSET 2")
	return one(
		"SELECT b.isbn, l.id, b.price"+from+one("", " ORDER BY b.shelf", " ORDER BY b.price DESC", " ORDER BY l.due")+limit,
		"SELECT DISTINCT b.shelf, l.reader"+from+limit,
		"SELECT b.shelf, count(*), sum(b.price), min(l.due), group_concat(b.isbn)"+from+" GROUP BY b.shelf"+limit,
		"SELECT b.isbn, row_number() OVER (PARTITION BY b.shelf ORDER BY b.copies)"+from+limit,
		"SELECT (SELECT l.id"+from+")",
		"SELECT b.shelf FROM library.book b"+where+one(" UNION ", " UNION ALL ", " EXCEPT ")+"SELECT isbn FROM library.loan WHERE reader = 1"+limit,
		"UPDATE library.book AS b SET copies = copies "+one("+ 1", "- 1")+where+" RETURNING isbn, copies",
		"UPDATE library.book SET price = price + 0.25 WHERE isbn IN (SELECT b.isbn"+from+" LIMIT 2)",
		"INSERT INTO library.figure SELECT b.shelf, b.copies"+from+" ON CONFLICT (name) DO UPDATE SET n = (n * 3 + excluded.n) % 1000 RETURNING name, n",
	)
}
