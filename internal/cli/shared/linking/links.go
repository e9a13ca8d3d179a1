package linking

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

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// LinkNamed finds a link by its name.
func LinkNamed(links []bridge.Link, name string) (bridge.Link, bool) {
	if i := slices.IndexFunc(links, func(l bridge.Link) bool { return l.Name == name }); i >= 0 {
		return links[i], true
	}
	return bridge.Link{}, false
}

// SplitProof reads a proof from a file, and returns its parts.
func SplitProof(a *command.Context, file string, split func([]byte, *objectstore.Hash) (proof.Parts, error)) (proof.Parts, error) {
	data, err := a.ReadText(file, MaxProofFile)
	if err != nil {
		return proof.Parts{}, err
	}
	return split([]byte(data), nil)
}

// LinkFolder returns the folder that has the replica of a linked ledger.
func LinkFolder(r *repo.Repository, name string) string {
	if !filepath.IsLocal(name) || strings.ContainsAny(name, `/\`) { // the name comes from a row, which any call of the owner can write
		name = hex.EncodeToString([]byte(name))
	}
	return filepath.Join(metadir.Path(r.Dir(), "links"), name)
}

// There opens the branch at the other end of a link. The error is AG0229 if this machine does not know its address.
func There(a *command.Context, r *repo.Repository, l bridge.Link) (bridge.Side, func(), error) {
	address, err := os.ReadFile(filepath.Join(LinkFolder(r, l.Name), "address"))
	if errors.Is(err, fs.ErrNotExist) {
		err = fault.New(fault.NoRemote, "aergo link add "+l.Name+" ADDRESS", "this machine does not know the address of ledger %s", l.Name)
	}
	if err != nil {
		return bridge.Side{}, nil, err
	}
	return Reach(a, r, l.Name, strings.TrimSpace(string(address)), l, "")
}

// Reach opens another ledger: its folder, or a copy of what its server has now. If the link l exists, the ledger must be its
// ledger, and an empty branch means its branch.
func Reach(a *command.Context, r *repo.Repository, name, address string, l bridge.Link, branch string) (s bridge.Side, done func(), err error) {
	if s.Key, err = a.Key(); err != nil {
		return s, nil, err
	}
	if strings.Contains(address, "://") {
		at, err := sync.ParseAddress(address)
		if err != nil {
			return s, nil, err
		}
		s.Server, s.Copy = &sync.Client{Address: at, Key: s.Key}, true
		s.Repository, err = copyOf(a, filepath.Join(LinkFolder(r, name), "copy"), at.Ledger, s.Server, cmp.Or(branch, "main"))
		if err != nil {
			s.Server.Close()
			return s, nil, places.Stranger(a, s.Key, "writer", err)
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
		err = s.Refresh(a.Ctx)
	}
	if err != nil {
		done()
	}
	return s, done, err
}

// copyOf opens the copy in dir. If there is none, it clones the rows of a branch without their past.
func copyOf(a *command.Context, dir string, ledger objectstore.Hash, from repo.Source, branch string) (*repo.Repository, error) {
	if at, err := repo.Find(dir); err == nil && at == dir {
		return repo.Open(dir, repo.Options{Now: command.LedgerClock})
	}
	onlyRows := repo.FetchOptions{
		Branches: []string{branch},
		Depth:    repo.StateOnly,
		NoFiles:  true,
	}
	r, _, err := repo.Clone(a.Ctx, dir, ledger, from, onlyRows, repo.Options{Now: command.LedgerClock})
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
	return repo.Open(dir, repo.Options{Bucket: bucket.Open, Now: command.LedgerClock})
}

// BringHead brings the block of a proof to a branch. In a copy, the call waits for aergo push like the call that needs it.
func BringHead(a *command.Context, here bridge.Side, p proof.Parts) error {
	calls, err := here.HeadCall(a.Ctx, p)
	if len(calls) == 0 || err != nil {
		return err
	}
	return CallHead(a, here, calls[0])
}

// CallHead makes a call of aergo_link.head. It fails if the call freezes the link.
func CallHead(a *command.Context, here bridge.Side, call repo.Call) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	call.Branch = here.Branch
	res, err := sending.Sending(a, here.Repository).Call(a.Ctx, key, call)
	if err != nil {
		return signing.CallFailed(a, "aergo_link.head", res, err)
	}
	for _, e := range res.Receipt.Events {
		if e.Name != "frozen" {
			continue
		}
		return fault.New(fault.LinkFrozen, "A frozen link accepts no more rows from the other ledger. Keep the proof, and tell the owner of this ledger.", "the link %v is frozen now, because %v", e.Values[0], e.Values[1])
	}
	return nil
}

// CoinsText is the reverse of parseCoins.
func CoinsText(n int64) string {
	number, _, _ := strings.Cut(sqlcontract.Coins(uint64(n)), " ")
	return number
}

// TransferText describes a transfer. way stands before its receiver: "to shop:", or "from bank to ".
func TransferText(a *command.Context, t bridge.Transfer, way string) string {
	text := fmt.Sprintf("%s %s %s%s  %s", CoinsText(t.Amount), t.Coin, way, a.Who(objectstore.Account(t.Receiver)), t.State)
	switch {
	case t.State != bridge.Sent:
	case t.IsReceived:
		text += " and received; only the confirmation in the sending ledger is missing"
	default:
		text += "; refunded unless it arrives by " + a.Date(t.Deadline)
	}
	return human.Clean(text)
}

// MaxProofFile is the size in bytes of the largest proof or exported directory that a command reads.
const MaxProofFile = dd.MaxExport
