package sync

import (
	"net/http"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// From release 1.3 on, each request and response says that its sender reads packed lists. So the header also tells which peers are too old.
const (
	listsHeader = "Aergo-Lists"
	packedLists = "packed"
)

// isOfOldRelease reports whether the sender of a request or response runs a release before 1.3.
func isOfOldRelease(header http.Header) bool { return header.Get(listsHeader) != packedLists }

const proxyAdvice = "If it is new enough, let the proxy in between pass on the header " + listsHeader + "."

// errOldClient is shown by the old program, so its text speaks to the user of that program.
var errOldClient = fault.New(fault.NewerFormat, "Upgrade aergo on this computer. "+proxyAdvice,
	"this program is too old for the server, which needs aergo 1.3 or later")

// checkRelease refuses the response of a server that is too old. It judges only a success, because the handlers in front of a [Server]
// refuse without the header.
func (c *Client) checkRelease(resp *http.Response) error {
	isSuccess := resp.StatusCode == http.StatusOK && resp.Header.Get("Content-Type") == answerType
	if !isSuccess || !isOfOldRelease(resp.Header) {
		return nil
	}
	return fault.New(fault.NewerFormat, "Upgrade aergo on the server. "+proxyAdvice,
		"the server %s is too old for this program, which needs aergo 1.3 or later there", c.Address.URL)
}
