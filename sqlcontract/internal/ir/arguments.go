package ir

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/jsontext"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// ParseArgs converts text arguments to the types of the action's parameters: INTEGER in decimal,
// TEXT and FILE as they are, BLOB as 0x and hex. A missing or unknown argument is an error (AG0403).
func (a *Action) ParseArgs(text map[string]string) (map[string]any, error) {
	args := make(map[string]any, len(text))
	for name, v := range text {
		p, err := a.param(name)
		if err != nil {
			return nil, err
		}
		var ok bool
		if args[name], ok = parseCell(p.Type, v); !ok || p.Type == FileType && !Accepts(p, v) {
			return nil, a.badArgument(p, v)
		}
	}
	return args, a.checkComplete(args)
}

// JSONArgs is ParseArgs for a JSON object: numbers must be integers of 64 bits, a BLOB is a string
// of 0x and hex, null is NULL where that is the default.
func (a *Action) JSONArgs(raw json.RawMessage) (map[string]any, error) {
	args := map[string]any{}
	if len(raw) > 0 {
		d := json.NewDecoder(bytes.NewReader(raw))
		d.UseNumber()
		if err := cmp.Or(jsontext.Check(raw), d.Decode(&args)); err != nil {
			return nil, fault.New(fault.ArgumentMismatch, "Arguments are a JSON object, for example {\"sku\": \"tea\"}.", "the arguments of %s cannot be read: %w", a.Name, err)
		}
	}
	for name, v := range args {
		p, err := a.param(name)
		if err != nil {
			return nil, err
		}
		switch x := v.(type) {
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

// CheckArgs checks arguments that have the types nil, int64, string and []byte already.
func (a *Action) CheckArgs(args map[string]any) error {
	for name, v := range args {
		p, err := a.param(name)
		if err != nil {
			return err
		}
		if !Accepts(p, v) {
			return a.badArgument(p, fmt.Sprint(v))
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

// Value converts a Go value to the type of the parameter. It fails (AG0403) if the value would
// change.
//
//	INTEGER  integers, bool (0 or 1), json.Number, time.Time (milliseconds since 1970, as @time)
//	TEXT     strings, time.Time (RFC 3339)
//	BLOB     []byte
//	FILE     the text of a File
//	NULL     nil and nil pointers, where it is the parameter's default
//
// A pointer stands for the value that it points to, and a named type for its underlying type.
func (p Param) Value(v any) (any, error) {
	if value := FromGo(v, p.Type); Accepts(p, value) {
		return value, nil
	}
	remedy := map[string]string{
		"INTEGER": "It takes an integer of 64 bits, a bool, a json.Number, or a time.Time of whole milliseconds: t.Truncate(time.Millisecond).",
		"TEXT":    "It takes a string of UTF-8 without zero bytes, or a time.Time.",
		"BLOB":    "It takes a []byte.",
		FileType:  "It takes the text of a File, such as repo.StoreFile returns.",
	}[p.Type]
	return nil, fault.New(fault.ArgumentMismatch, remedy, "argument %s is %s and cannot hold %#v (%T)", p.Name, p.Type, v, v)
}

// FromGo gives v as nil, int64, string or []byte. It gives v itself if none of them can hold v.
func FromGo(v any, typ string) any {
	switch x := v.(type) {
	case nil, int64, string, []byte:
		return v
	case json.Number:
		if n, err := strconv.ParseInt(x.String(), 10, 64); err == nil {
			return n
		}
		return v
	case time.Time:
		if typ == "TEXT" {
			return x.UTC().Format(time.RFC3339Nano)
		}
		if ms := x.UnixMilli(); time.UnixMilli(ms).Equal(x) {
			return ms
		}
		return v
	}
	switch r := reflect.ValueOf(v); {
	case r.Kind() == reflect.Pointer && r.IsNil():
		return nil
	case r.Kind() == reflect.Pointer:
		return FromGo(r.Elem().Interface(), typ)
	case r.Kind() == reflect.Bool && r.Bool():
		return int64(1)
	case r.Kind() == reflect.Bool:
		return int64(0)
	case r.CanInt():
		return r.Int()
	case r.CanUint() && r.Uint() <= math.MaxInt64:
		return int64(r.Uint())
	case r.Kind() == reflect.String:
		return r.String()
	case r.Kind() == reflect.Slice && r.Type().Elem().Kind() == reflect.Uint8:
		return r.Bytes()
	}
	return v
}

// Named is an argument for the parameter of that name. Name has no sigil.
type Named struct {
	Name  string
	Value any
}
