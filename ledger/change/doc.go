// Package change builds changes of the directory for the requests of an admin, for example to
// anchor a branch, to start an epoch, to tag a block, or to change a name or keys. A change is in
// force after Repository.Change has added it to the directory, or after a request with the
// signatures of the admins has run.
//
// Only administration tools need it. An application starts with package aergo, at github.com/aergo-git/aergo-git.
package change
