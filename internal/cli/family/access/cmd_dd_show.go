package access

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func directoryShow(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	d, err := r.Ledger().Directory()
	if err != nil {
		return err
	}
	waiting, err := request.Notices(r.Ledger())
	if err != nil {
		return err
	}
	d.Notices = append(d.Notices, waiting...)
	if a.JSON {
		return a.Emit(jsonview.DirectoryOf(d))
	}
	access := "private"
	if d.Public {
		access = "public: anybody may read"
	}
	if len(d.Open) > 0 {
		access += "; anybody may call " + strings.Join(d.Open, ", ")
	}
	if d.HasOpenDeploys {
		access += "; anybody may deploy"
	}
	producer := "the owner"
	if len(d.Validators) > 0 {
		producer = "validators " + a.Merges().Approvers(d.Validators)
	} else if d.Producer != d.Owner {
		producer = a.WhoFull(d.Producer)
	}
	if len(d.Standbys) > 0 {
		producer += ", standby " + a.WhoAll(d.Standbys)
	}
	a.Columns([][]string{
		{"ledger", jsonview.ID(d.Ledger)},
		{"owner", a.WhoFull(d.Owner)},
		{"producer", producer},
		{"directory", fmt.Sprintf("block #%d %s, %s, engine %d", d.Number, d.Block.Short(), a.Date(d.Time), d.Engine)},
		{"rules", access + "; " + rule(d.Threshold)},
	})
	all := c.Bool("all") || len(d.Identities)+len(d.Grants)+len(d.Branches)+len(d.Tags)+len(d.Peers) <= serving.Fitting
	ddSection(a, "identities", foremost(d.Identities, all, func(i dd.Identity) []int64 { return []int64{-i.Added} }), len(d.Identities), func(n int) ([]string, string) {
		i := d.Identities[n]
		return []string{human.Clean(i.Name), string(i.Account)}, ""
	})
	ddSection(a, "grants", foremost(d.Grants, all, rankGrant), len(d.Grants), func(n int) ([]string, string) {
		g := d.Grants[n]
		return []string{a.Who(g.Account), string(g.Shown().Role), human.Clean(g.Shown().Pattern), "by " + a.Who(g.By), a.Date(time.UnixMilli(g.Since))}, ""
	})
	ddSection(a, "branches", foremost(d.Branches, all, rankBranch), len(d.Branches), func(n int) ([]string, string) {
		return directoryBranch(a, d.Branches[n])
	})
	ddSection(a, "tags", foremost(d.Tags, all, func(t ledger.Tag) []int64 { return []int64{-t.Time.UnixMilli()} }), len(d.Tags), func(n int) ([]string, string) {
		t := d.Tags[n]
		return []string{human.Clean(t.Name), t.Block.Short(), a.Who(t.Tagger), a.Date(t.Time), human.Clean(t.Message)}, ""
	})
	ddSection(a, "peers", foremost(d.Peers, all, func(p dd.Peer) []int64 { return []int64{-p.Since} }), len(d.Peers), func(n int) ([]string, string) {
		return contents.PeerLine(a, d.Peers[n]), ""
	})
	serving.Unusual(a, d.Notices, c.Bool("all"))
	return nil
}

func rule(threshold uint64) string {
	if threshold == 1 {
		return "multi-admin operations need 1 admin's signature"
	}
	return "multi-admin operations need " + strconv.FormatUint(threshold, 10) + " admins' signatures"
}

// foremost returns the indices of the most important entries of a list, which have the lowest
// rank, in the order of the list. For a short list it returns all indices.
func foremost[T any](list []T, all bool, rank func(T) []int64) []int {
	places := make([]int, len(list))
	for i := range places {
		places[i] = i
	}
	if all || len(list) <= serving.Screenful {
		return places
	}
	slices.SortStableFunc(places, func(x, y int) int { return slices.Compare(rank(list[x]), rank(list[y])) })
	places = places[:serving.Screenful-1]
	slices.Sort(places)
	return places
}

// rankGrant sorts admins of all branches first, then by role, by pattern and by time.
func rankGrant(g dd.RoleRecord) []int64 {
	role := slices.Index([]dd.Role{dd.Admin, dd.Producer, dd.Writer, dd.Reader, dd.Caller}, g.Role)
	wide := cmp.Compare(1, len(g.Pattern)) // "*" before all others
	return []int64{int64(-wide), int64(role), -g.Since}
}

// rankBranch sorts main first, then protected branches, branches in this copy, and the newest
// ones.
func rankBranch(b ledger.DirectoryBranch) []int64 {
	last := b.Registered
	if b.Statement != nil {
		last = max(last, b.Statement.Time)
	}
	no := func(is bool) int64 { return int64(ledger.Rank(!is)) }
	return []int64{no(b.Name == "main"), no(b.Protection != nil), no(b.Local != ""), no(b.Statement != nil), -last}
}

// ddSection prints under a heading the lines with the given indices from a list of n entries, and counts the other entries. Each line can have more
// lines below it.
func ddSection(a *command.Context, title string, places []int, n int, line func(i int) (cells []string, below string)) {
	if n == 0 {
		return
	}
	a.Say("%s", title)
	lines, below := make([][]string, len(places)), map[int]string{}
	for i, place := range places {
		lines[i], below[i] = line(place)
		lines[i][0] = "  " + lines[i][0]
	}
	a.ColumnsWithNotes(lines, below)
	if left := n - len(places); left > 0 {
		a.Say("  … and %s more: aergo query \"SELECT * FROM dd.%s\"", human.Grouped(left), title)
	}
}

func directoryBranch(a *command.Context, b ledger.DirectoryBranch) (cells []string, below string) {
	head := "not in this replica"
	if b.Local != "" {
		head = b.Head.Short() + "  #" + strconv.FormatUint(b.Number, 10)
	}
	state := "not published yet"
	if st := b.Statement; st != nil {
		state = fmt.Sprintf("published head %s (statement %d, expires %s)", st.Block.Short(), st.Sequence, a.Date(time.UnixMilli(st.Expiry)))
	}
	if p := ledger.ProtectionOf(b.Branch); p != nil {
		below = "protected: " + strings.TrimSuffix(a.Protection(ledger.Branch{Policy: b.Policy, Protection: p}), ", producer "+a.Who(b.Producer))
	}
	return []string{human.Clean(b.Name), head, "producer " + a.Who(b.Producer), state}, below
}
