package webui

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// TestCodes makes codes of many rows. The script of the page for telephones and the judge in Go read the same in them, and
// both refuse codes that are
// damaged, cut off or put together.
func TestCodes(t *testing.T) {
	tier.Needs(t, "node")
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	deploy := func(source string) {
		t.Helper()
		if _, err := s.Deploy(context.Background(), keyOf("alice"), "", "many", source); err != nil {
			t.Fatal(err)
		}
	}
	const table = `DIALECT 1;
CREATE TABLE thing (a INTEGER, b TEXT, c BLOB, n INTEGER, made_at INTEGER, note TEXT%s, PRIMARY KEY (b, a, c));
CREATE ACTION put(:a INTEGER, :b TEXT, :c BLOB, :n INTEGER, :note TEXT DEFAULT NULL) PUBLIC AS BEGIN INSERT INTO thing (a, b, c, n, made_at, note) VALUES (:a, :b, :c, :n, 1777593600000, :note); END;`
	deploy(fmt.Sprintf(table, ""))
	seed := seed.New(t)
	r := rand.New(rand.NewPCG(seed, 1))
	var rows [][]any
	put := func(n int) {
		for range n {
			blob := make([]byte, r.IntN(6))
			for i := range blob {
				blob[i] = []byte{0, 1, 255}[r.IntN(3)]
			}
			note := any(strings.Repeat("말", r.IntN(40)))
			if r.IntN(4) == 0 {
				note = nil
			}
			row := []any{[]int64{0, -1, 23, math.MinInt64, math.MaxInt64, 1<<53 + 1, r.Int64()}[r.IntN(7)], fmt.Sprint("key ", len(rows)), blob, r.Int64N(1000) - 500, note}
			if _, err := s.Call(context.Background(), keyOf("alice"), repo.Call{Contract: "many", Action: "put", Args: map[string]any{"a": row[0], "b": row[1], "c": row[2], "n": row[3], "note": row[4]}}); err != nil {
				t.Fatal(err)
			}
			rows = append(rows, row)
		}
	}
	put(60)
	code := func(row []any) string {
		t.Helper()
		q := url.Values{"key": {fmt.Sprint(row[1]), fmt.Sprint(row[0]), fmt.Sprintf("0x%x", row[2])}, "code": {"yes"}}
		var l struct{ Code *Code }
		_, text := s.get("", postPrefix+"/shop/rows/many/thing.json?"+q.Encode())
		if err := json.Unmarshal([]byte(text), &l); err != nil || l.Code == nil {
			t.Fatal(row, err, text)
		}
		return l.Code.Text
	}
	before := code(rows[0]) // the table gets a column later
	deploy(fmt.Sprintf(table, ", colour TEXT DEFAULT 'red'"))
	put(20)

	var known proof.Known
	_, text := s.get("", "/shop/check.json")
	if err := json.Unmarshal([]byte(text), &known); err != nil {
		t.Fatal(err, text)
	}
	codes := []string{before}
	for _, row := range rows {
		codes = append(codes, code(row))
	}
	good := len(codes)
	paper, _ := proof.PaperIn(codes[good-1])
	for i := range paper {
		wrong := bytes.Clone(paper)
		wrong[i] ^= 1 << r.IntN(8)
		codes = append(codes, proof.Digits(wrong), proof.Digits(paper)[:1+i])
	}
	// Somebody puts a part of one code into another: statement, signature, header or row.
	var parts, others []wire.Raw
	old, _ := proof.PaperIn(before)
	if err := errors.Join(wire.Unmarshal(paper, &parts), wire.Unmarshal(old, &others)); err != nil {
		t.Fatal(err)
	}
	for i := 2; i < len(parts); i++ {
		mixed := slices.Clone(parts)
		mixed[i] = others[i]
		data, err := wire.Marshal(mixed)
		if err != nil {
			t.Fatal(err)
		}
		codes = append(codes, proof.Digits(data))
	}

	var in, line bytes.Buffer
	if err := json.Compact(&line, []byte(text)); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(&in, line.String())
	for _, c := range codes {
		fmt.Fprintln(&in, c[strings.Index(c, "#")+1:])
	}
	node := exec.Command("node", "testdata/judge.js")
	node.Stdin, node.Stderr = &in, os.Stderr
	out, err := node.Output()
	if err != nil {
		t.Fatal(err)
	}
	answers := json.NewDecoder(bytes.NewReader(out))
	for i, c := range codes {
		var said string
		if err := answers.Decode(&said); err != nil {
			t.Fatal(err)
		}
		data, ok := proof.PaperIn(c)
		if !ok {
			t.Fatal(c)
		}
		want := "no"
		rep, err := known.Check(data)
		if err == nil {
			want = fmt.Sprintf("%s|%d|%s.%s|owner|%d|%d", rep.Branch, rep.Number, rep.Contract, rep.Table, rep.Time.UnixMilli(), rep.Signed.UnixMilli())
			for j, cell := range rep.Row {
				if cell == nil {
					cell = "null"
				}
				want += fmt.Sprint("|", rep.Columns[j], "=", jsonview.Cell(cell))
			}
		}
		if said != want || (err == nil) != (i < good) {
			t.Errorf("code %d: the page says %s\nGo says %s %v", i, said, want, err)
		}
	}
}

// TestCodeOfOwnBranch has a clerk put a false stock on a branch of his own, and print a code of that. Who checks it for main is
// not deceived.
func TestCodeOfOwnBranch(t *testing.T) {
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	if _, err := s.CreateBranch("own", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	s.call("own", "add_item", map[string]any{"sku": "gold", "stock": 1000})
	var row struct{ Code *Code }
	_, text := s.get("alice", postPrefix+"/shop/rows/shop/item.json?key=gold&at=own&code=yes")
	if err := json.Unmarshal([]byte(text), &row); err != nil || row.Code == nil || !strings.HasSuffix(row.Code.Page, "/check?at=own") {
		t.Fatal(err, text)
	}
	paper, _ := proof.PaperIn(row.Code.Text)
	for at, good := range map[string]bool{"": false, "?at=own": true} {
		var known proof.Known
		_, text := s.get("", "/shop/check.json"+at)
		if err := json.Unmarshal([]byte(text), &known); err != nil {
			t.Fatal(err, text)
		}
		if rep, err := known.Check(paper); (err == nil) != good {
			t.Errorf("%q: %+v, %v", at, rep, err)
		}
		// He writes in the code that it is about main.
		if rep, err := known.Check(bytes.Replace(paper, paper[3:7], known.Branch[:4], 1)); (err == nil) != good {
			t.Errorf("%q, changed: %+v, %v", at, rep, err)
		}
	}
}

// TestCodeTooLarge asks for a code of a row that no QR code has room for.
func TestCodeTooLarge(t *testing.T) {
	s := open(t)
	s.change(dd.SetVisibility{Public: true})
	s.call("", "add_item", map[string]any{"sku": "tea", "name": strings.Repeat("tea ", 700), "stock": 1})
	if status, text := s.get("", postPrefix+"/shop/rows/shop/item?key=tea&code=yes"); status == 200 || !strings.Contains(text, "the row is too long") || !strings.Contains(text, "Download the proof file instead.") || !strings.Contains(text, "item.proof?") {
		t.Error(status, text)
	}
}

// TestCheckReadsEveryCell: the page that checks codes shows each cell of a key and of a row with the text that the ledger shows.
func TestCheckReadsEveryCell(t *testing.T) {
	tier.Needs(t, "node")
	cells := []any{true, false, 0.0, 0.1, -1234567.5, 1e15, -2.5e-7, math.MaxFloat64, int64(-3), "text"}
	for _, text := range []string{"0", "0.00", "12.50", "-12.50", "0.005", "-100", "1000.1", "18446744073709551616", "-12345678901234567890123456789012.345678"} {
		cells = append(cells, decimal.MustParse(text))
	}
	script := read("libraries.js") + read("check.js") +
		fmt.Sprintf("\nconsole.log(tuple(unhex('%x')).join('|'), read(unhex('%x')).join('|'))", must(wire.AppendKey(nil, cells...)), must(wire.AppendRow(nil, cells)))
	node := exec.Command("node")
	node.Stdin, node.Stderr = strings.NewReader(script), os.Stderr
	want := strings.Join(slicesx.Map(cells, sqlvalue.CellText), "|")
	if got := string(must(node.Output())); got != want+" "+want+"\n" {
		t.Errorf("got %swant %s twice", got, want)
	}
}
