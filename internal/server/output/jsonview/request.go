package jsonview

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Request is a request that waits for signatures or for its producer.
type Request struct {
	ID      string         `json:"id"`
	Kind    string         `json:"kind"`
	Text    string         `json:"text"`
	Change  map[string]any `json:"change"`
	Account string         `json:"account"` // who asks for it
	Created string         `json:"created"`
	Expires string         `json:"expires"`
	Needed  int            `json:"needed"` // number of accounts that must sign
	Signed  []string       `json:"signed"`
	Missing []string       `json:"missing"` // accounts that can still sign; the author must always sign
	Ready   bool           `json:"ready"`
	Code    string         `json:"code"` // code of problem; "" if the request could run
	Problem string         `json:"problem"`
	Keys    int            `json:"keys"`        // number of the author's keys that have signed
	Of      int            `json:"keys_needed"` // number of the author's keys that must sign; 0 if the directory does not know them
	Message string         `json:"message,omitempty"`
}

// Submission is the result of a file of requests.
type Submission struct {
	Block       string   `json:"block"` // the last block; "" if no transaction was admitted
	Included    int      `json:"included"`
	Failed      int      `json:"failed"`
	NotAdmitted int      `json:"not_admitted"`
	Verdicts    []Answer `json:"verdicts"`
}

// Answer is the result of one request.
type Answer struct {
	Verdict   string `json:"verdict"` // included, failed, not admitted, after push also waiting
	Request   string `json:"request"` // id of the transaction, approval or change; empty, like call and account, if a signature is not valid
	Call      string `json:"call"`
	Account   string `json:"account"`
	Code      string `json:"code"`
	Reason    string `json:"reason"`
	Next      string `json:"next"`
	Gas       uint64 `json:"gas"`
	Changes   []Row  `json:"changes"`
	Directory uint64 `json:"directory_block"` // number of the directory block with the change, or 0
	// Differs has the values that differ from this replica's preliminary result, given before the producer ran the call.
	Differs []Differs `json:"differs,omitempty"`
}

// Differs is a value in the result of a call that differs from a replica's earlier result. Now or Was is nil if one of the answers
// does not have the value.
type Differs struct {
	Name string `json:"name"` // column, or event and field
	Now  any    `json:"now"`
	Was  any    `json:"was"`
}

// DiffersOf compares the result of a call with an earlier one.
func DiffersOf(was, now sqlcontract.Output) (list []Differs) {
	names, after := answerValues(now)
	old, before := answerValues(was)
	for _, name := range names {
		if now, was := after[name], before[name]; now != was {
			list = append(list, Differs{Name: name, Now: now, Was: was})
		}
	}
	for _, name := range old {
		if _, still := after[name]; !still {
			list = append(list, Differs{Name: name, Was: before[name]})
		}
	}
	return list
}

// answerValues returns the values of rows and events by name, and the names in order.
func answerValues(said sqlcontract.Output) (names []string, values map[string]any) {
	values = map[string]any{}
	add := func(of string, fields []string, cells []any) {
		for i := range min(len(fields), len(cells)) {
			names = append(names, of+fields[i])
			values[of+fields[i]] = Cell(cells[i])
		}
	}
	for i, row := range said.Rows {
		of := ""
		if i > 0 {
			of = fmt.Sprintf("row %d ", i+1)
		}
		add(of, said.Columns, row)
	}
	for i, e := range said.Events {
		add(fmt.Sprintf("event %d %s.%s ", i+1, e.Contract, e.Name), e.Fields, e.Values)
	}
	return names, values
}

// RequestOf makes the record of a request; who names an account in its text.
func RequestOf(p request.Status, who func(objectstore.Account) string) Request {
	j := Request{
		ID: ID(p.ID), Kind: p.Kind, Text: p.Text(who), Change: map[string]any{}, Account: string(p.Account), Keys: p.Keys, Of: p.KeysNeeded,
		Created: Time(p.Created), Expires: Time(p.Expires), Needed: p.Needed, Signed: Accounts(p.Signed), Missing: Accounts(p.Missing), Ready: p.Ready,
		Message: p.Message,
	}
	for _, f := range p.Fields() {
		j.Change[f.Name] = f.Value
		if args, ok := f.Value.(map[string]any); ok {
			j.Change[f.Name] = Cells(args)
		}
	}
	if len(p.Chosen) > 0 {
		j.Change["choices"] = slicesx.Map(p.Chosen, ChoiceOf)
	}
	if p.Problem != nil {
		j.Problem = p.Problem.Error()
		if f := fault.Of(p.Problem); f != nil {
			j.Code = f.ID
		}
	}
	return j
}
