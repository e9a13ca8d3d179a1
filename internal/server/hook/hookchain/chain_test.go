package hookchain

import (
	"strings"
	"testing"
)

func TestAChainSurvivesAsText(t *testing.T) {
	c := Chain{}.Then("buy", strings.Repeat("3f", 32)+".7").Then("example.org", "aa.0").Then("count", "bb.0")
	if text := c.String(); text != "hook chain 3f3f3f3f3f3f.7: buy > example.org > count" {
		t.Fatal(text)
	}
	c = Parse(c.String())
	if got := c.Circle("example.org"); got != "example.org > count > example.org" || c.Circle("mail") != "" {
		t.Error(got)
	}
}

func TestOtherMessagesAreNoChains(t *testing.T) {
	for _, text := range []string{"", "fix the hook chain 1: a", "hook chain 1: ", "hook chain 1: a >", "hook chain 1: a\n", "hook chain 1: a" + strings.Repeat(" > a", maxText)} {
		if c := Parse(text); c.Root != "" || c.Hooks != nil {
			t.Errorf("%q is %v", text, c)
		}
	}
}
