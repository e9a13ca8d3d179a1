package httpapi

import (
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Summary tells which ledger this is.
type Summary struct {
	Ledger  string `json:"ledger" doc:"ledger id, from which all other data can be verified"`
	Owner   string `json:"owner"`
	Public  bool   `json:"public" doc:"true if anyone may read the ledger"`
	Account string `json:"account,omitempty" doc:"your account; absent if you are not authenticated"`
	By      string `json:"by,omitempty" doc:"value for field 19 of the transactions that you sign; absent while your account has its original keys"`
	Keys    []byte `json:"keys,omitempty" doc:"the descriptor of your account's keys (base64); absent if the account has only the key from which it was made"`

	Stranger bool `json:"stranger,omitempty" doc:"true if you can call only the open contracts of main; such a call must expire within 24 hours"`

	Branches []jsonview.Branch `json:"branches" doc:"the branches, as returned by /branches, and without their heads those on which you may only call"`
}

// LogPage is a page of the log.
type LogPage struct {
	Blocks []jsonview.Entry `json:"blocks"`
	Next   string           `json:"next,omitempty" doc:"value of the page parameter for the next page; absent on the last page"`
}

// FullContract is a contract with its interface.
type FullContract struct {
	jsonview.Contract
	Source string          `json:"source"`
	ABI    sqlcontract.ABI `json:"abi" doc:"tables and actions of the contract"`
}

func contractOf(c *sqlcontract.Contract, info ledger.ContractInfo) FullContract {
	return FullContract{jsonview.ContractOf(info), c.Source, c.ABI()}
}

// Ended is the response when a preview is deleted.
type Ended struct {
	Branch string `json:"branch" doc:"name of the deleted preview branch"`
}

// Rows is the response to a query.
type Rows struct {
	Block   string           `json:"block" doc:"id of the block at which the query ran"`
	Columns []string         `json:"columns"`
	Rows    []map[string]any `json:"rows" doc:"result rows, one per line; an INTEGER or REAL is a number, a BOOLEAN is true or false, and any other value is a string, such as 12.50 for a DECIMAL; of columns with one name, all but the last are name:1, name:2 …"`
	Next    string           `json:"next,omitempty" doc:"value of page for the next page; absent on the last page"`
}

// Receipt is the response to one request.
type Receipt struct {
	jsonview.Result
	Waiting bool   `json:"waiting,omitempty" doc:"true if this server has queued the request for the branch's producer"`
	Promise string `json:"promise,omitempty" doc:"with until=ordered, the producer's signed promise to include the transaction; check it with aergo proof promise"`
	Next    string `json:"next,omitempty" doc:"suggested next step if the request was refused or not admitted"`
	Warning string `json:"warning,omitempty" doc:"why a successful call may not have its intended effect, such as stake that can elect nobody"`
}

// RefusedCall is the receipt of a refused call, with the fields that every error response has.
type RefusedCall struct {
	Receipt
	What string `json:"what" doc:"error message, the same as reason"`
	Next string `json:"next" doc:"suggested next step; may be empty"`
}

// Prepared is a request that nobody has signed yet. With its signature it goes back to the server.
type Prepared struct {
	Transaction string `json:"transaction" doc:"transaction id"`
	Text        string `json:"text" doc:"human-readable form of the request; review it before you sign"`
	Request     string `json:"request"`
	Key         []byte `json:"key" doc:"public key of the signer (base64)"`
	Message     []byte `json:"message" doc:"bytes to sign with ed25519 (base64)"`
}
