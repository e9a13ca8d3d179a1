// Package control is the local socket through which a daemon runs the commands of its user.
//
// Only one process can open a store. While a daemon has it open, a command connects to the
// socket in the repository (.aergo/socket), sends its command line, and the daemon runs it:
//
//	command                                   daemon
//	Dial                                      Listen, Accept
//	Start{arguments, environment, terminals} ->
//	       <- Message{Do: "begin"}
//	                                          runs the verb; whatever belongs to the
//	                                          command it asks for, at any time:
//	       <- Message{ID, Do: "write", Data}
//	Message{ID, N} ->
//	       <- Message{Do: "exit", N}
//
// A Message without an ID is an interrupt if the command sends it, and marks the beginning or the end if the daemon sends it.
// Each message is one CBOR object. When one side goes away, the other one notices at once: the daemon cancels the verb, and the
// command says that it does not know how the verb ended.
//
// On Windows the socket is a named pipe, and .aergo/socket has its name: a Unix socket cannot tell the user there.
//
// # Invariants
//
//   - Private keys, passphrases and files stay with the command. Package forward decides there what
//     the daemon gets.
//   - Both ends belong to the same user, as the system tells it.
//   - The aergo daemon accepts only commands of its own build. A program that embeds the server accepts every build, so
//     messages may gain fields, but never change their meaning.
package control
