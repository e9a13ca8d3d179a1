package signing

import (
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Ask makes the request that the user wrote after aergo request, and prints it.
func Ask(a *command.Context, r *repo.Repository, what repo.RequestBody) error {
	st, err := MakeRequest(a, r, what)
	if err != nil {
		return err
	}
	list, err := WithOwnersApprovals(a, r, st)
	if err != nil {
		return err
	}
	out := ""
	if a.Request != nil {
		out = a.Request.Output
	}
	return Leave(a, r, out, list...)
}

// WithOwnersApprovals returns a new request, after the approvals that the user gives with it as the owner of contracts.
func WithOwnersApprovals(a *command.Context, r *repo.Repository, st request.Status) ([]request.Status, error) {
	key, _, err := Asks(a)
	if err != nil {
		return nil, err
	}
	return r.WithOwnersApprovals(a.Ctx, key, st)
}

// MakeRequest signs a request with the user's key.
func MakeRequest(a *command.Context, r *repo.Repository, what repo.RequestBody) (request.Status, error) {
	key, as, err := Asks(a)
	if err != nil {
		return request.Status{}, err
	}
	if _, ok := what.(repo.Call); ok {
		r = r.Ahead() // the call will wait, so it must record what it relies on
	}
	return r.Ask(a.Ctx, key, what, as)
}

// Asks returns the key that signs a request, or nil with --unsigned. It also returns the account
// for which the key signs; "" means the key's own account.
func Asks(a *command.Context) (key crypto.Signer, as objectstore.Account, err error) {
	if a.Request != nil && a.Request.As != "" {
		if as, err = a.AccountOf(a.Request.As); err != nil {
			return nil, "", err
		}
	}
	if a.Request == nil || !a.Request.Unsigned {
		key, err = a.Key()
		return key, as, err
	}
	if as == "" {
		if as = a.Account(); as == "" {
			return nil, "", fault.New(fault.InvalidArgument, "--as WHO", "--unsigned needs an account: add --as WHO, or choose a key that exists (there is no key %s)", a.ChosenKey())
		}
	}
	return nil, as, nil
}

// Leave writes requests to a file or stores them, and prints who must act next.
func Leave(a *command.Context, r *repo.Repository, out string, list ...request.Status) (err error) {
	text, ready := "", true
	a.Requested = true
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
		path, err := a.Output(out)
		if err == nil {
			err = AppendFile(a, path, text)
		}
		if err != nil {
			return err
		}
	}
	if a.JSON {
		return EmitRequests(a, list)
	}
	producer := "the branch's producer"
	for _, st := range list {
		a.Done("Request %s, not run yet: %s.", st.ID.Short(), human.Clean(st.Text(a.Who)))
		a.Say("  %s", Signatures(a, st))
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
	if out == "" && ready && sending.Pushes(a) {
		next = "aergo push"
	} else if out == "" {
		next += ". For another machine write a file: aergo request sign " + what + " -o FILE"
	}
	a.Next("%s", next)
	return nil
}

// SayStored prints a stored request, and who must act next.
func SayStored(a *command.Context, id objectstore.Hash) error {
	q, err := request.Stored(a.Repo.Ledger(), id)
	if err != nil {
		return err
	}
	st, err := request.Look(a.Repo.Ledger(), q)
	if err != nil {
		return err
	}
	return Leave(a, a.Repo, "", st)
}

// AppendFile adds a line to a file, and creates the file if it does not exist.
func AppendFile(a *command.Context, path, line string) error {
	f, err := a.Disk.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err == nil {
		_, err = io.WriteString(f, line)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be written: %w", path, err)
	}
	return nil
}

// EmitRequests prints requests as JSON.
func EmitRequests(a *command.Context, list []request.Status) error {
	all := slicesx.Map(list, func(p request.Status) jsonview.Request { return jsonview.RequestOf(p, a.Who) })
	return a.Emit(all)
}

// SayStuck names the user's requests that are not sent because they cannot run, such as those that have expired. It
// returns an error if there are any.
func SayStuck(a *command.Context, kept []request.Status) error {
	sending.SayStranded(a, kept)
	n := 0
	for _, st := range kept {
		if !sending.IsStuck(a, st) {
			continue
		}
		n++
		if sending.IsContribution(a, st) {
			continue
		}
		a.Warn("  ✗ %s  not sent: %s. To delete it: aergo request drop %s", human.Clean(st.Text(a.Who)), human.Clean(st.Problem.Error()), st.ID.Short())
		if st.Request.HasTransactions() {
			a.Note("      To sign it anew for the current branch: aergo request redo %s", st.ID.Short())
		}
	}
	if n == 0 {
		return nil
	}
	return fault.New(fault.BatchPartlyRefused, "The lines above give the reason for each, and the remedy.", "%s cannot run, and %s not sent", human.Plural(n, "request"), human.Were(n))
}

// Signatures describes who has signed a request and who still must.
func Signatures(a *command.Context, p request.Status) string {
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
		return fmt.Sprintf("%s; still needs %d of %s", signed, left, a.Merges().Approvers(p.Missing))
	}
	return signed
}
