package server

import (
	"fmt"
	"slices"
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/peers/keepers"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxListedFiles is how many files with too few copies the text names. The JSON has all of them.
const maxListedFiles = 20

func peersCopiesCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "copies", Usage: "spread the contents of files over the peers, or check their copies", ArgsUsage: "[N|all]", Action: a.InRepo(peersCopies),
		Rights: func(c *ucli.Context) forward.Rights { return forward.Rights{LogsIn: !c.Args().Present()} },
		Description: `With N, an admin decides that N of the peers keep each file of main's history. The other peers drop
it when those have proved their copies, and fetch it when somebody reads it. With all, which is the
default, every replica keeps every file.

Without an argument, the keepers read and prove their copies now. The command lists the share of each
peer, and fails if a file has too few copies.`,
	}
}

func peersCopies(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	n, err := contents.PeerNetwork(a, r)
	if err != nil {
		return err
	}
	defer n.Close()
	if c.Args().Present() {
		return setCopies(a, r, c.Args().First(), len(n.Peers))
	}
	if n.Copies == 0 {
		a.Say("Every replica keeps every file.")
		return a.Document(copiesJSON{Peers: []keeperJSON{}, TooFew: []tooFewJSON{}})
	}
	return checkCopies(a, r, n)
}

func setCopies(a *command.Context, r *repo.Repository, given string, peers int) error {
	copies, err := strconv.Atoi(given)
	isNumber := err == nil && copies >= 1 && copies <= dd.MaxCopies
	if !isNumber && given != "all" {
		return fault.New(fault.InvalidArgument, "aergo peers copies 2", "the number of copies is 1 to %d, or all, and not %q", dd.MaxCopies, given)
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	changes, err := state.ChangesForCopies(copies)
	if err != nil {
		return err
	}
	// Each change is made even if it waits for the directory's producer, because only all of them give the setting.
	waits := false
	for _, change := range changes {
		if waits, err = rights.Change(a, r, change); err != nil {
			return err
		}
	}
	if waits {
		return nil
	}

	switch {
	case copies == 0:
		a.Done("Every replica keeps every file. The peers fetch what they lack.")
	case peers <= copies:
		a.Done("Each file stays on %s. The directory lists %d with an address, so nothing is dropped yet.", human.Plural(copies, "peer"), peers)
	default:
		a.Done("Each file stays on %d of the %d peers. The others drop it when those have proved their copies.", copies, peers)
	}
	return a.Document(map[string]any{"copies": copies})
}

type copiesJSON struct {
	Copies int          `json:"copies"` // 0: every replica keeps every file
	Files  int          `json:"files"`
	Peers  []keeperJSON `json:"peers"`
	TooFew []tooFewJSON `json:"too_few"`
}

type keeperJSON struct {
	Name   string `json:"name"`
	Files  int    `json:"files"`  // of which it is a keeper
	Proved int    `json:"proved"` // of these files
	Bytes  int64  `json:"bytes"`  // of the proved files, each rounded up to KiB
}

type tooFewJSON struct {
	Hash   string `json:"hash"`
	Path   string `json:"path,omitempty"` // at the head of main
	Proved int    `json:"proved"`
}

func checkCopies(a *command.Context, r *repo.Repository, n *keepers.Network) error {
	all, err := n.Count(a.Ctx)
	if err != nil {
		return err
	}
	report, err := copiesReport(r, n, all)
	if err != nil {
		return err
	}
	if err := a.Document(report); err != nil {
		return err
	}

	var lines [][]string
	for _, share := range report.Peers {
		proved := fmt.Sprintf("%d of %s proved", share.Proved, human.Plural(share.Files, "file"))
		lines = append(lines, []string{human.Clean(share.Name), proved, human.Size(share.Bytes)})
	}
	a.Columns(lines)
	if len(report.TooFew) == 0 {
		a.Done("%s, each proved by %s.", human.Plural(report.Files, "file"), human.Plural(n.Copies, "peer"))
		return nil
	}

	for _, file := range report.TooFew[:min(len(report.TooFew), maxListedFiles)] {
		a.Say("  %s  proved by %d  %s", file.Hash[:7], file.Proved, human.Clean(file.Path))
	}
	if failures := n.Failures(); failures != nil {
		a.Warn("%s", failures)
	}
	return fault.New(fault.FileIncomplete, "After a change, the peers need some time. If one is lost for good, remove it: aergo peers remove NAME",
		"too few copies are proved for %d of %s", len(report.TooFew), human.Plural(report.Files, "file"))
}

func copiesReport(r *repo.Repository, n *keepers.Network, all []keepers.Copies) (copiesJSON, error) {
	report := copiesJSON{Copies: n.Copies, Files: len(all), Peers: make([]keeperJSON, len(n.Peers)), TooFew: []tooFewJSON{}}
	for i, peer := range n.Peers {
		report.Peers[i].Name = n.NameOf(peer)
	}
	paths, err := pathsInMain(r)
	if err != nil {
		return report, err
	}
	for _, file := range all {
		for _, keeper := range n.Keepers(file.File) {
			share := &report.Peers[slices.Index(n.Peers, keeper)]
			share.Files++
			if slices.Contains(file.Proved, keeper) {
				share.Proved++
				share.Bytes += file.Size
			}
		}
		if len(file.Proved) < n.Copies {
			report.TooFew = append(report.TooFew, tooFewJSON{Hash: file.File.String(), Path: paths[file.File], Proved: len(file.Proved)})
		}
	}
	return report, nil
}

// pathsInMain returns one path for each file that has any at the head of main.
func pathsInMain(r *repo.Repository) (map[objectstore.Hash]string, error) {
	head, err := r.Ledger().Resolve(string(branch.Main))
	if err != nil {
		return nil, err
	}
	block, err := r.Ledger().History().Read(head)
	if err != nil {
		return nil, err
	}
	paths := map[objectstore.Hash]string{}
	err = r.Ledger().FilesIn(block.State, "", "", func(path string, f sqlcontract.File) error {
		paths[f.Name] = path
		return nil
	})
	return paths, err
}
