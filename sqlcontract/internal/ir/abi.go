package ir

import "github.com/aergo-git/aergo-git/internal/engine/sqlvalue"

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
	ReadRules   []string       `json:"read_rules,omitempty"`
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
	Identity  bool   `json:"identity,omitempty"` // an INSERT that leaves it out gets a new key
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
				y.Default = sqlvalue.Literal(col.Default)
			} else {
				y.Default = col.filling.Computed
			}
			y.Identity = col.filling.Identity != nil
			x.Columns = append(x.Columns, y)
		}
		for _, k := range ForeignKeys(t) {
			x.References = append(x.References, ABIReference{Columns: k.From, Table: k.Parent, To: k.To})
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
	for _, r := range c.ReadRules {
		abi.ReadRules = append(abi.ReadRules, r.String())
	}
	return abi
}

func abiParams(list []Param) []ABIParam {
	out := []ABIParam{}
	for _, x := range list {
		p := ABIParam{Name: x.Name, Type: x.Type}
		if x.HasDefault {
			p.Default = sqlvalue.Literal(x.Default)
		}
		if x.Of != nil {
			p.Proves = x.Of.String()
		}
		out = append(out, p)
	}
	return out
}
