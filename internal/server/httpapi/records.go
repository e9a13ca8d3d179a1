package httpapi

import (
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Summary tells which ledger this is.
type Summary struct {
	Ledger  string `json:"ledger" doc:"id of the ledger. Who knows it can check everything else"`
	Owner   string `json:"owner"`
	Public  bool   `json:"public" doc:"everybody may read it"`
	Account string `json:"account,omitempty" doc:"your account; absent: the server does not know who you are"`
	By      string `json:"by,omitempty" doc:"field 19 of the transactions that you sign; absent while your account has its first keys"`

	Branches []jsonview.Branch `json:"branches" doc:"as /branches gives them"`
}

// LogPage is a page of the log.
type LogPage struct {
	Blocks []jsonview.Entry `json:"blocks"`
	Next   string           `json:"next,omitempty" doc:"page of the next blocks; absent: there are no more"`
}

// FullContract is a contract with its interface.
type FullContract struct {
	jsonview.Contract
	Source string          `json:"source"`
	ABI    sqlcontract.ABI `json:"abi" doc:"its tables and actions"`
}

func contractOf(c *sqlcontract.Contract, info ledger.ContractInfo) FullContract {
	return FullContract{jsonview.ContractOf(info), c.Source, c.ABI()}
}

// Ended is the response when a preview is deleted.
type Ended struct {
	Branch string `json:"branch" doc:"its branch, which is gone"`
}

// Rows is the response to a query.
type Rows struct {
	Block   string           `json:"block" doc:"the block whose state the rows are from"`
	Columns []string         `json:"columns"`
	Rows    []map[string]any `json:"rows" doc:"each on a line of its own"`
}

// Receipt is the response to one request.
type Receipt struct {
	jsonview.Result
	Waiting bool   `json:"waiting,omitempty" doc:"the request waits here for the producer of its branch"`
	Promise string `json:"promise,omitempty" doc:"with until=ordered: the producer's word that the block will have the transaction; keep it, and check it with aergo proof promise"`
	Next    string `json:"next,omitempty" doc:"what to do next, if the request was not admitted or refused"`
}

// Prepared is a request that nobody has signed yet. With its signature it goes back to the server.
type Prepared struct {
	Transaction string `json:"transaction" doc:"its id"`
	Text        string `json:"text" doc:"what the request says. Compare it before you sign."`
	Request     string `json:"request"`
	Key         []byte `json:"key" doc:"the public key; base64"`
	Message     []byte `json:"message" doc:"sign these bytes with ed25519; base64"`
}
