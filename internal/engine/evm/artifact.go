package evm

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Artifact is a contract or an interface, as a Solidity compiler wrote it.
type Artifact struct {
	name     string
	abi      []entry
	bytecode string            // as it was written
	target   map[string]string // see Of; nil for an interface of a contract in AERGOSQL
}

// Of makes a an interface of a deployed Solidity contract, whose actions are given by the signatures of their EVM steps. Names
// cannot tell which action is meant: an interface may have only one of several overloaded functions.
func (a *Artifact) Of(actions map[string]string) {
	a.target = map[string]string{}
	for _, signature := range slices.Sorted(maps.Keys(actions)) {
		bare, _, _ := strings.Cut(signature, " returns ")
		a.target[strings.ReplaceAll(paramName.ReplaceAllString(bare, "$1"), " ", "")] = actions[signature]
	}
}

// entry is a function, constructor, event or error of an ABI.
type entry struct {
	Type, Name, StateMutability string
	Inputs, Outputs             []param
	Anonymous                   bool
}

type param struct {
	Name, Type string
	Indexed    bool
	Components []param
}

// compiled has the fields in which solc, Hardhat, Truffle and Foundry write one contract.
type compiled struct {
	ABI      []entry
	Bin      string
	Bytecode json.RawMessage // a text, or as in EVM
	EVM      struct{ Bytecode struct{ Object string } }
}

func unusable(next, what string, args ...any) error {
	return fault.New(fault.InvalidSolidity, next, what, args...)
}

const compileHint = "Compile it like this: solc --optimize --combined-json abi,bin Token.sol > Token.json. The files of Hardhat and Foundry work, too."

// ReadArtifact reads the JSON of solc (--combined-json or --standard-json), Hardhat, Truffle or Foundry. Of a file with several
// contracts, it takes the one with the name.
func ReadArtifact(data []byte, name string) (*Artifact, error) {
	var file struct {
		compiled
		Contracts map[string]json.RawMessage
	}
	data = data[max(bytes.IndexByte(data, '{'), 0):] // solcjs prints warnings first
	if err := json.Unmarshal(data, &file); err != nil {
		return nil, unusable(compileHint, "the file is not the JSON of a Solidity compiler: %v", err)
	}
	all := map[string]compiled{}
	for _, key := range slices.Sorted(maps.Keys(file.Contracts)) {
		var one compiled
		if json.Unmarshal(file.Contracts[key], &one) == nil && one.ABI != nil { // FILE:CONTRACT
			all[key[strings.LastIndexByte(key, ':')+1:]] = one
		} else if err := json.Unmarshal(file.Contracts[key], &all); err != nil {
			return nil, unusable(compileHint, "the file is not the JSON of a Solidity compiler: %v", err)
		}
	}
	c, found := all[name]
	if len(all) == 0 {
		c = file.compiled
	} else if !found {
		return nil, unusable("Name the file after the contract.", "the file has no contract %q, only %q", name, slices.Sorted(maps.Keys(all)))
	}
	if c.ABI == nil {
		return nil, unusable(compileHint, "the file has no ABI for %q", name)
	}
	a := &Artifact{name: name, abi: c.ABI}
	if json.Unmarshal(c.Bytecode, &a.bytecode) != nil {
		_ = json.Unmarshal(c.Bytecode, &c.EVM.Bytecode) // without bytecode it is an interface
	}
	a.bytecode = strings.TrimPrefix(cmp.Or(a.bytecode, c.Bin, c.EVM.Bytecode.Object), "0x")
	for _, e := range a.abi {
		if e.Name != "" && !identifier(e.Name) || !valid(e.Inputs) || !valid(e.Outputs) {
			return nil, unusable(compileHint, "%.80q in the ABI has a name or type that is not supported", e.Name)
		}
	}
	return a, nil
}

var (
	identifier = regexp.MustCompile(`^[A-Za-z_$][A-Za-z0-9_$]*$`).MatchString
	typeName   = regexp.MustCompile(`^(u?int[0-9]+|bytes[0-9]*|address|bool|string|tuple)(\[[0-9]*\])*$`).MatchString
	paramName  = regexp.MustCompile(`([\w\])]) [\w$]+`)
	wordStart  = regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z])`)
)

// valid tells whether names and types are safe to write into a source.
func valid(params []param) bool {
	return !slices.ContainsFunc(params, func(p param) bool {
		return p.Name != "" && !identifier(p.Name) || !typeName(p.Type) || !valid(p.Components)
	})
}

// Name turns a name of Solidity into one of AERGOSQL: balanceOf becomes balance_of.
func Name(solidity string) string {
	name := unicode15.ToLower(wordStart.ReplaceAllString(solidity, "$1${3}_$2$4"))
	name = strings.Trim(strings.ReplaceAll(name, "$", "_"), "_")
	if name != "" && name[0] <= '9' {
		name = "n" + name
	}
	return name[:min(len(name), 50)] // room for a prefix and a number
}

// names gives out names, each only once.
type names map[string]bool

func (n names) take(wanted string) string {
	name := wanted
	for i := 2; n[name]; i++ {
		name = wanted + "_" + strconv.Itoa(i)
	}
	n[name] = true
	return name
}

// list formats parameters as in Solidity, or without their names as in a selector.
func list(params []param, named bool) string {
	texts := make([]string, len(params))
	for i, p := range params {
		texts[i] = p.Type
		if arrays, ok := strings.CutPrefix(p.Type, "tuple"); ok {
			texts[i] = list(p.Components, named) + arrays
		}
		if named && p.Indexed {
			texts[i] += " indexed"
		}
		if named && p.Name != "" {
			texts[i] += " " + p.Name
		}
	}
	if named {
		return "(" + strings.Join(texts, ", ") + ")"
	}
	return "(" + strings.Join(texts, ",") + ")"
}

func (e entry) view() bool { return e.StateMutability == "view" || e.StateMutability == "pure" }

// String gives the signature in the form that the module reads.
func (e entry) String() string {
	s := cmp.Or(e.Name, e.Type) + list(e.Inputs, true)
	if e.view() {
		s += " view"
	}
	if len(e.Outputs) > 0 {
		s += " returns " + list(e.Outputs, true)
	}
	return s
}

// declaration gives a line that tells the module the meaning of a selector.
func (e entry) declaration(target string) string {
	return "0x" + hex.EncodeToString(keccak(e.Name + list(e.Inputs, false))[:4]) + " " + target + " " + e.String() + "\n"
}

// Targets returns the actions that the module may call for a contract with these declarations: CONTRACT.ACTION, or ACTION for its own.
func Targets(declarations string) []string {
	targets := []string{"evm_load", "evm_store", "emit_evm_log"}
	for line := range strings.Lines(declarations) {
		if words := strings.Fields(line); len(words) > 1 && words[1] != "error" {
			targets = append(targets, words[1])
		}
	}
	return targets
}

// sqlType gives the type of AERGOSQL that holds every value of a parameter.
func (p param) sqlType() string {
	kind := strings.TrimRight(p.Type, "0123456789")
	bits, _ := strconv.Atoi(p.Type[len(kind):])
	switch {
	case kind == "bool", kind == "int" && bits <= 64, kind == "uint" && bits < 64:
		return "INTEGER"
	case kind == "bytes", p.Indexed && (kind == "string" || kind == "tuple" || strings.HasSuffix(kind, "]")): // a log has only the hash
		return "BLOB"
	}
	return "TEXT"
}

// columns names parameters for AERGOSQL. Those without a name are called fallback, fallback_2 and so on.
func columns(params []param, fallback string) []string {
	taken, columns := names{}, make([]string, len(params))
	for i, p := range params {
		columns[i] = taken.take(cmp.Or(Name(p.Name), fallback))
	}
	return columns
}

// entries returns the entries of a type with the names of their actions. Of overloaded functions, the one with the fewest
// parameters keeps its name.
func (a *Artifact) entries(kind, prefix string, taken names) (found []entry, actions []string) {
	found = slices.DeleteFunc(slices.Clone(a.abi), func(e entry) bool { return e.Type != kind || e.Anonymous })
	slices.SortStableFunc(found, func(x, y entry) int {
		return cmp.Or(cmp.Compare(x.Name, y.Name), cmp.Compare(len(x.Inputs), len(y.Inputs)), cmp.Compare(list(x.Inputs, false), list(y.Inputs, false)))
	})
	for _, e := range found {
		actions = append(actions, taken.take(prefix+cmp.Or(Name(e.Name), "unnamed")))
	}
	return found, actions
}

// head formats the parameters of an action, and the list that passes them on.
func head(params []param, defaults []string) (declared, passed string) {
	var parts []string
	for i, name := range columns(params, "arg") {
		parts = append(parts, ":"+name+" "+params[i].sqlType())
		if defaults != nil {
			parts[i] += " DEFAULT " + defaults[i]
		}
		passed += ", :" + name
	}
	return "(" + strings.Join(parts, ", ") + ")", passed
}

// maxBytecode is the longest BLOB of a contract.
const maxBytecode = 64 << 10

// Source writes the AERGOSQL contract that runs an artifact on the module with a hash. args are the arguments of its constructor, as
// typed. uses has the interface through which it calls each contract of the ledger.
func Source(a *Artifact, module string, args map[string]string, uses map[string]*Artifact) (string, error) {
	code, err := hex.DecodeString(a.bytecode)
	switch {
	case strings.Contains(a.bytecode, "__"):
		return "", unusable("Make the functions of the library internal, so that solc copies them into the contract.", "%q needs a linked library", a.name)
	case err != nil || len(code) == 0:
		return "", unusable(compileHint, "the file has no bytecode for %q; an interface or an abstract contract has none", a.name)
	case len(code) > maxBytecode:
		return "", unusable("Compile it with --optimize, or split it.", "the bytecode of %q has %d bytes, and the limit is %d", a.name, len(code), maxBytecode)
	}
	var top, declarations, body strings.Builder
	for _, contract := range slices.Sorted(maps.Keys(uses)) {
		if !identifier(contract) {
			return "", unusable("", "%q cannot be the name of a contract", contract)
		}
		fmt.Fprintf(&top, "USE %s AS %[1]s;\n", contract)
		functions, actions := uses[contract].entries("function", "", names{})
		for i, e := range functions {
			if target := uses[contract].target; target != nil {
				actions[i] = target[e.Name+list(e.Inputs, false)]
			}
			if actions[i] != "" { // the module refuses a call of a function that is not declared
				declarations.WriteString(e.declaration(contract + "." + actions[i]))
			}
		}
	}
	taken := names{"evm_load": true, "evm_store": true, "evm_construct": true, "emit_evm_log": true}
	functions, actions := a.entries("function", "", taken)
	for i, e := range functions {
		declared, passed := head(e.Inputs, nil)
		if declared += " PUBLIC"; e.view() {
			declared += " READONLY"
		}
		if results := columns(e.Outputs, "result"); len(results) > 0 {
			for i, p := range e.Outputs {
				results[i] += " " + p.sqlType()
			}
			declared += " RETURNS (" + strings.Join(results, ", ") + ")"
		}
		fmt.Fprintf(&body, "\nCREATE ACTION %s%s AS\nBEGIN\n  EVM ('%s'%s);\nEND;\n", actions[i], declared, e, passed)
	}
	events, actions := a.entries("event", "emit_", taken)
	for i, e := range events {
		declarations.WriteString(e.declaration(actions[i]))
		declared, _ := head(e.Inputs, nil)
		values := columns(e.Inputs, "arg")
		for i, name := range values {
			values[i] = name + " => :" + name
		}
		if len(values) == 0 { // an event has at least one value
			values = []string{"contract => @contract"}
		}
		fmt.Fprintf(&body, "\nCREATE ACTION %s%s PRIVATE AS\nBEGIN\n  EMIT %s(%s);\nEND;\n", actions[i], declared, actions[i][len("emit_"):], strings.Join(values, ", "))
	}
	errors, _ := a.entries("error", "", names{})
	for _, e := range errors {
		declarations.WriteString(e.declaration("error"))
	}
	constructor := a.constructor()
	defaults, err := literals(constructor.Inputs, args)
	if err != nil {
		return "", err
	}
	declared, passed := head(constructor.Inputs, defaults)
	return fmt.Sprintf(frame, top.String(), module, declarations.String(), body.String(), declared, constructor, passed, code), nil
}

func (a *Artifact) constructor() entry {
	e := entry{Type: "constructor"}
	if found, _ := a.entries("constructor", "", names{}); len(found) > 0 {
		e.Inputs = found[0].Inputs
	}
	return e
}

// Constructor returns the parameters of the constructor.
func (a *Artifact) Constructor() Inputs { return inputsOf(a.constructor().Inputs) }

// literals turns the arguments of a constructor into constants of AERGOSQL.
func literals(params []param, args map[string]string) (constants []string, err error) {
	wanted := columns(params, "arg")
	usage := "The constructor takes: " + cmp.Or(strings.Join(wanted, "=… "), "nothing")
	if len(wanted) > 0 {
		usage += "=…"
	}
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if !slices.Contains(wanted, name) {
			return nil, fault.New(fault.ArgumentMismatch, usage, "the constructor has no argument %q", name)
		}
	}
	for i, name := range wanted {
		text, given := args[name]
		constant := "'" + strings.ReplaceAll(text, "'", "''") + "'"
		switch params[i].sqlType() {
		case "INTEGER":
			text = params[i].text(text)
			_, err = strconv.ParseInt(text, 10, 64)
			constant = text
		case "BLOB":
			digits := strings.TrimPrefix(text, "0x")
			_, err = hex.DecodeString(digits)
			constant = "x'" + digits + "'"
		}
		if !given {
			return nil, fault.New(fault.ArgumentMismatch, usage, "the constructor needs %s=…", name)
		} else if err != nil {
			return nil, fault.New(fault.ArgumentMismatch, usage, "argument %s of the constructor is %s, not %q", name, params[i].sqlType(), text)
		}
		constants = append(constants, constant)
	}
	return constants, nil
}

const frame = `DIALECT 2;
-- aergo deploy wrote this source for a Solidity contract. docs/how-to/run-solidity.md explains it.
%s
-- The hash of the EVM module, and the selectors of the functions that the contract calls, of its events and of its errors.
LANGUAGE EVM '%s' AS '
%s';

CREATE TABLE storage (
  key   TEXT PRIMARY KEY,
  value BLOB NOT NULL
);
%s
CREATE ACTION emit_evm_log(:address TEXT, :topics BLOB, :data BLOB) PRIVATE AS
BEGIN
  EMIT evm_log(address => :address, topics => :topics, data => :data);
END;

CREATE ACTION evm_load(:key TEXT) PRIVATE READONLY RETURNS (value BLOB) AS
BEGIN
  SELECT value FROM storage WHERE key = :key;
END;

CREATE ACTION evm_store(:key TEXT, :value BLOB) PRIVATE AS
BEGIN
  IF :value = x'' THEN
    DELETE FROM storage WHERE key = :key;
  ELSE
    INSERT INTO storage VALUES (:key, :value) ON CONFLICT DO UPDATE SET value = excluded.value;
  END IF;
END;

CREATE ACTION evm_construct%s CONSTRUCTOR AS
BEGIN
  EVM ('%s'%s, x'%x');
END;
`
