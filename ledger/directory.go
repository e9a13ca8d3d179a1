package ledger

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// DirectoryInfo is the content of the directory at its best block.
type DirectoryInfo struct {
	Ledger   objectstore.Hash
	Owner    objectstore.Account
	Producer objectstore.Account   // the account that makes directory blocks
	Standbys []objectstore.Account // accounts that may take over from Producer
	// Validators make the directory blocks together. If there are any, Producer is empty.
	Validators []objectstore.Account
	// Threshold is the number of admins who must sign a root matter.
	Threshold uint64
	Public    bool
	Engine    uint64
	Created   time.Time // of the ledger

	Block  objectstore.Hash // the best directory block
	Number uint64           // of Block; a watch starts at this number
	Time   time.Time        // of Block

	Identities []dd.Identity
	Grants     []dd.RoleRecord
	Branches   []DirectoryBranch
	Tags       []Tag
	Peers      []dd.Peer
	Notices    []Notice
	Open       []string // the contracts that anybody can call, sorted

	HasOpenDeploys bool // anybody can deploy and call personal contracts
}

// DirectoryBranch is a registered branch, with its head in this repository.
type DirectoryBranch struct {
	dd.Branch
	Local string // its name here; "" where this repository does not have it

	// The head in this repository. Head, Number and Time are zero if Local is empty.
	Head   objectstore.Hash
	Number uint64
	// Statement is the newest known head statement, or nil.
	Statement *dd.Statement
}

// Directory returns the content of the directory, sorted by name, and notices about unusual findings. It reads the whole
// directory. To read a part, use DirectoryHead, DirectoryOverview, Identities or Grants.
func (r *Ledger) Directory() (DirectoryInfo, error) {
	s, err := r.state()
	if err != nil {
		return DirectoryInfo{}, err
	}
	info, err := r.overviewOf(s)
	if err != nil {
		return info, err
	}
	if info.Identities, err = s.Identities(); err != nil {
		return info, err
	}
	info.Grants, err = s.Roles()
	return info, err
}

// DirectoryOverview is Directory without identities and grants, so its cost does not depend on the number of members.
func (r *Ledger) DirectoryOverview() (DirectoryInfo, error) {
	s, err := r.state()
	if err != nil {
		return DirectoryInfo{}, err
	}
	return r.overviewOf(s)
}

func (r *Ledger) overviewOf(s dd.State) (DirectoryInfo, error) {
	info, err := r.headOf(s)
	if err != nil {
		return info, err
	}
	if info.Branches, err = r.DirectoryBranches(s); err != nil {
		return info, err
	}
	if info.Tags, err = r.Tags(); err != nil {
		return info, err
	}
	if info.Peers, err = s.Peers(); err != nil {
		return info, err
	}
	open, err := s.OpenContracts()
	if err != nil {
		return info, err
	}
	if info.HasOpenDeploys, err = s.HasOpenDeploys(); err != nil {
		return info, err
	}
	if info.HasOpenDeploys {
		delete(open, dd.OpenDeploys().Contract)
	}
	info.Open = slices.Sorted(maps.Keys(open))
	info.Notices, err = r.notices(s, info)
	return info, err
}

// DirectoryHead is Directory without its lists.
func (r *Ledger) DirectoryHead() (DirectoryInfo, error) {
	s, err := r.state()
	if err != nil {
		return DirectoryInfo{}, err
	}
	return r.headOf(s)
}

func (r *Ledger) headOf(s dd.State) (DirectoryInfo, error) {
	g, err := r.directory.Genesis()
	if err != nil {
		return DirectoryInfo{}, err
	}
	b := s.Block()
	info := DirectoryInfo{
		Ledger: s.Ledger(), Owner: s.Owner(), Producer: s.Producer(), Validators: slices.Clone(s.Validators()), Threshold: s.Threshold(), Public: s.Public(),
		Created: time.UnixMilli(g.Created).UTC(), Block: b.ID, Number: b.Number, Time: time.UnixMilli(b.Time).UTC(),
	}
	if info.Standbys, err = s.Standbys(); err != nil {
		return info, err
	}
	info.Engine, err = s.Engine()
	return info, err
}

// Identities lists the identities by name.
func (r *Ledger) Identities() ([]dd.Identity, error) {
	s, err := r.state()
	if err != nil {
		return nil, err
	}
	return s.Identities()
}

// Grants lists the granted roles by role, pattern and account.
func (r *Ledger) Grants() ([]dd.RoleRecord, error) {
	s, err := r.state()
	if err != nil {
		return nil, err
	}
	return s.Roles()
}

// DirectoryBranches lists the registered branches by name, with their heads here.
func (r *Ledger) DirectoryBranches(s dd.State) ([]DirectoryBranch, error) {
	registered, err := s.Branches()
	if err != nil {
		return nil, err
	}
	local, err := r.records()
	if err != nil {
		return nil, err
	}
	names := make(map[branch.ID]branch.Name, len(local))
	for _, rec := range local {
		names[rec.ID] = rec.Name
	}
	read := r.reader()
	list := make([]DirectoryBranch, len(registered))
	for i, b := range registered {
		list[i].Branch = b
		if name, ok := names[b.ID]; ok {
			list[i].Local = string(name)
			if list[i].Head, err = branch.Head(r.db, b.ID); err != nil {
				return nil, err
			}
			head, err := read(list[i].Head)
			if err != nil {
				return nil, err
			}
			list[i].Number = uint64(head.Number)
		}
		st, _, err := r.directory.LatestStatement(b.ID)
		switch {
		case err == nil:
			list[i].Statement = &st
		case !errors.Is(err, objectstore.ErrNotFound):
			return nil, err
		}
	}
	slices.SortFunc(list, func(x, y DirectoryBranch) int { return strings.Compare(x.Name, y.Name) })
	return list, nil
}

// reader returns a function that reads blocks and caches them.
func (r *Ledger) reader() func(objectstore.Hash) (branch.Block, error) {
	known := map[objectstore.Hash]branch.Block{}
	return func(id objectstore.Hash) (branch.Block, error) {
		if b, ok := known[id]; ok {
			return b, nil
		}
		b, err := r.history.Read(id)
		if err == nil {
			known[id] = b
		}
		return b, err
	}
}

// DirectoryLog calls fn for each operation of the directory, from the newest block down to number
// from. It calls fn for the last operation of a block first. An error of fn ends the log.
func (r *Ledger) DirectoryLog(ctx context.Context, from uint64, fn func(dd.Entry) error) error {
	if _, err := r.state(); err != nil {
		return err
	}
	for b, err := range r.directory.Log() {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if b.Number < from {
			return nil
		}
		list, err := dd.OperationsOf(b)
		if err != nil {
			return err
		}
		for i := len(list) - 1; i >= 0; i-- {
			if err := fn(list[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// Identity gives the identity of a name in the directory.
func (r *Ledger) Identity(name string) (dd.Identity, bool, error) {
	s, err := r.state()
	if err != nil {
		return dd.Identity{}, false, err
	}
	return s.Identity(name)
}

// Peers lists the machines that copy the ledger, by name.
func (r *Ledger) Peers() ([]dd.Peer, error) {
	s, err := r.state()
	if err != nil {
		return nil, err
	}
	return s.Peers()
}

// Peer gives the peer of a name in the directory.
func (r *Ledger) Peer(name string) (dd.Peer, bool, error) {
	s, err := r.state()
	if err != nil {
		return dd.Peer{}, false, err
	}
	return s.Peer(name)
}

// NameOf returns the name of an account in the directory, or "".
func (r *Ledger) NameOf(account objectstore.Account) string {
	s, err := r.state()
	if err != nil {
		return ""
	}
	name, _, err := s.NameOf(account)
	if err != nil {
		return ""
	}
	return name
}

// ExportDirectory returns the whole directory as one file. dd.VerifyFile checks the file, and needs
// only the ledger id. If the producer of the directory made two chains and the admins have not
// decided yet, the file has both chains as a proof. account must have the right to read the
// directory (CheckRead).
func (r *Ledger) ExportDirectory(account objectstore.Account) ([]byte, error) {
	if err := r.CheckRead(account, objectstore.Hash{}); err != nil {
		return nil, err
	}
	head, err := r.state()
	if err != nil {
		return nil, err
	}
	other, err := r.OtherLine(head)
	if err != nil {
		return nil, err
	}
	return r.exportChain(head.Block().ID, other)
}

// exportChain returns the file with the directory up to a block, and with the other chain of a fork if there is one.
func (r *Ledger) exportChain(last objectstore.Hash, other []dd.SealedBlock) ([]byte, error) {
	g, err := r.directory.Genesis()
	if err != nil {
		return nil, err
	}
	f := dd.File{Version: 1, Other: other}
	if f.Genesis, err = g.Encode(); err != nil {
		return nil, err
	}
	if f.Directory, err = dd.ChainTo(r.directory, last); err != nil {
		return nil, err
	}
	data, err := wire.Marshal(f)
	if len(data) > dd.MaxExport {
		return nil, fault.New(fault.FileTooLarge, "", "the directory has %d MiB, and nobody can read an export of more than %d MiB", len(data)>>20, dd.MaxExport>>20)
	}
	return data, err
}

// DirectoryBlock finds a directory block by its number, or by the first 4 or more digits of its id.
// By id it also finds the blocks of a chain that is kept as evidence.
func (r *Ledger) DirectoryBlock(text string) (dd.Block, error) {
	s, err := r.state()
	if err != nil {
		return dd.Block{}, err
	}
	var found []dd.Block
	number, notNumber := strconv.ParseUint(text, 10, 64)
	fits := func(b dd.Block) bool {
		return notNumber == nil && b.Number == number || len(text) >= 4 && strings.HasPrefix(b.ID.String(), text)
	}
	for b, err := range r.directory.Log() {
		if err != nil {
			return dd.Block{}, err
		}
		if fits(b) {
			found = append(found, b)
		}
	}
	forks, err := r.directory.Forks()
	if err != nil {
		return dd.Block{}, err
	}
	for _, f := range forks {
		for _, b := range []dd.Block{f.A, f.B} {
			on, err := s.Includes(b.ID)
			if err != nil {
				return dd.Block{}, err
			}
			if !on && strings.HasPrefix(b.ID.String(), text) && len(text) >= 4 {
				found = append(found, b)
			}
		}
	}
	switch len(found) {
	case 0:
		return dd.Block{}, fault.New(fault.NoSuchObject, "To list the directory blocks: aergo dd log", "there is no directory block %s in this replica", text)
	case 1:
		return found[0], nil
	}
	return dd.Block{}, fault.New(fault.NoSuchObject, "Write more digits.", "%[2]d directory blocks begin with %[1]s, so this id is ambiguous", text, len(found))
}

// StateFor returns the state on which a change of the directory is applied: the state after the
// block that the change names, or else the newest state.
func (r *Ledger) StateFor(s dd.State, change dd.Change) (dd.State, error) {
	c, ok := change.(dd.SetProducer)
	if !ok || c.After.IsZero() || c.After == s.Block().ID {
		return s, nil
	}
	at, err := r.directory.At(c.After)
	if errors.Is(err, objectstore.ErrNotFound) {
		err = fault.New(fault.BadSignature, "Import the directory from a replica that has the block: aergo dd export there, aergo dd import FILE here.", "directory block %s is not in this replica", c.After.Short())
	}
	return at, err
}

// OtherLine returns the second chain of an undecided fork of the directory, or nil if there is no
// fork.
func (r *Ledger) OtherLine(s dd.State) ([]dd.SealedBlock, error) {
	f, err := r.directory.StandingFork(s)
	if err != nil || f == nil {
		return nil, err
	}
	return r.directory.OtherLine(s, *f)
}

// forkNotice returns a notice if the producer of the directory made two chains.
func (r *Ledger) forkNotice(s dd.State) ([]Notice, error) {
	f, err := r.directory.StandingFork(s)
	if err != nil || f == nil {
		return nil, err
	}
	e := fault.Of(s.Refusal(*f))
	return []Notice{{e.ID, e.What, e.Next}}, nil
}

// Renamed is a local branch that has a new name in the directory.
type Renamed struct{ Old, New string }

// deletedHere returns a notice for each local branch that was deleted in the directory.
func (r *Ledger) deletedHere(s dd.State, registered []DirectoryBranch) (list []Notice, err error) {
	records, err := r.records()
	if err != nil {
		return nil, err
	}
	known := map[branch.ID]bool{}
	for _, b := range registered {
		known[b.ID] = true
	}
	for _, rec := range records {
		if known[rec.ID] {
			continue
		}
		d, ok, err := s.Deleted(rec.ID)
		if err != nil {
			return nil, err
		}
		if ok {
			list = append(list, Notice{fault.BranchDeleted, "branch " + string(rec.Name) + " was deleted by " + r.Called(d.By) + "; this replica keeps its blocks",
				"aergo switch -c NAME " + string(rec.Name) + " continues with these blocks; aergo branch -D " + string(rec.Name) + " deletes them"})
		}
	}
	return list, nil
}

// Called returns the name of an account in the directory, or the account if it has no name.
func (r *Ledger) Called(account objectstore.Account) string {
	return cmp.Or(r.NameOf(account), string(account))
}

// KeysOf returns the keys with which the account of an identity signs now, as public lines, and how
// many of them must sign. changes is the number of times that the keys were changed.
func (l *Ledger) KeysOf(i dd.Identity) (threshold int, lines []string, changes uint64, err error) {
	s, err := l.DD().Head()
	if err != nil {
		return 0, nil, 0, err
	}
	d, changes, err := dd.PresentKeys(s, i)
	if err != nil {
		return 0, nil, 0, err
	}
	for _, k := range d.Keys() {
		line, err := sign.MarshalPublicKey(k, "")
		if err != nil {
			return 0, nil, 0, err
		}
		lines = append(lines, line)
	}
	return d.Threshold(), lines, changes, nil
}
