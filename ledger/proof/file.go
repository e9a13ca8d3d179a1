package proof

import (
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// FilePart is a proof file that shows a part of a file, with its bytes. Row proves which file the ledger has at a path.
type FilePart struct {
	Row  []byte     `cbor:"1,keyasint"`
	Part files.Part `cbor:"2,keyasint"`
}

// Encode returns the proof file.
func (p FilePart) Encode() ([]byte, error) { return wire.Marshal(p) }

// ReadFilePart reads a proof file. ok is false if it is another kind of proof.
func ReadFilePart(data []byte) (p FilePart, ok bool) {
	if len(data) > MaxFileSize+2*files.MaxChunk {
		return p, false
	}
	return p, wire.Unmarshal(data, &p) == nil
}

// Files returns the names of the files in the row that was proven.
func (rep Report) Files() (names []objectstore.Hash, err error) {
	for _, cell := range rep.Row {
		text, _ := cell.(string)
		if f, ok := sqlcontract.ParseFile(text); ok {
			names = append(names, f.Name)
		}
	}
	if len(names) == 0 {
		return nil, fault.New(fault.InvalidProof, "Ask for a proof of the file: aergo proof file PATH -o FILE", "the proof is not about a file")
	}
	return names, nil
}
