package devices

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"regexp"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// This file has the devices that use the command.

func (d *Device) run(stdout, stderr io.Writer, args ...string) int {
	env := map[string]string{"HOME": d.dir() + ".home"}
	args = append([]string{"aergo", "-C", d.dir(), "--key", d.keyFile(), "--yes"}, args...)
	return cli.Run(ctx, args, strings.NewReader(""), stdout, stderr, func(name string) string { return env[name] })
}

var codePattern = regexp.MustCompile(`AG\d{4}`)

// command runs aergo. Its error has the first code that the command has printed.
func (d *Device) command(args ...string) (string, error) {
	if d.Entrance == byPush {
		d.folder.Lock()
		defer d.folder.Unlock()
	}
	var stdout, stderr strings.Builder
	status := d.run(&stdout, &stderr, args...)
	output := stdout.String() + stderr.String()
	if args[0] != "--json" {
		log.Printf("aergo %s\n%s", strings.Join(args, " "), output)
	}

	code := codePattern.FindString(stderr.String() + stdout.String())
	listsConflicts := status == 1 && code == "" && strings.Contains(output, "conflict")
	// The device commits its file later, and so brings it up to date.
	leavesFileBehind := code == fault.PartlyDone && strings.Contains(output, "The working copy was not updated")
	if status == 0 || listsConflicts || leavesFileBehind {
		return stdout.String(), nil
	}
	if code == "" {
		return stdout.String(), fmt.Errorf("aergo %s: status %d: %s", args, status, output)
	}
	return stdout.String(), fault.New(code, "", "aergo %s: %s", args, output)
}

// startFollowing returns when the follower accepts other commands.
func (d *Device) startFollowing() error {
	output, input := io.Pipe()
	go func() { log.Fatal("aergo follow has ended with status ", d.run(input, input, "follow")) }()

	lines := bufio.NewScanner(output)
	for lines.Scan() && !strings.Contains(lines.Text(), "This replica follows") {
		log.Print(lines.Text())
	}
	err := lines.Err()
	go func() {
		for lines.Scan() {
			log.Print(lines.Text())
		}
	}()
	return err
}

func (d *Device) writeByCommand(w Write) error {
	script := strings.Join(w.Statements, "; ")
	if len(w.Statements) > 1 {
		script = "BEGIN; " + script + "; COMMIT"
	}
	_, err := d.command("sql", script)
	return err
}

func (d *Device) syncByCommand() error {
	if d.Entrance == byPush {
		_, err := d.command("push")
		if !fault.Is(err, fault.ReplayDiffers) {
			return err
		}
	}
	return d.resolveByCommand()
}

// headByCommand returns the head of the branch, or "" if work waits.
func (d *Device) headByCommand() (string, error) {
	output, err := d.command("--json", "status")
	if err != nil {
		return "", err
	}
	var status struct {
		Branch struct{ Head string }
		Remote struct {
			Waiting int `json:"waiting_calls"`
		}
	}
	if err := json.Unmarshal([]byte(output), &status); err != nil || status.Remote.Waiting > 0 {
		return "", err
	}
	return status.Branch.Head, nil
}

// resolveByCommand decides the open conflicts as resolve does.
func (d *Device) resolveByCommand() error {
	const maxChoices = 100
	for range maxChoices {
		output, failure := d.command("--json", "conflicts")
		if fault.Is(failure, fault.NoOpenMerge) {
			return nil
		}
		var open struct{ Conflicts []jsonview.Conflict }
		if err := json.NewDecoder(strings.NewReader(output)).Decode(&open); err != nil || len(open.Conflicts) == 0 {
			return errors.Join(err, failure)
		}

		c := open.Conflicts[0]
		log.Printf("conflict: %s %s: base %v, ours %v, theirs %v %s", c.Kind, c.Path, c.Base, c.Ours, c.Theirs, c.Text)
		_, err := d.command(append([]string{"resolve"}, d.choiceFor(c)...)...)
		isEnded := fault.Is(err, fault.NoSuchConflict) // by a block that the follower has fetched since; if it is not, the loop fails
		if err != nil && !isEnded && !fault.Is(err, fault.ReplayDiffers) {
			return err
		}
	}
	return fmt.Errorf("conflicts are left after %d choices", maxChoices)
}

// choiceFor returns the arguments of aergo resolve, to which the device's own changes are "theirs".
func (d *Device) choiceFor(c jsonview.Conflict) []string {
	switch {
	case d.leavesOut(c.Text):
		return []string{"--leave-out", c.Path}
	case c.Table == "contested" && d.keepsOwnValue(c.Theirs["v"], c.Ours["v"]):
		return []string{c.Path, "--theirs"}
	case c.Table == "contested":
		return []string{c.Path, "--ours"}
	case d.Storage != inPlain || c.Base == nil:
		return []string{"--both"}
	case c.Table == "counter":
		sum := c.Ours["n"].(float64) + c.Theirs["n"].(float64) - c.Base["n"].(float64)
		return []string{"--set", fmt.Sprintf("%s=%.0f", c.Path, sum)}
	}
	return []string{c.Path, "--theirs"}
}
