package rowproof

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// These entries of the state belong to no contract, so no query can read them.
var (
	ownEntries  = keyOf("aergo_proof")
	commitments = keyOf("aergo_proof", "row")    // followed by a keyed hash of a row's key
	secrets     = keyOf("aergo_proof", "secret") // followed by a contract and a table
)

// saltSize is the size of a cell's salt, and of the keyed hash of a row's key.
const saltSize = 16

func keyOf(names ...any) []byte {
	key, _ := wire.AppendKey(nil, names...) // short texts always fit
	return key
}

// IsEntry reports whether a key of the state is that of a commitment or a secret.
func IsEntry(key []byte) bool { return bytes.HasPrefix(key, ownEntries) }

// A Secret salts the commitments of a table's rows. It is the value of an entry of the state, so only replicas have it. A table
// that has one is called salted.
type Secret []byte

// SecretKey returns the key of the secret of the table whose keys have this prefix.
func SecretKey(table []byte) []byte { return slices.Concat(secrets, table) }

// NewSecret derives a table's secret from the random blind of the deploy that salts it.
func NewSecret(blind, table []byte) (Secret, error) {
	return wire.AppendRow(nil, []any{mac(blind, table)})
}

func mac(key, data []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(data)
	return h.Sum(nil)
}

// Commit returns the entry of the state that commits to a row. cells are its columns after the key.
func (s Secret) Commit(rowKey []byte, cells []any) (key, value []byte, err error) {
	salted, err := s.salt(rowKey, cells)
	if err != nil {
		return nil, nil, err
	}
	value, err = commitment(rowKey, salted)
	return s.CommitmentKey(rowKey), value, err
}

// CommitmentKey returns the key of a row's commitment. It tells nothing about the row, not even its table.
func (s Secret) CommitmentKey(rowKey []byte) []byte {
	return slices.Concat(commitments, keyOf(mac(s, rowKey)[:saltSize]))
}

// salt gives each cell a salt. All salts change with any cell, so a salt from an old proof does not help to guess a new value.
func (s Secret) salt(rowKey []byte, cells []any) ([]Cell, error) {
	row, err := wire.AppendRow(nil, cells)
	if err != nil {
		return nil, err
	}
	seed := mac(mac(s, rowKey), row)
	salted := make([]Cell, len(cells))
	for i := range cells {
		salt := sha256.Sum256(binary.BigEndian.AppendUint16(seed, uint16(i)))
		salted[i].Salt = salt[:saltSize]
		if salted[i].Data, err = wire.AppendRow(nil, cells[i:i+1]); err != nil {
			return nil, err
		}
	}
	return salted, nil
}

// Cell is a cell in a proof. A shown cell has a salt, and Data is a row with that cell. A hidden cell has only its hash in Data.
type Cell struct {
	_          struct{} `cbor:",toarray"`
	Salt, Data []byte
}

func (c Cell) hash() []byte {
	if len(c.Salt) == 0 {
		return c.Data
	}
	sum := sha256.Sum256(slices.Concat(c.Salt, c.Data))
	return sum[:]
}

// commitment returns the value of the entry that commits to a row.
func commitment(rowKey []byte, cells []Cell) ([]byte, error) {
	h, key := sha256.New(), sha256.Sum256(rowKey)
	h.Write(key[:])
	for _, c := range cells {
		h.Write(c.hash())
	}
	return wire.AppendRow(nil, []any{h.Sum(nil)})
}

// Redact returns a state without its salted tables, and without all system entries but the commitments. ok is false if no table is
// salted.
func Redact(state *prolly.Map) (redacted prolly.Pruned, ok bool, err error) {
	spans := []prolly.Span{
		{From: keyOf("aergo_"), To: commitments},
		{From: wire.KeyPrefixEnd(commitments), To: keyOf("aergo`")}, // the first name after those that begin with aergo_
	}
	err = state.Scan(secrets, wire.KeyPrefixEnd(secrets), func(key, _ []byte) error {
		table := bytes.Clone(key[len(secrets):])
		spans, ok = append(spans, prolly.Span{From: table, To: wire.KeyPrefixEnd(table)}), true
		return nil
	})
	slices.SortFunc(spans, func(a, b prolly.Span) int { return bytes.Compare(a.From, b.From) })
	return prolly.Pruned{Map: state, Without: spans}, ok, err
}
