package apiclient

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main is a client's view of the main branch, in plain values. It is for commands that make several calls, and can safely be repeated.
type Main struct {
	client *Client
}

// Main returns the view of the main branch.
func (c *Client) Main() Main { return Main{c} }

// Account returns the account for which the client signs.
func (m Main) Account() objectstore.Account { return m.client.Account() }

// Contract returns the contract that the server reports.
func (m Main) Contract(ctx context.Context, name string) (*sqlcontract.Contract, error) {
	contract, err := m.client.Contract(ctx, mainBranch, name)
	return contract.Contract, err
}

// ProvenRow returns the cells of a row of CONTRACT.TABLE by column, or nil if the account sees no such row. That is not always
// proven, because an account that read rules restrict gets no proof of absence.
func (m Main) ProvenRow(ctx context.Context, table, key string) (map[string]any, error) {
	proven, err := m.client.ProveRow(ctx, mainBranch, table, []string{key}, url.Values{})
	if fault.Is(err, fault.Restricted) {
		return nil, m.unlessAbsent(ctx, table, key, err)
	}
	if err != nil || proven.Kind == "absent" {
		return nil, err
	}
	cells := map[string]any{}
	for i, column := range proven.Columns {
		cells[column] = proven.Row[i]
	}
	return cells, nil
}

// unlessAbsent returns the refusal of a proof, or nil if a query does not find the row either.
func (m Main) unlessAbsent(ctx context.Context, table, key string, refusal error) error {
	contractName, tableName, _ := strings.Cut(table, ".")
	contract, err := m.Contract(ctx, contractName)
	if err != nil {
		return err
	}
	t := contract.Table(tableName)
	if t == nil || len(t.Key) != 1 {
		return refusal
	}
	keyColumn := t.Columns[t.Key[0]].Name
	escapedKey := strings.ReplaceAll(key, "'", "''")
	sql := fmt.Sprintf(`SELECT 1 FROM "%s"."%s" WHERE "%s" = '%s'`, contractName, tableName, keyColumn, escapedKey)
	rows, err := m.Query(ctx, sql)
	if err != nil || len(rows) == 0 {
		return err
	}
	return refusal
}

// Query returns the rows that the server reports.
func (m Main) Query(ctx context.Context, sql string) ([][]any, error) {
	_, rows, err := m.client.Query(ctx, mainBranch, sql)
	return rows, err
}

// Call runs an action, and returns its rows. It fails unless the call has taken effect.
func (m Main) Call(ctx context.Context, name, actionName string, args map[string]any) ([][]any, error) {
	contract, err := m.client.Contract(ctx, mainBranch, name)
	if err != nil {
		return nil, err
	}
	action := contract.Action(actionName)
	if action == nil {
		return nil, fault.New(fault.NoSuchAction, "Ask the owner of the contract.", "%s has no action %s", name, actionName)
	}

	var receipt Receipt
	call := repo.Call{Action: actionName, Args: args}
	if action.ReadOnly {
		receipt, err = m.client.Read(ctx, contract, call)
	} else {
		receipt, err = m.client.Call(ctx, contract, call, false)
	}
	if receipt.Waiting || fault.Is(err, fault.OutcomeUnknown) {
		return nil, fault.New(fault.OutcomeUnknown, "Repeat the command. It continues where it has stopped.", "the server has sent no result for %s.%s, which may still be applied", name, actionName)
	}
	if err != nil {
		return nil, err
	}
	return Cells(receipt.Columns, receipt.Rows), receipt.Err()
}
