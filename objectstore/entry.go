package objectstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"
	"github.com/klauspost/compress/zstd"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// entry is the header of an object in the log of a bucket. The payload after it has the changes of one or several
// commits. docs/formats/bucket.md describes both.
type entry struct {
	Version uint64 `cbor:"1,keyasint"`
	Number  uint64 `cbor:"2,keyasint"`           // 1 for the first entry
	Before  Hash   `cbor:"3,keyasint"`           // hash of the previous entry's header
	Payload Hash   `cbor:"4,keyasint"`           // SHA-256
	Host    []byte `cbor:"5,keyasint"`           // key of the machine that wrote it
	Run     []byte `cbor:"6,keyasint"`           // random, so that entries of two processes always differ
	Grant   []byte `cbor:"7,keyasint,omitempty"` // begins the turn of the host, see Remote.Admit
	Queued  uint64 `cbor:"8,keyasint,omitempty"` // number of its last commit, if the host had queued the commits
	Compact bool   `cbor:"9,keyasint,omitempty"` // readers must compact their files to remove deleted bytes
}

// sealedMark begins every object in a bucket except files. The host's signature and the signed header follow, each after its
// length.
const sealedMark = "aergo-store 1\n"

// maxHeader is the largest header: a base has a line for each of its files.
const maxHeader = 16 << 20

// seal makes an object of a header and its payload. id is the hash of the header.
func (r *Remote) seal(header any, payload []byte) (data []byte, id Hash, err error) {
	h, err := wire.Marshal(header)
	if err != nil {
		return nil, id, err
	}
	id = sha256.Sum256(h)
	signature, err := r.Sign(id)
	if err != nil {
		return nil, id, fmt.Errorf("signing an object of the store: %w", err)
	}
	data = append(make([]byte, 0, len(sealedMark)+8+len(signature)+len(h)+len(payload)), sealedMark...)
	for _, part := range [][]byte{signature, h} {
		data = append(binary.BigEndian.AppendUint32(data, uint32(len(part))), part...)
	}
	return append(data, payload...), id, nil
}

// unseal takes an object apart. The caller checks the signature of id by the host that the header names.
func unseal(data []byte, header any) (signature, payload []byte, id Hash, err error) {
	data, ok := bytes.CutPrefix(data, []byte(sealedMark))
	var parts [2][]byte
	for i := range parts {
		if !ok || len(data) < 4 || uint64(binary.BigEndian.Uint32(data)) > uint64(min(len(data)-4, maxHeader)) {
			return nil, nil, id, errors.New("it is cut off, or not an object of a ledger")
		}
		n := 4 + int(binary.BigEndian.Uint32(data))
		parts[i], data = data[4:n], data[n:]
	}
	return parts[0], data, sha256.Sum256(parts[1]), wire.UnmarshalVersion1(parts[1], header, maxHeader)
}

// packer makes and reads payloads.
var packer = sync.OnceValues(func() (*zstd.Encoder, *zstd.Decoder) {
	e, err1 := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	d, err2 := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(2*MaxBatch))
	if err := errors.Join(err1, err2); err != nil {
		panic(err) // the options are constants
	}
	return e, d
})

func pack(batch *pebble.Batch) []byte {
	if batch.Empty() {
		return nil
	}
	e, _ := packer()
	return e.EncodeAll(batch.Repr(), nil)
}

// unpack adds the changes of a payload to a batch. It refuses keys that belong to one machine.
func unpack(payload []byte, to *batch) error {
	if len(payload) == 0 {
		return nil
	}
	_, d := packer()
	data, err := d.DecodeAll(payload, nil)
	if err != nil {
		return err
	}
	return to.add(data)
}

var errBatchCutOff = errors.New("its changes are cut off")

// add adds the changes of another batch.
func (b *batch) add(data []byte) error {
	if len(data) < batchrepr.HeaderLen {
		return errBatchCutOff
	}
	for data = data[batchrepr.HeaderLen:]; len(data) > 0; {
		key, value, rest, err := cutChange(data)
		if err != nil {
			return err
		}
		if len(key) == 0 || !strings.ContainsRune(string([]byte{spaceObject, spaceRef, spaceIndex, spaceSettled, spacePiece}), rune(key[0])) {
			return errors.New("it has a key that no ledger has")
		}
		if key[0] == spaceRef {
			b.refs[string(key[1:])] = move{new: bytes.Clone(value)}
		}
		if err := b.set(key, value); err != nil {
			return err
		}
		data = rest
	}
	return nil
}

// cutChange reads the first of some changes. The value of a deletion is nil. Pebble's own reader is not safe for foreign
// bytes, because it reads past the end of a batch that is cut off.
func cutChange(data []byte) (key, value, rest []byte, err error) {
	kind := pebble.InternalKeyKind(data[0])
	if kind != pebble.InternalKeyKindSet && kind != pebble.InternalKeyKindDelete {
		return nil, nil, nil, errors.New("it has a change of an unknown kind")
	}
	key, rest, err = cutSized(data[1:])
	if err != nil || kind == pebble.InternalKeyKindDelete {
		return key, nil, rest, err
	}
	value, rest, err = cutSized(rest)
	return key, value, rest, err
}

// cutSized reads some bytes that follow their length.
func cutSized(data []byte) (part, rest []byte, err error) {
	size, n := binary.Uvarint(data)
	if n <= 0 || size > uint64(len(data)-n) {
		return nil, nil, errBatchCutOff
	}
	data = data[n:]
	return data[:size], data[size:], nil
}
