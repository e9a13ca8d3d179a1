package webimport

import (
	"context"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// choices are what a person has set on the page. The importer detects the rest.
type choices struct {
	Upload   string
	Branch   string
	Contract string
	Table    string
	Mode     string                       // see modes
	Format   map[string]string            // by the flags of tablefile.Format
	Types    map[string]map[string]string // by importer.Table.From, and then by column
	Keys     map[string][]string          // by importer.Table.From
	Message  string
	Reviewed string // preview.Digest of the plan that the page shows
	// LikelyKeys gives each new table without an entry in Keys its likely key, about which the page asks.
	LikelyKeys bool
}

var modes = map[string]importer.Other{
	"": importer.Refuse, "skip": importer.Skip, "update": importer.Update, "append": importer.Append, "replace": importer.Replace,
}

func (c choices) loadOptions() importer.LoadOptions {
	return importer.LoadOptions{Branch: c.Branch, Other: modes[c.Mode], Reviewed: c.Reviewed}
}

func (c choices) options(ctx context.Context, s *gateway.Session, fileName string) (importer.Options, error) {
	o := importer.Options{Contract: c.Contract, Keys: c.Keys, AddTables: true}
	if _, ok := modes[c.Mode]; !ok {
		return o, fault.New(fault.InvalidArgument, "Load the page again.", "an import has no mode %q", c.Mode)
	}
	if c.Table != "" {
		o.Tables = []string{c.Table}
	}
	for flag, value := range c.Format {
		if err := o.Format.Set(flag, value); err != nil {
			return o, err
		}
	}
	for from, columns := range c.Types {
		for column, name := range columns {
			stated, err := importer.ParseType(column + "=" + name)
			if err != nil {
				return o, err
			}
			o.Types = append(o.Types, stated.In(from))
		}
	}
	err := o.Target(ctx, s.View, c.Branch, fileName)
	if err == nil && o.Deployed == nil && c.Contract != "" { // "Sales 2026" means sales_2026
		o.Contract = importer.ContractName(c.Contract)
		err = o.Target(ctx, s.View, c.Branch, fileName)
	}
	return o, err
}

// prepare reads an upload, and plans its import. If only the plan fails, it returns the file with the error.
func (s *server) prepare(ctx context.Context, session *gateway.Session, u upload, in choices) (*importer.File, error) {
	parsed := membudget.HoldFor(ctx) // until the request ends, since the caller goes on with the file
	if err := parsed.Await(ctx, int(max(unpackedSize(u.data), uint64(len(u.data))))*memoryPerByte); err != nil {
		return nil, err
	}

	select {
	case s.readers <- struct{}{}:
		defer func() { <-s.readers }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	o, err := in.options(ctx, session, u.name)
	if err != nil {
		return nil, err
	}
	file, err := read(ctx, u, o, in.LikelyKeys)
	if err != nil {
		return nil, err
	}
	if _, err := file.Prepare(ctx, session.View, in.loadOptions()); err != nil {
		return file, err
	}
	return file, checkRights(session, in.Branch, file)
}

// read reads an upload. With likelyKeys, each new table has a Proposal for its key, and has the likely one unless the person has chosen.
func read(ctx context.Context, u upload, o importer.Options, likelyKeys bool) (*importer.File, error) {
	if !likelyKeys {
		return importer.Read(ctx, u.name, u.data, o)
	}
	chosen := o.Keys
	o.Keys = nil
	guessed, err := importer.Read(ctx, u.name, u.data, o)
	if err != nil {
		return nil, err
	}
	if err := guessed.ProposeKeys(ctx); err != nil {
		return nil, err
	}

	o.Keys = map[string][]string{}
	for _, t := range guessed.Draft.Tables {
		if t.Proposal != nil && !t.Proposal.IsGuessed() {
			o.Keys[t.From] = t.Proposal.Likely
		}
	}
	maps.Copy(o.Keys, chosen)
	if len(o.Keys) == 0 {
		return guessed, nil
	}

	file, err := importer.Read(ctx, u.name, u.data, o)
	if err != nil {
		return nil, err
	}
	for i, t := range file.Draft.Tables {
		t.Proposal = guessed.Draft.Tables[i].Proposal
	}
	return file, nil
}

// checkRights tells a person early that the contract would refuse the rows. On an own branch they become proposals.
func checkRights(s *gateway.Session, branch string, file *importer.File) error {
	l := s.View.Ledger()
	b, err := l.Branch(branch)
	if err != nil || !b.Registered {
		return err
	}
	state, err := l.HeadState(b.ID)
	if err != nil {
		return err
	}

	var requests []sqlcontract.Request
	deploys := file.Change != nil && file.Change.IsRequired()
	for _, t := range file.Draft.Tables {
		if t.Exists {
			requests = append(requests, sqlcontract.Request{Kind: sqlcontract.KindCall, Action: t.LoadAction()})
		} else {
			deploys = true
		}
	}
	if deploys {
		requests = slices.Insert(requests, 0, sqlcontract.Request{Kind: sqlcontract.KindDeploy})
	}

	for _, q := range requests {
		q.Account, q.Contract = s.Account, file.Draft.Contract
		if q.Account, err = l.SigningAccount(state, q); err != nil {
			return err
		}
		owner, err := l.ProposedTo(state, q)
		if err != nil {
			return err
		}
		if owner != "" {
			return notOwnerError(q, l.Called(owner))
		}
	}
	return nil
}

func notOwnerError(q sqlcontract.Request, owner string) error {
	const next = "Import on a branch of your own and ask for a merge, or enter another name under “Contract”."
	if q.Kind == sqlcontract.KindDeploy {
		return fault.New(fault.PermissionDenied, next, "the file needs a change of the tables or columns, but the contract %s belongs to %s", q.Contract, owner)
	}
	return fault.New(fault.PermissionDenied, next, "the contract %s belongs to %s", q.Contract, owner)
}
