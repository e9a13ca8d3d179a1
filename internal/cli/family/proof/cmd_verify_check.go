package proof

import (
	"cmp"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/auditreport"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// checkedJSON describes a report that matches the ledger.
type checkedJSON struct {
	File   string   `json:"file"`
	Scope  string   `json:"scope"`
	Signer string   `json:"signer"`
	Key    string   `json:"key"`
	Gaps   []string `json:"gaps,omitempty"`
}

// openChecked reads the report of --check with its signature. It returns nil without that flag.
func openChecked(a *command.Context, c *ucli.Context) (*auditreport.Signed, error) {
	if !c.IsSet("check") {
		return nil, nil
	}
	file, err1 := a.Disk.ReadFile(a.Path(c.String("check")))
	signature, err2 := a.Disk.ReadFile(a.Path(c.String("check") + ".sig"))
	if err := cmp.Or(err1, err2); err != nil {
		return nil, fault.New(fault.FileAccess, "Keep a report FILE and its signature FILE.sig in one folder.", "the report cannot be read: %w", err)
	}
	signed, err := auditreport.Open(file, signature)
	return &signed, err
}

// checkReport recomputes a report, if there is one.
func checkReport(a *command.Context, l *ledger.Ledger, name string, signed *auditreport.Signed) (*checkedJSON, error) {
	if signed == nil {
		return nil, nil
	}
	r, err := signed.Check(a.Ctx, l, command.ProgramText())
	if err != nil {
		return nil, err
	}
	return &checkedJSON{name, r.Scope, r.Signer, sign.Fingerprint(signed.Key), r.Gaps}, nil
}

func sayChecked(a *command.Context, r *checkedJSON) {
	if r == nil {
		return
	}
	a.Done("%s matches this ledger.", r.File)
	for _, line := range append([]string{r.Scope, "Signed by " + r.Signer + ", key " + r.Key + "."}, r.Gaps...) {
		a.Say("  %s", human.Clean(line))
	}
}
