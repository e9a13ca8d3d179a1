package sqlcontract

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// ABI describes a contract for programs and people: its actions, tables, invariants and merge
// rules. Its JSON form is stable.
type ABI struct {
	Contract    string         `json:"contract"`
	Dialect     int            `json:"dialect"`
	Code        string         `json:"code"` // hex
	Actions     []ABIAction    `json:"actions"`
	Functions   []ABIFunction  `json:"functions,omitempty"`
	Tables      []ABITable     `json:"tables"`
	Views       []string       `json:"views"`
	Invariants  []ABIInvariant `json:"invariants"`
	Rules       []string       `json:"merge_rules"`
	OwnerMayNot []string       `json:"owner_may_not,omitempty"` // see Contract
	Writers     []string       `json:"writers,omitempty"`       // roles that may write with SQL
}

// ABIAction is one action. Private actions are included, because merge rules use them.
type ABIAction struct {
	Name        string     `json:"name"`
	Params      []ABIParam `json:"params"`
	Visibility  string     `json:"visibility"` // public, role, owner, private
	Roles       []string   `json:"roles,omitempty"`
	ReadOnly    bool       `json:"readonly,omitempty"`
	Constructor bool       `json:"constructor"` // never omitted: every JavaScript object has a property of this name
	Returns     []ABIParam `json:"returns,omitempty"`
}

// ABIFunction is one function. Only the contract's actions can call it.
type ABIFunction struct {
	Name     string     `json:"name"`
	Params   []ABIParam `json:"params"`
	Returns  string     `json:"returns"`
	Language string     `json:"language"`         // WASM or SCRIPT
	Path     string     `json:"path,omitempty"`   // of the module, as the source says
	SHA256   string     `json:"sha256,omitempty"` // of the module, hex
}

// ABIParam is a parameter or returned column. Default is a literal: 0, 'text', x'00ff' or NULL;
// empty means no default.
type ABIParam struct {
	Name    string `json:"name"`
	Type    string `json:"type"`
	Default string `json:"default,omitempty"`
	Proves  string `json:"proves,omitempty"` // of a BLOB that proves a row of another ledger: "ROW OF home.coin.sent"
}

// ABITable is one table.
type ABITable struct {
	Name       string      `json:"name"`
	Columns    []ABIColumn `json:"columns"`
	Key        []string    `json:"key"`
	AppendOnly bool        `json:"append_only,omitempty"`

	References []ABIReference `json:"references,omitempty"`
}

// ABIReference is a FOREIGN KEY: its columns name a row of a table of the same contract.
type ABIReference struct {
	Columns []string `json:"columns"`
	Table   string   `json:"table"`
	To      []string `json:"to"` // columns of that table
}

// ABIColumn is one column. Default has the form of ABIParam.Default.
type ABIColumn struct {
	Name      string `json:"name"`
	Type      string `json:"type"`
	NotNull   bool   `json:"not_null,omitempty"`
	Default   string `json:"default,omitempty"`
	Generated bool   `json:"generated,omitempty"`
}

// ABIInvariant is one invariant with its condition as text.
type ABIInvariant struct {
	Name  string `json:"name"`
	Table string `json:"table"`
	Check string `json:"check"`
}

// ABI describes the contract.
func (c *Contract) ABI() ABI {
	abi := ABI{
		Contract: c.Name, Dialect: c.Dialect, Code: c.Code.String(),
		Actions: []ABIAction{}, Tables: []ABITable{}, Views: []string{}, Invariants: []ABIInvariant{}, Rules: []string{}, OwnerMayNot: c.OwnerMayNot, Writers: c.Writers,
	}
	for _, a := range c.Actions {
		x := ABIAction{
			Name: a.Name, Params: abiParams(a.Params), Visibility: a.Visibility.String(), Roles: a.Roles,
			ReadOnly: a.ReadOnly, Constructor: a.Constructor, Returns: abiParams(a.Returns),
		}
		abi.Actions = append(abi.Actions, x)
	}
	for _, f := range c.Functions {
		x := ABIFunction{Name: f.Name, Params: abiParams(f.Params), Returns: f.Returns, Language: f.Language(), Path: f.Path}
		if !f.Module.IsZero() {
			x.SHA256 = f.Module.String()
		}
		abi.Functions = append(abi.Functions, x)
	}
	for _, t := range c.Tables {
		x := ABITable{Name: t.Name, Key: t.KeyNames(), AppendOnly: t.AppendOnly}
		for _, col := range t.Columns {
			y := ABIColumn{Name: col.Name, Type: col.Type, NotNull: col.NotNull, Generated: col.Generated}
			if col.Default != nil {
				y.Default = sqlLiteral(col.Default)
			}
			x.Columns = append(x.Columns, y)
		}
		for _, k := range t.foreign {
			x.References = append(x.References, ABIReference{Columns: k.from, Table: k.parent, To: k.to})
		}
		abi.Tables = append(abi.Tables, x)
	}
	for _, o := range c.Schema {
		if o.Type == "view" {
			abi.Views = append(abi.Views, o.Name)
		}
	}
	for _, v := range c.Invariants {
		abi.Invariants = append(abi.Invariants, ABIInvariant{v.Name, v.Table, v.String()})
	}
	for _, r := range c.Rules {
		abi.Rules = append(abi.Rules, r.String())
	}
	return abi
}

func abiParams(list []Param) []ABIParam {
	out := []ABIParam{}
	for _, x := range list {
		p := ABIParam{Name: x.Name, Type: x.Type}
		if x.HasDefault {
			p.Default = sqlLiteral(x.Default)
		}
		if x.Of != nil {
			p.Proves = x.Of.String()
		}
		out = append(out, p)
	}
	return out
}

func sqlLiteral(v any) string {
	switch v := v.(type) {
	case int64:
		return fmt.Sprint(v)
	case string:
		return "'" + strings.ReplaceAll(v, "'", "''") + "'"
	case []byte:
		return fmt.Sprintf("x'%x'", v)
	}
	return "NULL"
}

// String gives the keyword in lower case.
func (v Visibility) String() string {
	return [...]string{"private", "public", "role", "owner"}[v]
}

// String gives the invariant's condition as in the source, with normalized blanks.
func (v *Invariant) String() string {
	if v.Check != nil {
		return "FOR EACH " + aergosql.Name(v.Table) + " CHECK " + canonical(v.checkText())
	}
	s := "ON " + aergosql.Name(v.Table) + " TOTAL count(*)"
	if !v.Count {
		s = "ON " + aergosql.Name(v.Table) + " TOTAL sum(" + aergosql.Name(v.Column) + ")"
	}
	if len(v.By) > 0 {
		s += " BY " + aergosql.Names(v.By...)
	}
	if v.Compare != nil {
		s += " CHECK (" + v.Compare.String() + ")"
	}
	return s
}

// checkText returns the expression of a FOR EACH invariant, in parentheses.
func (v *Invariant) checkText() string {
	s := strings.TrimPrefix(v.Check.SQL, "SELECT ")
	return s[:strings.LastIndex(s, " FROM "+aergosql.Name(v.Table)+" WHERE ")]
}

// String gives the rule as in the source, with normalized blanks.
func (r MergeRule) String() string {
	s := "ON " + aergosql.Name(r.Table)
	if len(r.Columns) > 0 {
		s += " (" + aergosql.Names(r.Columns...) + ")"
	}
	if r.By == "ACTION" {
		s += " USING ACTION " + r.Action
	} else {
		s += " BY " + r.By
	}
	if r.FromZero {
		s += " FROM 0"
	}
	if len(r.Roles) > 0 {
		s += " RESOLVE ROLE (" + strings.Join(r.Roles, ", ") + ")"
	}
	return s
}

// String gives the USE as in the source, without the word USE.
func (u Use) String() string {
	if u.Version > 0 {
		return fmt.Sprintf("%s@%d AS %s", u.Contract, u.Version, u.Alias)
	}
	return u.Contract + " AS " + u.Alias
}

// String gives the name of the called action and the names of the arguments, without their
// values.
func (k *Call) String() string {
	s := k.Action
	if k.Use != nil {
		s = k.Use.Contract + "." + s
	}
	if k.Into != "" {
		s = ":" + k.Into + " = " + s
	}
	for _, x := range k.Args {
		s += " " + x.Name + "=>"
	}
	return s
}

// text returns the declaration and body of the action without comments, blanks and line numbers.
// Two actions with equal texts have the same effect.
func (a *Action) text() string {
	var b strings.Builder
	fmt.Fprintln(&b, abiParams(a.Params), a.Visibility, a.Roles, a.ReadOnly, a.Constructor, abiParams(a.Returns))
	writeBody(&b, a.Body)
	return b.String()
}

func writeBody(b *strings.Builder, body []Statement) {
	query := func(word string, q *Query) {
		b.WriteString(word + " ")
		if q != nil {
			b.WriteString(canonical(q.SQL))
		}
		b.WriteString("\n")
	}
	for _, s := range body {
		switch {
		case s.Query != nil:
			query("", s.Query)
		case s.Require != nil:
			query("REQUIRE", s.Require.Cond)
			query("ELSE", s.Require.Else)
		case s.Let != nil:
			query("LET "+s.Let.Name, s.Let.Value)
		case s.If != nil:
			query("IF", s.If.Cond)
			writeBody(b, s.If.Then)
			b.WriteString("ELSE\n")
			writeBody(b, s.If.Else)
			b.WriteString("END IF\n")
		case s.For != nil:
			query("FOR "+s.For.Row, s.For.Rows)
			writeBody(b, s.For.Body)
			b.WriteString("END FOR\n")
		case s.Call != nil:
			query("CALL "+s.Call.String(), s.Call.Values)
		case s.EVM != nil:
			query("EVM", s.EVM.Values)
		case s.Return != nil:
			query("RETURN", s.Return.Value)
		case s.Emit != nil:
			query("EMIT "+s.Emit.Event+" "+strings.Join(s.Emit.Names, " "), s.Emit.Values)
		}
	}
}
