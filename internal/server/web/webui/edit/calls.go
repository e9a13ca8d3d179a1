package edit

import (
	"cmp"
	"context"
	"crypto"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type callInput struct {
	Branch string
	Action string            // CONTRACT.ACTION
	Args   map[string]string // as on the command line
}

func callAction(_ context.Context, s *gateway.Session, in callInput) (signing.Change, error) {
	err := checkWritable(s, in.Branch)
	if err != nil && !(fault.Is(err, fault.PermissionDenied) && s.TakesCalls()) { // admission decides about callers and strangers
		return signing.Change{}, err
	}
	call := repo.Call{Branch: in.Branch}
	call.Contract, call.Action, _ = strings.Cut(in.Action, ".")
	contract, err := s.View.Ledger().ActiveContract(in.Branch, call.Contract)
	if err != nil {
		return signing.Change{}, err
	}
	action := contract.Action(call.Action)
	if action == nil {
		return signing.Change{}, fault.New(fault.NotDeployed, "Load the page again.", "contract %s has no action %s", call.Contract, call.Action)
	}
	if call.Args, err = action.ParseArgs(in.Args); err != nil {
		return signing.Change{}, err
	}
	summary := signing.Summary{Title: "Run " + in.Action, Fields: []signing.Field{{"Branch", in.Branch}}}
	for _, p := range action.Params {
		if value, ok := call.Args[p.Name]; ok {
			summary.Fields = append(summary.Fields, signing.Field{p.Name, sqlvalue.CellText(value)})
		}
	}
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) { return send(ctx, s, key, call) }
	return signing.Change{Summary: summary, Run: run}, nil
}

// send is commit for a call that may wait for a producer that is away.
func send(ctx context.Context, s *gateway.Session, key crypto.Signer, call repo.Call) (signing.Result, error) {
	a, err := s.Call(ctx, call)
	if err := cmp.Or(err, a.Err); err != nil {
		return signing.Result{}, err
	}
	if a.Waiting {
		return signing.Result{Text: "Signed.", Warning: "It waits for the producer of the branch."}, nil
	}
	res := signing.Result{Text: resultText(a.Result), Transaction: a.Transaction.String(), Warning: publish(s, key, call.Branch)}
	if a.Receipt.Status == sqlcontract.StatusOK {
		return res, nil
	}
	next := "No row has changed."
	if a.Receipt.Code == fault.CallerNotAllowed && a.Call != nil {
		next = cmp.Or(s.MissingRole(a), next)
	}
	return res, &fault.Error{ID: a.Receipt.Code, What: sqlcontract.Explain(a.Receipt), Next: next}
}

// resultText reports a successful call, with the rows that it has returned.
func resultText(res repo.Result) string {
	text := "Done. "
	if res.Proposed {
		text = "Done, as a proposal: merging it needs an approval. "
	}
	var rows []string
	for _, row := range res.Receipt.Rows {
		var cells []string
		for i, value := range row {
			cells = append(cells, res.Receipt.Columns[i]+": "+sqlvalue.CellText(value))
		}
		rows = append(rows, strings.Join(cells, ", "))
	}
	return strings.TrimSpace(text + strings.Join(rows, "; "))
}
