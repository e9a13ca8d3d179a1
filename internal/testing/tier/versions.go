package tier

import (
	"fmt"
	"os/exec"
	"regexp"

	"golang.org/x/mod/semver"
)

// oldest has the oldest version of a judge whose verdict the tests accept. Any version of another program will do.
var oldest = map[string]string{
	"git":      "2.39",
	"mypy":     "2.3",
	"node":     "26.0",
	"python3":  "3.9",
	"redocly":  "2.0",
	"sqlite3":  "3.40",
	"stubtest": "2.3",
	"tsc":      "7.1",
}

var versionNumber = regexp.MustCompile(`\d+\.\d+`)

// lacking describes what must be installed before a test can use the program. It returns "" if the program is fit.
func lacking(program string) string {
	if _, err := exec.LookPath(program); err != nil {
		return program
	}
	wanted, hasLimit := oldest[program]
	if !hasLimit {
		return ""
	}

	output, err := exec.Command(program, "--version").Output()
	if err != nil {
		return fmt.Sprintf("a working %s (--version: %v)", program, err)
	}
	found := versionNumber.FindString(string(output))
	if semver.Compare("v"+found, "v"+wanted) < 0 {
		return fmt.Sprintf("%s %s or later (found %q)", program, wanted, found)
	}
	return ""
}
