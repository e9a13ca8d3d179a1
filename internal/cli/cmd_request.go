package cli

import (
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/reviewcmd"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// requested are the commands that can follow aergo request.
var requested = strings.Fields(`call sql deploy merge approve grant revoke visibility erase tag branch branch_protect branch_unprotect branch_takeover
	branch_producer identity_add identity_add-key identity_rotate identity_revoke peers_add peers_remove dd_threshold dd_engine
	dd_producer dd_anchor dd_resolve link_add`)

func (a *app) requestCommand() *ucli.Command {
	as := &ucli.StringFlag{Name: "as", Usage: "sign for the joint account `WHO`, of which you hold one key"}
	output := &ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the request to `FILE`, for another machine, instead of storing it here"}
	return &ucli.Command{
		Name: "request", Usage: "open and review merge requests, or prepare a command for others", ArgsUsage: "[COMMAND…]", Category: "work", Action: a.requestList,
		Flags: []ucli.Flag{as, &ucli.BoolFlag{Name: "unsigned", Usage: "do not sign the request; only others will sign it"}, output},
		Subcommands: append(reviewcmd.Commands(a.reviews), []*ucli.Command{
			{Name: "show", Usage: "show what a request or merge request will do, and who has signed it", ArgsUsage: "NUMBER|ID|FILE", Action: a.inRepo(a.requestShow)},
			{
				Name: "sign", Usage: "sign a request", ArgsUsage: "ID|FILE", Action: a.inRepo(a.requestSign),
				Flags: []ucli.Flag{as, output},
			},
			{Name: "drop", Usage: "delete a request from this replica", ArgsUsage: "ID", Action: a.inRepo(a.requestDrop)},
			{Name: "reject", Usage: "refuse a merge request or a waiting request", ArgsUsage: "NUMBER|ID", Action: a.inRepo(a.requestReject)},
		}...),
	}
}

// ask makes the request that the user wrote after aergo request, and prints it.
func (a *app) ask(r *repo.Repository, what repo.RequestBody) error {
	st, err := a.makeRequest(r, what)
	if err != nil {
		return err
	}
	out := ""
	if a.request != nil {
		out = a.request.Output
	}
	return a.leave(r, out, st)
}

func (a *app) makeRequest(r *repo.Repository, what repo.RequestBody) (request.Status, error) {
	key, as, err := a.asks()
	if err != nil {
		return request.Status{}, err
	}
	if _, ok := what.(repo.Call); ok {
		r = r.Ahead() // the call will wait, so it must record what it relies on
	}
	return r.Ask(a.ctx, key, what, as)
}

// asks returns the key that signs a request, or nil with --unsigned. It also returns the account
// for which the key signs; "" means the key's own account.
func (a *app) asks() (key crypto.Signer, as objectstore.Account, err error) {
	if a.request != nil && a.request.As != "" {
		if as, err = a.accountOf(a.request.As); err != nil {
			return nil, "", err
		}
	}
	if a.request == nil || !a.request.Unsigned {
		key, err = a.key()
		return key, as, err
	}
	if as == "" {
		if as = a.account(); as == "" {
			return nil, "", fault.New(fault.InvalidArgument, "--as WHO", "--unsigned needs an account: add --as WHO, or choose a key that exists (there is no key %s)", a.chosenKey())
		}
	}
	return nil, as, nil
}

// leave writes requests to a file or stores them, and prints who must act next.
func (a *app) leave(r *repo.Repository, out string, list ...request.Status) (err error) {
	text, ready := "", true
	a.requested = true
	for i, st := range list {
		if out == "" {
			list[i], err = r.Keep(st.Request)
		} else {
			var line string
			line, err = st.Request.Encode()
			text += line
		}
		if err != nil {
			return err
		}
		ready = ready && list[i].Ready
	}
	if out == "-" {
		_, err := a.Out.WriteString(text)
		return err
	} else if out != "" {
		path, err := a.output(out)
		if err == nil {
			err = a.appendFile(path, text)
		}
		if err != nil {
			return err
		}
	}
	if a.JSON {
		return a.emitRequests(list)
	}
	producer := "the branch's producer"
	for _, st := range list {
		a.Done("Request %s, not run yet: %s.", st.ID.Short(), human.Clean(st.Text(a.Who)))
		a.Say("  %s", a.signatures(st))
		if st.Change.Change != nil {
			producer = "the directory's producer"
		}
	}
	what := "ID"
	if out != "" {
		what = human.ShellWord(out)
	} else if len(list) == 1 {
		what = list[0].ID.Short()
	}
	next := producer + " must run: aergo submit " + what
	if !ready {
		next = "each missing signer must run: aergo request sign " + what
		if out != "" {
			next += " -o " + what
		}
	}
	if out == "" && ready && a.pushes() {
		next = "aergo push"
	} else if out == "" {
		next += ". For another machine write a file: aergo request sign " + what + " -o FILE"
	}
	a.Next("%s", next)
	return nil
}

// appendFile adds a line to a file, and creates the file if it does not exist.
func (a *app) appendFile(path, line string) error {
	f, err := a.disk.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err == nil {
		_, err = io.WriteString(f, line)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be written: %w", path, err)
	}
	return nil
}

func (a *app) emitRequests(list []request.Status) error {
	all := slicesx.Map(list, func(p request.Status) jsonview.Request { return jsonview.RequestOf(p, a.Who) })
	return a.emit(all)
}

func (a *app) requestList(c *ucli.Context) error {
	const form = "request [--as WHO] [-o FILE] COMMAND…"
	if c.NArg() > 0 {
		return fault.New(fault.UnknownCommand, "aergo "+form+" · aergo request show FILE", "there is no command %q", c.Args().First())
	}
	noCommand := fault.New(fault.InvalidArgument, "aergo "+form, "request needs the command that others must sign or run")
	if c.IsSet("as") || c.IsSet("unsigned") {
		return noCommand
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	list, err := request.Kept(r.Ledger())
	if err != nil {
		return err
	}
	if !c.IsSet("output") {
		if e, _ := a.reviews(); !a.JSON && e.Enabled() {
			if err := e.List(false); err != nil || len(list) == 0 {
				return err
			}
		}
		return a.printRequests(list)
	}
	_ = a.sayStuck(list) // the file is written for the others
	if list = slices.DeleteFunc(list, func(st request.Status) bool { return !st.Ready }); len(list) == 0 {
		return noCommand
	}
	return a.leave(r, c.String("output"), list...)
}

// sayStuck names the user's requests that are not sent because they cannot run, such as those that have expired. It
// returns an error if there are any.
func (a *app) sayStuck(kept []request.Status) (err error) {
	n := 0
	for _, st := range kept {
		if st.Problem != nil && !st.Ran() && !fault.Is(st.Problem, fault.Rejected) && st.Account == a.account() {
			a.Note("  ✗ %s  not sent: %s. To delete it: aergo request drop %s", human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()), st.ID.Short())
			n++
			err = fault.New(fault.BatchPartlyRefused, "The lines above give the reason for each, and the remedy.", "%s cannot run, and %s not sent", human.Plural(n, "request"), human.Were(n))
		}
	}
	return err
}

func (a *app) requestShow(c *ucli.Context, r *repo.Repository) error {
	if e, number, is := a.numbered(c.Args().First()); is {
		return e.Show(number)
	}
	list, err := a.requests(r, c.Args().First())
	if err != nil {
		return err
	}
	all, err := a.looked(r, list)
	if err != nil {
		return err
	}
	if err := a.printRequests(all); err != nil || a.JSON {
		return err
	}
	for _, p := range all { // show the contract's source before the user signs it
		if source := p.Source(); source != "" {
			a.Say("\n%s", strings.TrimRight(human.CleanLines(source), "\n"))
		}
	}
	return nil
}

func (a *app) printRequests(list []request.Status) error {
	if a.JSON {
		return a.emitRequests(list)
	}
	if len(list) == 0 {
		a.Say("No requests are waiting.")
	}
	for _, p := range list {
		if p.Account == "" {
			a.Say("%s  %s %s", a.Paint("33", p.ID.Short()), a.Paint("31", "✗"), human.Clean(p.Problem.Error()))
			continue
		}
		a.Say("%s  %s", a.Paint("33", p.ID.Short()), human.Clean(p.Text(a.WhoFull)))
		a.SayMessage("", p.Message)
		a.chosen(p.Chosen)
		for _, line := range p.Change.NewKeys() {
			a.Say("  new key %s", line)
		}
		a.Say("  requested by %s, %s; expires %s", a.Who(p.Account), a.Date(p.Created), a.Date(p.Expires))
		a.Say("  %s", a.signatures(p))
		if p.Problem != nil {
			a.Say("  %s %s", a.Paint("31", "✗"), human.Clean(p.Problem.Error()))
		}
	}
	return nil
}

// signatures describes who has signed a request and who still must.
func (a *app) signatures(p request.Status) string {
	author := p.Account
	signed := "not signed yet"
	if len(p.Signed) > 0 {
		signed = "signed by " + a.WhoAll(p.Signed)
	} else if p.KeysNeeded > 1 {
		signed = fmt.Sprintf("%d of %d keys of %s have signed", p.Keys, p.KeysNeeded, a.Who(author))
	}
	switch left := p.Needed - len(p.Signed); {
	case p.Ready:
		return signed + "; no more signatures are needed"
	case len(p.Missing) > 0 && p.Missing[0] == author && p.Needed == 1:
		return signed
	case len(p.Missing) > 0 && p.Missing[0] == author:
		return fmt.Sprintf("%s; still missing: %s, who requested it", signed, a.Who(author))
	case len(p.Signed)+len(p.Missing) == 0 && p.Problem != nil:
		return "its signatures cannot be checked here"
	case left > 0 && len(p.Missing) == 0 && p.Problem == nil:
		return fmt.Sprintf("%s; still needs %d, but no other account may sign", signed, left)
	case left > 0 && len(p.Missing) > 0:
		return fmt.Sprintf("%s; still needs %d of %s", signed, left, a.merges().Approvers(p.Missing))
	}
	return signed
}

// requests reads requests. what is a file, or the first 4 or more digits of the id of a stored
// request.
func (a *app) requests(r *repo.Repository, what string) ([]request.Request, error) {
	_, noFile := a.disk.Stat(a.path(what))
	if noFile != nil && len(what) >= 4 && strings.Trim(what, "0123456789abcdef") == "" {
		p, err := a.keptRequest(r, what)
		return []request.Request{p.Request}, err
	}
	data, err := a.readText(what, maxSigned)
	if err != nil {
		return nil, err
	}
	list, err := request.Decode([]byte(data))
	if err == nil && len(list) == 0 {
		err = fault.New(fault.InvalidRequest, "To write a request: aergo request -o FILE COMMAND…", "%s holds no request", what)
	}
	return list, err
}

// looked returns the status of each request.
func (a *app) looked(r *repo.Repository, list []request.Request) (all []request.Status, err error) {
	all = make([]request.Status, len(list))
	for i, q := range list {
		if all[i], err = request.Look(r.Ledger(), q); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (a *app) keptRequest(r *repo.Repository, prefix string) (request.Status, error) {
	kept, err := request.Kept(r.Ledger())
	if err != nil {
		return request.Status{}, err
	}
	kept = slices.DeleteFunc(kept, func(p request.Status) bool { return !strings.HasPrefix(p.ID.String(), prefix) })
	switch len(kept) {
	case 0:
		return request.Status{}, fault.New(fault.NoSuchRequest, "To list the requests: aergo request", "there is no request %s in this replica", prefix)
	case 1:
		return kept[0], nil
	}
	return request.Status{}, fault.New(fault.NoSuchRequest, "Write more digits of the id: aergo request --json prints it in full.", "%d requests begin with %s", len(kept), prefix)
}

func (a *app) requestSign(c *ucli.Context, r *repo.Repository) error {
	list, err := a.requests(r, c.Args().First())
	if err != nil {
		return err
	}
	var as objectstore.Account
	if c.IsSet("as") {
		if as, err = a.accountOf(c.String("as")); err != nil {
			return err
		}
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	signed := make([]request.Status, len(list))
	for i, q := range list {
		if signed[i], err = request.Sign(r.Ledger(), key, q, as); err != nil {
			return err
		}
	}
	return a.leave(r, c.String("output"), signed...)
}

func (a *app) requestDrop(c *ucli.Context, r *repo.Repository) error {
	p, err := a.keptRequest(r, c.Args().First())
	if err != nil {
		return err
	}
	if err := a.dropRequest(r, p.ID); err != nil {
		return err
	}
	if a.JSON {
		return a.emitRequests([]request.Status{p})
	}
	a.Done("Request %s is deleted from this replica.", p.ID.Short())
	if p.Ready && p.Account != a.account() && a.pushes() {
		a.Say("  The next fetch may bring it again. To refuse it then: aergo request reject %s", p.ID.Short())
	}
	return nil
}

// dropRequest deletes a stored request, and warns if a server still has it.
func (a *app) dropRequest(r *repo.Repository, id objectstore.Hash) error {
	sent, err := request.Sent(r.Ledger(), id)
	if err != nil {
		return err
	}
	if sent {
		a.Note("A server has %s already, so its producer can still run it.", id.Short())
	}
	return r.Drop(id)
}
