package ir

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
)

// ParseArgs converts text arguments to the types of the action's parameters: INTEGER in decimal,
// TEXT and FILE as they are, BLOB as 0x and hex, the types of dialect 2 as in SQL. A missing or unknown argument is an error (AG0403).
func (a *Action) ParseArgs(text map[string]string) (map[string]any, error) {
	args, solidity := make(map[string]any, len(text)), a.solidityInputs()
	for name, v := range text {
		p, err := a.param(name)
		if err != nil {
			return nil, err
		}
		if !IsBasicType(p.Type) && p.Type != "" {
			if args[name], err = p.Value(v); err != nil {
				return nil, err
			}
			continue
		}
		var ok bool
		if args[name], ok = parseCell(p.Type, solidity.Text(name, v)); !ok || p.Type == FileType && !Accepts(p, v) {
			return nil, a.badArgument(p, v)
		}
	}
	return args, a.checkComplete(args)
}

// JSONArgs is ParseArgs for a JSON object: numbers must be integers of 64 bits, a BLOB is a string
// of 0x and hex, null is NULL where that is the default. A type of dialect 2 takes what [Param.Value] takes, and JSON any value.
func (a *Action) JSONArgs(raw json.RawMessage) (map[string]any, error) {
	args := map[string]any{}
	if len(raw) > 0 {
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		err := d.Decode(&args)
		if err == nil && !jsontext.Value(raw).IsValid(jsontext.AllowDuplicateNames(true)) { // the decoder has replaced a character
			err = errors.New("they are not one value in UTF-8, or have half of a surrogate pair")
		}
		if err != nil {
			return nil, fault.New(fault.ArgumentMismatch, "Arguments are a JSON object, for example {\"sku\": \"tea\"}.", "the arguments of %s cannot be read: %w", a.Name, err)
		}
	}
	solidity := a.solidityInputs()
	for name, v := range args {
		p, err := a.param(name)
		if err != nil {
			return nil, err
		}
		if v != nil && !IsBasicType(p.Type) && p.Type != "" {
			if _, text := v.(string); !text && strings.HasPrefix(p.Type, "JSON") {
				v = string(rawArgument(raw, name))
			}
			if args[name], err = p.Value(v); err != nil {
				return nil, err
			}
			continue
		}
		switch x := solidity.JSON(name, v, func() json.RawMessage { return rawArgument(raw, name) }).(type) {
		case nil:
			if !p.HasDefault || p.Default != nil {
				return nil, a.badArgument(p, "null")
			}
		case json.Number:
			n, err := strconv.ParseInt(x.String(), 10, 64)
			if err != nil || p.Type != "INTEGER" {
				return nil, a.badArgument(p, x.String())
			}
			args[name] = n
		case string:
			value, ok := parseCell(p.Type, x)
			if !ok || p.Type == "INTEGER" || p.Type == FileType && !Accepts(p, x) { // JSON has numbers of its own
				return nil, a.badArgument(p, x)
			}
			args[name] = value
		default:
			return nil, a.badArgument(p, fmt.Sprint(v))
		}
	}
	return args, a.checkComplete(args)
}

// SoliditySignature returns the signature of the Solidity function that the action runs, or "".
func (a *Action) SoliditySignature() string {
	for i := range a.Body {
		if step := a.Body[i].EVM; step != nil && len(step.Args) > 0 {
			signature, _ := step.Args[0].Value.(string)
			return signature
		}
	}
	return ""
}

func (a *Action) solidityInputs() evm.Inputs {
	if signature := a.SoliditySignature(); signature != "" {
		return evm.InputsOf(signature)
	}
	return nil
}

// rawArgument returns one member of an object that is known to be valid JSON.
func rawArgument(object json.RawMessage, name string) json.RawMessage {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(object, &members) // it has been decoded before
	return members[name]
}

// CheckArgs checks arguments that are cells already.
func (a *Action) CheckArgs(args map[string]any) error {
	for name, v := range args {
		p, err := a.param(name)
		if err != nil {
			return err
		}
		if _, err := Take(p, v); errors.Is(err, ErrType) {
			return a.badArgument(p, fmt.Sprint(v))
		} else if err != nil {
			return fault.New(fault.ArgumentMismatch, "", "argument %s of %s is %s, and %w", name, a.Name, p.Type, err)
		}
	}
	return a.checkComplete(args)
}

func (a *Action) param(name string) (Param, error) {
	names := make([]string, 0, len(a.Params))
	for _, p := range a.Params {
		if p.Name == name {
			return p, nil
		}
		names = append(names, p.Name)
	}
	return Param{}, fault.New(fault.ArgumentMismatch, "", "%s has no argument %q; its arguments: %s", a.Name, name, cmp.Or(strings.Join(names, ", "), "none"))
}

// likeAccount matches an account, also with a few characters too many or too few.
var likeAccount = regexp.MustCompile(`^ag1[0-9A-Za-z]{56,62}$`)

// CheckAccounts refuses an argument that is a mistyped account: a contract cannot compute the checksum, and what it gave to such
// an account would be lost. The check runs before a call is signed, and never in a block.
func CheckAccounts(action string, args map[string]any) error {
	for name, v := range args {
		if text, _ := v.(string); likeAccount.MatchString(text) {
			if _, _, err := sign.ParseAccount(text); err != nil && !fault.Is(err, fault.NewerFormat) {
				return fault.New(fault.ArgumentMismatch, "Copy the account again from its source.", "argument %s of %s looks like an account, but it is mistyped: %s", name, action, text)
			}
		}
	}
	return nil
}

// checkComplete finds errors that the executor would find later, and reports them in full.
func (a *Action) checkComplete(args map[string]any) error {
	var missing []string
	for _, p := range a.Params {
		if _, ok := args[p.Name]; !ok && !p.HasDefault {
			missing = append(missing, p.Name+"=…")
		}
	}
	if len(missing) == 0 {
		return CheckAccounts(a.Name, args)
	}
	return fault.New(fault.ArgumentMismatch, "", "%s needs %s", a.Name, strings.Join(missing, " "))
}

func (a *Action) badArgument(p Param, v string) error {
	if !IsBasicType(p.Type) {
		return fault.New(fault.ArgumentMismatch, "", "argument %s of %s is %s, not %q", p.Name, a.Name, p.Type, v)
	}
	return fault.New(fault.ArgumentMismatch, "", "argument %s of %s is %s (%s), not %q", p.Name, a.Name, p.Type, typeHints[p.Type], v)
}

// typeHints say how to write a value of a type.
var typeHints = map[string]string{"INTEGER": "a whole number of 64 bits", "BLOB": "0x and hexadecimal digits", "TEXT": "text", FileType: "the size and hash of a file, as in 12-83c0…90.pdf"}

// ParseKey reads the first values of a row's key, or all, from texts: digits for an INTEGER, 0x and hexadecimal digits for
// a BLOB. A text may begin with the name of its column, as in sku=tea. With whole, no value may be missing.
func (t *Table) ParseKey(text []string, whole bool) ([]any, error) {
	form := slicesx.Map(t.Key, func(at int) string { return t.Columns[at].Name + " " + t.Columns[at].Type })
	next := "Its key: " + strings.Join(form, ", ")
	if len(text) > len(t.Key) || whole && len(text) < len(t.Key) {
		return nil, fault.New(fault.InvalidArgument, next, "the key of table %s has %d values, not %d", t.Name, len(t.Key), len(text))
	}
	key := make([]any, len(text))
	for i, s := range text {
		c := t.Columns[t.Key[i]]
		s = strings.TrimPrefix(s, c.Name+"=")
		if !IsBasicType(c.Type) {
			var err error
			if key[i], err = Argument(s, c.Type); err != nil {
				return nil, fault.New(fault.InvalidArgument, next, "%s is %s, and %w", c.Name, c.Type, err)
			}
			continue
		}
		var ok bool
		if key[i], ok = parseCell(c.Type, s); !ok {
			return nil, fault.New(fault.InvalidArgument, next, "%q does not fit %s, which must be %s", s, c.Name, typeHints[c.Type])
		}
	}
	return key, nil
}

// parseCell reads a value of a type from a text: an INTEGER in decimal, a BLOB as 0x and hexadecimal digits, the others as they are.
func parseCell(typ, text string) (v any, ok bool) {
	switch typ {
	case "INTEGER":
		n, err := strconv.ParseInt(text, 10, 64)
		return n, err == nil
	case "BLOB":
		digits, ok := strings.CutPrefix(text, "0x")
		b, err := hex.DecodeString(digits)
		return b, ok && err == nil
	}
	return text, true
}

// Named is an argument for the parameter of that name. Name has no sigil.
type Named struct {
	Name  string
	Value any
}
