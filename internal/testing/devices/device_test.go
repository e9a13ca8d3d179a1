package devices

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	_ "modernc.org/sqlite"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/workcopy"
)

var ctx = context.Background()

// The ways in which a process exchanges its work.
const (
	byServing = "Handler"
	bySync    = "Sync"
	byPush    = "push"
	byFollow  = "follow"
)

// The places in which it writes.
const (
	inContract = "contract"
	inPlain    = "plain database"
	inFile     = "tracked file"
)

// A Setup describes a device or the office.
type Setup struct {
	Root, Name        string
	Entrance, Storage string
	Seed              uint64 // of its choices
}

func (s Setup) dir() string     { return filepath.Join(s.Root, s.Name) }
func (s Setup) keyFile() string { return s.dir() + ".key" }
func (s Setup) file() string    { return filepath.Join(s.dir(), "app.db") }
func (s Setup) socket() string  { return filepath.Join(s.Root, "socket") }

func (s Setup) open(o aergo.Options) (db *aergo.DB, err error) {
	o.Key, err = keys.LoadOrCreate(s.keyFile())
	if err != nil {
		return nil, err
	}
	return aergo.Open(ctx, s.dir(), o)
}

func (s Setup) openFile() (*sql.DB, error) {
	return sql.Open("sqlite", s.file()+"?_pragma=foreign_keys(1)&_pragma=busy_timeout(30000)&_txlock=immediate")
}

func (s Setup) handle(db *aergo.DB) *sql.DB {
	if s.Storage == inContract {
		return db.SQL()
	}
	return db.Database("app", "foreign_keys = ON")
}

// A Device is the program in a process. The test calls its exported methods, and Write may run beside Sync.
type Device struct {
	Setup
	db      *aergo.DB  // nil if the device uses the command
	random  *rand.Rand // only Sync uses it
	editing sync.Mutex // keeps a write of the tracked file together with its commit
	folder  sync.Mutex // without a follower, only one command can have the folder open; it is taken after editing

	hasUnmerged atomic.Bool // see writeInSession
}

// Start opens the replica in whatever state the previous process has left it.
func (d *Device) Start(s Setup, _ *struct{}) (err error) {
	d.Setup, d.random = s, rand.New(rand.NewPCG(s.Seed, 0))
	log.SetPrefix(s.Name + " ")
	log.SetFlags(log.Lmicroseconds)
	switch s.Entrance {
	case byPush:
		return nil
	case byFollow:
		return d.startFollowing()
	}

	d.db, err = d.openReplica()
	if err != nil || s.Entrance != byServing {
		return err
	}
	if err := os.RemoveAll(s.socket()); err != nil {
		return err
	}
	listener, err := net.Listen("unix", s.socket())
	if err != nil {
		return err
	}
	go func() { log.Fatal(http.Serve(listener, d.db.Handler())) }()
	return nil
}

// Write runs a transaction, which must succeed. findsNoRow is the result of writeInSession.
func (d *Device) Write(w Write, findsNoRow *bool) error {
	log.Print(w.Statements)
	switch {
	case d.Storage == inFile:
		return d.writeFile(w)
	case d.db != nil:
		return d.writeInSession(d.db, w, findsNoRow)
	case d.Storage == inContract:
		return d.writeByCommand(w)
	}

	d.folder.Lock()
	defer d.folder.Unlock()
	db, err := d.openReplica()
	if err != nil {
		return err
	}
	return errors.Join(d.writeInSession(db, w, findsNoRow), db.Close())
}

// writeInSession tells whether the database has answered that a write changes no row. That is right only if an earlier process or command has
// left waiting work unmerged, because reads omit colliding work until its plan. In any other case, the write must have its effect.
func (d *Device) writeInSession(db *aergo.DB, w Write, findsNoRow *bool) error {
	mayMissRow := d.hasUnmerged.Load()
	changed, err := transact(d.handle(db), w)
	*findsNoRow = mayMissRow && changed == 0
	return err
}

// openReplica also notes whether the replica has such work.
func (d *Device) openReplica() (*aergo.DB, error) {
	db, err := d.open(aergo.Options{Resolve: d.resolve})
	if err != nil || d.Storage != inPlain {
		return db, err
	}
	plain, err := db.Repository().Plain("main", "app")
	if err != nil {
		return nil, err
	}
	needsPlan, err := plain.NeedsPlan(ctx, keys.Account(db.Key()))
	d.hasUnmerged.Store(needsPlan)
	return db, err
}

func transact(db *sql.DB, w Write) (changed int64, err error) {
	tx, err := db.Begin()
	if err != nil {
		return 0, err
	}
	defer tx.Rollback()

	for _, statement := range w.Statements {
		result, err := tx.Exec(statement)
		if err != nil {
			return 0, err
		}
		rows, err := result.RowsAffected()
		if err != nil {
			return 0, err
		}
		changed += rows
	}
	return changed, tx.Commit()
}

// Sync exchanges once, and decides the conflicts.
func (d *Device) Sync(struct{}, *struct{}) error {
	_, err := d.sync()
	return err
}

// Settle is Sync, and then tells the head of the branch if all work has arrived.
func (d *Device) Settle(_ struct{}, head *string) error {
	isComplete, err := d.sync()
	if err != nil || !isComplete {
		return err
	}
	if d.db == nil {
		*head, err = d.headByCommand()
		return err
	}
	block, err := d.db.Repository().Ledger().Resolve("main")
	*head = block.String()
	return err
}

func (d *Device) sync() (isComplete bool, err error) {
	switch d.Entrance {
	case bySync:
		err = d.syncByLibrary()
	case byPush, byFollow:
		err = d.syncByCommand()
	}
	// A write that collides with a hidden one stays, and the next sync has its conflict.
	meetsHiddenWrite := d.Storage == inPlain && strings.Contains(fmt.Sprint(err), "has changed its rows since BEGIN")
	if errors.Is(err, aergo.ErrNetwork) || meetsHiddenWrite || isSoldOut(err) { // a sale that stays would keep the device from settling
		return false, nil
	}
	if err != nil || d.Storage != inFile {
		return err == nil, err
	}
	return d.refreshFile()
}

func (d *Device) syncByLibrary() error {
	log.Print("Sync begins")
	synced, err := d.db.Sync(ctx)
	log.Printf("Sync: %+v, %v", synced, err)
	if err == nil {
		d.hasUnmerged.Store(false)
	}
	isGivenUp := func(r aergo.Refusal) bool { return !r.Waiting && !isRefusedSale(r) }
	if len(synced.Conflicts) > 0 || slices.ContainsFunc(synced.Refused, isGivenUp) {
		return fmt.Errorf("work is left behind: %d conflicts, %d refusals", len(synced.Conflicts), len(synced.Refused))
	}
	return err
}

// resolve decides only the conflicts for which the writes give a reason. In a plain database, a write can collide with a hidden one of its own.
func (d *Device) resolve(c aergo.Conflict) aergo.Choice {
	log.Printf("conflict: %s %q", c, c.Writes)
	switch {
	case d.leavesOut(c.Reason):
		return c.TakeTheirs()
	case c.CanKeepBoth:
		return c.KeepBoth()
	case d.Storage == inPlain && c.Table == "app.counter":
		return c.Set(c.Ours["n"].(int64) + c.Theirs["n"].(int64) - c.Base["n"].(int64))
	case d.Storage == inPlain && c.Table != "app.contested":
		return c.TakeOurs()
	case c.Table != "app.contested":
		return aergo.Choice{}
	case d.keepsOwnValue(c.Ours["v"], c.Theirs["v"]):
		return c.TakeOurs()
	}
	return c.TakeTheirs()
}

// leavesOut gives up a write that cannot be merged because it was made while a conflict hid an earlier one. It records that in the log.
func (d *Device) leavesOut(reason string) bool {
	isStuck := d.Storage == inPlain && strings.Contains(reason, "while a conflict hid")
	if isStuck {
		log.Print(d.leftOutLine())
	}
	return isStuck
}

func (s Setup) leftOutLine() string { return "chooses to leave out a write of " + s.Name }

// keepsOwnValue chooses between two values of the contested cell.
func (d *Device) keepsOwnValue(own, other any) bool {
	keepsOwn := d.random.IntN(2) == 0
	if keepsOwn {
		giveUp(without(tokensIn(other), tokensIn(own)))
	} else {
		giveUp(without(tokensIn(own), tokensIn(other)))
	}
	return keepsOwn
}

var (
	tokenPattern  = regexp.MustCompile(`w\d_\d\d`)
	choicePattern = regexp.MustCompile(`chooses to give up .*`)
)

func tokensIn(value any) []string { return tokenPattern.FindAllString(fmt.Sprint(value), -1) }

// giveUp records a choice in the log, which survives a kill.
func giveUp(tokens []string) { log.Print("chooses to give up ", strings.Join(tokens, " ")) }

// uncommitted is a folder with a file for each token that the tracked file has got since its last commit.
func (d *Device) uncommitted() string { return d.dir() + ".uncommitted" }

func (d *Device) writeFile(w Write) error {
	d.editing.Lock()
	defer d.editing.Unlock()
	if err := os.MkdirAll(filepath.Join(d.uncommitted(), w.Token), 0o700); err != nil {
		return err
	}

	file, err := d.openFile()
	if err != nil {
		return err
	}
	_, err = transact(file, w)
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	_, err = d.commitFile()
	return err
}

// commitFile commits, unless earlier commits have conflicts that the next Sync must decide. In the contested cell, the branch wins.
func (d *Device) commitFile() (wasClean bool, err error) {
	tokens, err := filepath.Glob(filepath.Join(d.uncommitted(), "*"))
	if err != nil {
		return false, err
	}

	wasClean, err = d.commit(false)
	if fault.Is(err, fault.WorkingCopyBehind) && strings.Contains(err.Error(), "1 conflict with the branch: contested") {
		giveUp(tokensIn(tokens))
		wasClean, err = d.commit(true)
	}
	if awaitsSync(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return wasClean, os.RemoveAll(d.uncommitted())
}

// awaitsSync reports whether the tracked file must stay as it is, until a sync has merged its earlier commits.
func awaitsSync(err error) bool {
	return errors.Is(err, workcopy.ErrUncommitted) || fault.Is(err, fault.ReplayDiffers)
}

func (d *Device) commit(takesBranch bool) (wasClean bool, err error) {
	if d.db == nil {
		output, err := d.command("commit", "--both", fmt.Sprint("--ours=", takesBranch))
		return err == nil && strings.Contains(output, "Nothing to commit"), err
	}
	result, err := workcopy.Commit(ctx, d.db, "app", workcopy.CommitOptions{KeepBoth: true, TakeBranch: takesBranch})
	log.Printf("Commit: changed %t, %v", result.Changed, err)
	return err == nil && !result.Changed, err
}

// refreshFile commits what is left in the tracked file, and gives it the rows of the others.
func (d *Device) refreshFile() (isCurrent bool, err error) {
	d.editing.Lock()
	defer d.editing.Unlock()
	wasClean, err := d.commitFile()
	if err != nil || !wasClean {
		return false, err
	}

	if d.db == nil {
		_, err = d.command("checkout", "app")
	} else {
		_, err = workcopy.Update(ctx, d.db, "app")
		log.Printf("Update: %v", err)
	}
	if awaitsSync(err) {
		return false, nil
	}
	return err == nil, err
}
