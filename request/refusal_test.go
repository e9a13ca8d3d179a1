package request_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/request"
)

// A client rejects an answer whose refusal has a character that Unicode 15 lacks, such as the emoji U+1FAE9.
func TestARefusalHasOnlyCharactersThatClientsAccept(t *testing.T) {
	why := fault.New(fault.RequireFailed, "", "sold out 😀\U0001FAE9")

	if got, want := request.RefusalOf(why).Text, "sold out 😀"; got != want {
		t.Errorf("the refusal says %+q instead of %+q", got, want)
	}
}
