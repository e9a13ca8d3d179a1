package data

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// rowArgument proves the row that --row names, and brings its block to the branch of the call. It returns name=0x….
func rowArgument(a *command.Context, r *repo.Repository, action *sqlcontract.Action, given string) (string, error) {
	name, value, _ := strings.Cut(given, "=")
	i := slices.IndexFunc(action.Params, func(p sqlcontract.Param) bool { return p.Name == name && p.Of != nil })
	if i < 0 || value == "" {
		return "", fault.New(fault.InvalidArgument, action.Name+" "+human.ActionForm(action), "--row takes ARGUMENT=KEY or ARGUMENT=@FILE for a parameter ROW OF or NO ROW OF, not %q", given)
	}
	here := bridge.Side{Repository: r}
	if !a.Flags.Bool("create") {
		here.Branch = a.Flags.String("branch")
	}
	p, err := provenRow(a, here, action.Params[i].Of, value)
	if err != nil {
		return "", err
	}
	row := human.Clean(p.Contract + "." + p.Table + " " + strings.Join(slicesx.Map(p.Key, human.Cell), " "))
	switch absent := action.Params[i].Of.Absent; {
	case absent && p.Kind != "absent":
		return "", fault.New(fault.LinkRowNotProven, "The call is possible only for a key that has no row in the linked ledger.", "%s needs the absence of a row, but the other ledger has the row %s", action.Name, row)
	case !absent && p.Kind == "absent":
		return "", fault.New(fault.LinkRowNotProven, "Check the key, or try again when the row exists.", "the other ledger has no row %s", row)
	}
	return fmt.Sprintf("%s=0x%x", name, p.Argument), linking.BringHead(a, here, p)
}

// provenRow proves a row by its key, [LINK:]VALUE[,VALUE…], and lets the link follow the validators who signed it. Or it reads the
// proof in @FILE.
func provenRow(a *command.Context, here bridge.Side, of *sqlcontract.RowOf, value string) (p proof.Parts, err error) {
	if file, ok := strings.CutPrefix(value, "@"); ok {
		return linking.SplitProof(a, file, proof.Split)
	}
	links, err := here.Links(a.Ctx)
	if err != nil {
		return p, err
	}
	name := of.Link
	if name == sqlcontract.AnyLink {
		name, value, _ = strings.Cut(value, ":")
	}
	l, _ := linking.LinkNamed(links, name)
	pin, ok := l.Pin(of.Contract, of.Table)
	if !ok && of.Link == sqlcontract.AnyLink {
		return p, fault.New(fault.NoLink, "The parameter accepts rows from any link, so write LINK:KEY. aergo link lists the links.", "no link %s accepts rows of %s.%s", human.Clean(name), of.Contract, of.Table)
	} else if !ok {
		return p, fault.New(fault.NoLink, "aergo link add "+name+" SOURCE --contract "+of.Contract, "no link %s accepts rows of %s.%s", name, of.Contract, of.Table)
	}
	key, err := pin.Layout().ParseKey(strings.SplitN(value, ",", int(pin.Keys)), true)
	if err != nil {
		return p, err
	}
	there, done, err := linking.There(a, here.Repository, l)
	if err != nil {
		return p, err
	}
	defer done()
	if p, err = there.Prove(a.Ctx, of.Contract, of.Table, key); err != nil {
		return p, err
	}
	handovers, err := here.HandoverCalls(a.Ctx, there, p)
	if err != nil {
		return p, err
	}
	for _, call := range handovers {
		if err := linking.CallHead(a, here, call); err != nil {
			return p, err
		}
	}
	return p, nil
}
