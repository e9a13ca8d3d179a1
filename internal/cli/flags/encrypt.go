package flags

import ucli "github.com/urfave/cli/v2"

// Encrypt returns the flags of the commands that write a bundle or attach a store.
func Encrypt() []ucli.Flag {
	return []ucli.Flag{
		&ucli.BoolFlag{Name: "encrypt", Usage: "encrypt with age, for your key"},
		&ucli.StringSliceFlag{Name: "recipient", Usage: "encrypt for `KEY` instead of your key: a name, a .pub file, ssh-ed25519 … or age1…; may be repeated"},
	}
}

// DecryptWith returns the flag of the commands that read a bundle or a store.
func DecryptWith() ucli.Flag {
	return &ucli.StringFlag{Name: "decrypt-with", Usage: "decrypt with `KEY` instead of your key: a name, or the file of an SSH or age key"}
}
