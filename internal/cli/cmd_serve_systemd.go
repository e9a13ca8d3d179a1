package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
)

// printSystemdUnit prints a systemd unit for aergo serve as it was called.
func (a *app) printSystemdUnit(flag, dir string, s daemon.Settings) error {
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
	for i, word := range command {
		// systemd reads quotes and backslashes like C, and has its own meaning of % and $
		quoted, _ := json.Marshal(word)
		command[i] = strings.NewReplacer("%", "%%", "$", "$$").Replace(string(quoted))
	}
	keys, err := a.keyFiles().Folder()
	if err != nil {
		return err
	}
	a.Say(`# Save as ~/.config/systemd/user/aergo-%s.service, then: systemctl --user enable --now aergo-%[1]s
[Unit]
Description=aergo serve %[2]s

[Service]
ExecStart=%[3]s
Environment="AERGO_KEYS=%[4]s"
Restart=on-failure
NoNewPrivileges=yes
ProtectSystem=strict
ReadWritePaths="%[2]s"

[Install]
WantedBy=default.target`, daemon.PlaceOf(dir), strings.ReplaceAll(dir, "%", "%%"), strings.Join(command, " "), strings.ReplaceAll(keys, "%", "%%"))
	return nil
}
