package evm

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Inputs has the parameters of a Solidity function, by their names in its action. It converts what people write to SQL values
// before a call is signed. What it cannot convert stays as it is, for the action or the module to refuse.
type Inputs map[string]param

// maxNesting bounds the recursion over structs and arrays, since anybody may have written a signature.
const maxNesting = 32

// InputsOf reads the parameters from the signature in an EVM step.
func InputsOf(signature string) Inputs {
	_, rest, _ := strings.Cut(signature, "(")
	params, _ := parseList(rest, 0)
	return inputsOf(params)
}

func inputsOf(params []param) Inputs {
	in := Inputs{}
	for i, name := range columns(params, "arg") {
		in[name] = params[i]
	}
	return in
}

// parseList is the opposite of list. text begins after the opening parenthesis, and rest after the closing one.
func parseList(text string, depth int) (params []param, rest string) {
	for depth < maxNesting {
		var p param
		if inner, ok := strings.CutPrefix(strings.TrimSpace(text), "("); ok {
			p.Type = "tuple"
			p.Components, text = parseList(inner, depth+1)
		}
		end := strings.IndexAny(text, ",)")
		if end < 0 {
			break
		}
		if p.Type, p.Name, _ = strings.Cut(strings.TrimSpace(p.Type+text[:end]), " "); p.Type != "" {
			params = append(params, p)
		}
		if text[end] == ')' {
			return params, text[end+1:]
		}
		text = text[end+1:]
	}
	return nil, ""
}

func (p param) isArray() bool { return strings.HasSuffix(p.Type, "]") }

// Text converts an argument that is given as a text: true and false are 1 and 0 for a bool.
func (in Inputs) Text(name, text string) string { return in[name].text(text) }

func (p param) text(text string) string {
	switch {
	case p.Type == "bool" && unicode15.EqualFold(text, "true"):
		return "1"
	case p.Type == "bool" && unicode15.EqualFold(text, "false"):
		return "0"
	}
	return text
}

// JSON converts a decoded argument: a bool becomes a number, and an array or a struct the text that raw returns.
func (in Inputs) JSON(name string, v any, raw func() json.RawMessage) any {
	p, ok := in[name]
	if !ok {
		return v
	}
	switch v.(type) {
	case bool, string: // a field of a CSV file is a string
		if text := fmt.Sprint(v); p.text(text) != text {
			return json.Number(p.text(text))
		}
	case []any, map[string]any:
		if p.Type == "tuple" || p.isArray() {
			return string(raw())
		}
	}
	return v
}

// A Resolver returns the account that a name means, or else the name.
type Resolver func(name string) (string, error)

// Resolve replaces the names at each address in an argument, also inside arrays and structs. All other bytes stay.
func (in Inputs) Resolve(name, text string, resolve Resolver) (string, error) {
	if in[name].Type == "address" {
		return resolve(text)
	}
	if !json.Valid([]byte(text)) {
		return text, nil
	}
	return in[name].resolve(text, resolve, 0)
}

// resolve is Resolve for a text of valid JSON, on which a decoder cannot fail.
func (p param) resolve(text string, resolve Resolver, depth int) (string, error) {
	d := json.NewDecoder(strings.NewReader(text))
	first, _ := d.Token()
	if name, ok := first.(string); ok && p.Type == "address" {
		account, err := resolve(name)
		if account == name {
			return text, err
		}
		return strconv.Quote(account), err
	}
	if _, opens := first.(json.Delim); !opens || p.Type != "tuple" && !p.isArray() || depth == maxNesting {
		return text, nil
	}
	var out strings.Builder
	copied := 0
	for i := 0; d.More(); i++ {
		at := i
		if first == json.Delim('{') {
			key, _ := d.Token()
			at = slices.IndexFunc(p.Components, func(c param) bool { return c.Name == key })
		}
		var raw json.RawMessage
		_ = d.Decode(&raw)
		value, err := p.element(at).resolve(string(raw), resolve, depth+1)
		if err != nil {
			return "", err
		}
		end := int(d.InputOffset())
		out.WriteString(text[copied:end-len(raw)] + value)
		copied = end
	}
	return out.String() + text[copied:], nil
}

// element returns the type of an element of an array or a field of a struct. It is zero if there is none.
func (p param) element(i int) param {
	if open := strings.LastIndexByte(p.Type, '['); open >= 0 {
		return param{Type: p.Type[:open], Components: p.Components}
	}
	if i < 0 || i >= len(p.Components) {
		return param{}
	}
	return p.Components[i]
}
