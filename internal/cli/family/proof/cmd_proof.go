package proof

import (
	"crypto"
	"fmt"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/linking"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func ProofCommand(a *command.Context) *cmdline.Command {
	output := &ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the proof to `FILE`"}
	full := &ucli.BoolFlag{Name: "full", Usage: "include the whole directory, so that the verifier checks every change of rights"}
	return &cmdline.Command{
		Name: "proof", Usage: "create and verify proofs of rows, files and transactions", Category: "trust",
		Subcommands: []*cmdline.Command{
			{
				Name: "row", Usage: "prove that a row exists, or that it does not", ArgsUsage: "CONTRACT.TABLE KEY…",
				Flags: []ucli.Flag{
					output, full, signing.ServerFlag(), &ucli.StringFlag{Name: "at", Usage: "prove the row at revision `REV`"},
					&ucli.BoolFlag{Name: "link", Usage: "include all that a linked ledger needs, at any size, and the contract's source"},
				},
				Action:    hereOrOnServer(a, proofRow, fetchRow),
				Completes: cmdline.Table,
			},
			{
				Name: "file", Usage: "prove which file the ledger has at a path", ArgsUsage: "PATH[@REV]",
				Flags: []ucli.Flag{output, full, &ucli.Int64Flag{Name: "part", Usage: "include the 1 MB part of the file that contains byte `N`"}}, Action: a.InRepo(proofFile),
			},
			{Name: "tx", Usage: "prove a transaction and its result", ArgsUsage: "ID", Flags: []ucli.Flag{output, full, signing.ServerFlag()}, Action: hereOrOnServer(a, proofTransaction, fetchTransaction)},
			{
				Name: "consistency", Usage: "prove that the head of a branch extends an earlier block", ArgsUsage: "REV [BRANCH]",
				Flags: []ucli.Flag{output}, Action: a.InRepo(proofConsistency),
			},
			{
				Name: "verify", Usage: "verify a proof", ArgsUsage: "FILE",
				Flags: append([]ucli.Flag{
					&ucli.StringFlag{Name: "ledger", Usage: "the proof must belong to ledger `ID` (default: the ledger of this folder)"},
					&ucli.StringFlag{Name: "directory", Usage: "use the newer directory in `FILE`, written by aergo dd export"},
					&ucli.StringFlag{Name: "accept-branch", Usage: "accept a proof of the unregistered branch `NAME`, which any writer can make"},
					&ucli.BoolFlag{Name: "accept-unpublished", Usage: "accept a block that its producer has not published, and can still undo"},
					&ucli.BoolFlag{Name: "accept-unconfirmed", Usage: "accept a block that the branch may have dropped at a later takeover or anchor"},
					&ucli.BoolFlag{Name: "final", Usage: "a quorum of validators must have signed the block"},
					&ucli.StringFlag{Name: "file", Usage: "the proof must be about the file `F`"},
					&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the proven part of a file to `FILE`"},
					&ucli.StringFlag{Name: "extends", Usage: "the proof's head must extend `BLOCK`: a whole id, or the block of an earlier proof file"},
				}, flags.StampTrust()...),
				Action:    a.Action(proofVerify),
				Completes: cmdline.Files,
				Description: `The command needs the id of the ledger, from --ledger or from the current folder. It refuses a proof
of an unregistered branch, or of a block that may be undone, unless a flag accepts that.

A proof shows the directory (the ledger's record of keys and rights) as of its creation, so it
cannot show later changes of rights. Inside a replica, the command also checks that replica's
directory. Elsewhere, pass a newer export with --directory.`,
			},
			{
				Name: "promise", Usage: "check a server's signed promises to order transactions", ArgsUsage: "FILE [LATER]", Flags: []ucli.Flag{&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the evidence of a broken promise to `FILE`"}}, Action: a.Action(proofPromise),
				Description: `If a call is sent with until=ordered, the server responds before storing the block, with a signed
promise of the call's position. aergo proof promise compares that promise with a later promise, to
check that the first was kept. A server restart between the two cancels the first promise.`,
			},
		},
	}
}

func proofRow(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	full, err := command.QualifiedTable(r, c.Args().First(), c.String("at"))
	if err != nil {
		return err
	}
	name, table, _ := strings.Cut(full, ".")
	if err := sending.RequireBlocks(a, r, c.String("at")); err != nil {
		return err
	}
	key, err := a.KeyBegin(r, c.String("at"), name, table, c.Args().Tail(), true)
	if err != nil {
		return err
	}
	proof, err := proveRow(a, c, r, c.String("at"), name, table, key)
	if err != nil {
		return err
	}
	return writeProof(a, r.Ledger().ID(), proof, "row "+full+" "+strings.Join(c.Args().Tail(), " "))
}

func proveRow(a *command.Context, c *ucli.Context, r *repo.Repository, rev, contract, table string, key []any) ([]byte, error) {
	return proveOnLedger(a, c, r, func(r *repo.Repository, by crypto.Signer) ([]byte, error) {
		return r.ProveRow(a.Ctx, by, rev, contract, table, key)
	})
}

// proveOnLedger makes a proof. The producer publishes the head of its branch for it. Anybody else who has the folder needs no key, and proves
// what the producer has signed before.
func proveOnLedger(a *command.Context, c *ucli.Context, r *repo.Repository, with func(*repo.Repository, crypto.Signer) ([]byte, error)) ([]byte, error) {
	if c.Bool("full") {
		r = r.FullProofs()
	} else if c.Bool("link") {
		r = r.LinkProofs()
	}
	key, err := a.Key()
	if fault.Is(err, fault.NoSuchKey) && !c.IsSet("key") {
		return with(r, nil)
	} else if err != nil {
		return nil, err
	}
	data, err := with(r, key)
	switch {
	case fault.Is(err, fault.PermissionDenied), fault.Is(err, fault.NotProducer):
		return with(r, nil)
	case fault.Is(err, fault.RestoredFolder): // it must not sign
		if data, keyless := with(r, nil); keyless == nil {
			return data, nil
		}
	}
	return data, err
}

func proofConsistency(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	proof, err := proveOnLedger(a, c, r, func(r *repo.Repository, by crypto.Signer) ([]byte, error) {
		return r.ProveConsistency(a.Ctx, by, c.Args().Get(1), c.Args().First())
	})
	if err != nil {
		return err
	}
	return writeProof(a, r.Ledger().ID(), proof, "the history since "+c.Args().First())
}

func proofTransaction(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	proof, err := proveOnLedger(a, c, r, func(r *repo.Repository, by crypto.Signer) ([]byte, error) {
		return r.ProveTransaction(a.Ctx, by, c.Args().First())
	})
	if err != nil {
		return err
	}
	return writeProof(a, r.Ledger().ID(), proof, "transaction "+c.Args().First())
}

func writeProof(a *command.Context, ledger objectstore.Hash, proof []byte, what string) error {
	out, done, err := a.WriteBinary(proof, "aergo proof … -o FILE", "a proof", "the proof")
	if done || err != nil {
		return err
	}
	a.Done("Proof of %s in %s, %d bytes.", human.Clean(what), out, len(proof))
	a.Next("aergo proof verify %s --ledger %s", out, jsonview.ID(ledger))
	return a.Document(map[string]any{"file": out, "bytes": len(proof), "ledger": jsonview.ID(ledger)})
}

func proofVerify(a *command.Context, c *ucli.Context) error {
	file := c.Args().First()
	data, err := a.ReadText(file, linking.MaxProofFile)
	if err != nil {
		return err
	}
	ledger, err := a.KnownLedger(c)
	if err != nil {
		return err
	}
	checked, err := gateway.CheckProof([]byte(data), func(data []byte) (proof.Report, error) { return judgeProof(a, c, data, &ledger) })
	if err != nil {
		return err
	}
	p := checked.Report
	if c.Bool("final") && len(p.Quorum) == 0 {
		return fault.New(fault.NotFinal, "Ask for a proof from a branch with a validator set. To trust this one producer, leave --final out.",
			"the proof is valid, but block %s is not final: it was signed by a single producer, who could also sign a different history", p.Block.Short())
	}
	if asksForStamp := c.IsSet("tsa-roots") || c.IsSet("witness-id"); asksForStamp && !anyVerified(p.Stamps) {
		return fault.New(fault.VerificationIncomplete, "Ask for a proof with such a stamp. To check the proof alone, name no witness.",
			"the proof is valid, but no witness that you trust has stamped it")
	}
	if err := judgeFile(a, c, checked); err != nil {
		return err
	}
	if a.JSON {
		return a.Emit(jsonview.ProofOf(p))
	}
	a.Done("%s", proofText(p))
	at := "block " + p.Block.Short() + " (number " + strconv.FormatUint(p.Number, 10) + ", " + a.Date(p.Time) + ")"
	var lines [][]string
	if p.Account != "" {
		lines = append(lines, []string{"  signed by", a.WhoFull(p.Account)})
	}
	published := []string{"  published", "block " + p.Published.Short() + ", statement " + strconv.FormatUint(p.Statement, 10)}
	if len(p.Producers) > 0 {
		published = []string{"  final", fmt.Sprintf("block %s, signed by %d of %d validators: %s", p.Published.Short(), len(p.Quorum), len(p.Producers), a.WhoAll(p.Quorum))}
	}
	if p.Unpublished {
		published = []string{"  signed", "block " + p.Published.Short()}
	}
	if p.MergedInto != "" {
		at += ", merged into branch " + human.Clean(p.MergedInto)
	} else {
		at += " of branch " + human.Clean(p.Branch)
	}
	lines = append(lines, []string{"  at", at}, []string{"  block made by", a.WhoFull(p.Producer)}, published, []string{"  ledger", jsonview.ID(p.Ledger)})
	if !p.Origin.IsZero() {
		lines = append(lines, []string{"  origin", "ledger " + jsonview.ID(p.Origin) + ", which did not sign this proof"})
	}
	lines = append(lines, []string{"  rights checked at", fmt.Sprintf("directory block #%d %s, %s", p.DirectoryNumber, p.Directory.Short(), proofAge(a, p.DirectoryTime))})
	for _, s := range p.Stamps {
		lines = append(lines, []string{"  witnessed", human.Clean(s.String())})
	}
	if len(p.Hidden) > 0 {
		lines = append(lines, []string{"  hidden columns", human.Clean(strings.Join(p.Hidden, ", "))})
	}
	a.Columns(lines)
	for _, n := range p.Notices {
		a.Say("  %s %s", a.Paint("33", "!"), human.Clean(strings.TrimSpace(n.Code+" "+n.Text)))
	}
	if len(p.Row) > 0 {
		columns := p.Columns
		for i := len(columns); i < len(p.Row); i++ {
			columns = append(columns, "column "+strconv.Itoa(i+1))
		}
		if err := a.PrintRows(columns, [][]any{p.Row}); err != nil {
			return err
		}
	}
	return nil
}

// judgeProof verifies a proof. It uses the directory in --directory, or that of the current repository
// if it has the same ledger.
func judgeProof(a *command.Context, c *ucli.Context, data []byte, ledger *objectstore.Hash) (proof.Report, error) {
	accepted := proof.Gaps{Branch: c.String("accept-branch"), Unpublished: c.Bool("accept-unpublished"), Unconfirmed: c.Bool("accept-unconfirmed")}
	o := proof.Options{Ledger: ledger, Now: time.Now(), Accept: accepted}
	var err error
	if o.Witnesses, err = flags.Trust(c, a.ReadText); err != nil {
		return proof.Report{}, err
	}
	if c.IsSet("extends") {
		if o.Extends, err = earlierBlock(a, c.String("extends"), ledger); err != nil {
			return proof.Report{}, err
		}
	}
	if file := c.String("directory"); file != "" {
		text, err := a.ReadText(file, linking.MaxProofFile)
		if err != nil {
			return proof.Report{}, err
		}
		o.Directory = []byte(text)
		return proof.Judge(data, o)
	}
	if r := a.Repo; r != nil && r.Ledger().ID() == *ledger {
		return o.JudgeHere(r.Ledger(), data)
	}
	return proof.Judge(data, o)
}

// earlierBlock reads the value of --extends. It takes no prefix of an id, because a forger could make another block with that prefix.
func earlierBlock(a *command.Context, given string, ledger *objectstore.Hash) (objectstore.Hash, error) {
	if id, err := objectstore.ParseHash(given); err == nil && !id.IsZero() {
		return id, nil
	}
	var earlier proof.Report
	text, err := a.ReadText(given, linking.MaxProofFile)
	if err == nil {
		earlier, err = proof.Judge([]byte(text), proof.Options{Ledger: ledger, Accept: proof.AllGaps()}) // only the id of its block counts
	}
	if err != nil {
		return objectstore.Hash{}, fault.New(fault.InvalidFlagValue, "", "--extends takes all 64 digits of a block's id, or a proof file: %w", err)
	}
	if earlier.Kind == "consistency" {
		return earlier.Published, nil
	}
	return earlier.Block, nil
}

func proofAge(a *command.Context, t time.Time) string {
	switch d := time.Since(t); {
	case d < 0:
		return "ahead of this machine's clock: " + a.Date(t)
	case d < time.Hour:
		return "less than an hour old: " + a.Date(t)
	case d < 48*time.Hour:
		return human.Plural(int(d.Hours()), "hour") + " old: " + a.Date(t)
	default:
		return human.Plural(int(d.Hours())/24, "day") + " old: " + a.Date(t)
	}
}

func proofText(p proof.Report) string {
	key := slicesx.Map(p.Key, human.Cell)
	row := fmt.Sprintf("%s.%s %s", p.Contract, p.Table, strings.Join(key, " "))
	switch p.Kind {
	case "transaction":
		s := "Proven: transaction " + p.Transaction.Short()
		if p.Call != "" {
			s += ", " + human.Clean(p.Call)
		}
		if p.Receipt != nil {
			s += ", " + p.Receipt.Status.String()
			if why := jsonview.ReasonOf(*p.Receipt); why != "" {
				s += ": " + human.Clean(why) + " [" + p.Receipt.Code + "]"
			}
		}
		return s
	case "consistency":
		return fmt.Sprintf("Proven: block #%d %s extends block #%d %s", p.PublishedNumber, p.Published, p.Number, p.Block)
	case "absent":
		return "Proven: there is no row " + row
	}
	return "Proven: row " + row
}
