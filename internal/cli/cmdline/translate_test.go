package cmdline

import (
	"strings"
	"testing"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

var translateFlags = []ucli.Flag{&ucli.StringFlag{Name: "C"}, &ucli.StringFlag{Name: "title"}}

func TestOtherSpellings(t *testing.T) {
	for typed, want := range map[string]string{
		"-C pr pr create --body=false -B eu --head fix": "request open -C pr --description false --into eu fix",
		"pr create --title --body":                      "request open --title --body",
		"pr comment --body text 3":                      "request comment 3 text",
		"pr review 3 -r -b -text":                       "request changes 3 -- -text",
		"pr checkout 3":                                 "switch --request 3",
		"help pr create":                                "--help request open",
		"export item -o item.csv":                       "export --table item item.csv",
		"schema show item":                              "sql .tables item",
		"branch --list":                                 "branch",
	} {
		got, err := Translate(translateFlags, nil, strings.Fields(typed))
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, %v; want %s", typed, got, err, want)
		}
	}
}

func TestLinesThatKeepTheirSpelling(t *testing.T) {
	for _, typed := range []string{
		"branch --list eu", // without the flag, it would create the branch
		"tag -l -- v1",
		"export out.csv",
		"switch pr",
		"help request",
		"sql -- -c",
	} {
		got, err := Translate(translateFlags, nil, strings.Fields(typed))
		if err != nil || strings.Join(got, " ") != typed {
			t.Errorf("%s: got %q, %v", typed, got, err)
		}
	}
}

func TestRefusedSpellings(t *testing.T) {
	for typed, code := range map[string]string{
		"backup sync":               fault.UnknownCommand,
		"pr review 3":               fault.UnknownCommand,
		"pr create --body":          fault.InvalidFlagValue,
		"pr review 3 --approve=yes": fault.InvalidFlagValue,
	} {
		if _, err := Translate(translateFlags, nil, strings.Fields(typed)); !fault.Is(err, code) {
			t.Errorf("%s: got %v, want %s", typed, err, code)
		}
	}
}
