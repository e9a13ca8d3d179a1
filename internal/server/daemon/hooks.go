package daemon

import (
	"bytes"
	"context"
	"crypto"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	gosync "sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/hook/hookchain"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/httpapi"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// newHookRunner returns the hook runner of a ledger. The machine's key signs webhooks.
func newHookRunner(r *repo.Repository, producer, machine crypto.Signer, connected func() bool, log *slog.Logger) *hook.Runner {
	l := &hookLedger{Repository: r, served: gateway.Ledger{Repository: r, Producer: producer, Connected: connected}}
	return &hook.Runner{Dir: metadir.Path(r.Dir(), ""), Ledger: l, Stamp: l.stamp, Key: machine, Log: log}
}

// hookLedger implements hook.Ledger.
type hookLedger struct {
	*repo.Repository
	served gateway.Ledger

	mu    gosync.Mutex
	known []knownUpdate // cache, newest last: all unrestricted hooks of a branch ask for the same updates
}

// knownUpdate caches the update that follows a block, for one head of the branch.
type knownUpdate struct {
	from, head objectstore.Hash
	ledger.Update
}

// cachedUpdates is how many updates are kept. One can have many megabytes.
const cachedUpdates = 4

// next returns the update that follows a block of a hook's branch, as the hook's account sees it, or false.
func (l *hookLedger) next(ctx context.Context, h hook.Hook, from objectstore.Hash) (u ledger.Update, ok bool, err error) {
	view := l.Ledger().For(objectstore.Account(h.Account))
	on, err := view.Record(h.Branch) // the hook's rights may be revoked while it catches up
	if err != nil {
		return u, false, err
	}
	head, err := branch.Head(view.Store(), on.ID)
	if err != nil || head == from {
		return u, false, err
	}
	access, err := view.Access()
	if err != nil {
		return u, false, err
	}
	// A hook that makes calls ignores its own events, so it would skip all of them. It waits for a role instead.
	if contract, _, isEvent := strings.Cut(h.On, "."); isEvent && h.Signs && access.Restricts(contract) {
		return u, false, access.Refuse("follow the events of " + contract)
	}
	if access != nil {
		return firstUpdate(ctx, view, on, from)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.IndexFunc(l.known, func(k knownUpdate) bool { return k.from == from && k.head == head }); i >= 0 {
		return l.known[i].Update, true, nil
	}
	if u, ok, err = firstUpdate(ctx, l.Ledger(), on, from); ok {
		l.known = append(l.known[max(0, len(l.known)-cachedUpdates+1):], knownUpdate{from, head, u})
	}
	return u, ok, err
}

func firstUpdate(ctx context.Context, l *ledger.Ledger, on branch.Record, from objectstore.Hash) (u ledger.Update, ok bool, err error) {
	err = l.Updates(ctx, string(on.Name), from, func(next ledger.Update) error {
		u = next
		return errStop
	})
	if err != errStop {
		return u, false, err
	}
	return u, true, nil
}

// blockOf returns the block of a position. A position is BLOCK, or BLOCK/EVENT/ITS_BLOCK after an event of the update that follows BLOCK.
func blockOf(position string) (objectstore.Hash, error) {
	block, _, _ := strings.Cut(position, "/")
	return objectstore.ParseHash(block)
}

// undelivered returns the messages of an update that follow a position. If a rebase has moved the position's event to another block,
// new events may precede it, so all are returned. A position of release 1.0 lacks ITS_BLOCK.
func undelivered(list []hook.Message, position string) []hook.Message {
	if !strings.Contains(position, "/") {
		return list
	}
	return list[1+slices.IndexFunc(list, func(m hook.Message) bool { return strings.HasPrefix(m.At+"/", position+"/") }):]
}

// walk calls fn with a hook's messages for each update from a block to the head.
func (l *hookLedger) walk(ctx context.Context, h hook.Hook, from objectstore.Hash, fn func(ledger.Update, []hook.Message) error) error {
	for {
		if err := gateway.CheckBan(l.Dir(), objectstore.Account(h.Account)); err != nil {
			return err
		}
		u, ok, err := l.next(ctx, h, from)
		if err != nil || !ok {
			return err
		}
		if u.Events, err = mergerequest.ValidEvents(ctx, l.Repository, h.Branch, u.Events); err != nil {
			return err
		}
		list, err := messages(h, from, u)
		if err == nil && h.On == hook.Block && h.URL != "" {
			list[0].Chain, err = l.chainOf(u.Block)
		}
		if err != nil {
			return err
		}
		if err := fn(u, list); err != nil {
			return err
		}
		from = u.Block
	}
}

// chainOf returns the shortest chain among the transactions of a block. So a block with anybody's own call is never held back.
func (l *hookLedger) chainOf(block objectstore.Hash) (shortest hookchain.Chain, err error) {
	b, err := l.Ledger().History().Read(block)
	if err != nil {
		return shortest, err
	}
	txs, _, err := l.Ledger().Bodies(b)
	for i, t := range txs {
		if c := hookchain.Parse(t.Header.Message()); i == 0 || len(c.Hooks) < len(shortest.Hooks) {
			shortest = c
		}
	}
	return shortest, err
}

// Follow implements hook.Source.
func (l *hookLedger) Follow(ctx context.Context, h hook.Hook, after string, send func(hook.Message) error) error {
	from, err := blockOf(after)
	if err != nil {
		return err
	}
	for served := l.Node(nil); ; {
		moved := served.Moved() // before reading, otherwise a block could be missed
		err := l.walk(ctx, h, from, func(u ledger.Update, list []hook.Message) error {
			for _, m := range append(undelivered(list, after), hook.Message{At: jsonview.ID(u.Block), Missing: u.Missing}) {
				if err := send(m); err != nil {
					return err
				}
			}
			from, after = u.Block, ""
			return nil
		})
		if err != nil {
			return err
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Find implements hook.Source. The event is in the first update, unless a rebase has moved it.
func (l *hookLedger) Find(ctx context.Context, h hook.Hook, after, id string) (found hook.Message, err error) {
	from, err := blockOf(after)
	if err != nil {
		return found, err
	}
	err = l.walk(ctx, h, from, func(_ ledger.Update, list []hook.Message) error {
		if i := slices.IndexFunc(list, func(m hook.Message) bool { return m.ID == id }); i >= 0 {
			found = list[i]
			return errStop
		}
		return nil
	})
	if err == errStop {
		err = nil
	}
	return found, err
}

// messages returns a hook's messages for the update after a block.
func messages(h hook.Hook, from objectstore.Hash, u ledger.Update) (list []hook.Message, err error) {
	if h.On == hook.Block {
		if !h.Rows {
			u.Rows = nil
		}
		text, err := jsonview.Line(jsonview.UpdateOf(u))
		return []hook.Message{{ID: jsonview.ID(u.Block), At: jsonview.ID(u.Block), Text: []byte(text)}}, err
	}
	for _, e := range u.Events {
		if !h.Wants(e.Contract, e.Name) || h.Signs && string(e.Account) == h.Account { // its own events could cause a loop
			continue
		}
		fields, err := json.Marshal(jsonview.Object(e.Fields, e.Values))
		if err != nil {
			return nil, err
		}
		id := jsonview.EventID(jsonview.ID(e.Transaction), e.Index)
		text, err := jsonview.Line(jsonview.EmittedEvent{ID: id, Contract: e.Contract, Name: e.Name, Fields: fields, Transaction: jsonview.ID(e.Transaction), Block: jsonview.ID(e.Block), Number: int64(u.Number), Time: jsonview.Time(u.Time)})
		if err != nil {
			return nil, err
		}
		list = append(list, hook.Message{ID: id, At: jsonview.ID(from) + "/" + id + "/" + jsonview.ID(e.Block), Text: []byte(text), Chain: hookchain.Parse(e.Message)})
	}
	return list, nil
}

// MaxCounted bounds the work of counting.
const MaxCounted = 100

// CountWaiting counts a hook's messages after a position, up to MaxCounted.
func CountWaiting(ctx context.Context, l *ledger.Ledger, h hook.Hook, after string) (n int, err error) {
	from, err := blockOf(after)
	if err != nil {
		return 0, fault.Mark(fmt.Errorf("the position of hook %s is damaged: %w", h.Name, err), fault.LocalFailure, "Remove the hook, and add it again: aergo on remove "+h.Name)
	}
	blocks := 0
	err = l.Updates(ctx, h.Branch, from, func(u ledger.Update) error {
		list, err := messages(h, from, u)
		n += len(undelivered(list, after))
		if blocks++; err == nil && (n >= MaxCounted || blocks >= MaxCounted) {
			err = errStop
		}
		return err
	})
	if errors.Is(err, errStop) {
		err = nil
	}
	return min(n, MaxCounted), err
}

// hookKey is the idempotency key of call i of n for a message. The key of the last call marks the message as done.
func hookKey(id string, i, n int) string {
	if i == n-1 {
		return "on " + id
	}
	return fmt.Sprintf("on %s, call %d", id, i+1)
}

func (l *hookLedger) token(h hook.Hook) (token.Token, error) {
	return token.Get(token.Folder(metadir.Path(l.Dir(), "")), h.Name)
}

// Done implements hook.Ledger.
func (l *hookLedger) Done(h hook.Hook, id string) (bool, error) {
	t, err := l.token(h)
	if err != nil {
		return false, err
	}
	return l.Ledger().Used(h.Branch, keys.Account(t.Key), hookKey(id, 0, 1))
}

// callLine is a call that a hook's program has printed.
type callLine struct {
	Call string          `json:"call"`
	Args json.RawMessage `json:"args"`
}

// errStop ends a walk through the updates of a branch.
var errStop = errors.New("enough updates were read")

// printedCall parses a line of a program's output. An unknown field is an error, because it may be misspelled.
func printedCall(text []byte) (line callLine, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err = d.Decode(&line); err == nil && line.Call == "" {
		err = errors.New(`it has no "call"`)
	}
	if err == nil && d.More() {
		err = errors.New("something follows the call")
	}
	return line, err
}

// requests signs the calls for a message.
func (l *hookLedger) requests(ctx context.Context, h hook.Hook, m hook.Message, calls []json.RawMessage) (t token.Token, list []request.Request, err error) {
	if !h.Signs {
		return t, nil, fault.New(fault.PermissionDenied, "aergo on … --call CONTRACT.ACTION", "%s printed a call, but the hook may not make calls: %s", h.Program[0], calls[0])
	}
	if t, err = l.token(h); err != nil {
		return t, nil, err
	}
	for i, text := range calls {
		line, err := printedCall(text)
		if err != nil {
			return t, nil, fmt.Errorf("%s printed a line that is not a call: %.300s: %w", h.Program[0], text, err)
		}
		contract, action, _ := strings.Cut(line.Call, ".")
		if err := t.May(contract, action); err != nil {
			return t, nil, fmt.Errorf("%s printed the call %s: %w", h.Program[0], line.Call, err)
		}
		call, err := httpapi.CallRequest{Contract: contract, Action: action, Args: line.Args, Branch: h.Branch, Key: hookKey(m.ID, i, len(calls)), Message: m.Chain.String()}.Read(l.Ledger())
		if err != nil {
			return t, nil, fmt.Errorf("%s printed the call %s: %w", h.Program[0], line.Call, err)
		}
		call.AnyAction = true
		st, err := l.Ask(ctx, t.Key, call, "")
		if err != nil {
			return t, nil, fmt.Errorf("%s printed the call %s: %w", h.Program[0], line.Call, err)
		}
		list = append(list, st.Request)
	}
	return t, list, nil
}

// Make implements hook.Ledger.
func (l *hookLedger) Make(ctx context.Context, h hook.Hook, m hook.Message, calls []json.RawMessage) (refused string, err error) {
	t, list, err := l.requests(ctx, h, m, calls)
	if err != nil {
		return "", err
	}
	session, err := gateway.AttachFor(gateway.Callers, l.served, gateway.TokenClient(t))
	if err != nil {
		return "", err
	}
	answers, err := session.Submit(ctx, list, nil)
	if err != nil {
		return "", err
	}
	for i, a := range answers {
		switch {
		case fault.Is(a.Err, fault.IdempotencyKeyReused): // another host ran the hook first, and the program printed other calls there
			err = errors.Join(err, l.Drop(list[i].ID()))
		case a.Err != nil:
			return refused, a.Err
		case !a.Waiting && a.Receipt.Status != sqlcontract.StatusOK:
			refused = fmt.Sprintf("%s: %s", a.Summary.Text, sqlcontract.Explain(a.Receipt))
		}
	}
	return refused, err
}
