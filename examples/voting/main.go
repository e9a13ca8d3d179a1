// Command voting holds an anonymous vote on a ledger, with the blind signatures of RFC 9474. README.md describes the protocol,
// and what it does not protect against.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
)

const usage = `usage: voting COMMAND LEDGER POLL ARGUMENTS

LEDGER is the address that aergo serve prints. For recount, it can also be the folder of a clone.
KEY is the file of your account's key. The files RSA-KEY and SECRET are made at their first use.

The registrar:
  voting create   LEDGER POLL KEY RSA-KEY QUESTION CHOICE CHOICE...
  voting enrol    LEDGER POLL KEY ACCOUNTS-FILE
  voting start    LEDGER POLL KEY RSA-KEY DURATION
  voting close    LEDGER POLL KEY
A member:
  voting register LEDGER POLL KEY SECRET
  voting vote     LEDGER POLL SECRET CHOICE
Anybody:
  voting recount  LEDGER POLL`

func main() {
	log.SetFlags(0)
	if err := run(context.Background(), os.Stdout, os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, out io.Writer, args []string) (err error) {
	if len(args) < 3 {
		return errors.New(usage)
	}
	name, location, id, rest := args[0], args[1], args[2], args[3:]

	var command func(context.Context, *replica, string, []string) (report string, err error)
	open := cloneServer
	switch n := len(rest); {
	case name == "create" && n >= 5:
		command = create
	case name == "enrol" && n == 2:
		command = enrol
	case name == "start" && n == 3:
		command = start
	case name == "close" && n == 1:
		command = closePoll
	case name == "register" && n == 2:
		command = register
	case name == "vote" && n == 2:
		command = vote
	case name == "recount" && n == 0:
		command, open = recount, openFolderOrServer
	default:
		return errors.New(usage)
	}

	r, err := open(ctx, location)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()

	report, err := command(ctx, r, id, rest)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, report)
	return err
}
