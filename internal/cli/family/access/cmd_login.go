package access

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/sync"
)

func LoginCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "login", Usage: "log in to a ledger with single sign-on (SSO)", ArgsUsage: "ADDRESS", Category: "start",
		Flags:       []ucli.Flag{&ucli.StringFlag{Name: "user", Usage: "your SSO user `NAME`, if the server asks for a password"}},
		Action:      a.Action(runLogin),
		RunsLocally: cmdline.Always,
	}
}

func runLogin(a *command.Context, c *ucli.Context) error {
	if places.IsInvitation(c.Args().First()) && !c.IsSet("user") {
		return runJoin(a, c)
	}
	host, isHost, err := places.KnownHosts(a).Parse(c.Args().First())
	if err == nil && isHost && host.Owner == "" && !c.IsSet("user") { // ParseAddress reports an error
		return checkLogin(a, host)
	}

	at, err := sync.ParseAddress(c.Args().First())
	if f := fault.Of(err); f != nil {
		return fault.New(f.ID, joinAdvice+" "+f.Next, "%w", err)
	}
	if err != nil {
		return err
	}
	key, err := a.KeyOrNew()
	if err != nil {
		return err
	}
	server := &sync.Client{Address: at, Key: key}
	defer server.Close()
	var step sso.Step
	if _, err := asksDoor(a, server, "begin", map[string]bool{"terminal": true}, &step); err != nil {
		return err
	}
	answer, err := followLoginStep(a, c, step)
	if err != nil {
		return err
	}
	var w sso.Identity
	for waits := true; waits; {
		if waits, err = asksDoor(a, server, "end", answer, &w); err != nil {
			return err
		}
	}
	a.Done("You are %s in this ledger: %s.", w.Name, strings.Join(w.Roles, ", "))
	if !w.Until.IsZero() {
		a.Say("  The identity provider gives no refresh token, so these roles last until %s UTC. Then log in again.", w.Until.UTC().Format(time.DateTime))
	}
	a.Next("aergo clone %s", c.Args().First())
	return a.Document(w)
}

const joinAdvice = "A host needs no login. Accept an invitation with aergo join LINK, or make a link on a computer that has joined: aergo device add\n" +
	"For single sign-on, give the address of a ledger."

// checkLogin tells the user who they are on a host. Their key logs them in with each command.
func checkLogin(a *command.Context, at places.HostPlace) error {
	known, err := places.KnownHosts(a).Get(at.Host)
	if err != nil {
		return err
	}
	if known.Home == "" {
		return fault.New(fault.InvalidValue, joinAdvice, "this computer has not joined %s", at.Host.URL)
	}
	return hosts.WithHost(a, at, func(s hosts.HostSession) error {
		if _, err := s.Devices(a.Ctx); err != nil {
			return err
		}
		a.Done("You are %s on %s. Your key logs you in with each command.", human.Clean(known.Name), at.Host.URL)
		return a.Document(hosts.JoinedJSON{Host: at.Host.URL, Owner: known.Home, Name: known.Name})
	})
}

// followLoginStep tells the user what to do, and asks for what the server needs.
func followLoginStep(a *command.Context, c *ucli.Context, step sso.Step) (answer sso.Response, err error) {
	answer.State = step.State
	if step.Password {
		if answer.User = c.String("user"); answer.User == "" {
			return answer, fault.New(fault.InvalidArgument, "aergo login "+c.Args().First()+" --user NAME", "the server needs the user name and password of your SSO account")
		}
		answer.Password, err = readLoginSecret(a, "Password of "+answer.User+": ")
		return answer, err
	}

	a.Say("Open %s", step.URL)
	if !step.Paste {
		a.Say("  and enter the code %s", step.Code)
		return answer, a.Out.Flush()
	}

	a.Say("  and paste the code that the browser shows after the login.")
	if err := a.Out.Flush(); err != nil {
		return answer, err
	}
	code, err := readLoginSecret(a, "Code: ")
	answer.Code = strings.TrimSpace(code)
	return answer, err
}

// readLoginSecret reads a password or a code from the terminal, or the first line of the input.
func readLoginSecret(a *command.Context, prompt string) (string, error) {
	if ask := a.Hidden(prompt); ask != nil {
		text, err := ask()
		return string(text), err
	}
	line, err := bufio.NewReader(a.Stdin).ReadString('\n')
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.TrimRight(line, "\r\n"), err
}

// asksDoor sends a step of a login to the server. waits is true if the user has not logged in yet.
func asksDoor(a *command.Context, server *sync.Client, step string, what, into any) (waits bool, err error) {
	body, err := json.Marshal(what)
	if err != nil {
		return false, err
	}
	u, err := url.Parse(server.Address.URL)
	if err != nil {
		return false, err
	}
	u.Path = "/-/login/" + step
	r, err := http.NewRequestWithContext(a.Ctx, http.MethodPost, u.String(), bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	answer, err := server.Do(r)
	if err != nil {
		return false, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, 1<<20))
	var no jsonview.Error
	switch {
	case err != nil:
		return false, fault.New(fault.Unreachable, "Try again.", "the server's response is incomplete: %w", err)
	case answer.StatusCode == http.StatusAccepted:
		return true, nil
	case answer.StatusCode == http.StatusOK && json.Unmarshal(text, into) == nil:
		return false, nil
	case json.Unmarshal(text, &no) == nil && no.Code != "":
		return false, fault.New(no.Code, human.Clean(no.Next), "%s", human.Clean(no.What))
	}
	return false, fault.New(fault.LoginRefused, "Ask the person who runs the server for the role reader or writer.", "%s does not offer single sign-on (SSO)", u.Host)
}
