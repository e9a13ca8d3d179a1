package cli

import (
	"fmt"
	"os"

	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
)

// printSystemdUnit prints a systemd unit for aergo serve as it was called.
func printSystemdUnit(a *app, flag, dir string, s daemon.Settings) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("looking for this program: %w", err)
	}
	if _, err := repo.MachineKey(dir); err != nil { // the unit has no write access to the key folder
		return err
	}
	command := []string{program, "serve", flag, dir}
	for _, x := range s.List() {
		if a.cmd.IsSet(x.Name) {
			command = append(command, "--"+x.Name, *x.Value)
		}
	}
	if a.cmd.Bool("replicate-all") {
		command = append(command, "--replicate-all")
	}
	keys, err := a.keyFiles().Folder()
	if err != nil {
		return err
	}
	a.Say("%s", daemon.SystemdUnit(dir, keys, command))
	return nil
}
