package devices

import (
	"cmp"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/workcopy"
)

func TestDevicesAtTheSameTime(t *testing.T) {
	tier.Needs(t)
	runs, err := strconv.ParseUint(cmp.Or(os.Getenv("AERGO_RUNS"), "4"), 10, 64)
	if err != nil {
		t.Fatalf("AERGO_RUNS takes a number: %v", err)
	}
	if os.Getenv("AERGO_SEED") != "" {
		runs = 1
	}

	first := seed.New(t)
	for run := range runs {
		t.Run(fmt.Sprint(first+run), func(t *testing.T) {
			t.Parallel()
			newFleet(t, first+run).play()
		})
	}
}

// A fleet is the office and the devices of one run.
type fleet struct {
	*testing.T
	schema  schema
	office  *process
	devices []*process
	all     []*process
}

func (f *fleet) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func newFleet(t *testing.T, seed uint64) *fleet {
	random := rand.New(rand.NewPCG(seed, 0))
	f := &fleet{T: t, schema: drawSchema(random, seed%3 == 0)}
	stripsCondition := seed%4 == 0

	root, err := os.MkdirTemp("", "devices") // the path of t.TempDir may be too long for a socket
	f.check(err)
	log, err := os.OpenFile(filepath.Join(root, "log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	f.check(err)
	t.Cleanup(func() {
		f.check(log.Close())
		if t.Failed() {
			t.Logf("AERGO_SEED=%d repeats the steps. The replicas and their log are in %s", seed, root)
			return
		}
		f.check(os.RemoveAll(root))
	})

	entrances := []string{byServing, bySync, bySync, byPush, byFollow}
	entrances = append(entrances, entrances[2+random.IntN(3)])
	for i, entrance := range entrances {
		s := Setup{Root: root, Name: fmt.Sprint("w", i), Entrance: entrance, Storage: f.drawStorage(random, entrance)}
		fmt.Fprintf(log, "%s uses %s and a %s; condition stripped: %t\n", s.Name, s.Entrance, s.Storage, stripsCondition)
		p := &process{
			Setup: s, log: log,
			writer:  writer{schema: f.schema, number: i, tableOf: map[string]table{}},
			random:  rand.New(rand.NewPCG(seed, uint64(i+1))),
			network: newNetwork(t, s.socket(), stripsCondition),
		}
		t.Cleanup(p.kill)
		f.all = append(f.all, p)
	}
	f.office, f.devices = f.all[0], f.all[1:]
	return f
}

func (f *fleet) drawStorage(random *rand.Rand, entrance string) string {
	switch {
	case f.schema.isContract:
		return inContract
	case entrance == byServing:
		return inPlain
	case entrance == byFollow || random.IntN(2) == 0: // a follower has the folder open, so no program can open a session there
		return inFile
	}
	return inPlain
}

func (f *fleet) play() {
	f.createLedger()
	f.check(f.office.start())
	f.together(f.devices, (*process).clone)
	f.together(f.devices, (*process).start)
	f.together(f.all, (*process).work)

	f.settle("")
	head, err := f.office.settle("")
	f.check(err)
	f.settle(head)
	for _, p := range f.devices {
		if p.Entrance == byFollow && p.Storage == inFile { // the last block may have come after the last checkout
			_, err := p.settle(head)
			f.check(err)
		}
	}
	for _, p := range slices.Backward(f.all) {
		p.kill()
	}

	lines := f.readReplica(f.office, head)
	log, err := os.ReadFile(f.office.log.Name())
	f.check(err)
	givenUp := tokensIn(choicePattern.FindAllString(string(log), -1))
	for _, p := range f.all {
		f.check(p.writer.check(lines, givenUp, strings.Count(string(log), p.leftOutLine())))
	}
	for _, p := range f.devices {
		f.wantSame(p.Name, f.readReplica(p, head), lines)
	}
}

// together runs a function for some processes at the same time.
func (f *fleet) together(list []*process, do func(*process) error) {
	var group sync.WaitGroup
	for _, p := range list {
		group.Go(func() {
			if err := do(p); err != nil {
				f.Errorf("%s (%s, %s): %v", p.Name, p.Entrance, p.Storage, err)
			}
		})
	}
	group.Wait()
	if f.Failed() {
		f.FailNow()
	}
}

func (f *fleet) settle(head string) {
	f.together(f.devices, func(p *process) error {
		_, err := p.settle(head)
		return err
	})
}

func (f *fleet) createLedger() {
	db, err := f.office.open(aergo.Options{})
	f.check(err)
	defer db.Close()

	roles := []aergo.Role{aergo.Editor}
	statements := []string{"INSERT INTO contested VALUES (0, 'tokens:')", "INSERT INTO counter VALUES (0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0)"}
	if f.schema.isContract {
		roles = []aergo.Role{aergo.Writer, "app.clerk"}
		f.check(db.Migrate(ctx, fstest.MapFS{"app.sql": {Data: []byte(f.schema.source())}}))
	} else {
		statements = slices.Insert(statements, 0, f.schema.source())
	}
	_, err = transact(f.office.handle(db), Write{Statements: statements})
	f.check(err)
	f.check(createShop(db))

	for _, p := range f.devices {
		key, err := keys.LoadOrCreate(p.keyFile())
		f.check(err)
		for _, role := range roles {
			f.check(db.Grant(ctx, keys.PublicLine(key, ""), role))
		}
	}
}

func (p *process) clone() error {
	db, err := p.open(aergo.Options{Remote: p.network.URL + "/ledger"})
	if err != nil {
		return err
	}
	defer db.Close()
	if p.Storage == inFile {
		_, err = workcopy.Checkout(ctx, db, "app", p.file(), workcopy.CheckoutOptions{})
	}
	return err
}

// readReplica returns the rows of a replica, which must have a given head. Its tracked file must have the same rows.
func (f *fleet) readReplica(p *process, head string) []string {
	db, err := p.open(aergo.Options{})
	f.check(err)
	defer db.Close()
	block, err := db.Repository().Ledger().Resolve("main")
	f.check(err)
	f.wantSame("the branch of "+p.Name, []string{block.String()}, []string{head})

	var sales []Sale
	for _, seller := range f.all {
		sales = append(sales, seller.writer.sales...)
	}
	f.check(checkSales(db.SQL(), sales))

	lines := f.read(p.handle(db))
	if p.Storage == inFile {
		file, err := p.openFile()
		f.check(err)
		defer file.Close()
		f.wantSame("the file of "+p.Name, f.read(file), lines)
	}
	return lines
}

func (f *fleet) read(db *sql.DB) []string {
	lines, err := f.schema.read(db)
	f.check(err)
	return lines
}

func (f *fleet) wantSame(what string, got, want []string) {
	if !slices.Equal(got, want) {
		f.Errorf("%s has\n%v, want\n%v", what, got, want)
	}
}
