package sync

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Request asks for the parts of a ledger that the client lacks. The zero Request asks for everything that the client can read.
type Request struct {
	Version uint64 `cbor:"1,keyasint"` // 1
	// Ledger is the id that the ledger must have. Zero allows any ledger.
	Ledger objectstore.Hash `cbor:"2,keyasint,omitzero"`
	// Directory has known blocks of the directory: the newest, then older ones with growing
	// distance.
	Directory []objectstore.Hash `cbor:"3,keyasint,omitempty"`
	// Branches has names of branches, or patterns such as eu/* or *. Empty means all branches.
	Branches []string `cbor:"4,keyasint,omitempty"`
	// Blocks has blocks that the client knows with all their ancestors. The server ignores blocks
	// that are on none of the requested branches.
	Blocks []objectstore.Hash `cbor:"5,keyasint,omitempty"`
	// Shallow asks for less than the whole history; nil: all blocks with their lists.
	Shallow *Shallow `cbor:"6,keyasint,omitempty"`
	// Namings is the [DigestOf] the client's namings. A server that has the same ones leaves them out.
	Namings objectstore.Hash `cbor:"-"`

	takesPacked bool // lists may be packed, as everywhere but in a bundle and between validators
}

// Shallow asks for the newest blocks of each branch, the state before them, and only the headers of older blocks.
type Shallow struct {
	Blocks   uint64  `cbor:"1,keyasint,omitempty"` // how many blocks; 0: only the state of the head
	Headers  bool    `cbor:"2,keyasint,omitempty"` // only headers, and no state
	Contract string  `cbor:"3,keyasint,omitempty"` // only the rows of this contract and the system contracts
	States   []Known `cbor:"4,keyasint,omitempty"`
}

// Known is a block whose state the client has.
type Known struct {
	Block  objectstore.Hash `cbor:"1,keyasint"`
	Number uint64           `cbor:"2,keyasint,omitempty"` // of Block
	Since  uint64           `cbor:"3,keyasint,omitempty"` // from this number on, the client has all blocks with their lists
	After  []byte           `cbor:"4,keyasint,omitempty"` // only the rows before this key have come
}

func (q Request) encode() ([]byte, error) {
	q.Version = 1
	return wire.Marshal(q)
}

func decodeRequest(data []byte) (Request, error) {
	var q Request
	if err := wire.UnmarshalVersion1(data, &q, maxRequest); err != nil {
		return q, err
	}
	if s := q.Shallow; s != nil && len(s.States) > MaxKnown {
		return q, lie("the request has %d states", len(s.States))
	}
	if q.Version != 1 || len(q.Directory) > maxKnownDirectory || len(q.Blocks) > MaxKnown || len(q.Branches) > maxPatterns {
		return q, lie("the request has version %d, or is too long", q.Version)
	}
	return q, nil
}

// wants reports whether a request asks for a branch.
func (q Request) wants(name string) bool {
	for _, p := range q.Branches {
		if p == "*" || p == name || strings.HasSuffix(p, "/*") && strings.HasPrefix(name, p[:len(p)-1]) {
			return true
		}
	}
	return len(q.Branches) == 0
}

// Genesis begins a directory. The first directory is that of the ledger, the others are those of
// its origins.
type Genesis []byte

// DirectoryBlock is the next block of a directory. If Other is true, it belongs to a second chain
// that proves a fork by the producer.
type DirectoryBlock struct {
	dd.SealedBlock
	Other bool
}

// Head is the head of a branch. After it come the missing blocks of the branch, parents first.
type Head struct {
	Name       string           `cbor:"1,keyasint"`
	Descriptor []byte           `cbor:"2,keyasint"` // whose hash is the branch's id
	Block      objectstore.Hash `cbor:"3,keyasint"`
	Begin      objectstore.Hash `cbor:"4,keyasint,omitzero"`  // where the branch's own blocks begin
	Scratch    bool             `cbor:"5,keyasint,omitempty"` // the branch's calls cannot be merged or published
	Policy     string           `cbor:"6,keyasint,omitempty"` // the default kind of merges into the branch
	Statement  []byte           `cbor:"7,keyasint,omitempty"` // the producer's head statement for Block
	Seal       []byte           `cbor:"8,keyasint,omitempty"` // of Statement
	Blocks     uint64           `cbor:"9,keyasint,omitempty"` // number of blocks that follow
	// Certificate shows that a quorum of several producers has signed Block (ledger.Council).
	Certificate []byte `cbor:"10,keyasint,omitempty"`
	// GitTag is the newest tag that the producer has signed for Git, of Block or of a block below it.
	GitTag []byte `cbor:"11,keyasint,omitempty"`

	// Only a push has the following fields, for an unregistered branch.
	Delete bool `cbor:"12,keyasint,omitempty"` // delete the branch, if Block is its head
	Rename bool `cbor:"13,keyasint,omitempty"` // give the branch the name Name
}

// Block is a block without its lists.
type Block struct {
	Header []byte `cbor:"1,keyasint"`
	Seal   []byte `cbor:"2,keyasint"`
	Record []byte `cbor:"3,keyasint,omitempty"` // of a merge or cherry-pick
	Branch []byte `cbor:"4,keyasint,omitempty"` // descriptor of the block's branch, unless it was sent before
	Part   Part   `cbor:"5,keyasint,omitempty"`

	Is branch.Block `cbor:"-"` // Header, decoded
}

// Part says which parts of a block are sent.
type Part uint64

const (
	Whole      Part = iota // the header and all lists
	CallsOnly              // header and transactions, for a cherry-pick that names the block
	HeaderOnly             // header only, for a merge that names a later block of the same line
	OnlyHeader             // the header, after those of all its ancestors
	WithState              // the same, and then the state of the block
)

// InHistory reports whether all ancestors of the block have come before it.
func (p Part) InHistory() bool { return p == Whole || p == OnlyHeader || p == WithState }

// lists returns the kinds and roots of the lists that follow a block.
func (b Block) lists() []wanted {
	all := []wanted{{objectstore.KindTransactionList, b.Is.Transactions}, {objectstore.KindReceiptList, b.Is.Receipts}, {objectstore.KindChangeList, b.Is.Changes}}
	switch b.Part {
	case CallsOnly:
		all = all[:1]
	case HeaderOnly, OnlyHeader, WithState:
		return nil
	}
	var list []wanted
	for _, l := range all {
		if l.Count > 0 {
			list = append(list, l)
		}
	}
	return list
}

type wanted struct {
	kind objectstore.Kind
	branch.List
}

// refusal is the message with which a server refuses a request.
type refusal struct {
	Code string `cbor:"1,keyasint"`
	Text string `cbor:"2,keyasint"`
	Next string `cbor:"3,keyasint,omitempty"`
}

// Refused is the error with which a server refused a request, such as AG0501. It does not mean that
// the server sent wrong data.
type Refused struct{ Err error }

func (r *Refused) Error() string { return r.Err.Error() }
func (r *Refused) Unwrap() error { return r.Err }

const restoredAdvice = "Try again when its operator has run, in the server's folder: aergo branch restore --all"

// asFault converts a refusal to an error. The texts come from another program, so it removes
// control characters.
func (f refusal) asFault() error {
	plain := func(s string) string {
		return strings.Map(func(r rune) rune {
			if !unicode.IsPrint(r) {
				return -1
			}
			return r
		}, s)
	}
	if len(f.Code) != 6 || f.Code[:2] != "AG" || strings.Trim(f.Code[2:], "0123456789") != "" {
		return lie("it sent an error without a code")
	}
	if f.Code == fault.RestoredFolder { // its advice is for the server's own folder
		return &Refused{fault.New(f.Code, restoredAdvice, "the server was restored from a backup, and takes no writes yet: %s", plain(f.Text))}
	}
	next := strings.Split(f.Next, "\n") // each line is a step of its own
	for i, line := range next {
		next[i] = plain(line)
	}
	return &Refused{fault.Received(f.Code, strings.Join(next, "\n"), plain(f.Text))}
}

// Reader reads the answer to a request. It limits and decodes the messages, but does not verify
// them.
type Reader struct {
	// Live is true if a server answers. A file or folder may be outdated.
	Live bool
	// Producers has the accounts that make blocks in the other copy. It is known at the end of the
	// answer.
	Producers []string
	// Requests wait in the other copy for the client, who produces their branches. They are in their stored
	// form, and known at the end of the answer.
	Requests [][]byte
	// Archives says where the other copy has moved old blocks. It is known from the first Head on.
	Archives []branch.Archive

	// Namings are the signed names of unregistered branches. They are known from the first Head on, or else at the end.
	Namings [][]byte
	// Kept counts the bytes of messages other than blocks. Set it to 0 when they are not in memory any more.
	Kept int

	size  int // bytes in Requests and Namings
	from  io.Reader
	lists []wanted // lists that must be read before the next message
	state bool     // a state must be read before the next message

	buffer peeker // the buffer that from reads, or nil; see Upcoming
	frame  []byte // memory for the frames of lists

	limits      []func(n int) error // see Limit
	takesPacked bool                // the other side was told that it may send packed lists

	isForeign bool // the HTTP response is not that of a ledger server
}

// NewReader reads an answer from a file or a pipe.
func NewReader(from io.Reader) *Reader {
	buffer, _ := from.(peeker)
	return &Reader{from: from, buffer: buffer}
}

// Limit calls may with the number of bytes that have come, and fails with its error.
func (r *Reader) Limit(may func(n int) error) {
	r.from = &limited{r.from, may}
	r.limits = append(r.limits, may)
}

type limited struct {
	io.Reader
	may func(n int) error
}

func (l *limited) Read(p []byte) (int, error) {
	n, err := l.Reader.Read(p)
	if no := l.may(n); no != nil {
		return 0, no
	}
	return n, err
}

func (l *limited) hold(bytes int) error { return hold(l.Reader, bytes) }

func (r *Reader) read() (kind, []byte, error) { return readAfter(r.from, r.Kept+r.size) }

// Next returns the next message: a Genesis, DirectoryBlock, Head or Block. At the end it returns
// io.EOF, and io.ErrUnexpectedEOF if the answer is cut off. Read the lists of a block before the
// next message.
func (r *Reader) Next() (any, error) {
	if len(r.lists) > 0 || r.state {
		return nil, lie("the previous block was not read to its end")
	}
	k, data, err := r.read()
	for ; err == nil && k == kindRequest; k, data, err = r.read() {
		if list, ok := bytes.CutPrefix(data, []byte(archivesWord)); ok {
			if err := r.readArchives(list); err != nil {
				return nil, err
			}
			continue
		}
		if part, ok := bytes.CutPrefix(data, []byte(namingsWord)); ok {
			if err := r.readNamings(part); err != nil {
				return nil, err
			}
			continue
		}
		if r.size += len(data); len(r.Requests) == maxPush || r.size > maxPushSize && len(r.Requests) > 0 {
			return nil, lie("it sent more than %d requests, or more than %d bytes of them", maxPush, maxPushSize)
		}
		r.Requests = append(r.Requests, data)
	}
	if err != nil {
		return nil, err
	}
	if k != kindBlock {
		if r.Kept += max(len(data), leastKept); r.Kept > maxKept {
			return nil, lie("it sent more than %d bytes before the blocks, or beside them", maxKept)
		}
	}
	switch k {
	case kindGenesis:
		return Genesis(data), nil
	case kindDirectory, kindOther:
		b := DirectoryBlock{Other: k == kindOther}
		err := decode(data, &b.SealedBlock)
		return b, err
	case kindHead:
		var h Head
		err := decode(data, &h)
		return h, err
	case kindBlock:
		var b Block
		if err := decode(data, &b); err != nil {
			return nil, err
		}
		if b.Is, err = branch.DecodeBlock(b.Header); err != nil {
			return nil, &Lie{err}
		}
		if b.Part > WithState {
			return nil, lie("it sent block %[2]s with the unknown part number %[1]d", b.Part, b.Is.ID.Short())
		}
		r.lists, r.state = b.lists(), b.Part == WithState
		return b, nil
	case kindEnd:
		r.Producers = strings.Fields(string(data))
		return nil, io.EOF
	case kindRefusal:
		var f refusal
		if err := decode(data, &f); err != nil {
			return nil, err
		}
		return nil, f.asFault()
	}
	return nil, lie("it sent a list without a block")
}

// decode reads the CBOR of a message.
func decode(data []byte, v any) error {
	if err := wire.Unmarshal(data, v); err != nil {
		return &Lie{err}
	}
	return nil
}

// Lists calls fn with each list of the block that Next returned last: its kind and its stored form.
func (r *Reader) Lists(fn func(kind objectstore.Kind, l branch.List, data []byte) error) error {
	for len(r.lists) > 0 {
		var data bytes.Buffer
		want, err := r.readList(&data)
		if err == nil {
			err = fn(want.kind, want.List, data.Bytes())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// SkipLists reads past the lists of the last block, and returns their size in bytes.
func (r *Reader) SkipLists() (int, error) {
	var size byteCount
	for len(r.lists) > 0 {
		if _, err := r.readList(&size); err != nil {
			return 0, err
		}
	}
	return int(size), nil
}

type byteCount int

func (n *byteCount) Write(data []byte) (int, error) {
	*n += byteCount(len(data))
	return len(data), nil
}

// OpenLists is Lists without holding a long list in memory. It checks the form and the root of each list.
func (r *Reader) OpenLists(fn func(kind objectstore.Kind, list *objectstore.List) error) error {
	for len(r.lists) > 0 {
		var data objectstore.ListBuffer
		want, list, err := r.readListOrPacked(&data)
		if err != nil {
			return err
		}
		if list == nil {
			list, err = data.List()
		}
		if err != nil {
			return fmt.Errorf("its %s: %w", want.kind, err)
		} else if list.Root() != want.Root {
			return fmt.Errorf("its %s should have the id %s, but has %s", want.kind, want.Root.Short(), list.Root().Short())
		} else if err := fn(want.kind, list); err != nil {
			return err
		}
	}
	return nil
}

// listFrame returns memory for a frame, which is valid until the next call.
func (r *Reader) listFrame(size int) []byte {
	r.frame = slices.Grow(r.frame[:0], size)
	return r.frame[:size]
}

// readList copies the stored form of the next list.
func (r *Reader) readList(to io.Writer) (wanted, error) {
	want, packed, err := r.readListOrPacked(to)
	if packed != nil {
		_, err = packed.WriteTo(to)
	}
	return want, err
}

// readListOrPacked returns the next list if it comes packed, and otherwise copies its stored form.
func (r *Reader) readListOrPacked(to io.Writer) (wanted, *objectstore.List, error) {
	want := r.lists[0]
	r.lists = r.lists[1:]
	head := []byte{byte(want.kind)}
	var packed bytes.Buffer
	isPacked := false
	_, err := readFrames(r.from, r.Kept+r.size, r.listFrame, func(k kind, frame []byte) error {
		if head != nil && r.takesPacked && len(frame) > 0 && frame[0] == head[0]|packedBit {
			isPacked, head = true, frame[:1]
		}
		frame, ok := bytes.CutPrefix(frame, head)
		if head = nil; k != kindList || !ok {
			return lie("the %s of a block does not follow the block", want.kind)
		}
		if isPacked {
			to = &packed
		}
		_, err := to.Write(frame)
		return err
	})
	if err != nil || !isPacked {
		return want, nil, err
	}
	list, err := r.unpack(want.kind, packed.Bytes())
	return want, list, err
}

// State calls fn with each node and large value of the state of the block that Next returned last, and
// with the bits that say which of its children follow. See package prolly for the order.
func (r *Reader) State(fn func(data, follows []byte) error) error {
	for r.state {
		k, data, err := r.read()
		if err != nil {
			return err
		}
		if k != kindState {
			return lie("the state of a block does not follow it")
		}
		r.state = len(data) > 0
		for len(data) > 0 {
			if len(data) < stateHead {
				return lie("an object of a state is cut off")
			}
			size, bits := binary.BigEndian.Uint32(data), int(data[4])
			data = data[stateHead:]
			if uint64(size)+uint64(bits) > uint64(len(data)) {
				return lie("an object of a state is cut off")
			}
			end := int(size) + bits
			if err := fn(data[:size:size], data[size:end:end]); err != nil {
				return err
			}
			data = data[end:]
		}
	}
	return nil
}
