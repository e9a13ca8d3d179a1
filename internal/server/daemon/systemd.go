package daemon

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// SystemdUnit returns a unit that runs a command, which serves dir with the keys in a folder.
func SystemdUnit(dir, keys string, command []string) string {
	command = slices.Clone(command)
	for i, word := range command {
		// systemd reads quotes and backslashes like C, and has its own meaning of % and $
		quoted, _ := json.Marshal(word)
		command[i] = strings.NewReplacer("%", "%%", "$", "$$").Replace(string(quoted))
	}
	return fmt.Sprintf(`# Save as ~/.config/systemd/user/aergo-%s.service, then: systemctl --user enable --now aergo-%[1]s
# To start it at boot and keep it running after you log out: loginctl enable-linger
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
WantedBy=default.target`, PlaceOf(dir), strings.ReplaceAll(dir, "%", "%%"), strings.Join(command, " "), strings.ReplaceAll(keys, "%", "%%"))
}
