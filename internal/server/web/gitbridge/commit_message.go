package gitbridge

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// showsMessages tells whether the commit of a block has the signers' messages. Programs that know only engine 1 ignore messages,
// and must compute the same commit ids.
func showsMessages(b branch.Block) bool { return b.Engine >= 2 }

// signedMessage gives the paragraphs with which a commit's message begins: the message of the block, if it has one.
func (g *Projection) signedMessage(b branch.Block) (string, error) {
	if !showsMessages(b) {
		return "", nil
	}
	text, err := g.ledger.Message(b)
	if text = messageLines(text, ""); text != "" {
		text += "\n"
	}
	return text, err
}

// messageLines escapes and indents each line of a signer's message. It leaves out white space at both ends.
func messageLines(message, indent string) string {
	var text strings.Builder
	for line := range strings.Lines(strings.Trim(message, " \t\r\n")) {
		line = escapeText(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    "), 0)
		text.WriteString(strings.TrimRight(indent+line, " ") + "\n")
	}
	return text.String()
}

// message writes the message of a commit.
func (g *Projection) message(v *view, b branch.Block, calls []call) string {
	var text strings.Builder
	subject := "Begin the ledger"
	failed := 0
	for _, c := range calls {
		if c.receipt.Status != sqlcontract.StatusOK {
			failed++
		}
	}
	switch {
	case len(b.Parents) == 2:
		subject = fmt.Sprintf("Merge block %s, calls: %d", b.Parents[1].Short(), len(calls))
	case len(calls) == 1 && failed == 1:
		subject = "Refused: " + escapeText(calls[0].short, 61)
	case len(calls) == 1:
		subject = escapeText(calls[0].short, 70)
	case len(calls) > 1:
		subject = fmt.Sprintf("%d calls", len(calls))
		if failed > 0 {
			subject += fmt.Sprintf(", %d of them refused", failed)
		}
	case len(b.Parents) > 0:
		subject = "Empty block"
	}
	text.WriteString(subject + "\n\n")
	for i, c := range calls {
		if i == maxInMessage {
			fmt.Fprintf(&text, "... and %d more, see ledger/transactions.txt\n", len(calls)-i)
			break
		}
		fmt.Fprintf(&text, "%s: %s -> %s\n", g.nameOf(v, c.account), c.short, resultText(c.receipt, maxInLine))
		if c.message != "" && showsMessages(b) && (len(calls) > 1 || !b.MergeRecord.IsZero()) && (i == 0 || c.message != calls[i-1].message) {
			text.WriteString(messageLines(c.message, "    "))
		}
	}
	if len(calls) > 0 {
		text.WriteString("\n")
	}
	fmt.Fprintf(&text, "Block: %s\nNumber: %d\nState: %s\nProducer: %s\n", b.ID, b.Number, b.State, b.Producer)
	return text.String()
}
