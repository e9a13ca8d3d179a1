package httpapi

import "github.com/aergo-git/aergo-git/internal/base/fault"

// fieldsForFlags has the fields of request bodies that do what a flag of the command does.
var fieldsForFlags = map[string]string{"--disclose": `"disclose": true`, "--gas": `"gas_limit"`}

// adviceOf returns the advice of an error in a form that a client of the API can follow.
func adviceOf(f *fault.Error) string {
	if f.Next == "" {
		return fault.Explain(f.ID)
	}
	return fault.ForProtocol(f.Next, fieldsForFlags)
}
