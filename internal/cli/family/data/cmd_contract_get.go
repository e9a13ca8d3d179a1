package data

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/testreport"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// contractGetCommand returns aergo contract get.
func contractGetCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "get", Usage: "download a contract and its tests, and run the tests", ArgsUsage: "URL[#CODE]", Action: a.Action(contractGet),
		RunsLocally: cmdline.Always,
		Description: `URL points to a contract, NAME.sql, with NAME_test.sql next to it. Both are saved in the current
folder. To accept only one exact version, append #CODE to the URL, where CODE is the hash that the
command prints.`,
	}
}

// gotContractJSON is a contract that came from a URL.
type gotContractJSON struct {
	Contract string   `json:"contract"`
	Code     string   `json:"code"`   // hash of the source, as aergo contract list shows it
	Origin   string   `json:"origin"` // a URL that is pinned to this source
	Files    []string `json:"files"`
}

func contractGet(a *command.Context, c *ucli.Context) error {
	from, pin, _ := strings.Cut(c.Args().First(), "#")
	u, err := url.Parse(from)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" {
		next := "aergo contract get https://example.org/contracts/bank.sql"
		if command.ValidContractName.MatchString(from) {
			next = "To print a deployed contract: aergo contract show " + from + "\nTo download one: " + next
		}
		return fault.New(fault.InvalidArgument, next, "%q is not the URL of a contract", from)
	}
	name, ok := strings.CutSuffix(path.Base(u.Path), ".sql")
	if !ok || !command.ValidContractName.MatchString(name) {
		return fault.New(fault.InvalidArgument, "aergo contract get https://example.org/contracts/bank.sql", "the URL has to end with the name of a contract and .sql")
	}
	source, err := download(a.Ctx, nil, u)
	if err != nil {
		return err
	}
	if strings.HasPrefix(strings.TrimSpace(source), "<") {
		return fault.New(fault.ContractSyntax, "On GitHub or GitLab, open the file, click Raw, and use that address.", "%s is a web page, not the source of a contract", u.Redacted())
	}
	contract, err := sqlcontract.Compile(name, source)
	if err != nil {
		return err
	}
	code := jsonview.ID(contract.Code)
	origin := (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath, Fragment: code}).String() // no password or token: a deploy keeps it for ever
	if pin != "" && pin != code {
		return fault.New(fault.BadSignature, "Compare the new source with the one that you know, before you use it: aergo contract get "+human.ShellWord(from), "the contract at %s has changed: its code hash is %s, not %s", u.Redacted(), code, pin)
	}
	u.Path = strings.TrimSuffix(u.Path, ".sql") + contracttest.Suffix
	tests, err := download(a.Ctx, nil, u)
	if err != nil {
		return fmt.Errorf("the contract has no tests that can be run: %w", err)
	}
	files, err := writeContract(a, name, []byte(source), []byte(tests))
	if err != nil {
		return err
	}
	a.Done("%s and %s.", files[0], files[1])
	a.Say("  To get exactly this source again: aergo contract get %s", human.ShellWord(origin))
	if err := a.Document(gotContractJSON{name, code, origin, files}); err != nil {
		return err
	}
	list, err := testFilesIn(a, files[1:])
	if err != nil {
		return err
	}
	reports := runContractTests(a, list, contracttest.Options{})
	if !a.JSON {
		if err := a.Document(testreport.Print(&a.Printer, reports, false, false)); err != nil {
			return err
		}
		a.Next("read %s · aergo deploy %[1]s --origin %s", files[0], human.ShellWord(origin))
	}
	return testVerdict(a, reports)
}

// download returns a text file of another machine.
func download(ctx context.Context, via http.RoundTripper, u *url.URL) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return "", err
	}
	client := http.Client{Transport: via, Timeout: 30 * time.Second, CheckRedirect: func(to *http.Request, before []*http.Request) error {
		if to.URL.Scheme != "https" && before[len(before)-1].URL.Scheme == "https" {
			return fault.New(fault.FileAccess, "Ask the author of the contract for an address with https.", "%s redirects to an address without https, where others could change the contract", u.Redacted())
		}
		if len(before) > 10 {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	answer, err := client.Do(r)
	if f := fault.Of(err); f != nil {
		return "", f
	}
	if err != nil {
		return "", fault.New(fault.Unreachable, "Try again.", "%s cannot be read: %w", u.Redacted(), err)
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.StatusCode != http.StatusOK {
		return "", fault.New(fault.FileAccess, "Check the address.", "%s cannot be read: the server responded with %s", u.Redacted(), human.Clean(answer.Status))
	}
	text, err := io.ReadAll(io.LimitReader(answer.Body, command.MaxSource+1))
	if err != nil {
		return "", fault.New(fault.Unreachable, "Try again.", "%s cannot be read: %w", u.Redacted(), err)
	}
	if len(text) > command.MaxSource {
		return "", fault.New(fault.FileTooLarge, "", "%s is larger than %d bytes", u.Redacted(), command.MaxSource)
	}
	return string(text), nil
}
