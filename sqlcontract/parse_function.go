package sqlcontract

import (
	"crypto/sha256"
	"io/fs"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/function"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Function is a CREATE FUNCTION: foreign code that computes a value from its arguments. It reads and writes no table.
type Function struct {
	Name    string
	Params  []Param
	Returns string
	Line    int

	// LANGUAGE WASM:
	Path   string           // of the module, relative to the source
	Module objectstore.Hash // plain SHA-256 of the module; zero until PinModules has written it into the source

	// LANGUAGE SCRIPT:
	Script string

	offset    int // in Source: of the path, or of the script's first byte
	signature function.Signature
}

// Language returns WASM or SCRIPT.
func (f *Function) Language() string {
	if f.Path != "" {
		return "WASM"
	}
	return "SCRIPT"
}

// Function finds a function by name, or returns nil.
func (c *Contract) Function(name string) *Function {
	return slicesx.Find(c.Functions, func(f *Function) bool { return f.Name == name })
}

func (c *Contract) functionNames() []string {
	return slicesx.Map(c.Functions, func(f *Function) string { return f.Name })
}

// function parses the rest of a CREATE FUNCTION. start is the token CREATE.
func (p *parser) function(start int) (err error) {
	at := p.off()
	if err := p.needsQuotes(p.i, "the function"); err != nil {
		return err
	}
	f := &Function{Line: p.Line(start)}
	if f.Name, err = p.ownName("the function"); err != nil {
		return err
	}
	if old := p.contract.Function(f.Name); old != nil {
		return p.Fail(codeSchema, at, "choose another name", "there is already a function %s, in line %d", f.Name, old.Line)
	}
	if len(p.contract.Functions) >= maxFunctions {
		return p.Fail(codeLimit, at, "split the contract", "more than %d functions", maxFunctions)
	}
	p.places[f] = at
	if f.Params, err = p.params(true); err != nil {
		return err
	}
	if len(f.Params) > maxFunctionParams {
		return p.Fail(codeLimit, at, "pass one JSON text instead", "more than %d parameters", maxFunctionParams)
	}
	if slices.ContainsFunc(f.Params, func(x Param) bool { return x.HasDefault || x.Of != nil }) {
		return p.Fail(codeSchema, at, "give each parameter only a name and a type", "a function has no DEFAULT and no ROW OF")
	}
	if err := p.expect("RETURNS"); err != nil {
		return err
	}
	if f.Returns, err = p.typeName(); err != nil {
		return err
	}
	f.signature = function.Signature{Name: f.Name, Params: slicesx.Map(f.Params, func(x Param) string { return x.Type }), Returns: f.Returns}
	switch {
	case p.take("LANGUAGE", "WASM", "AS"):
		err = p.module(f)
	case p.take("LANGUAGE", "SCRIPT", "AS"):
		if p.i == len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Script {
			return p.unexpected("expected the script between $$ and $$")
		}
		text := p.Val(p.i)
		f.Script, f.offset = text[2:len(text)-2], p.off()+2
		p.i++
	default:
		err = p.unexpected("expected LANGUAGE WASM AS 'file.wasm', or LANGUAGE SCRIPT AS $$ … $$")
	}
	if err != nil {
		return err
	}
	p.contract.Functions = append(p.contract.Functions, f)
	return p.expect(";")
}

// module parses 'path' [SHA256 'hash'].
func (p *parser) module(f *Function) error {
	text := func() string {
		if p.i == len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.String {
			return ""
		}
		v, _ := literal(p.Val(p.i), aergosql.String, false)
		p.i++
		return v.(string)
	}
	f.offset = p.off()
	if f.Path = text(); !fs.ValidPath(f.Path) || !strings.HasSuffix(f.Path, ".wasm") || len(f.Path) > maxModulePath || strings.ContainsAny(f.Path, "\\:\n\r\t") {
		return p.Fail(codeSyntax, f.offset, "write 'fare.wasm' or 'build/fare.wasm'", "expected the path of a .wasm file in the folder of the contract, or below it")
	}
	if !p.take("SHA256") {
		return nil
	}
	at := p.off()
	var err error
	if f.Module, err = objectstore.ParseHash(text()); err != nil || f.Module.IsZero() {
		return p.Fail(codeSyntax, at, "leave SHA256 out: the deploy writes it", "expected the 64 hexadecimal digits of the module's SHA-256")
	}
	return nil
}

// functions refuses a function with the name of one of SQLite's. It would replace that function in the schema, too.
func (c *compiler) functions() error {
	for _, f := range c.contract.Functions {
		c.conn.SetAuthorizer(nil)
		st, _, err := c.conn.Prepare("SELECT " + aergosql.Name(f.Name) + "()")
		if c.conn.SetAuthorizer(c.fence.authorize); st != nil {
			st.Finalize()
		}
		if fault.IsLocalFailure(err) {
			return err
		}
		if why, _ := sqlfunc.Refusal(f.Name); err == nil || !strings.Contains(err.Error(), "no such function") || why != sqlfunc.NotListed {
			return c.Fail(codeSchema, c.places[f], "choose another name", "%s is a function of SQLite", f.Name)
		}
	}
	return c.declare()
}

// declare makes the contract's functions known to the scratch database, which never calls them. The schema is created without
// them, so only actions can use them.
func (c *compiler) declare() error {
	for _, f := range c.contract.Functions {
		if err := c.conn.CreateFunction(f.Name, len(f.Params), true, nil); err != nil {
			return err
		}
	}
	return nil
}

// The error for a function of the contract outside an action.
const (
	onlyInActions  = "only actions and MIGRATIONs can call the function "
	storeTheResult = "call it in the action, and store its result in a column"
)

// Modules are the WebAssembly files of a contract's functions. A deploy carries those that the version in force lacks.
type Modules [][]byte

// PinModules reads the modules that a source names, and returns the source with SHA256 '…' after each path. Only such a source can be
// deployed, so the hash of a source covers all of its code. read gets paths that are valid for [fs.ValidPath].
//
// If the source has a SHA256 already, the file must match it, or may be missing. PinModules leaves errors of syntax to Compile.
func PinModules(name, source string, read func(path string) ([]byte, error)) (pinned string, modules Modules, err error) {
	s, err := aergosql.NewSource(name, source)
	if err != nil {
		return source, nil, nil
	}
	p, done := &parser{Source: s}, 0
	for p.i < len(s.Tokens) {
		var f Function
		if !p.take("LANGUAGE", "WASM", "AS") {
			p.i++
			continue
		}
		if p.module(&f) != nil {
			continue
		}
		code, err := read(f.Path)
		sum := objectstore.Hash(sha256.Sum256(code))
		switch {
		case err != nil && !f.Module.IsZero():
			continue
		case err != nil:
			return "", nil, s.Fail(codeFunction, f.offset, "build the module first; the path begins in the folder of the contract", "%v", err)
		case f.Module.IsZero():
			end := s.Tokens[p.i-1].End
			pinned, done = pinned+source[done:end]+" SHA256 '"+sum.String()+"'", end
		case f.Module != sum:
			return "", nil, s.Fail(codeFunction, f.offset, "to return to the module of an earlier version, move "+f.Path+" away: the ledger has that module. To deploy this file, remove SHA256 and its digits from the source", "%s has another SHA-256 than the source says", f.Path)
		}
		if !slices.ContainsFunc(modules, func(other []byte) bool { return string(other) == string(code) }) {
			modules = append(modules, code)
		}
	}
	return pinned + source[done:], modules, nil
}

// functions compares the functions of two versions.
func (p *Plan) functions(old, new *Contract) {
	for _, f := range new.Functions {
		switch was := old.Function(f.Name); {
		case was == nil:
			p.add(PlanSafe, "+", "function "+f.Name, "")
		case was.Module != f.Module || was.Script != f.Script || was.Returns != f.Returns || !slices.Equal(was.signature.Params, f.signature.Params):
			p.add(PlanSafe, "~", "function "+f.Name, "")
		}
	}
	for _, f := range old.Functions {
		if new.Function(f.Name) == nil {
			p.add(PlanSafe, "-", "function "+f.Name, "")
		}
	}
}
