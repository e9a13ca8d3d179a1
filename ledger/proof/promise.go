package proof

import (
	"bytes"
	"crypto"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Word is a producer's promise of a block that is not synced to disk yet. The promise binds only while the process that gave it
// runs, because that process may die before the sync. So a single promise proves no fault, but two promises of one process can
// contradict each other; see Broken.
type Word struct {
	Version uint64           `cbor:"1,keyasint"` // 1
	Ledger  objectstore.Hash `cbor:"2,keyasint"`
	Branch  objectstore.Hash `cbor:"3,keyasint"`
	Boot    [16]byte         `cbor:"4,keyasint"` // random; a new one when the process starts, or could not store a block
	Number  uint64           `cbor:"5,keyasint"` // of the promises of this boot for this branch, from 1
	Block   objectstore.Hash `cbor:"6,keyasint"`
	Time    int64            `cbor:"7,keyasint"` // ms since 1970
}

// promiseFile is a promise for one transaction.
type promiseFile struct {
	Version     uint64         `cbor:"1,keyasint"` // 1
	Word        []byte         `cbor:"2,keyasint"`
	Signature   sign.Signature `cbor:"3,keyasint"`
	Header      []byte         `cbor:"4,keyasint"`
	Transaction listProof      `cbor:"5,keyasint"`
}

// Promise is a verified promise: the transaction will be at this place, with this receipt.
type Promise struct {
	Word
	Header      branch.Block
	Position    uint64
	Transaction objectstore.Hash
	Account     objectstore.Account // the signer of the transaction
	Receipt     sqlcontract.Receipt
	By          objectstore.Account // the signer of the promise
	key         []byte
}

// MakePromises signs a word about a block, and returns a promise for each of its transactions. txs and
// receipts are the leaves of the lists of the block.
func MakePromises(w Word, b branch.Block, txs, receipts []objectstore.Leaf, key crypto.Signer) ([][]byte, error) {
	w.Version, w.Ledger, w.Branch, w.Block = 1, b.Ledger, objectstore.Hash(b.Branch), b.ID
	p := promiseFile{Version: 1}
	var err error
	if p.Word, err = wire.Marshal(w); err != nil {
		return nil, err
	}
	if p.Signature, err = sign.Sign(key, sign.PurposePromise, w.Ledger, objectstore.Sum(objectstore.KindPromise, p.Word)); err != nil {
		return nil, err
	}
	if p.Header, err = b.Header.Encode(); err != nil {
		return nil, err
	}
	paths, answers := objectstore.ProveLeaves(txs), objectstore.ProveLeaves(receipts)
	list := make([][]byte, len(txs))
	for i := range txs {
		tx, err := sqlcontract.FromLeaf(txs[i])
		if err != nil {
			return nil, err
		}
		p.Transaction = listProof{
			Position: uint64(i), Leaf: tx.Data, Seal: tx.Seal, Blind: tx.Blind, Arguments: tx.Arguments, Path: paths[i],
			Receipt: receipts[i].Data, Said: receipts[i].Beside, Answer: answers[i],
		}
		if list[i], err = wire.Marshal(p); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// ReadPromise verifies a promise. It does not check that the signer may produce the branch; ask the directory for that.
func ReadPromise(data []byte) (Promise, error) {
	p, err := readPromise(data)
	if err != nil {
		return p, fault.New(fault.InvalidProof, "A promise comes from the server that took the call. This promise proves nothing.", "the promise is not valid: %w", err)
	}
	return p, nil
}

func readPromise(data []byte) (p Promise, err error) {
	var f promiseFile
	if err := wire.UnmarshalVersion1(data, &f, MaxFileSize); err != nil {
		return p, err
	}
	if err := wire.Unmarshal(f.Word, &p.Word); err != nil {
		return p, err
	}
	if f.Version != 1 || p.Version != 1 {
		return p, fmt.Errorf("it has an unknown version")
	}
	if err := sign.Verify(f.Signature, sign.PurposePromise, p.Ledger, objectstore.Sum(objectstore.KindPromise, f.Word)); err != nil {
		return p, err
	}
	if p.Header, err = branch.DecodeBlock(f.Header); err != nil {
		return p, err
	}
	if p.Header.ID != p.Block || p.Header.Ledger != p.Ledger || objectstore.Hash(p.Header.Branch) != p.Branch {
		return p, fmt.Errorf("its header is that of another block")
	}
	signer, err := sign.KeyDescriptor(f.Signature.Key)
	if err != nil {
		return p, err
	}
	p.By, p.key = objectstore.Account(sign.AccountOf(signer)), f.Signature.Key
	tx, receipt, err := f.Transaction.under(p.Header, func(objectstore.Account, []byte) (bool, error) { return true, nil })
	if err != nil {
		return p, err
	}
	p.Position, p.Transaction, p.Account, p.Receipt = f.Transaction.Position, tx.ID(), tx.Header().Account, receipt
	return p, nil
}

// Broken reports whether two promises prove that their producer broke one. Both must have the same Boot. Then the process
// outlived the first promise, so the first block was stored and later blocks of the branch must descend from it. header reads
// the headers of the blocks between the two.
func Broken(p, later Promise, header func(objectstore.Hash) (branch.Block, error)) (bool, error) {
	if p.Number > later.Number {
		p, later = later, p
	}
	if p.Ledger != later.Ledger || p.Branch != later.Branch || p.Boot != later.Boot || !bytes.Equal(p.key, later.key) {
		return false, fault.New(fault.InvalidProof, "Compare promises that one server gave for one branch without a restart between them.", "the promises cannot be compared, because the server was restarted between them, or two servers gave them")
	}
	if p.Number == later.Number {
		return p.Block != later.Block, nil
	}
	for b := later.Header; ; {
		if b.Number <= p.Header.Number {
			return b.ID != p.Block, nil
		}
		var err error
		if b, err = header(ledger.ParentOf(b)); err != nil {
			return false, err
		}
	}
}

// The lines of a file with promises. The file can also have the headers of blocks, so that somebody
// without the ledger can judge two promises.
const (
	promiseWord = "aergo-promise-v1 "
	headerWord  = "aergo-block-v1 "
)

// PromiseText returns a promise as a line of text, without the line end.
func PromiseText(promise []byte) string {
	return promiseWord + base64.StdEncoding.EncodeToString(promise)
}

// Promises is a file with promises.
type Promises struct {
	List    []Promise
	lines   []string
	headers map[objectstore.Hash]branch.Block
}

// ReadPromises reads a file with promises.
func ReadPromises(text string) (f Promises, err error) {
	f.headers = map[objectstore.Hash]branch.Block{}
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		word, coded, _ := strings.Cut(line, " ")
		data, err := base64.StdEncoding.Strict().DecodeString(coded)
		if err != nil || word+" " != promiseWord && word+" " != headerWord {
			return f, fault.New(fault.InvalidProof, "A promise is a line that begins with aergo-promise-v1.", "the file has a line that is not a promise: %.20q", line)
		}
		if word+" " == headerWord {
			b, err := branch.DecodeBlock(data)
			if err != nil {
				return f, fault.New(fault.InvalidProof, "", "a header in the file is not valid: %w", err)
			}
			f.headers[b.ID] = b
			continue
		}
		p, err := ReadPromise(data)
		if err != nil {
			return f, err
		}
		f.List, f.lines = append(f.List, p), append(f.lines, line)
	}
	return f, nil
}

// Broken returns the evidence that the producer broke one of the promises: a file that anybody can judge.
// It returns "" if no two promises contradict each other. history reads headers that the file lacks; it
// may be nil.
func (f Promises) Broken(history func(objectstore.Hash) (branch.Block, error)) (evidence string, err error) {
	for i, later := range f.List {
		for j, p := range f.List[:i] {
			text := f.lines[j] + "\n" + f.lines[i] + "\n"
			broken, err := Broken(p, later, func(id objectstore.Hash) (b branch.Block, err error) {
				b, ok := f.headers[id]
				if !ok && history == nil {
					return b, fault.New(fault.NoSuchBranch, "Run the command in a replica of the ledger.", "the file does not have block %s, which lies between the two promises", id.Short())
				}
				if !ok {
					b, err = history(id)
				}
				if errors.Is(err, objectstore.ErrNotFound) {
					return b, fault.New(fault.NoSuchBranch, "Run aergo fetch, and this command again. If no replica has the block, the server stopped before it could store the block; then it broke no promise.", "this replica does not have block %s, which lies between the two promises", id.Short())
				}
				if err != nil {
					return b, err
				}
				data, err := b.Header.Encode()
				text += headerWord + base64.StdEncoding.EncodeToString(data) + "\n"
				return b, err
			})
			if err != nil || broken {
				return text, err
			}
		}
	}
	return "", nil
}

// When returns the time of the promise.
func (p Promise) When() time.Time { return time.UnixMilli(p.Time).UTC() }
