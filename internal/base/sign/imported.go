package sign

import (
	"encoding/hex"
	"strings"
)

// Importer stands in for an account in the question whether a descriptor has signed the migration of a ledger.
const Importer = "imported"

// Imported describes the original of a transaction that a migration has signed in place of its account.
type Imported struct {
	ID   string // in the old ledger, in hex
	Keys []byte // the descriptor that signed it; nil for the account's first one
}

// String returns the text for the field "by" of a transaction. It is never an account.
func (i Imported) String() string { return Importer + ":" + i.ID + ":" + hex.EncodeToString(i.Keys) }

// ParseImported is the inverse of String. For any other text it returns the zero value.
func ParseImported[Text ~string](by Text) Imported {
	rest, ok := strings.CutPrefix(string(by), Importer+":")
	if !ok {
		return Imported{}
	}
	id, descriptor, _ := strings.Cut(rest, ":")
	keys, _ := hex.AppendDecode(nil, []byte(descriptor)) // after an error, String gives another text
	if i := (Imported{id, keys}); len(id) == 64 && strings.Trim(id, "0123456789abcdef") == "" && i.String() == string(by) {
		return i
	}
	return Imported{}
}

// FirstID returns the id under which a transaction first ran: its old one if it is imported. A replay must use that id, because rows
// may have it as their key.
func FirstID[Text ~string](by Text, id [32]byte) [32]byte {
	_, _ = hex.Decode(id[:], []byte(ParseImported(by).ID)) // it is empty or valid
	return id
}
