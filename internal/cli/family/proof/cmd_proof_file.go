package proof

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func proofFile(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	_, rev, path, err := contents.AtRevision(a, r, c.Args().First())
	if err != nil {
		return err
	}
	if err := sending.RequireBlocks(a, r, rev); err != nil {
		return err
	}
	f, err := aergofs.Find(a.Ctx, r, rev, path)
	if err != nil {
		return err
	}
	contract, table, key := ledger.FilesContract, ledger.FilesTable, []any{path}
	if !strings.HasPrefix(path, "/") {
		cell, err := request.ParsePath(path)
		if err == nil {
			contract, table = cell.Contract, cell.Table
			key, err = a.KeyBegin(r, rev, contract, table, cell.Key, true)
		}
		if err != nil {
			return err
		}
	}
	data, err := proveRow(a, c, r, rev, contract, table, key)
	if err != nil || !c.IsSet("part") {
		if err == nil {
			err = writeProof(a, r.Ledger().ID(), data, "file "+path)
		}
		return err
	}
	in, err := contents.OpenFile(a, r, f)
	if err != nil {
		return err
	}
	part, err := in.Part(c.Int64("part"))
	if err != nil {
		return fault.New(fault.InvalidFlagValue, "", "--part: %w", err)
	}
	if data, err = (proof.FilePart{Row: data, Part: part}).Encode(); err != nil {
		return err
	}
	return writeProof(a, r.Ledger().ID(), data, "a part of file "+path)
}

// judgeFile compares a proven row with a file of the user, and reports or writes the part of a file that the proof has.
func judgeFile(a *command.Context, c *ucli.Context, p gateway.CheckedProof) error {
	given, output, part := c.String("file"), c.String("output"), p.Part
	if output != "" && part == nil {
		return fault.New(fault.InvalidArgument, "aergo proof file PATH --part N -o FILE", "the proof has no part of a file that --output could write")
	}
	if given == "" && part == nil {
		return nil
	}
	names, err := p.Files()
	if err != nil {
		return err
	}
	if part != nil {
		a.Done("Proven: bytes %d to %d of the %d bytes of the file.", part.Offset, part.Offset+uint64(len(part.Data)), part.Size)
	}
	if output != "" {
		path, err := a.Output(output)
		if err == nil {
			err = a.Disk.WriteNew(path, part.Data)
		}
		if err != nil {
			return fault.New(fault.FileAccess, "", "the part cannot be written: %w", err)
		}
	}
	if given == "" {
		return nil
	}
	in, err := a.Disk.Open(a.Path(given))
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be read: %w", given, err)
	}
	defer func() { _ = in.Close() }()
	is, err := files.NameOf(in)
	if err != nil {
		return fault.New(fault.FileAccess, "", "%s cannot be read: %w", given, err)
	}
	if !slices.Contains(names, is.Name) {
		return fault.New(fault.InvalidProof, "Ask for the file, or for a proof of this version.", "%s is not the proven file: its contents differ", given)
	}
	a.Done("%s is identical to the proven file.", given)
	return nil
}
