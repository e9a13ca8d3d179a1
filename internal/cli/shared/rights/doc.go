// Package rights runs a change of the directory for a command, and then updates the team and the validators that it concerns.
package rights
