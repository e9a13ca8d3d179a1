package cmdline

import (
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// Families is the order of `aergo help -a`.
var Families = [...]struct{ Name, Title string }{
	{"start", "Start"}, {"work", "Work"}, {"files", "Files"}, {"history", "History"}, {"trust", "Trust"}, {"care", "Maintenance"},
}

type CommandJSON struct {
	Command     string     `json:"command"`
	Form        string     `json:"form"`
	Usage       string     `json:"usage"`
	Description string     `json:"description"`
	Family      string     `json:"family"`
	Flags       []flagJSON `json:"flags"`
}

type flagJSON struct {
	Names []string `json:"names"`
	Value string   `json:"value"` // name of its value; "" if it takes none
	Usage string   `json:"usage"`
}

// PrintCommand prints the help of the command at a path, and returns its description for programs.
func PrintCommand(p *render.Printer, verbs []*Command, path []string) (CommandJSON, error) {
	level, where, family := verbs, "aergo", ""
	var found *Command
	for _, name := range path {
		c := FindCommand(level, name)
		if c == nil && found != nil && found.TakesCommand && FindCommand(verbs, name) != nil {
			c = FindCommand(verbs, name)
		}
		if c == nil {
			return CommandJSON{}, UnknownCommand(level, where, name)
		}
		if c.Category != "" {
			family = c.Category
		}
		found, level, where = c, c.Subcommands, where+" "+c.Name
	}
	p.Say("%s", strings.TrimRight(helpText(where, found), "\n"))
	return describe(where, family, found), nil
}

// PrintOverview lists the everyday commands.
func PrintOverview(p *render.Printer, verbs []*Command) {
	p.Say("A ledger that works like Git: signed blocks, branches, merges, SQL contracts.")
	p.Say("  aergo COMMAND [ARGUMENTS]     flags may appear anywhere\n")
	everyday := slices.DeleteFunc(slices.Clone(verbs), func(c *Command) bool { return c.Everyday == 0 })
	slices.SortStableFunc(everyday, func(a, b *Command) int { return a.Everyday - b.Everyday })
	var lines [][]string
	for _, c := range everyday {
		lines = append(lines, []string{"  " + c.Name, c.Usage})
	}
	p.Columns(lines)
	p.Say("\n  aergo demo             run a short demonstration in a temporary folder")
	p.Say("  aergo help -a          list all commands")
	p.Say("  aergo help COMMAND     show the usage and flags of a command")
	p.Say("  aergo explain CODE     explain an error code")
}

// PrintAllCommands lists all commands by family, and the global flags.
func PrintAllCommands(p *render.Printer, verbs []*Command, global []ucli.Flag) {
	for i, f := range Families {
		if i > 0 {
			p.Say("")
		}
		p.Say("%s", f.Title)
		var lines [][]string
		for _, c := range verbs {
			if c.Category != f.Name {
				continue
			}
			lines = append(lines, []string{"  " + c.Name, c.Usage})
			for _, list := range subNames(c) {
				lines = append(lines, []string{"", list})
			}
		}
		p.Columns(lines)
	}
	p.Say("\nFlags of every command")
	p.Columns(FlagLines(global))
}

// helpWidth is the longest line of subNames: with the commands on its left it fits a terminal of 80
// columns.
const helpWidth = 64

// subNames lists the subcommands of a command, on lines of at most helpWidth.
func subNames(c *Command) []string {
	var lines []string
	for i, s := range c.Subcommands {
		last := len(lines) - 1
		switch {
		case i == 0:
			lines = append(lines, c.Name+" "+s.Name)
		case len(lines[last])+1+len(s.Name) > helpWidth:
			lines[last] += "|"
			lines = append(lines, "  "+s.Name)
		default:
			lines[last] += "|" + s.Name
		}
	}
	return lines
}

// runs tells whether a command can run without a subcommand.
func runs(c *Command) bool {
	return len(c.Subcommands) == 0 || c.ArgsUsage != "" || len(c.Flags) > 0
}

func helpText(name string, c *Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n\n", name, c.Usage)
	if runs(c) {
		fmt.Fprintf(&b, "  %s\n", formsOf(name, c, "\n  "))
	}
	for _, s := range c.Subcommands {
		fmt.Fprintf(&b, "  %s\n      %s\n", formsOf(name+" "+s.Name, s, "\n  "), s.Usage)
	}
	if len(c.Subcommands) > 0 {
		fmt.Fprintf(&b, "\n"+
			"  Each of these commands has its own page, for example: aergo help %s %s\n", strings.TrimPrefix(name, "aergo "), c.Subcommands[0].Name)
	}
	if !runs(c) {
		return b.String()
	}
	if c.Description != "" {
		fmt.Fprintf(&b, "\n%s\n", c.Description)
	}
	if len(c.Flags) > 0 {
		b.WriteString("\n")
		b.WriteString(strings.Join(human.Aligned(FlagLines(c.Flags)), "\n") + "\n")
	}
	b.WriteString("\nFlags of every command: aergo help -a\n")
	return b.String()
}

// formsOf gives the command lines that the usage line of a command allows.
func formsOf(name string, c *Command, between string) string {
	flags := ""
	if len(c.Flags) > 0 {
		flags = " [FLAGS]"
	}
	forms := strings.Split(c.ArgsUsage, " | ")
	for i, form := range forms {
		forms[i] = strings.TrimSpace(name+" "+form) + flags
	}
	return strings.Join(forms, between)
}

func FlagLines(flags []ucli.Flag) [][]string {
	var lines [][]string
	for _, f := range flags {
		j := DescribeFlag(f)
		names := strings.Join(j.Names, ", ")
		if j.Value != "" {
			names += " " + j.Value
		}
		lines = append(lines, []string{"  " + names, j.Usage})
	}
	return lines
}

// DescribeFlag reads a flag's value name from the back quotes of its usage, as
// package flag does.
func DescribeFlag(f ucli.Flag) flagJSON {
	j := flagJSON{Names: slicesx.Map(f.Names(), dashed)}
	if d, ok := f.(ucli.DocGenerationFlag); ok {
		j.Usage = d.GetUsage()
		if d.TakesValue() {
			if parts := strings.SplitN(j.Usage, "`", 3); len(parts) == 3 {
				j.Value = parts[1]
			}
		}
		j.Usage = strings.ReplaceAll(j.Usage, "`", "")
	}
	return j
}

func describe(name, family string, c *Command) CommandJSON {
	return CommandJSON{strings.TrimPrefix(name, "aergo "), formsOf(name, c, " · "), c.Usage, c.Description, family, slicesx.Map(c.Flags, DescribeFlag)}
}

// DescribeCommands lists every command that can be run.
func DescribeCommands(verbs []*Command) []CommandJSON {
	var list []CommandJSON
	for _, c := range verbs {
		if runs(c) {
			list = append(list, describe("aergo "+c.Name, c.Category, c))
		}
		for _, s := range c.Subcommands {
			list = append(list, describe("aergo "+c.Name+" "+s.Name, c.Category, s))
		}
	}
	return list
}
