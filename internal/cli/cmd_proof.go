package cli

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/historycmd"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) proofCommand() *ucli.Command {
	output := &ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the proof to `FILE`"}
	return &ucli.Command{
		Name: "proof", Usage: "create and verify proofs of rows, files and transactions", Category: "trust",
		Subcommands: []*ucli.Command{
			{
				Name: "row", Usage: "prove that a row exists, or that it does not", ArgsUsage: "CONTRACT.TABLE KEY…",
				Flags: []ucli.Flag{output, &ucli.StringFlag{Name: "at", Usage: "prove the row at revision `REV`"}}, Action: a.inRepo(a.proofRow),
			},
			{
				Name: "file", Usage: "prove which file the ledger has at a path", ArgsUsage: "PATH[@REV]",
				Flags: []ucli.Flag{output, &ucli.Int64Flag{Name: "part", Usage: "include the 1 MB part of the file that contains byte `N`"}}, Action: a.inRepo(a.proofFile),
			},
			{Name: "tx", Usage: "prove a transaction and its result", ArgsUsage: "ID", Flags: []ucli.Flag{output}, Action: a.inRepo(a.proofTransaction)},
			{
				Name: "verify", Usage: "verify a proof", ArgsUsage: "FILE",
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "ledger", Usage: "the proof must belong to ledger `ID` (default: the ledger of this folder)"},
					&ucli.StringFlag{Name: "directory", Usage: "use the newer directory in `FILE`, written by aergo dd export"},
					&ucli.BoolFlag{Name: "final", Usage: "a quorum of validators must have signed the block"},
					&ucli.StringFlag{Name: "file", Usage: "the proof must be about the file `F`"},
					&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the proven part of a file to `FILE`"},
				},
				Action: a.proofVerify,
			},
			{Name: "promise", Usage: "check a server's signed promises to order transactions", ArgsUsage: "FILE [LATER]", Flags: []ucli.Flag{&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the evidence of a broken promise to `FILE`"}}, Action: a.proofPromise},
		},
	}
}

func (a *app) proofRow(c *ucli.Context, r *repo.Repository) error {
	name, table, ok := strings.Cut(c.Args().First(), ".")
	if !ok {
		return fault.New(fault.InvalidArgument, "aergo proof row "+cmp.Or(historycmd.TableNamed(r, c.String("at"), c.Args().First()), "CONTRACT.TABLE")+" KEY… -o FILE", "%q does not name a table: write CONTRACT.TABLE", c.Args().First())
	}
	key, err := a.rowKey(r, c.String("at"), name, table, c.Args().Tail())
	if err != nil {
		return err
	}
	proof, err := a.proveRow(r, c.String("at"), name, table, key)
	if err != nil {
		return err
	}
	return a.writeProof(proof, "row "+c.Args().First()+" "+strings.Join(c.Args().Tail(), " "))
}

func (a *app) proveRow(r *repo.Repository, rev, contract, table string, key []any) ([]byte, error) {
	return a.prove(r, func(r *repo.Repository, by crypto.Signer) ([]byte, error) {
		return r.ProveRow(a.ctx, by, rev, contract, table, key)
	})
}

// prove makes a proof. The producer publishes the head of his branch for the proof. Every other reader proves
// what the producer has published before.
func (a *app) prove(r *repo.Repository, with func(*repo.Repository, crypto.Signer) ([]byte, error)) ([]byte, error) {
	key, err := a.key()
	if err != nil {
		return nil, err
	}
	data, err := with(r, key)
	if !fault.Is(err, fault.PermissionDenied) && !fault.Is(err, fault.NotProducer) {
		return data, err
	}
	account, e := r.Ledger().AccountFor(key)
	if e != nil || r.Ledger().CheckRead(account, objectstore.Hash{}) != nil {
		return nil, err
	}
	return with(r.As(account), nil)
}

// rowKey reads key values by the types of the table's key.
func (a *app) rowKey(r *repo.Repository, rev, contract, table string, text []string) ([]any, error) {
	return a.keyBegin(r, rev, contract, table, text, true)
}

// keyBegin parses the first values of a key; with whole it requires all of them.
func (a *app) keyBegin(r *repo.Repository, rev, contract, table string, text []string, whole bool) ([]any, error) {
	k, err := a.contract(r, rev, contract)
	if err != nil {
		return nil, err
	}
	t := k.Table(table)
	if t == nil {
		names := slicesx.Map(k.Tables, func(t *sqlcontract.Table) string { return t.Name })
		return nil, fault.New(fault.NoSuchTable, suggest.JoinHints(suggest.DidYouMean(table, names), "Its tables: "+strings.Join(names, ", ")), "contract %s has no table %s", contract, table)
	}
	return t.ParseKey(text, whole)
}

func (a *app) proofTransaction(c *ucli.Context, r *repo.Repository) error {
	proof, err := a.prove(r, func(r *repo.Repository, by crypto.Signer) ([]byte, error) {
		return r.ProveTransaction(a.ctx, by, c.Args().First())
	})
	if err != nil {
		return err
	}
	return a.writeProof(proof, "transaction "+c.Args().First())
}

func (a *app) writeProof(proof []byte, what string) error {
	out, done, err := a.writeBinary(proof, "aergo proof … -o FILE", "a proof", "the proof")
	if done || err != nil {
		return err
	}
	a.Done("Proof of %s in %s, %d bytes.", human.Clean(what), out, len(proof))
	a.Next("aergo proof verify %s --ledger %s", out, jsonview.ID(a.repo.Ledger().ID()))
	return a.document(map[string]any{"file": out, "bytes": len(proof), "ledger": jsonview.ID(a.repo.Ledger().ID())})
}

// writeBinary writes data to the file of --output. Without that flag it writes to standard output and returns done.
func (a *app) writeBinary(data []byte, form, what, it string) (out string, done bool, err error) {
	out = a.cmd.String("output")
	if out == "" || out == "-" {
		if a.OutTerminal {
			return out, true, fault.New(fault.InvalidArgument, form, "%s is binary data and cannot be printed on a terminal", what)
		}
		_, err := a.Out.Write(data)
		return out, true, err
	}
	path, err := a.output(out)
	if err != nil {
		return out, false, err
	}
	if err := a.disk.WriteFile(path, data, 0o644); err != nil {
		return out, false, fault.New(fault.FileAccess, "", "%s cannot be written: %w", it, err)
	}
	return out, false, nil
}

func (a *app) proofVerify(c *ucli.Context) error {
	file := c.Args().First()
	data, err := a.readText(file, maxProof)
	if err != nil {
		return err
	}
	ledger, err := a.expectedLedger(c)
	if err != nil {
		return err
	}
	part, isPart := proof.ReadFilePart([]byte(data))
	if isPart {
		data = string(part.Row)
	}
	p, err := a.judge(c, []byte(data), ledger)
	if err != nil {
		return err
	}
	if c.Bool("final") && len(p.Quorum) == 0 {
		return fault.New(fault.NotFinal, "Ask for a proof from a branch with a validator set. To trust this one producer, leave --final out.",
			"the proof is valid, but block %s is not final: it was signed by a single producer, who could also sign a different history", p.Block.Short())
	}
	if err := a.judgeFile(c, p, part.Part, isPart); err != nil {
		return err
	}
	if a.JSON {
		return a.emit(jsonview.ProofOf(p, ledger != nil))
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
	lines = append(lines, []string{"  at", at + " of branch " + human.Clean(p.Branch)}, []string{"  block made by", a.WhoFull(p.Producer)}, published, []string{"  ledger", jsonview.ID(p.Ledger)})
	if !p.Origin.IsZero() {
		lines = append(lines, []string{"  origin", "ledger " + jsonview.ID(p.Origin) + ", which did not sign this proof"})
	}
	lines = append(lines, []string{"  rights checked at", fmt.Sprintf("directory block #%d %s, %s", p.DirectoryNumber, p.Directory.Short(), a.age(p.DirectoryTime))})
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
	if ledger == nil {
		a.Say("  Ask somebody you trust for the ledger id and compare it, or add --ledger ID.")
	}
	return nil
}

// judge verifies a proof. It uses the directory in --directory, or that of the current repository
// if it has the same ledger.
func (a *app) judge(c *ucli.Context, data []byte, ledger *objectstore.Hash) (proof.Report, error) {
	o := proof.Options{Ledger: ledger, Now: time.Now()}
	if file := c.String("directory"); file != "" {
		text, err := a.readText(file, maxProof)
		if err != nil {
			return proof.Report{}, err
		}
		o.Directory = []byte(text)
		return proof.Judge(data, o)
	}
	if a.repo != nil && ledger != nil && a.repo.Ledger().ID() == *ledger {
		return proof.JudgeHere(a.repo.Ledger(), data)
	}
	return proof.Judge(data, o)
}

func (a *app) age(t time.Time) string {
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

// expectedLedger returns --ledger, or the ledger of the current repository, or nil.
func (a *app) expectedLedger(c *ucli.Context) (*objectstore.Hash, error) {
	if h, err := givenLedger(c); err != nil || !h.IsZero() {
		return &h, err
	}
	r, err := a.open()
	switch {
	case err == nil:
		h := r.Ledger().ID()
		return &h, nil
	case fault.ExitStatus(err) == 3 || errors.Is(err, fs.ErrNotExist):
		return nil, nil
	}
	return nil, err
}

// givenLedger returns --ledger, or zero.
func givenLedger(c *ucli.Context) (h objectstore.Hash, err error) {
	if text := c.String("ledger"); text != "" {
		if h, err = objectstore.ParseHash(text); err != nil {
			return h, fault.New(fault.InvalidFlagValue, "Write all 64 digits of the ledger id: aergo status --json prints them.", "--ledger: %w", err)
		}
	}
	return h, nil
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
	case "absent":
		return "Proven: there is no row " + row
	}
	return "Proven: row " + row
}
