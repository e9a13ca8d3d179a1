package cli

import "golang.org/x/sys/windows"

// The console of Windows prints the codes of colours as text, unless the program asks for colours.
func init() {
	var mode uint32
	if windows.GetConsoleMode(windows.Stdout, &mode) == nil {
		_ = windows.SetConsoleMode(windows.Stdout, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) // every Windows that Go supports has it
	}
}
