package cli

import (
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// showApproved prints the rows that an approval is of.
func (a *app) showApproved(r *repo.Repository, source, into string) {
	m, err := r.Merge(a.ctx, nil, source, repo.MergeOptions{Into: into, DryRun: true, AsRequested: true})
	if err != nil {
		a.Note("The merge is not possible yet: %s", human.CleanLines(err.Error()))
		return
	}
	a.merges().Changes(m, "aergo merge "+m.Source.Short()+" --preview --json")
	a.merges().UndecidedRows(m)
}

// keptIn returns the requests that wait in this copy, for a hint.
func keptIn(r *repo.Repository) []request.Status {
	kept, _ := request.Kept(r.Ledger()) // after an error the hint is left out
	return slices.DeleteFunc(kept, func(st request.Status) bool { return fault.Is(st.Problem, fault.Rejected) })
}

// ask makes the request that the user wrote after aergo request, and prints it.
func (a *app) ask(r *repo.Repository, what repo.RequestBody) error {
	st, err := a.makeRequest(r, what)
	if err != nil {
		return err
	}
	list, err := a.withOwnersApprovals(r, st)
	if err != nil {
		return err
	}
	out := ""
	if a.request != nil {
		out = a.request.Output
	}
	return a.leave(r, out, list...)
}

// withOwnersApprovals returns a new request, after the approvals that the user gives with it as the owner of contracts.
func (a *app) withOwnersApprovals(r *repo.Repository, st request.Status) ([]request.Status, error) {
	key, _, err := a.asks()
	if err != nil {
		return nil, err
	}
	return r.WithOwnersApprovals(a.ctx, key, st)
}

// signsFor reports whether an account is the user's own, or one that they hold for the team. An error counts as no, because the result
// only decides what is shown as theirs.
func (a *app) signsFor(account objectstore.Account) bool {
	signs, _ := a.repo.Ledger().SignsFor(a.account(), account)
	return signs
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

// sayStored prints a stored request, and who must act next.
func (a *app) sayStored(id objectstore.Hash) error {
	q, err := request.Stored(a.repo.Ledger(), id)
	if err != nil {
		return err
	}
	st, err := request.Look(a.repo.Ledger(), q)
	if err != nil {
		return err
	}
	return a.leave(a.repo, "", st)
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

// sayStuck names the user's requests that are not sent because they cannot run, such as those that have expired. It
// returns an error if there are any.
func (a *app) sayStuck(kept []request.Status) error {
	a.sayStranded(kept)
	n := 0
	for _, st := range kept {
		if !a.isStuck(st) {
			continue
		}
		n++
		if a.isContribution(st) {
			continue
		}
		a.Note("  ✗ %s  not sent: %s. To delete it: aergo request drop %s", human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()), st.ID.Short())
		if st.Request.HasTransactions() {
			a.Note("      To sign it anew for the current branch: aergo request redo %s", st.ID.Short())
		}
	}
	if n == 0 {
		return nil
	}
	return fault.New(fault.BatchPartlyRefused, "The lines above give the reason for each, and the remedy.", "%s cannot run, and %s not sent", human.Plural(n, "request"), human.Were(n))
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

const serverHasRequest = "A server has %s already, so its producer can still run it."

// dropRequest deletes a stored request, and warns if a server still has it.
func (a *app) dropRequest(r *repo.Repository, id objectstore.Hash) error {
	isOnServer, err := client.DropRequest(r, id)
	if isOnServer {
		a.Note(serverHasRequest, id.Short())
	}
	return err
}
