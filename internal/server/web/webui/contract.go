package webui

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Contract is a contract with its interface.
type Contract struct {
	jsonview.Contract
	Source string          `json:"source,omitempty"`
	ABI    sqlcontract.ABI `json:"abi"` // its tables and actions
}

// Callable returns the actions that people can call.
func (c Contract) Callable() (list []sqlcontract.ABIAction) {
	for _, a := range c.ABI.Actions {
		if a.Visibility != "private" && !a.Constructor {
			list = append(list, a)
		}
	}
	return list
}

// contracts returns the deployed contracts, without their sources.
func (v *visit) contracts() ([]Contract, error) {
	all, err := v.Contracts(v.At())
	list := []Contract{}
	for _, info := range all {
		if err != nil || !info.Current {
			continue
		}
		var is *sqlcontract.Contract
		if is, _, err = v.Contract(v.At(), info.Name); err == nil {
			list = append(list, Contract{Contract: jsonview.ContractOf(info), ABI: is.ABI()})
		}
	}
	return list, err
}

func contractsPage(v *visit) (page, error) {
	all, err := v.contracts()
	return page{name: "contracts", Title: "Contracts", Data: all, list: all}, err
}

func contractPage(v *visit) (page, error) {
	is, info, err := v.Contract(v.At(), v.r.PathValue("contract"))
	if err != nil {
		return page{}, err
	}
	c := Contract{jsonview.ContractOf(info), is.Source, is.ABI()}
	return page{name: "contract", Title: c.Name, Data: c, list: c.ABI.Actions}, nil
}

// field describes the input of a form for a parameter.
type field struct {
	Hint          string // shown while the field is empty
	Mode, Pattern string // the attributes inputmode and pattern
	Required      bool   // the empty text is no value of the type
}

func fieldOf(p sqlcontract.ABIParam) field {
	kind := sqlvalue.Of(p.Type).Kind
	f := field{Hint: p.Default, Required: kind != sqlvalue.Text && kind != sqlvalue.Blob}
	switch kind {
	case sqlvalue.Integer:
		f.Mode, f.Pattern = "numeric", "-?[0-9]+"
	case sqlvalue.Decimal, sqlvalue.Real: // a field of the type number would depend on the browser's language, and drop digits
		f.Mode, f.Pattern = "decimal", `-?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][\-+]?[0-9]+)?`
	}
	switch example, isText := jsonview.Example(p.Type).(string); {
	case p.Default == "NULL":
		f.Hint = "may be empty"
	case p.Default == "" && f.Required && isText:
		f.Hint = "such as " + example
	}
	return f
}

// answerPage shows what a READONLY action returns. Nobody has to sign for that.
func answerPage(v *visit) (page, error) {
	name := v.r.PathValue("action")
	is, _, err := v.Contract(v.At(), v.r.PathValue("contract"))
	if err != nil {
		return page{}, err
	}
	a := is.Action(name)
	if a == nil || !a.ReadOnly {
		return page{}, fault.New(fault.NotDeployed, "The page of the contract has its actions.", "contract %s has no READONLY action %s", is.Name, name)
	}
	given := map[string]string{}
	for _, p := range a.Params {
		if text := v.r.FormValue("arg." + p.Name); text != "" || !p.HasDefault {
			given[p.Name] = text
		}
	}
	args, err := a.ParseArgs(given)
	if err != nil {
		return page{}, err
	}
	answer, err := v.repo.CallReadOnly(v, v.At(), v.Account, repo.Call{Contract: is.Name, Action: name, Args: args})
	t := Table{Columns: answer.Columns, Rows: [][]any{}}
	for _, row := range answer.Rows {
		t.Rows = append(t.Rows, slicesx.Map(row, jsonview.Cell))
	}
	return page{name: "answer", Title: ledger.CallText(is.Name, name, a, args), Data: t, list: t}, err
}
