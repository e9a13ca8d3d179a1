package vcs

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/mergerules"
	"github.com/aergo-git/aergo-git/repo"
)

func RulesCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "rules", Usage: "show or set the merge rules of a plain database", ArgsUsage: "DATABASE", Category: "history",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "accept-all", Usage: "accept all proposed rules"},
			&ucli.StringSliceFlag{Name: "set", Usage: "give a column a rule, `TABLE.COLUMN=RULE`"},
			&ucli.StringSliceFlag{Name: "unset", Usage: "remove the rule of `TABLE.COLUMN`"},
		},
		Action:       a.InRepo(runRules),
		TakesMessage: true,
		Description: `A merge rule decides a collision that would otherwise be a conflict. aergo proposes rules from the
names and types of columns. None applies until you accept it.

  MAX, MIN              keep the later or the earlier time, or the higher or lower number
  SAME                  take two equal numbers as one change, as for a flag
  DELTA                 add the changes of both sides
  DELTA FROM 0          also add them in a row that both sides have inserted
  REFERENCES list (id)  follow that row, as a foreign key would
  RENUMBER              keep two new rows with one INTEGER PRIMARY KEY, and renumber the source's
  MANUAL                have no rule, and decline the proposed one

The rules are rows of the plain database DATABASE_merge_rules, so they replicate, and stay out of
the application's file. A contract declares its rules in its source instead, with MERGE RULE.`,
	}
}

func runRules(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	d, err := mergerules.Read(a.Ctx, r, "", c.Args().First())
	if err != nil {
		return err
	}
	if !c.Bool("accept-all") && !c.IsSet("set") && !c.IsSet("unset") {
		return showRules(a, d)
	}

	rules, err := editedRules(c, d)
	if err != nil {
		return err
	}
	if err := storeRules(a, r, d, rules); err != nil {
		return err
	}
	d.Accepted = rules
	a.Done("%s has %s.", d.Schema.Name, human.Plural(len(rules), "merge rule"))
	return a.Document(rulesJSON{d.Schema.Name, listRules(d)})
}

// editedRules applies the flags of the command to the rules of a database.
func editedRules(c *ucli.Context, d mergerules.Database) (plainrules.Rules, error) {
	schema, rules := d.Schema, slices.Clone(d.Accepted)
	if c.Bool("accept-all") {
		rules = rules.With(d.Proposed()...)
	}
	for _, given := range c.StringSlice("set") {
		name, text, hasRule := strings.Cut(given, "=")
		if !hasRule {
			return nil, fault.New(fault.InvalidArgument, "aergo rules "+schema.Name+" --set note.updated_at=MAX", "--set %s has no rule", given)
		}
		column, err := plainrules.ParseColumn(name)
		if err != nil {
			return nil, err
		}
		rule, err := plainrules.ParseFor(schema, column, text)
		if err != nil {
			return nil, err
		}
		rules = rules.With(rule)
	}

	for _, name := range c.StringSlice("unset") {
		column, err := plainrules.ParseColumn(name)
		if err != nil {
			return nil, err
		}
		at := slices.IndexFunc(rules, func(r plainrules.Rule) bool { return r.Column.Is(column) })
		if at < 0 {
			return nil, fault.New(fault.UnknownName, "aergo rules "+schema.Name, "%s has no merge rule", column)
		}
		rules = slices.Delete(rules, at, at+1)
	}
	return rules, nil
}

func storeRules(a *command.Context, r *repo.Repository, d mergerules.Database, rules plainrules.Rules) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	call, some, err := d.CallToStore(key, rules)
	if err != nil || !some {
		return err
	}
	_, err = signing.SubmitOrAsk(a, r, call)
	return err
}

type rulesJSON struct {
	Database string     `json:"database"`
	Rules    []ruleJSON `json:"rules"`
}

type ruleJSON struct {
	Table  string `json:"table"`
	Column string `json:"column"`
	Rule   string `json:"rule"` // empty for a suspected reference
	Status string `json:"status"`
}

// The statuses of a rule.
const (
	ruleAccepted  = "accepted"
	ruleUnused    = "unused" // it does not fit the schema, as after a rename
	ruleProposed  = "proposed"
	ruleSuspected = "suspected" // the column looks like a reference, but its name does not tell the table
)

// listRules returns the accepted rules, and what the schema suggests for the other columns.
func listRules(d mergerules.Database) []ruleJSON {
	list := []ruleJSON{}
	for _, rule := range d.Accepted {
		status := ruleAccepted
		if rule.Check(d.Schema) != nil {
			status = ruleUnused
		}
		list = append(list, ruleJSON{rule.Column.Table, rule.Column.Name, rule.Text(), status})
	}
	for _, rule := range d.Proposed() {
		list = append(list, ruleJSON{rule.Column.Table, rule.Column.Name, rule.Text(), ruleProposed})
	}
	for _, suspect := range plainrules.Suspects(d.Schema, d.Accepted) {
		if !suspect.HasParent() {
			list = append(list, ruleJSON{suspect.Column.Table, suspect.Column.Name, "", ruleSuspected})
		}
	}
	return list
}

func showRules(a *command.Context, d mergerules.Database) error {
	list, command := listRules(d), "aergo rules "+d.Schema.Name
	if len(list) == 0 {
		a.Say("%s has no merge rules, and its schema suggests none.", d.Schema.Name)
	}
	for _, group := range []struct{ status, heading, next string }{
		{ruleAccepted, "Accepted:", ""},
		{ruleUnused, "Accepted, but not fitting the present schema:", "To remove one: " + command + " --unset TABLE.COLUMN"},
		{ruleProposed, "Proposed:", "To accept them: " + command + " --accept-all. To decline one, add --set TABLE.COLUMN=MANUAL"},
		{ruleSuspected, "These look like references to an unknown table:", "To declare one: " + command + " --set 'TABLE.COLUMN=REFERENCES PARENT (id)'"},
	} {
		lines := ruleLines(list, group.status)
		if len(lines) == 0 {
			continue
		}
		a.Say("%s\n%s", group.heading, strings.Join(lines, "\n"))
		if group.next != "" {
			a.Say("%s", group.next)
		}
	}
	return a.Document(rulesJSON{d.Schema.Name, list})
}

// ruleLines returns the rules with a status, in two aligned columns.
func ruleLines(list []ruleJSON, status string) (lines []string) {
	list = slices.DeleteFunc(slices.Clone(list), func(rule ruleJSON) bool { return rule.Status != status })
	name := func(rule ruleJSON) string {
		return human.Clean(plainrules.Column{Table: rule.Table, Name: rule.Column}.String())
	}
	width := 0
	for _, rule := range list {
		width = max(width, len(name(rule)))
	}

	for _, rule := range list {
		line := "  " + name(rule) + strings.Repeat(" ", width-len(name(rule))) + "  " + human.Clean(rule.Rule)
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return lines
}

// shownProposals is the number of proposed rules that other commands show.
const shownProposals = 8

// noteProposedRules shows the rules that a schema suggests, and how to accept them.
func noteProposedRules(a *command.Context, d mergerules.Database) {
	name := d.Schema.Name
	lines := ruleLines(listRules(d), ruleProposed)
	if len(lines) == 0 {
		return
	}

	a.Note("The schema suggests %s, with which merges would ask less:", human.Plural(len(lines), "merge rule"))
	a.Note("%s", strings.Join(lines[:min(len(lines), shownProposals)], "\n"))
	if more := len(lines) - shownProposals; more > 0 {
		a.Note("  and %d more; to see all: aergo rules %s", more, name)
	}
	a.Note("To accept the proposal: aergo rules %s --accept-all", name)
}
