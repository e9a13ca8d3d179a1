// Package sending fetches before a command and pushes after it, asks before a push loses work, and says what still waits.
package sending
