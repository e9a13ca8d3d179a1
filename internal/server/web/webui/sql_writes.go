package webui

import (
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// withPageAdvice gives the refusal of a write the advice for people in a browser. Programs get the advice for the command.
func (v *visit) withPageAdvice(err error) error {
	statement := v.Asked("q")
	isWrite := fault.Is(err, fault.ReadOnlyQuery) || sqlcontract.Writes(statement) || sqlcontract.Reshapes(statement)
	isRefused := err != nil && unlessRefusal(err) == nil
	if v.format != "" || !isWrite || !isRefused {
		return err
	}
	return fault.New(fault.ReadOnlyQuery, "This page only reads. On the page of a table, Edit rows changes its rows, and Settings changes its key and columns. "+
		"In a terminal, aergo sql runs the statement.", "a query cannot change rows or tables")
}

// WrittenTables returns the tables that a refused write names, as contract.table.
func (p templateData) WrittenTables() (names []string, err error) {
	if p.Problem == nil || p.Problem.Code != fault.ReadOnlyQuery {
		return nil, nil
	}
	statement := p.Asked("q")
	var words []string
	for _, t := range aergosql.Split(statement) {
		words = append(words, aergosql.NameOf(statement[t.Start:t.End]))
	}

	contracts, err := p.contracts()
	for _, c := range contracts {
		for _, t := range c.ABI.Tables {
			if namesTable(words, aergosql.Fold(c.Name), aergosql.Fold(t.Name)) {
				names = append(names, c.Name+"."+t.Name)
			}
		}
	}
	return names, err
}

// namesTable reports whether the words of a statement have the name of a table, alone or after its contract.
func namesTable(words []string, contract, table string) bool {
	for i, word := range words {
		isQualifier := i+1 < len(words) && words[i+1] == "."
		isOfOtherContract := i >= 2 && words[i-1] == "." && words[i-2] != contract
		if word == table && !isQualifier && !isOfOtherContract {
			return true
		}
	}
	return false
}

// GridOf returns the address at which the rows of the table contract.table are edited.
func (v *visit) GridOf(name string) string {
	return address(v.Place+"/tables/"+strings.Replace(name, ".", "/", 1), url.Values{"edit": {"rows"}}, v.At())
}

// SettingsOf returns the address of the settings of the table contract.table.
func (v *visit) SettingsOf(name string) string {
	return v.To("tables", strings.Replace(name, ".", "/", 1), "settings")
}
