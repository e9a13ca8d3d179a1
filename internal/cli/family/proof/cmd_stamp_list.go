package proof

import (
	"cmp"
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/peers/witness"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/ledger/stampbook"
	"github.com/aergo-git/aergo-git/repo"
)

// stampJSON has what another program needs to verify a stamp.
type stampJSON struct {
	stamp.Finding
	Message string `json:"message"`
	Token   []byte `json:"token,omitempty"`
	Proof   []byte `json:"proof,omitempty"`
}

func listStamps(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	trust, err1 := flags.Trust(c, a.ReadText)
	list, ignored, err2 := stampbook.List(r.Ledger())
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	records := []stampJSON{}
	for _, s := range list {
		found := s.Verify(trust, proof.OpenWitness)
		records = append(records, stampJSON{found, string(s.Message()), s.Token, s.Proof})
		if !a.JSON {
			fmt.Fprintln(a.Out, stampSentence(r.Ledger(), found))
		}
	}
	sayCheckedStamps(a, witness.Check{Ignored: ignored})
	return a.Document(records)
}

func stampSentence(l *ledger.Ledger, f stamp.Finding) string {
	return fmt.Sprintf("Block #%d %s of %s %s", f.Number, f.Block.Short(), human.Clean(string(l.SignedFor(f.Branch[:]).Name)), f)
}
