package access

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
)

func TestAnUnfinishedRevocationMustBeRepeated(t *testing.T) {
	till := token.Token{Name: "till", Shared: &token.Shared{}}
	f := fault.Of(unfinishedRevocation(till, fault.New(fault.OutcomeUnknown, "", "no quorum")))
	if !strings.Contains(f.What, "may still work") || !strings.Contains(f.Next, "aergo token revoke till") {
		t.Errorf("%s; %s", f.What, f.Next)
	}
}
