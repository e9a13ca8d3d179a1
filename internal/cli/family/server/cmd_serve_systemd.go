package server

import (
	"fmt"
	"os"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
)

// printSystemdUnit prints a systemd unit for aergo serve as it was called.
func printSystemdUnit(a *command.Context, flag, dir string, s daemon.Settings) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("looking for this program: %w", err)
	}
	if _, err := repo.MachineKey(dir); err != nil { // the unit has no write access to the key folder
		return err
	}
	command := []string{program, "serve", flag, dir}
	for _, x := range s.List() {
		if a.Flags.IsSet(x.Name) {
			command = append(command, "--"+x.Name, *x.Value)
		}
	}
	if a.Flags.Bool("replicate-all") {
		command = append(command, "--replicate-all")
	}
	keys, err := a.KeyFiles().Folder()
	if err != nil {
		return err
	}
	a.Say("%s", daemon.SystemdUnit(dir, keys, command))
	return nil
}
