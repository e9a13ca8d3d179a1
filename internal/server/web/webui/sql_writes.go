package webui

import (
	"net/url"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// withPageAdvice gives the refusal of a write the advice for people in a browser. Programs get the advice for the command.
func (v *visit) withPageAdvice(err error) error {
	if v.format != "" || !fault.Is(err, fault.ReadOnlyQuery) {
		return err
	}
	return fault.New(fault.ReadOnlyQuery, "This page only reads. On the page of a table, Edit rows changes its rows, and Settings changes its key and columns. "+
		"In a terminal, aergo sql runs the statement.", "%s", fault.Of(err).What)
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
			i := slices.Index(words, aergosql.Fold(t.Name))
			if i < 0 {
				continue
			}
			if i+2 < len(words) && words[i+1] == "." { // it is the name of the contract
				i += 2
			}
			isOfOtherContract := i >= 2 && words[i-1] == "." && words[i-2] != aergosql.Fold(c.Name)
			if words[i] == aergosql.Fold(t.Name) && !isOfOtherContract {
				names = append(names, c.Name+"."+t.Name)
			}
		}
	}
	return names, err
}

// GridOf returns the address at which the rows of the table contract.table are edited.
func (v *visit) GridOf(name string) string {
	return address(v.Place+"/tables/"+strings.Replace(name, ".", "/", 1), url.Values{"edit": {"rows"}}, v.At())
}

// SettingsOf returns the address of the settings of the table contract.table.
func (v *visit) SettingsOf(name string) string {
	return v.To("tables", strings.Replace(name, ".", "/", 1), "settings")
}
