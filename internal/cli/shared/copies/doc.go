// Package copies keeps the working copies in step with a command, and answers their questions for the user.
package copies
