// Package human formats values as text for people: cells, counts, sizes, rows and shell words. It is the counterpart of package
// jsonview. Text from a ledger loses its control characters here, so that it cannot control a terminal or forge a line of a log.
package human
