package compiler

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// action parses the rest of a CREATE ACTION. start is the token CREATE.
func (p *parser) action(start int) error {
	at := p.off()
	name, err := p.identifier("the action")
	if err != nil {
		return err
	}
	if old := p.contract.Action(name); old != nil {
		return p.Fail(fault.InvalidSchema, at, "choose another name", "there is already an action %s, in line %d", name, old.Line)
	}
	if len(p.contract.Actions) >= p.limit(maxActions) {
		return p.Fail(fault.ContractTooLarge, at, "split the contract", "more than %d actions", p.limit(maxActions))
	}
	a := &ir.Action{Name: name, Line: p.Line(start)}
	p.offsets[a] = at
	if a.Params, err = p.params(true); err != nil {
		return err
	}
	if err := p.modifiers(a); err != nil {
		return err
	}
	p.scope = &scope{}
	for _, x := range a.Params {
		if x.Of != nil {
			p.scope.rows = append(p.scope.rows, &rowScope{name: x.Name, of: x.Of})
		} else {
			p.scope.vars = append(p.scope.vars, x.Name)
		}
	}
	p.contract.Actions = append(p.contract.Actions, a)
	p.current, p.count, p.depth = a, 0, 0
	if err := p.expect("BEGIN"); err != nil {
		return err
	}
	if a.Body, err = p.block("END"); err != nil {
		return err
	}
	p.current, p.scope = nil, nil
	return p.expect("END", ";")
}

// params parses the parameters of an action, (:name TYPE [DEFAULT constant], …), or without sigil
// the columns that it returns, (name TYPE, …).
func (p *parser) params(sigil bool) ([]ir.Param, error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	var list []ir.Param
	if sigil && p.takeOp(")") {
		return nil, nil
	}
	for {
		x := ir.Param{}
		at := p.off()
		var err error
		if sigil {
			x.Name, err = p.variableName("a parameter, as in :sku TEXT")
		} else {
			x.Name, err = p.spelledName("the column, as in price INTEGER")
		}
		if err != nil {
			return nil, err
		}
		for _, y := range list {
			if y.Name == x.Name {
				return nil, p.Fail(fault.InvalidSchema, at, "choose another name", "the name %s is used twice", x.Name)
			}
		}
		if sigil && (p.is("ROW") || p.is("NO", "ROW")) {
			x.Type = "BLOB"
			x.Of, err = p.rowOf()
		} else {
			x.Type, err = p.typeName()
		}
		if err != nil {
			return nil, err
		}
		if sigil && p.take("DEFAULT") {
			x.HasDefault = true
			if x.Default, err = p.constant(x.Type); err != nil {
				return nil, err
			}
		}
		if list = append(list, x); len(list) > maxParams {
			return nil, p.Fail(fault.ContractTooLarge, at, "pass one JSON text instead", "more than %d names in one list", maxParams)
		}
		if p.takeOp(")") {
			return list, nil
		}
		if err := p.expect(","); err != nil {
			return nil, err
		}
	}
}

// variableName parses :name and gives the name without the colon.
func (p *parser) variableName(of string) (string, error) {
	if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Variable {
		return "", p.unexpected("expected " + of)
	}
	x := p.Val(p.i)
	if x[0] == '@' {
		return "", p.Fail(fault.ContractSyntax, p.off(), "write :"+x[1:], "names with @ belong to the system")
	}
	name, ok := aergosql.PlainName(x[1:])
	if !ok || name[0] == '_' {
		return "", p.Fail(fault.InvalidSchema, p.off(), "begin with a letter, then use a-z, 0-9 and _, at most 63 characters", "%s is not a valid name", x)
	}
	p.i++
	return name, nil
}

func (p *parser) typeName() (string, error) {
	if p.Dialect > 1 {
		return p.extendedType()
	}
	switch w := p.Upper(p.i); w {
	case "INTEGER", "TEXT", "BLOB", ir.FileType:
		p.i++
		return w, nil
	default:
		if _, next := sqltext.ReplacementType(w); next != "" {
			return "", p.Fail(fault.InvalidSchema, p.off(), next, "the type %s does not exist: the types are INTEGER, TEXT, BLOB and FILE", w)
		}
	}
	return "", p.unexpected("expected a type: INTEGER, TEXT, BLOB or FILE")
}

// constant parses a literal of the given type, or NULL.
func (p *parser) constant(typ string) (any, error) {
	at := p.i
	minus := p.takeOp("-")
	if !minus {
		p.takeOp("+")
	}
	if !ir.IsBasicType(typ) && p.i < len(p.Tokens) {
		return p.extendedConstant(typ, at, minus)
	}
	if p.i < len(p.Tokens) {
		v, ok := sqltext.Literal(p.Val(p.i), p.Tokens[p.i].Kind, minus)
		if ok && (p.i == at || isInteger(v)) {
			p.i++
			if v != nil && ir.TypeOf(v) != typ {
				return nil, p.Fail(fault.InvalidSchema, p.Offset(at), "", "the default is %s, but the type is %s", ir.TypeOf(v), typ)
			}
			return v, nil
		}
	}
	p.i = at
	return nil, p.unexpected("expected a constant: a number, 'text', x'blob', NULL, TRUE or FALSE")
}

// extendedConstant is constant for a type of dialect 2. The literal begins at token at.
func (p *parser) extendedConstant(typ string, at int, minus bool) (any, error) {
	v, ok := sqltext.Literal(p.Val(p.i), p.Tokens[p.i].Kind, false)
	if kind := p.Tokens[p.i].Kind; kind == aergosql.Float || kind == aergosql.Integer && (minus || !ok) {
		v, ok = strings.Join(strings.Fields(p.Text[p.Offset(at):p.Tokens[p.i].End]), ""), true
	} else if !ok || p.i != at && !isInteger(v) {
		p.i = at
		return nil, p.unexpected("expected a constant: a number, 'text', NULL, TRUE or FALSE")
	}
	p.i++
	cell, err := ir.Argument(v, typ)
	if err != nil {
		return nil, p.Fail(fault.InvalidSchema, p.Offset(at), "", "the default does not fit: %w", err)
	}
	return cell, nil
}

func isInteger(v any) bool { _, ok := v.(int64); return ok }

// modifiers parses visibility, READONLY, CONSTRUCTOR and RETURNS up to AS. They may come in any
// order, but only once.
func (p *parser) modifiers(a *ir.Action) error {
	seen := map[string]bool{}
	once := func(what string) error {
		if seen[what] {
			return p.unexpected("expected AS after the second " + what)
		}
		seen[what] = true
		p.i++
		return nil
	}
	for !p.take("AS") {
		var err error
		switch p.Upper(p.i) {
		case "PUBLIC", "PRIVATE", "OWNER":
			a.Visibility = map[string]ir.Visibility{"PUBLIC": ir.Public, "PRIVATE": ir.Private, "OWNER": ir.Owner}[p.Upper(p.i)]
			err = once("visibility")
		case "ROLE":
			a.Visibility = ir.Role
			if err = once("visibility"); err == nil {
				a.Roles, err = p.roles()
			}
		case "READONLY":
			a.ReadOnly = true
			err = once("READONLY")
		case "CONSTRUCTOR":
			a.Constructor = true
			err = once("CONSTRUCTOR")
		case "RETURNS":
			if err = once("RETURNS"); err == nil {
				a.Returns, err = p.params(false)
			}
		default:
			err = p.unexpected("expected PUBLIC, ROLE (…), OWNER, PRIVATE, READONLY, CONSTRUCTOR, RETURNS (…) or AS")
		}
		if err != nil {
			return err
		}
	}
	if a.Constructor {
		return p.constructor(a, seen)
	}
	return nil
}

func (p *parser) constructor(a *ir.Action, seen map[string]bool) error {
	at := p.offsets[a]
	for _, b := range p.contract.Actions {
		if b.Constructor {
			return p.Fail(fault.InvalidSchema, at, "put both into one", "there is already a CONSTRUCTOR, %s in line %d", b.Name, b.Line)
		}
	}
	for _, x := range a.Params {
		if !x.HasDefault {
			return p.Fail(fault.InvalidSchema, at, "give it a DEFAULT", "a CONSTRUCTOR gets no arguments, so :%s needs a default", x.Name)
		}
	}
	if seen["visibility"] && a.Visibility != ir.Private {
		return p.Fail(fault.InvalidSchema, at, "leave PUBLIC, OWNER, ROLE and PRIVATE out", "a CONSTRUCTOR runs at the deploy, and nobody can call it")
	}
	if a.ReadOnly || a.Returns != nil {
		return p.Fail(fault.InvalidSchema, at, "leave READONLY and RETURNS out", "a CONSTRUCTOR cannot be READONLY or return a value")
	}
	return nil
}

func (p *parser) roles() ([]string, error) {
	if err := p.expect("("); err != nil {
		return nil, err
	}
	var list []string
	for {
		at := p.off()
		r, err := p.identifier("a role")
		if err != nil {
			return nil, err
		}
		switch r {
		case "admin", "producer", "writer", "reader":
			return nil, p.Fail(fault.InvalidSchema, at, "choose another name, or write PUBLIC, which means every writer of the branch", "the role %s is a role of the directory", r)
		}
		for _, x := range list {
			if x == r {
				return nil, p.Fail(fault.InvalidSchema, at, "", "the role %s is listed twice", r)
			}
		}
		if list = append(list, r); len(list) > maxRoles {
			return nil, p.Fail(fault.ContractTooLarge, at, "combine several roles into one", "more than %d roles", maxRoles)
		}
		if p.takeOp(")") {
			return list, nil
		}
		if err := p.expect(","); err != nil {
			return nil, err
		}
	}
}
