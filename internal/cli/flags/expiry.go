package flags

import (
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// maxDays keeps the duration of --expires from overflowing.
const maxDays = 36_500

// Expiry reads --expires: a duration such as 90d or 12h, a day that ends in UTC, or never, for which it returns the zero time.
func Expiry(c *ucli.Context, now time.Time) (at time.Time, err error) {
	text := c.String("expires")
	if text == "never" {
		return at, nil
	}
	if days, err := strconv.Atoi(strings.TrimSuffix(text, "d")); err == nil && strings.HasSuffix(text, "d") && days > 0 && days <= maxDays {
		at = now.Add(time.Duration(days) * 24 * time.Hour)
	} else if d, err := time.ParseDuration(text); err == nil {
		at = now.Add(d)
	} else if day, err := time.Parse(time.DateOnly, text); err == nil {
		at = day.Add(24*time.Hour - time.Second)
	}
	if !at.After(now) {
		return at, fault.New(fault.InvalidFlagValue, "Write a duration such as 12h or 90d, or a day such as "+now.AddDate(0, 0, 7).Format(time.DateOnly)+".", "--expires %q is not a time in the future", text)
	}
	return at.UTC().Truncate(time.Millisecond), nil
}
