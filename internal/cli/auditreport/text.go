package auditreport

import (
	"crypto"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Verdict is the result of a verification in words.
func Verdict(failed error, full bool) string {
	switch {
	case failed == nil && full:
		return "All signatures, rights and states are valid. The transactions were executed again.\n"
	case failed == nil:
		return "All signatures, rights and states are valid.\n"
	case fault.Is(failed, audit.IncompleteCode):
		return "THE VERIFICATION IS NOT COMPLETE. No error was found, but a part of the ledger could not be checked in full: see NOT PROVEN.\n"
	}
	what := "THE LEDGER IS NOT VALID."
	switch {
	case fault.ExitStatus(failed) != 6:
		what = "THE VERIFICATION COULD NOT BE COMPLETED, because of an I/O error on this machine."
	case fault.Is(failed, fault.NewerFormat):
		what = "THE LEDGER WAS NOT VERIFIED, because this program is too old for it."
	case fault.Is(failed, fault.EarlierFormat):
		what = "THE LEDGER WAS NOT VERIFIED, because it is in an earlier format. To convert it: aergo migrate OLD NEW"
	case fault.IsLocalFailure(failed):
		what = "THIS REPLICA OF THE LEDGER IS DAMAGED."
	}
	code := ""
	if f := fault.Shown(failed); f != nil {
		code = f.ID + " "
	}
	return what + "\n" + code + human.Clean(failed.Error()) + "\n"
}

// Verification is a finished run of aergo verify.
type Verification struct {
	Found  audit.Report
	Failed error // the error at which it ended, or nil
	Full   bool  // all transactions were executed again
	Known  bool  // the user has given the ledger's id
	Stamps []stamp.Finding

	Program string        // version and engine of this program
	Key     crypto.Signer // will sign the report
	File    string        // name of the report's file
}

// Text returns the text of the report. It uses the names of the directory, not those of this user, and UTC. After a failure
// it leaves out what cannot be read.
func Text(r *ledger.Ledger, v Verification) (string, error) {
	found, failed := v.Found, v.Failed
	t := &reportWriter{r: r}
	directory, err1 := r.Directory()
	origin, err2 := r.Origin()
	account, err3 := r.AccountFor(v.Key)
	branches, err4 := r.Branches()
	if err := errors.Join(err1, err2, err3, err4); err != nil && (failed == nil || fault.Is(failed, audit.IncompleteCode)) {
		return "", err
	}
	key, err := sign.KeyOf(v.Key)
	if err != nil {
		return "", err
	}
	done, signed := found.Activity, 0
	for _, s := range done.Signers {
		signed += s.Transactions
	}
	file := human.ShellWord(v.File)

	t.say("Verification of ledger %s", jsonview.ID(r.ID()))
	t.say("All times are in UTC.\n")
	t.WriteString(Verdict(failed, v.Full))
	if fault.Is(failed, audit.IncompleteCode) { // it went through all blocks
		failed = nil
	}
	if failed != nil {
		t.say("This report covers only what was verified before the error.\n")
	}
	content := human.Plural(found.Blocks, "block") + ", " + human.Plural(signed, "transaction")
	if again := found.Transactions - signed; again > 0 {
		content += fmt.Sprintf("; merges ran %d of them again", again)
	}
	facts := [][]string{
		{"verified", utc(r.Now()) + " with aergo-git " + v.Program},
		{"period", utc(done.First) + " to " + utc(done.Last)},
		{"content", content},
		{"directory", fmt.Sprintf("block #%d %s", directory.Number, jsonview.ID(directory.Block))},
		{"owner", called(r, directory.Owner)},
		{"signed by", called(r, account)},
		{"with key", sign.Fingerprint(key)},
		{"to check", "ssh-keygen -Y check-novalidate -n " + sign.FileNamespace + " -s " + file + ".sig < " + file},
	}
	if origin != nil {
		facts = append(facts, []string{"origin", fmt.Sprintf("ledger %s, up to its block #%d %s", jsonview.ID(origin.Ledger), origin.Number, jsonview.ID(origin.Block))})
	}
	for _, line := range human.Aligned(facts) {
		t.say("%s", line)
	}

	t.heads(branches, failed != nil, done.Verified)
	t.activity(done)
	t.edits(done.Edits, failed != nil || found.Shallow > 0)
	t.say("\nNOT PROVEN")
	if failed != nil {
		t.say("  - Anything that is not listed as verified above. There may be more errors, because verification stops at the first one.")
	}
	for _, line := range notProven(found, v.Full, v.Known) {
		t.say("  - %s", line)
	}
	return t.String(), nil
}

// reportWriter writes the parts of a report.
type reportWriter struct {
	strings.Builder
	r *ledger.Ledger
}

func (t *reportWriter) say(format string, args ...any) { fmt.Fprintf(t, format+"\n", args...) }

// list writes rows below a title. The first row names the columns.
func (t *reportWriter) list(title, none string, rows [][]string) {
	t.say("\n%s", title)
	if len(rows) < 2 {
		t.say("  %s", none)
		return
	}
	for i := range rows {
		rows[i][0] = "  " + rows[i][0]
	}
	for _, line := range human.Aligned(rows) {
		t.say("%s", line)
	}
}

// heads lists the branches. If the verification failed, it says up to which block each is verified.
func (t *reportWriter) heads(branches []ledger.Branch, failed bool, verified map[objectstore.Hash]bool) {
	rows := [][]string{{"branch", "number", "time", "block"}}
	if failed {
		rows[0] = append(rows[0], "verified up to")
	}
	local := false
	for _, h := range branches {
		name := human.Clean(h.Name)
		if !h.Registered {
			name, local = name+" *", true
		}
		row := []string{name, strconv.FormatUint(h.Number, 10), utc(h.Time), jsonview.ID(h.Head)}
		if failed {
			row = append(row, verifiedUpTo(t.r, h.Head, verified))
		}
		rows = append(rows, row)
	}
	t.list("HEADS", "none", rows)
	if local {
		t.say("  * the branch is not registered in the directory, and exists only in this replica")
	}
}

// activity says who signed, and what was deployed.
func (t *reportWriter) activity(done *audit.Activity) {
	rows := [][]string{{"blocks", "transactions", "refused", "first", "last", "account"}}
	for _, s := range done.Signers {
		rows = append(rows, []string{strconv.Itoa(s.Blocks), strconv.Itoa(s.Transactions), strconv.Itoa(s.Refused), utc(s.First), utc(s.Last), called(t.r, s.Account)})
	}
	t.list("WHO SIGNED HOW MUCH", "nobody", rows)

	rows = [][]string{{"time", "branch", "contract", "MIGRATION", "by", "transaction"}}
	for _, d := range done.Deploys {
		migrated := "no"
		if d.Migrated {
			migrated = "yes"
		}
		rows = append(rows, []string{utc(d.Time), human.Clean(d.Branch), human.Clean(d.Contract) + "@" + strconv.Itoa(d.Version), migrated, human.Clean(t.r.Called(d.Account)), jsonview.ID(d.Transaction)})
	}
	t.list("DEPLOYED CONTRACTS", "none", rows)
}

// edits lists the rows that changed without an action. partial means that some blocks could not be read.
func (t *reportWriter) edits(edits []audit.Edit, partial bool) {
	t.say("\nROWS CHANGED WITHOUT AN ACTION OF A CONTRACT")
	if partial {
		t.say("  The list covers only the blocks whose transactions were verified: see NOT PROVEN.")
	}
	if len(edits) == 0 {
		t.say("  none")
		return
	}
	table := [][]string{{"  time", "branch", "rows changed", "by", "transaction", "what"}}
	for _, e := range edits {
		what := human.Clean(e.Text)
		if e.Replayed {
			what = "replayed by a merge, cherry-pick or rebase: " + what
		}
		table = append(table, []string{"  " + utc(e.Time), human.Clean(e.Branch), strconv.Itoa(len(e.Rows)), human.Clean(t.r.Called(e.Account)), jsonview.ID(e.Transaction), what})
	}
	lines := human.Aligned(table)
	t.say("%s", lines[0])
	for i, e := range edits {
		t.say("%s", lines[i+1])
		for _, row := range e.Rows {
			t.say("      %-8s  %s.%s[%s]", row.Change, human.Clean(row.Contract), human.Clean(row.Table), human.Clean(keyLiterals(row.Key)))
		}
		for _, c := range e.Chosen {
			t.say("      %-8s  %s", "chosen", human.ChosenText(c))
		}
	}
}

// keyLiterals formats a primary key in full. Texts are quoted, so that two keys never look alike.
func keyLiterals(key []any) string {
	return strings.Join(slicesx.Map(key, func(v any) string {
		if text, ok := v.(string); ok {
			return strconv.Quote(text)
		}
		return human.Cell(v)
	}), ",")
}

// verifiedUpTo gives the number of the last verified block on the line of a head.
func verifiedUpTo(r *ledger.Ledger, head objectstore.Hash, verified map[objectstore.Hash]bool) string {
	for b, err := range r.History().Walk(true, head) {
		if err != nil {
			break
		}
		if verified[b.ID] {
			return strconv.FormatUint(uint64(b.Number), 10)
		}
	}
	return "nothing"
}

// notProven lists what the report does not prove, although a reader might think so.
func notProven(found audit.Report, full, known bool) []string {
	return append([]string{
		"That the ledger is complete. An outdated replica is valid, too: compare the heads above with the heads in other replicas.",
		"When a block was made. Its producer chooses the time; it is never before that of an earlier block.",
		notProvenOutside,
	}, unchecked(found, full, known)...)
}

const notProvenOutside = "Which person used a key, and that the rows are true outside of the ledger."

// unchecked lists what another verification could prove, and this one did not.
func unchecked(found audit.Report, full, known bool) (lines []string) {
	if !known {
		lines = append(lines, "That this is the right ledger. Its id was read from this replica: compare it with the id that somebody you trust gave you.")
	}
	if !full {
		lines = append(lines, "The results of the transactions. They were not executed again: aergo verify --full does that.")
	}
	lines = append(lines, Skipped(found)...)
	for _, n := range found.Notices {
		lines = append(lines, human.Clean(strings.TrimSpace(n.Code+" "+n.Text)))
	}
	return lines
}

// called returns an account in full, with its name in the directory.
func called(r *ledger.Ledger, account objectstore.Account) string {
	if name := r.NameOf(account); name != "" {
		return string(account) + " (" + human.Clean(name) + ")"
	}
	return string(account)
}

func utc(t time.Time) string { return t.UTC().Format("2006-01-02 15:04") }

// Skipped lists what a verification could not check.
func Skipped(report audit.Report) (lines []string) {
	for _, skipped := range []struct {
		count      int
		noun, what string
	}{
		{report.Imported, "block", "imported from format 0; their signatures and rows are valid, and the owner vouches for their rights and results"},
		{report.Shallow, "block", "of which this replica has only the headers; their signatures and rights are valid. To get the rest: aergo fetch --unshallow"},
		{report.Unjudged, "merge", "whose choice of calls was not checked, because this replica lacks their source blocks; their signatures are valid, and their results may be wrong"},
		{report.MissingFiles, "file", "whose contents are missing or damaged; their hashes are valid"},
		{report.Erased, "transaction", "whose arguments were erased"},
		{report.Unexecuted, "block", "executed again only in part, because arguments or rows were erased; the results of the other calls may be wrong"},
		{report.WithoutEVM, "block", "not executed again, because this machine lacks the EVM module of their Solidity contracts; their signatures are valid, and their results may be wrong. See: aergo explain AG0446"},
		{report.WithoutGas, "block", "whose rows and results are right, but whose gas was not recomputed, because this program was built with another SQLite. See: aergo explain AG0940"},
		{report.OtherEngine, "block", "not executed again, because this program does not have their engine; their signatures are valid, and their results may be wrong"},
	} {
		if skipped.count > 0 {
			lines = append(lines, human.Plural(skipped.count, skipped.noun)+" "+skipped.what)
		}
	}
	if len(report.Unproven) > 0 {
		lines = append(lines, "Calls that were not executed again have changed rows of: "+human.Clean(strings.Join(report.Unproven, ", ")))
	}
	return lines
}
