package workingcopy

// User is whoever has given the command.
type User interface {
	// Warn shows a text of one or more lines.
	Warn(text string)
	// Confirm fails if the user answers no. A script is not asked.
	Confirm(question string) error
}
