package repo_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// purse is a contract on which transactions interfere: amounts move between
// accounts that never go below zero.
const purse = `
DIALECT 1;
CREATE TABLE purse (id INTEGER PRIMARY KEY, amount INTEGER NOT NULL CHECK (amount >= 0));
CREATE ACTION put(:id INTEGER, :n INTEGER) PUBLIC AS
BEGIN
  INSERT INTO purse VALUES (:id, :n) ON CONFLICT(id) DO UPDATE SET amount = amount + excluded.amount;
END;
CREATE ACTION move(:from INTEGER, :to INTEGER, :n INTEGER) PUBLIC AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM purse WHERE id = :to) ELSE 'no purse';
  UPDATE purse SET amount = amount - :n WHERE id = :from;
  UPDATE purse SET amount = amount + :n WHERE id = :to;
END;
`

// The model: plain maps and lists, and the rules of merging written down as
// directly as they are said.

// modelState is all rows: "table|key" to values.
type modelState map[string]string

type modelTx struct {
	id     string
	deploy bool
	// act gives the next state; false: it fails. "wrote|" before the key of a row says that the row
	// was written, although perhaps with the values that it had.
	act  func(modelState) (modelState, bool)
	rows map[string]modelRow // what it wrote where it ran last on this line
	ok   bool
}

// modelRow is a row before and after a transaction; nil where there is none.
type modelRow struct{ old, new []string }

type modelBlock struct {
	parents []*modelBlock
	txs     []modelTx
	state   modelState
	seen    map[string]bool
}

// run executes one transaction on a state and tells what it wrote.
func (t modelTx) run(state modelState) (next modelState, rows map[string]modelRow, ok bool) {
	if next, ok = t.act(maps.Clone(state)); !ok {
		return state, nil, false
	}
	rows = map[string]modelRow{}
	cells := func(s modelState, key string) []string {
		if row, ok := s[key]; ok {
			return strings.Split(row, "|")
		}
		return nil
	}
	all := maps.Clone(state)
	maps.Copy(all, next)
	for key := range all {
		_, wrote := next["wrote|"+key]
		if r := (modelRow{cells(state, key), cells(next, key)}); wrote || !slices.Equal(r.old, r.new) {
			rows[key] = r
		}
	}
	for key := range rows { // totals follow from the other rows
		if strings.HasPrefix(key, "total|") || strings.HasPrefix(key, "wrote|") {
			delete(rows, key)
		}
	}
	maps.DeleteFunc(next, func(key, _ string) bool { return strings.HasPrefix(key, "wrote|") })
	return next, rows, true
}

// alike tells whether a transaction did here what it did there.
func alike(there, here map[string]modelRow) bool {
	for key, h := range here {
		if _, ok := there[key]; !ok && !slices.Equal(h.old, h.new) {
			return false
		}
	}
	for key, t := range there {
		if slices.Equal(t.old, t.new) {
			continue
		}
		h, ok := here[key]
		if !ok || (t.new == nil) != (h.new == nil) {
			return false
		}
		for i := range max(len(t.old), len(t.new)) {
			if !alikeCell([4][]string{t.old, t.new, h.old, h.new}, i) {
				return false
			}
		}
	}
	return true
}

// alikeCell compares a cell that was a and is b there, and was c and is d here.
func alikeCell(rows [4][]string, i int) bool {
	var text [4]string
	var n [4]int64
	numbers := true
	for side, row := range rows {
		if text[side] = "no row"; row != nil {
			var err error
			text[side] = row[i]
			n[side], err = strconv.ParseInt(row[i], 10, 64)
			numbers = numbers && err == nil
		}
	}
	a, b, c, d := text[0], text[1], text[2], text[3]
	switch {
	case a == b && c == d: // neither touched it
		return true
	case a == c && b == d: // the same values
		return true
	case b == d && c == d: // it has the value already
		return true
	case b == d: // set, and not added
		return false
	}
	return numbers && n[1]-n[0] == n[3]-n[2] // the same difference
}

// modelOwn has the cells that the source changed and the merge did not, by row and position.
type modelOwn map[string]bool

// each calls fn for each cell of the rows that a transaction wrote there, with its values there and here.
func (o modelOwn) each(there, here map[string]modelRow, fn func(cell string, a, b, c, d string)) {
	at := func(row []string, i int) string {
		if row == nil {
			return "no row"
		}
		return row[i]
	}
	for key, t := range there {
		h, wrote := here[key]
		if !wrote {
			h = modelRow{t.new, t.new} // the target keeps its row
		}
		if (t.new == nil) != (h.new == nil) {
			continue
		}
		for i := range max(len(t.old), len(t.new)) {
			fn(fmt.Sprint(key, "|", i), at(t.old, i), at(t.new, i), at(h.old, i), at(h.new, i))
		}
	}
}

// overwrites tells whether a transaction changes a value of the target that it takes for the source's.
func (o modelOwn) overwrites(there, here map[string]modelRow) (yes bool) {
	o.each(there, here, func(cell string, a, b, c, d string) { yes = yes || o[cell] && a == c && c != d })
	return yes
}

func (o modelOwn) ran(there, here map[string]modelRow, included bool) {
	o.each(there, here, func(cell string, a, b, c, d string) {
		if a != b {
			o[cell] = !included || c == d
		}
	})
}

func (b *modelBlock) ancestors(set map[*modelBlock]bool) map[*modelBlock]bool {
	if !set[b] {
		set[b] = true
		for _, p := range b.parents {
			p.ancestors(set)
		}
	}
	return set
}

// replayOrder lists the blocks that only the source has: its first-parent chain,
// oldest first, and before a merge block what its second parent brings.
func replayOrder(b *modelBlock, known, done map[*modelBlock]bool) []*modelBlock {
	if known[b] || done[b] {
		return nil
	}
	var list []*modelBlock
	if len(b.parents) > 0 {
		list = replayOrder(b.parents[0], known, done)
	}
	if len(b.parents) > 1 {
		list = append(list, replayOrder(b.parents[1], known, done)...)
	}
	done[b] = true
	return append(list, b)
}

// merge gives the merge block of the model, or nil when there is nothing to
// merge. Where the source's line goes on from the target it is a fast-forward.
func (target *modelBlock) merge(source *modelBlock, strict bool) (b *modelBlock, ff bool, verdicts []string) {
	known := target.ancestors(map[*modelBlock]bool{})
	if known[source] {
		return nil, false, nil
	}
	line := map[*modelBlock]bool{source: true}
	for at := source; len(at.parents) > 0; line[at] = true {
		if at = at.parents[0]; at == target {
			return source, true, nil
		}
	}
	last := map[string]modelTx{}
	ran := map[string]*modelBlock{}
	var order []string
	for _, blk := range replayOrder(source, known, map[*modelBlock]bool{}) {
		for _, t := range blk.txs {
			if _, ok := last[t.id]; !ok {
				if len(blk.parents) == 2 {
					continue // of a block that the target has
				}
				order = append(order, t.id)
			}
			if at, ok := ran[t.id]; ok && !line[blk] && (line[at] || !blk.ancestors(map[*modelBlock]bool{})[at]) {
				continue // this line ran it, and one that it merged did too
			}
			last[t.id], ran[t.id] = t, blk
		}
	}
	b = &modelBlock{parents: []*modelBlock{target, source}, state: target.state, seen: maps.Clone(target.seen)}
	own := modelOwn{}
	for _, id := range order {
		t := last[id]
		if !t.ok || b.seen[id] {
			continue
		}
		next, rows, ok := t.run(b.state)
		verdict := "excluded"
		same := ok && (t.deploy || alike(t.rows, rows) && !own.overwrites(t.rows, rows))
		if ok && !t.deploy {
			own.ran(t.rows, rows, !strict || same)
		}
		if ok && (!strict || same) {
			verdict = "included"
			if !same {
				verdict = "different"
			}
			b.state = next
		} else {
			ok = false
		}
		b.seen[id] = true
		b.txs = append(b.txs, modelTx{id: id, deploy: t.deploy, act: t.act, rows: rows, ok: ok})
		verdicts = append(verdicts, id+" "+verdict)
	}
	if len(verdicts) == 0 && source.ancestors(map[*modelBlock]bool{})[target] {
		return nil, false, nil // the source has only merged the target
	}
	return b, false, verdicts
}

// purseCall is a call of put (from 0) or move, with what it does to plain numbers.
func purseCall(from, to, n int64) (repo.Call, modelTx) {
	c := repo.Call{Contract: "purse", Action: "put", Args: args{"id": to, "n": n}}
	if from != 0 {
		c.Action, c.Args = "move", args{"from": from, "to": to, "n": n}
	}
	key := func(id int64) string { return fmt.Sprintf("purse|%d", id) }
	add := func(s modelState, id, n int64) bool {
		have, _ := strconv.ParseInt(s[key(id)], 10, 64)
		s[key(id)] = strconv.FormatInt(have+n, 10)
		return have+n >= 0
	}
	return c, modelTx{act: func(s modelState) (modelState, bool) {
		if from == 0 {
			return s, add(s, to, n)
		}
		_, giver := s[key(from)]
		_, taker := s[key(to)]
		return s, taker && (!giver || add(s, from, -n)) && add(s, to, n)
	}}
}

// TestRandomMergesAgreeWithTheModel draws histories with branches, merges and
// merges of merges, and holds that every merge gives the verdicts and rows that
// the model gives: that its result is the serial execution of what it included.
func TestRandomMergesAgreeWithTheModel(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	manyTimes(t, 6, func(t *testing.T, seed uint64) {
		rng := rand.New(rand.NewPCG(seed, 1))
		s := begin(t, fixed(seed))
		s.deploy("", "purse", purse)
		s.drawMerges(rng, 60, modelState{}, func() (repo.Call, modelTx, bool) {
			from, to := int64(0), rng.Int64N(5)+1
			if rng.IntN(3) > 0 {
				from = rng.Int64N(5) + 1
			}
			c, tx := purseCall(from, to, rng.Int64N(50)+1)
			return c, tx, from != to
		}, func(branch string) modelState {
			return s.rowsOf(branch, "purse", "SELECT id, amount FROM purse.purse")
		})
	})
}

// manyTimes plays a random history so many times, and on until AERGO_SOAK is over. AERGO_SEED=n plays one.
func manyTimes(t *testing.T, rounds int, draw func(t *testing.T, seed uint64)) {
	first := seed.New(t)
	if os.Getenv("AERGO_SEED") != "" {
		draw(t, first)
		return
	}
	until := time.Now().Add(soak())
	for round := 0; round < rounds || time.Now().Before(until); round++ {
		seed := first + uint64(round)
		if !t.Run(fmt.Sprint(seed), func(t *testing.T) { draw(t, seed) }) {
			t.Fatalf("again: AERGO_SEED=%d go test ./repo -run %s", seed, t.Name())
		}
	}
}

// ContractSpans lists the rows of a query as a model has them: the first column is the
// key.
func (s *story) rowsOf(branch, table, sql string) modelState {
	s.Helper()
	state := modelState{}
	for _, line := range strings.Split(s.query(branch, sql), "\n") {
		if key, values, ok := strings.Cut(line, "|"); ok {
			state[table+"|"+key] = values
		}
	}
	return state
}

// drawMerges draws a history of some steps: branches, merges, and the calls
// that next gives (false: none). After each step held must be what the model
// says.
func (s *story) drawMerges(rng *rand.Rand, steps int, start modelState, next func() (repo.Call, modelTx, bool), held func(branch string) modelState) {
	s.Helper()
	heads, stays := map[string]*modelBlock{"main": {state: start, seen: map[string]bool{}}}, lasting{}
	names := []string{"main"}
	for step := range steps {
		name := names[rng.IntN(len(names))]
		head := heads[name]
		switch k := rng.IntN(10); {
		case k == 0 && len(names) < 5:
			n := fmt.Sprintf("b%d", step)
			if _, err := s.CreateBranch(n, name, s.key, false); err != nil {
				s.Fatal(err)
			}
			names, heads[n] = append(names, n), head
		case k <= 2 && len(names) > 1:
			from := names[rng.IntN(len(names))]
			strict := rng.IntN(4) == 0
			want, ff, verdicts := head.merge(heads[from], strict)
			got, err := s.AllowChanged().Merge(ctx, s.key, from, repo.MergeOptions{Into: name, Strict: strict}) // the model has the verdicts, and the guard is none
			if err != nil {
				s.Fatalf("step %d: merge %s into %s: %v", step, from, name, err)
			}
			var said []string
			for _, v := range got.Verdicts {
				word := "excluded"
				if v.Included {
					word = "included"
				}
				if v.Different {
					word = "different"
				}
				said = append(said, v.Transaction.String()+" "+word)
			}
			kind := map[bool]string{true: "fast-forward", false: "automatic"}[ff]
			if want == nil {
				kind = "up to date"
			}
			if got.Kind != kind || !slices.Equal(said, verdicts) {
				s.Fatalf("step %d: merge %s into %s (strict %v) is %s\n%s\nthe model says %s\n%s", step, from, name, strict,
					got.Kind, strings.Join(said, "\n"), kind, strings.Join(verdicts, "\n"))
			}
			if want != nil {
				heads[name] = want
			}
		default:
			c, tx, ok := next()
			if !ok {
				continue
			}
			c.Branch = name
			res, err := s.send(c)
			b := &modelBlock{parents: []*modelBlock{head}, seen: maps.Clone(head.seen)}
			b.state, tx.rows, tx.ok = tx.run(head.state)
			if tx.ok != (err == nil) {
				s.Fatalf("step %d: %s %v: %v, the model says %v", step, c.Action, c.Args, err, tx.ok)
			}
			tx.id, tx.deploy = res.Transaction.String(), c.Action == ""
			b.seen[tx.id], b.txs = true, []modelTx{tx}
			heads[name] = b
		}
		stays.check(s, name)
		if got := held(name); !maps.Equal(got, heads[name].state) {
			s.Fatalf("step %d: %s holds\n%v\nthe model says\n%v", step, name, got, heads[name].state)
		}
	}
	report := s.verify()
	if report.Executed != report.Transactions {
		s.Errorf("verified %+v", report)
	}
}

// send makes a call; one without an action deploys the source in its arguments.
func (s *story) send(c repo.Call) (repo.Result, error) {
	if c.Action == "" {
		return s.Deploy(ctx, s.key, c.Branch, c.Contract, c.Args["source"].(string))
	}
	return s.Call(ctx, s.key, c)
}
