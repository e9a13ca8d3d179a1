// Package keyring finds the keys of the user of a command.
//
// A key is an OpenSSH file in the key folder, with its public line beside it in NAME.pub. The key folder is AERGO_KEYS, or
// aergo-git/keys in the user's configuration folder. A key can also be given by its path, or as agent:COMMENT if ssh-agent has it.
//
// The folder also keeps the access tokens of clones. A token has no .pub file, so it is not listed, and is never chosen by itself.
package keyring
