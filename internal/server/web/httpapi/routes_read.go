package httpapi

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Revision is the parameter that selects the block to read. It is exported because huma ignores unexported embedded structs.
type Revision struct {
	At string `query:"at" doc:"revision (default: the head of main)" example:"main~3"`
}

// readRoutes adds the routes that read branches, blocks, transactions and contracts.
func readRoutes(api huma.API) {
	api.OpenAPI().Components.Schemas.RegisterTypeAlias(reflect.TypeFor[jsonview.Row](), reflect.TypeFor[jsonview.RowDiff]())
	addRoute(api, "GET", "/status", "status", "Get the ledger's identity and your account", status)
	addRoute(api, "GET", "/branches", "branches", "List the branches with their heads", func(_ context.Context, c *call, _ *struct{}) ([]jsonview.Branch, error) { return branches(c) })
	addRoute(api, "GET", "/branches/{name}", "branch", "Get one branch", func(_ context.Context, c *call, in *struct {
		Name string `path:"name" example:"main"`
	}) (jsonview.Branch, error) {
		b, err := c.view.Ledger().Branch(in.Name)
		return jsonview.BranchOf(b), err
	})
	addRoute(api, "GET", "/log", "log", "List blocks, newest first", logPage)
	addRoute(api, "GET", "/blocks/{revision}", "block", "Get a block with all its calls", func(_ context.Context, c *call, in *struct {
		Revision string `path:"revision" doc:"revision" example:"main"`
	}) (jsonview.Block, error) {
		b, err := c.view.Ledger().Block(in.Revision)
		if c.dependsOn(in.Revision); c.immutable {
			b.Refs = nil // refs can move, so they must not be cached
		}
		return jsonview.BlockOf(b), err
	})
	addRoute(api, "GET", "/transactions/{id}", "transaction", "Get a transaction with its receipt and changed rows", func(_ context.Context, c *call, in *struct {
		ID string `path:"id" doc:"transaction id, or a prefix of it"`
	}) (jsonview.Transaction, error) {
		t, err := c.view.Ledger().Transaction(in.ID)
		return jsonview.TransactionOf(t, nil), err
	})
	addList(api, "GET", "/diff", "diff", "List the schemas and rows that differ between two revisions", jsonOf[jsonview.Diff](api), diff)
	addRoute(api, "GET", "/contracts", "contracts", "List the deployed contracts", func(_ context.Context, c *call, in *Revision) ([]jsonview.Contract, error) {
		c.dependsOn(in.At)
		known, err := c.Definitions(in.At)
		if err != nil {
			return nil, err
		}
		all, err := known.Contracts(in.At)
		return slicesx.Map(all, jsonview.ContractOf), err
	})
	addRoute(api, "GET", "/contracts/{name}", "contract", "Get a contract with its source, tables and actions", func(_ context.Context, c *call, in *struct {
		Revision
		Name string `path:"name" doc:"contract name; append @2 for version 2" example:"shop"`
	}) (FullContract, error) {
		c.dependsOn(in.At)
		known, err := c.Definitions(in.At)
		if err != nil {
			return FullContract{}, err
		}
		is, info, err := known.Contract(in.At, in.Name)
		if err != nil {
			return FullContract{}, err
		}
		return contractOf(is, info), nil
	})
}

func status(_ context.Context, c *call, _ *struct{}) (out Summary, err error) {
	state, err := c.view.Ledger().DD().Head()
	if err != nil {
		return out, err
	}
	by, err1 := state.By(c.Account)
	all, err2 := c.Session.Branches()
	main, _, err3 := state.BranchNamed("main")
	if err := cmp.Or(err1, err2, err3); err != nil {
		return out, err
	}
	out = Summary{
		Ledger: jsonview.ID(state.Ledger()), Owner: string(state.Owner()), Public: state.Public(), Account: string(c.Account), By: string(by),
		Branches: slicesx.Map(all, jsonview.BranchOf),
	}
	if c.Account == "" {
		return out, nil
	}

	if out.Keys, err = keysToSignWith(state, c.Account, by); err != nil {
		return out, err
	}
	out.Stranger, err = state.IsStranger(c.Account, main.ID)
	return out, err
}

// keysToSignWith returns the descriptor of an account, or nil if a client can derive it from its own key. by is the result of dd.State.By.
func keysToSignWith(state dd.State, account, by objectstore.Account) ([]byte, error) {
	data, err := state.Described(account)
	if err != nil || data == nil {
		return nil, err
	}
	descriptor, err := sign.ParseDescriptor(data)
	if err != nil {
		return nil, err
	}

	if hasOnlyItsFirstKey := by == "" && descriptor.Kind() == sign.KindKey; hasOnlyItsFirstKey {
		return nil, nil
	}
	return data, nil
}

func branches(c *call) ([]jsonview.Branch, error) {
	all, err := c.view.Ledger().Branches()
	return slicesx.Map(all, jsonview.BranchOf), err
}

func logPage(ctx context.Context, c *call, in *struct {
	At    string `query:"at" doc:"revision, or A..B for the blocks of B that are not in A (default: main)" example:"main~3"`
	Limit int    `query:"limit" minimum:"1" maximum:"1000" default:"50" doc:"maximum number of blocks per page"`
	Page  string `query:"page" doc:"the next field of the previous page"`
}) (out LogPage, err error) {
	at := cmp.Or(in.Page, in.At)
	if at == "--all" {
		return out, ledger.BadRevision(at, "ask for one branch at a time; /branches lists them")
	}
	l := c.view.Ledger()
	from, _, ranged := strings.Cut(at, "..")
	var since objectstore.Hash
	if ranged {
		if since, err = l.Resolve(from); err != nil {
			return out, err
		}
	}
	out.Blocks = []jsonview.Entry{}
	err = l.Log(ctx, at, true, in.Limit+1, func(e ledger.Entry) error {
		if len(out.Blocks) < in.Limit {
			out.Blocks = append(out.Blocks, jsonview.EntryOf(e))
			return nil
		}
		if out.Next = jsonview.ID(e.ID); ranged {
			out.Next = since.String() + ".." + out.Next
		}
		return nil
	})
	return out, err
}

func diff(ctx context.Context, in *struct {
	From  string `query:"from" required:"true" doc:"revision" example:"main~1"`
	To    string `query:"to" doc:"revision (default: the head of main)"`
	Table string `query:"table" doc:"limit the diff to this table" example:"shop.item"`
}, out *list) error {
	out.dependsOn(in.From, in.To)
	l := out.view.Ledger()
	a, err := l.Resolve(in.From)
	if err != nil {
		return err
	}
	b, err := l.Resolve(in.To)
	if err != nil {
		return err
	}
	from, to := jsonview.ID(a), jsonview.ID(b)
	if in.Table != "" {
		if err := hasTable(l, in.Table, to, from); err != nil {
			return err
		}
	}
	schema, err := l.DiffSchema(from, to)
	if err != nil {
		return err
	}
	schema = slices.DeleteFunc(schema, func(c sqlcontract.SchemaChange) bool {
		return in.Table != "" && !strings.EqualFold(in.Table, c.Contract+"."+c.Table)
	})
	if err := out.head(struct {
		From   string                  `json:"from"`
		To     string                  `json:"to"`
		Schema []jsonview.SchemaChange `json:"schema,omitempty"`
	}{from, to, jsonview.SchemaChanges(schema)}, "changes"); err != nil {
		return err
	}
	return l.Diff(ctx, from, to, func(d ledger.RowDiff) error {
		if in.Table != "" && !strings.EqualFold(in.Table, d.Contract+"."+d.Table) {
			return nil
		}
		return out.entry(jsonview.Row(d))
	})
}

// hasTable fails if no revision has a table, which would otherwise look like a table without changes.
func hasTable(l *ledger.Ledger, name string, revs ...string) (err error) {
	contract, table, ok := strings.Cut(name, ".")
	if !ok {
		return fault.New(fault.InvalidArgument, "Write CONTRACT.TABLE.", "%q does not name a table", name)
	}
	for _, rev := range revs {
		is, _, e := l.Contract(rev, contract)
		if e == nil {
			e = ledger.NoTable(is, table)
			if is.Table(table) != nil {
				return nil
			}
		}
		err = cmp.Or(err, e)
	}
	return err
}
