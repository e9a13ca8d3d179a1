package proof

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger/proof/internal/check"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// paper is a proof of a row for a QR code. It omits the data in Known and all fields that can be derived from the others.
type paper struct {
	_         struct{} `cbor:",toarray"`
	Version   uint64   // 1
	Branch    []byte   // the first bytes of its id
	Statement fields   // without ledger, branch, block, number and producer
	Signature []byte   // of the statement
	Header    fields   // of the published block, without ledger, state and fields equal to the statement's
	Row       prolly.Proof
}

// maxPaper is the size of a proof on paper. A QR code has room for 7089 digits.
const maxPaper = 2943

// shortID is how many bytes of a branch id a paper has.
const shortID = 4

// fields are fields of an object by their keys.
type fields map[uint64]wire.Raw

// header restores the header. The omitted fields come from the statement; the state root is computed from the row's proof.
func (p *paper) header(k Known, by objectstore.Account, state objectstore.Hash) ([]byte, error) {
	whole := fields{1: raw(1), 3: raw(k.Branch), 13: p.Statement[10], 19: raw(by)}
	maps.Copy(whole, p.Header)
	whole[2], whole[9] = raw(k.Ledger), raw(state)
	return wire.Marshal(whole)
}

// statement restores the statement about a block.
func (p *paper) statement(k Known, by objectstore.Account, block objectstore.Hash) ([]byte, error) {
	whole := maps.Clone(p.Statement)
	maps.Copy(whole, fields{1: raw(1), 2: raw(k.Ledger), 3: raw(k.Branch), 6: raw(block), 7: p.Header[5], 11: raw(by)})
	return wire.Marshal(whole)
}

func raw(v any) wire.Raw {
	data, err := wire.Marshal(v)
	if err != nil {
		panic(err) // a number, a hash or an account
	}
	return data
}

// Paper converts a proof file to a paper proof. The file must prove a row of the published head itself.
func Paper(file []byte) ([]byte, error) {
	f, row, err := paperParts(file)
	if err != nil {
		return nil, err
	}
	if f.Final != nil {
		return nil, errors.New("a validator set has signed it, and so many signatures do not fit into a QR code")
	}
	if len(f.Headers) != 1 || f.Statement == nil || row == nil {
		return nil, errors.New("a QR code can only show a row of the newest block that the producer of the branch has published")
	}
	st, err := dd.DecodeStatement(f.Statement)
	if err != nil {
		return nil, err
	}
	seal, err := sign.ParseSeal(f.Seal)
	if err != nil {
		return nil, err
	}
	if len(seal.Signatures) != 1 || seal.Signatures[0].Scheme != sign.SchemeEd25519 {
		return nil, errors.New("the producer of the branch signs with several keys or a hardware key, and a QR code can hold only one plain signature")
	}
	p := paper{Version: 1, Branch: st.Branch[:shortID], Signature: seal.Signatures[0].Bytes, Row: *row}
	if err := errors.Join(wire.Unmarshal(f.Statement, &p.Statement), wire.Unmarshal(f.Headers[0], &p.Header)); err != nil {
		return nil, err
	}
	if !p.Row.Present {
		return nil, errors.New("there is no such row now")
	}
	for key, value := range (fields{3: p.Statement[3], 13: p.Statement[10], 19: p.Statement[11]}) {
		if bytes.Equal(p.Header[key], value) {
			delete(p.Header, key)
		}
	}
	for _, key := range []uint64{1, 2, 9} {
		delete(p.Header, key)
	}
	for _, key := range []uint64{1, 2, 3, 6, 7, 11} {
		delete(p.Statement, key)
	}
	data, err := wire.Marshal(p)
	if err == nil && len(data) > maxPaper {
		err = ErrTooLong
	}
	return data, err
}

// paperParts returns the fields of a proof file of either version, and the path of its row, if it has one.
func paperParts(file []byte) (*ProofFile, *prolly.Proof, error) {
	in, err := open(file, nil, nil)
	switch {
	case len(in.paths) > 0:
		return in.File, in.paths[0], nil
	case in.short != nil && in.short.File.Redacted != nil:
		return nil, nil, errors.New("a reader whom read rules restrict gets a proof only as a file")
	case in.short != nil && in.short.Row != nil:
		return in.File, &in.short.File.Row.Path, nil
	}
	return in.File, nil, err
}

// ErrTooLong says that a QR code has no room for a proof.
var ErrTooLong = errors.New("the row is too long")

// Digits writes a proof on paper as a decimal number. A QR code needs no more room for digits than for bytes, and every
// telephone reads them.
func Digits(paper []byte) string { return new(big.Int).SetBytes(paper).String() }

// PaperIn reads the digits at the end of a text, which can be the address in a QR code.
func PaperIn(text string) ([]byte, bool) {
	text = strings.TrimSpace(text)
	n, ok := new(big.Int).SetString(text[strings.LastIndex(text, "#")+1:], 10)
	if !ok || n.Sign() < 0 {
		return nil, false
	}
	return n.Bytes(), true
}

// Check judges a proof on paper.
func (k Known) Check(data []byte) (Report, error) {
	rep, err := k.check(data)
	if err != nil {
		return Report{}, check.Invalid(err)
	}
	return rep, nil
}

func (k Known) check(data []byte) (rep Report, err error) {
	var p paper
	if err := wire.UnmarshalLimit(data, &p, maxPaper); err != nil {
		return rep, err
	}
	if p.Version != 1 {
		return rep, errors.New("it has an unknown version")
	}
	if !bytes.Equal(p.Branch, k.Branch[:shortID]) {
		return rep, errors.New("it is about another branch")
	}
	var epoch uint64
	if err := wire.Unmarshal(p.Statement[4], &epoch); err != nil {
		return rep, err
	}
	at := slices.IndexFunc(k.Producers, func(w KnownProducer) bool { return w.Epoch == epoch })
	if at < 0 {
		return rep, errors.New("its producer is not known")
	}
	by := k.Producers[at]

	key, state, err := p.Row.Root()
	if err != nil {
		return rep, err
	}
	header, err := p.header(k, by.Account, state)
	if err != nil {
		return rep, err
	}
	block, err := branch.DecodeBlock(header)
	if err != nil {
		return rep, err
	}
	statement, err := p.statement(k, by.Account, block.ID)
	if err != nil {
		return rep, err
	}
	st, err := dd.DecodeStatement(statement)
	if err != nil {
		return rep, err
	}
	id := objectstore.Sum(objectstore.KindHeadStatement, statement)
	if !slices.ContainsFunc(by.Keys, func(key []byte) bool {
		return sign.Verify(sign.Signature{Scheme: sign.SchemeEd25519, Key: key, Bytes: p.Signature}, sign.PurposeHead, k.Ledger, id) == nil
	}) {
		return rep, errors.New("the producer of the branch has not signed it")
	}
	if by.Last != nil && st.Number > *by.Last {
		return rep, fmt.Errorf("the branch continued without its block: another producer began after block %d", *by.Last)
	}
	rep = Report{
		Kind: "row", Ledger: k.Ledger, Branch: k.Name, BranchID: k.Branch, Block: block.ID, Number: st.Number, Time: time.UnixMilli(block.Time).UTC(),
		Statement: st.Sequence, Published: block.ID, Signed: time.UnixMilli(st.Time).UTC(), Expires: time.UnixMilli(st.Expiry).UTC(), Producer: st.Producer,
	}
	if rep.Contract, rep.Table, rep.Key, err = sqlcontract.RowKey(key); err != nil {
		return rep, err
	}
	at = slices.IndexFunc(k.Tables, func(t KnownTable) bool { return t.Stored() == rep.Contract+"."+rep.Table && t.Since <= st.Number })
	if at < 0 {
		return rep, errors.New("its table is not known")
	}
	t := k.Tables[at]
	rep.Table, rep.Columns = strings.TrimPrefix(t.Table, rep.Contract+"."), t.Columns
	rep.Row, err = rowproof.Table{Columns: t.Columns, Key: t.Key, Defaults: t.Defaults, Dropped: t.Dropped}.Cells(rep.Key, p.Row.Value)
	return rep, err
}
