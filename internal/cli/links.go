package cli

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// The ledger knows whom a link trusts. Where the other ledger is, only this machine knows: .aergo/links/NAME has the file
// address and, for a server, a copy of the linked branch.

// linkAdvice has the next step after a refusal by a link.
var linkAdvice = map[string]string{
	fault.NoLink:                "The owner of this ledger can add a link: aergo link add NAME SOURCE",
	fault.LinkFrozen:            "The owner of this ledger decides whether to trust the other ledger again: aergo link add NAME SOURCE",
	fault.LinkBlockNotPublished: "If the other ledger has new producers, the owner of this one must agree: aergo link add NAME SOURCE",
	fault.LinkVersionChanged:    "The owner of this ledger must review the new version of the contract, and accept it: aergo link add NAME SOURCE",
	fault.LinkDailyLimit:        "Try again tomorrow. aergo link shows the limit.",
}

func linkNamed(links []bridge.Link, name string) (bridge.Link, bool) {
	if i := slices.IndexFunc(links, func(l bridge.Link) bool { return l.Name == name }); i >= 0 {
		return links[i], true
	}
	return bridge.Link{}, false
}

func (a *app) splitProof(file string, split func([]byte, *objectstore.Hash) (proof.Parts, error)) (proof.Parts, error) {
	data, err := a.readText(file, maxProofFile)
	if err != nil {
		return proof.Parts{}, err
	}
	return split([]byte(data), nil)
}

func linkFolder(r *repo.Repository, name string) string {
	if !filepath.IsLocal(name) || strings.ContainsAny(name, `/\`) { // the name comes from a row, which any call of the owner can write
		name = hex.EncodeToString([]byte(name))
	}
	return filepath.Join(metadir.Path(r.Dir(), "links"), name)
}

// there opens the branch at the other end of a link. The error is AG0229 if this machine does not know its address.
func (a *app) there(r *repo.Repository, l bridge.Link) (bridge.Side, func(), error) {
	address, err := os.ReadFile(filepath.Join(linkFolder(r, l.Name), "address"))
	if errors.Is(err, fs.ErrNotExist) {
		err = fault.New(fault.NoRemote, "aergo link add "+l.Name+" ADDRESS", "this machine does not know the address of ledger %s", l.Name)
	}
	if err != nil {
		return bridge.Side{}, nil, err
	}
	return a.reach(r, l.Name, strings.TrimSpace(string(address)), l, "")
}

// reach opens another ledger: its folder, or a copy of what its server has now. If the link l exists, the ledger must be its
// ledger, and an empty branch means its branch.
func (a *app) reach(r *repo.Repository, name, address string, l bridge.Link, branch string) (s bridge.Side, done func(), err error) {
	if s.Key, err = a.key(); err != nil {
		return s, nil, err
	}
	if strings.Contains(address, "://") {
		at, err := sync.ParseAddress(address)
		if err != nil {
			return s, nil, err
		}
		s.Server, s.Copy = &sync.Client{Address: at, Key: s.Key}, true
		s.Repository, err = a.copyOf(filepath.Join(linkFolder(r, name), "copy"), at.Ledger, s.Server, cmp.Or(branch, "main"))
		if err != nil {
			s.Server.Close()
			return s, nil, a.stranger(s.Key, "writer", err)
		}
	} else if s.Repository, err = openLinked(r, address); err != nil {
		return s, nil, err
	}
	done = func() {
		if _ = s.Close(); s.Server != nil { // every block is synced already
			s.Server.Close()
		}
	}
	s.Branch = cmp.Or(branch, "main")
	if id := s.Ledger().ID().String(); l.Name != "" && id != l.Ledger {
		err = fault.New(fault.VerificationFailed, "A link cannot be changed to another ledger. Correct the address, or choose another name.", "%s has ledger %.7s, but the link %s leads to %.7s, a different ledger", human.Clean(address), id, l.Name, l.Ledger)
	} else if id, e := objectstore.ParseHash(l.Branch); e == nil && branch == "" {
		if rec, e := s.Ledger().BranchByID(id); e == nil {
			s.Branch = string(rec.Name)
		}
	}
	if err == nil {
		err = s.Refresh(a.ctx)
	}
	if err != nil {
		done()
	}
	return s, done, err
}

// copyOf opens the copy in dir. If there is none, it clones the rows of a branch without their past.
func (a *app) copyOf(dir string, ledger objectstore.Hash, from repo.Source, branch string) (*repo.Repository, error) {
	if at, err := repo.Find(dir); err == nil && at == dir {
		return repo.Open(dir, repo.Options{Now: ledgerClock})
	}
	onlyRows := repo.FetchOptions{
		Branches: []string{branch},
		Depth:    repo.StateOnly,
		NoFiles:  true,
	}
	r, _, err := repo.Clone(a.ctx, dir, ledger, from, onlyRows, repo.Options{Now: ledgerClock})
	if err != nil {
		_ = os.RemoveAll(dir) // so that the next attempt does not open half a copy
	}
	return r, err
}

// openLinked opens the ledger in a folder of this machine.
func openLinked(r *repo.Repository, dir string) (*repo.Repository, error) {
	at, err := repo.Find(dir)
	switch {
	case err != nil || at != dir:
		return nil, fault.New(fault.FileAccess, "Name the address that aergo serve prints, the folder of a ledger, or a proof file.", "there is no ledger in %s", dir)
	case at == r.Dir():
		return nil, fault.New(fault.InvalidArgument, "Name another ledger.", "a ledger cannot be linked to itself")
	case forward.IsServed(dir):
		return nil, fault.New(fault.LedgerLocked, "Use the address that the server prints: aergo link add NAME ADDRESS", "aergo serve has the ledger in %s open", dir)
	}
	return repo.Open(dir, repo.Options{Bucket: bucket.Open, Now: ledgerClock})
}

// bringHead brings the block of a proof to a branch. In a copy, the call waits for aergo push like the call that needs it.
func (a *app) bringHead(here bridge.Side, p proof.Parts) error {
	calls, err := here.HeadCall(a.ctx, p)
	if len(calls) == 0 || err != nil {
		return err
	}
	return a.callHead(here, calls[0])
}

// callHead makes a call of aergo_link.head. It fails if the call freezes the link.
func (a *app) callHead(here bridge.Side, call repo.Call) error {
	key, err := a.key()
	if err != nil {
		return err
	}
	call.Branch = here.Branch
	res, err := a.sending(here.Repository).Call(a.ctx, key, call)
	if err != nil {
		return a.callFailed("aergo_link.head", res, err)
	}
	for _, e := range res.Receipt.Events {
		if e.Name != "frozen" {
			continue
		}
		return fault.New(fault.LinkFrozen, "A frozen link accepts no more rows from the other ledger. Keep the proof, and tell the owner of this ledger.", "the link %v is frozen now, because %v", e.Values[0], e.Values[1])
	}
	return nil
}

// parseCoins reads a number of coins, and returns billionths.
func parseCoins(text string) (int64, error) {
	if n, ok := templates.ParseCoins(text); ok {
		return n, nil
	}
	return 0, fault.New(fault.InvalidFlagValue, "Write 50 or 0.25, with at most 9 decimals.", "%q is not an amount of coins", text)
}

// coinsText is the reverse of parseCoins.
func coinsText(n int64) string {
	number, _, _ := strings.Cut(sqlcontract.Coins(uint64(n)), " ")
	return number
}

// ownSide returns the current branch with the key of the command, and with the server of a clone.
func (a *app) ownSide(r *repo.Repository) (s bridge.Side, done func(), err error) {
	s.Repository, done = r, func() {}
	if s.Key, err = a.key(); err != nil {
		return s, nil, err
	}
	if address, e := a.remoteOr(""); e == nil && isServer(address) {
		if s.Server, _, err = a.target(address, s.Key); err != nil {
			return s, nil, err
		}
		done = s.Server.Close
	}
	return s, done, nil
}

// transferText describes a transfer. way stands before its receiver: "to shop:", or "from bank to ".
func (a *app) transferText(t bridge.Transfer, way string) string {
	text := fmt.Sprintf("%s %s %s%s  %s", coinsText(t.Amount), t.Coin, way, a.Who(objectstore.Account(t.Receiver)), t.State)
	switch {
	case t.State != bridge.Sent:
	case t.IsReceived:
		text += " and received; only the confirmation in the sending ledger is missing"
	default:
		text += "; refunded unless it arrives by " + a.Date(t.Deadline)
	}
	return human.Clean(text)
}

// sayWaiting says why a transfer is waiting and, where relaying again would not help, what does.
func (a *app) sayWaiting(indent string, why error) {
	a.Say("%sThe transfer is waiting, because %s.", indent, human.Clean(why.Error()))
	switch f := fault.Of(why); {
	case fault.Is(why, fault.InsufficientFunds):
		a.Say("%sA relay pays fees in both ledgers. Let somebody with coins there relay, or pay for you: aergo call COIN.sponsor account=anybody amount=N", indent)
	case fault.Is(why, fault.LinkBlockNotPublished):
		a.Say("%s%s", indent, human.Clean(cmp.Or(f.Next, "If a ledger has new producers, the owner of the other one must agree: aergo link add NAME SOURCE")))
	case fault.Is(why, fault.PermissionDenied), fault.Is(why, fault.Restricted):
		a.Say("%sAsk a writer of both ledgers to relay. To let anybody relay, their admins open the coin and run: aergo dd engine 3", indent)
	}
}
