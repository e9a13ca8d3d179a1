package replicate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A FileCheck checks that the requests of one sender name only files that the sender has uploaded or may read.
type FileCheck struct {
	*Replica
	account objectstore.Account
	view    *ledger.Ledger            // the ledger as the sender may read it
	passed  map[objectstore.Hash]bool // files that have passed
}

// FileCheck returns the check for a sender. It is not safe for concurrent use.
func (r *Replica) FileCheck(sender objectstore.Account) *FileCheck {
	return &FileCheck{Replica: r, account: sender, view: r.ledger.For(sender)}
}

// Check returns an error if a request names a file whose bytes are not here. It says the same of bytes that the sender has
// neither sent nor may read: otherwise their hash would be enough to get them, or to learn that they are here.
func (c *FileCheck) Check(q request.Request) error {
	named := filesOf(q)
	if !slices.ContainsFunc(named, func(f sqlcontract.File) bool { return !c.passed[f.Name] }) {
		return nil
	}
	here := true
	for _, f := range named {
		isAvailable, err := c.isAvailable(f.Name)
		if err != nil {
			return err
		}
		here = here && isAvailable
	}
	if here {
		if waits, _, err := request.Has(c.ledger, q.ID()); err != nil || waits { // the request was checked when it was stored
			return err
		}
		if knows, err := c.senderHas(named); err != nil || knows {
			return err
		}
	}
	return fault.New(fault.FileIncomplete, "Send the call with its file, from a clone that has the file: aergo submit REQUEST && aergo push", "the call names a file whose contents are not here")
}

// isAvailable reports whether the bytes of a file are here. If the ledger spreads its files over the peers, it is enough that the
// sender may read a block that names the file.
func (c *FileCheck) isAvailable(file objectstore.Hash) (bool, error) {
	missing, err := c.files.Lacks(file)
	if err != nil || len(missing) == 0 {
		return err == nil, err
	}
	state, err := c.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	copies, err := state.Copies()
	if err != nil || copies == 0 {
		return false, err
	}
	f, err := c.filesFor(c.view, "") // without an account, the files of waiting calls do not count
	if err != nil {
		return false, err
	}
	return f.mayRead(file)
}

// mayNameFile fails if a pushed block of an unregistered branch names a file that the pushing account
// has not uploaded and may not read, see Check.
// An unknown file is no exception, because its list could come later and name the chunks of others.
func (s Server) mayNameFile(account objectstore.Account, b branch.Block, file objectstore.Hash) error {
	state, err := s.ledger.DD().Head()
	if err != nil {
		return err
	}
	if _, registered, err := state.Branch(b.Branch); err != nil || registered || account == state.Owner() {
		return err
	}
	if erased, err := s.ledger.ErasedFile(file); err != nil || erased { // nobody can send it, and nobody gets it
		return err
	}
	if knows, err := s.FileCheck(account).senderHas([]sqlcontract.File{{Name: file}}); err != nil || knows {
		return err
	}
	return fault.New(fault.FileIncomplete, "Send the file first, with aergo push. If this replica lacks it, get it: aergo fetch --files", "block %s names a file whose contents are not here", b.ID.Short())
}

// senderHas reports whether the sender has uploaded, or may read, each part of the named files.
func (c *FileCheck) senderHas(named []sqlcontract.File) (bool, error) {
	f, err := c.filesFor(c.view, c.account)
	if err != nil {
		return false, err
	}
	unknown, read := map[objectstore.Hash]bool{}, map[objectstore.Hash]bool{}
	for _, is := range named {
		may, err := f.mayRead(is.Name)
		if err != nil {
			return false, err
		}
		parts, err := c.files.Parts(is.Name)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return false, err
		}
		if err != nil && !may { // the list may have been dropped, and then its upload says nothing about the chunks
			return false, nil
		}
		in := unknown
		if may {
			in = read
		}
		for _, id := range parts {
			in[id] = true
		}
	}
	for id := range unknown {
		if read[id] {
			continue
		}
		if sent, err := objectstore.Exists(c.ledger.Store().Index(f.uploadKey(id))); !sent {
			return false, err
		}
	}
	if c.passed == nil {
		c.passed = map[objectstore.Hash]bool{}
	}
	for _, is := range named {
		c.passed[is.Name] = true
	}
	return true, nil
}

// NoteFile notes that an account has uploaded a stored file. Accept refuses calls that name the uploads of other accounts.
func (s Server) NoteFile(by objectstore.Account, name objectstore.Hash) error {
	parts, err := s.files.Parts(name)
	if err != nil {
		return err
	}
	f := fileAccess{account: by}
	return s.pipeline.Update(func(b objectstore.Batch) (err error) {
		for _, id := range parts {
			err = errors.Join(err, b.SetIndex(f.uploadKey(id), []byte{}))
		}
		return err
	})
}
