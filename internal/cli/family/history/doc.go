// Package history has the commands that only read the history: log, show, diff, blame, grep, bisect, whatif, events and reflog.
package history
