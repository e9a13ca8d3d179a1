package gitremote

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// The folders with a file for each id.
const (
	blocksFolder   = "blocks"
	headsFolder    = "heads"
	requestsFolder = "requests"
	partsFolder    = "parts"
)

var (
	directoryFile = gitstore.Name{Folder: "directory"}
	// originFile exists if the team works through the repository. Without it, the repository is a copy that may be behind.
	originFile = gitstore.Name{Folder: "origin"}
)

// The largest sizes of files that are read into memory.
const (
	maxDirectories = 256 << 20
	maxHead        = 128 << 10
	maxPart        = 40 << 20
)

func nameOf(folder string, id objectstore.Hash) gitstore.Name {
	return gitstore.Name{Folder: folder, ID: id}
}

// A storedHead is the file of a branch. That of a deleted branch stays, with Head.Delete, so that readers can tell it from a lost one.
type storedHead struct {
	Head         sync.Head `cbor:"1,keyasint"`
	IsRegistered bool      `cbor:"2,keyasint,omitempty"`
}

func idOf(h sync.Head) branch.ID { return objectstore.Sum(objectstore.KindBranch, h.Descriptor) }

// contents is the ledger in one commit.
type contents struct {
	files *gitstore.Snapshot

	ledger      objectstore.Hash // zero if the repository has none
	directories []byte
	chain       []objectstore.Hash // the blocks of the ledger's directory, oldest first
	heads       map[branch.ID]storedHead
	isOrigin    bool
}

// readContents reads all but blocks, parts of files and requests.
func readContents(files *gitstore.Snapshot) (*contents, error) {
	c := &contents{files: files, heads: map[branch.ID]storedHead{}}
	if files.IsEmpty() {
		return c, nil
	}
	if err := c.readDirectories(); err != nil {
		return nil, err
	}
	if err := files.Each(headsFolder, c.readHead); err != nil {
		return nil, err
	}
	var err error
	c.isOrigin, err = files.Has(originFile)
	return c, err
}

func (c *contents) readDirectories() (err error) {
	c.directories, err = c.readFile(directoryFile, maxDirectories)
	if err != nil {
		return err
	}
	from := sync.NewReader(bytes.NewReader(c.directories))
	first, err := from.Next()
	genesis, isGenesis := first.(sync.Genesis)
	if err != nil || !isGenesis {
		return gitstore.Invalid("it has no directory")
	}
	c.ledger = objectstore.Sum(objectstore.KindGenesis, genesis)

	for {
		next, err := from.Next()
		if err != nil && err != io.EOF {
			return gitstore.Invalid("its directory cannot be read: %v", err)
		}
		b, isBlock := next.(sync.DirectoryBlock)
		if !isBlock || b.Other {
			break
		}
		c.chain = append(c.chain, objectstore.Sum(objectstore.KindDirectoryBlock, b.Data))
	}
	if len(c.chain) == 0 {
		return gitstore.Invalid("its directory has no block")
	}
	return nil
}

func (c *contents) readHead(file io.Reader) error {
	data, err := readAll(file, maxHead)
	if err != nil {
		return err
	}
	var stored storedHead
	if err := wire.Unmarshal(data, &stored); err != nil {
		return gitstore.Invalid("the head of a branch cannot be read: %v", err)
	}
	c.heads[idOf(stored.Head)] = stored
	return nil
}

// readFile returns a whole file, or nil if it is missing.
func (c *contents) readFile(name gitstore.Name, limit int) ([]byte, error) {
	file, err := c.files.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return readAll(file, limit)
}

func readAll(file io.Reader, limit int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(file, int64(limit)+1))
	if len(data) > limit {
		return nil, gitstore.Invalid("a file is larger than %d bytes", limit)
	}
	return data, err
}

// liveHeads returns the branches that are not deleted. Main is first, and the registered ones follow: others share their blocks, and
// must not take their names.
func (c *contents) liveHeads() (heads []sync.Head) {
	rank := func(s storedHead) int {
		return ledger.Rank(s.IsRegistered) + ledger.Rank(s.IsRegistered && s.Head.Name == string(branch.Main))
	}
	sorted := slices.SortedFunc(maps.Values(c.heads), func(a, b storedHead) int {
		return cmp.Or(rank(b)-rank(a), cmp.Compare(a.Head.Name, b.Head.Name), bytes.Compare(a.Head.Descriptor, b.Head.Descriptor))
	})
	for _, stored := range sorted {
		if !stored.Head.Delete {
			heads = append(heads, stored.Head)
		}
	}
	return heads
}

func (c *contents) stored() sync.Stored {
	return sync.Stored{Directories: c.directories, Heads: c.liveHeads(), Block: func(id objectstore.Hash) (io.Reader, error) {
		file, err := c.files.Open(nameOf(blocksFolder, id))
		if errors.Is(err, fs.ErrNotExist) {
			return nil, objectstore.ErrNotFound
		}
		return file, err
	}}
}

// eachRequest calls fn for each stored request. It skips one that this release cannot read, as a fetch from a server does.
func (c *contents) eachRequest(fn func(q request.Request, data []byte) error) error {
	return c.files.Each(requestsFolder, func(file io.Reader) error {
		data, err := readAll(file, objectstore.MaxRefValue)
		if err != nil {
			return err
		}
		q, unreadable := request.Parse(data)
		if unreadable != nil {
			return nil
		}
		return fn(q, data)
	})
}
