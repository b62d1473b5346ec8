package owner_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"pupil/coordinator/internal/owner"
	"pupil/internal/base/system"
)

// A storage passes at once to the cluster's next leader, and to another cluster only when its mark stands still.
func TestSuccession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, url := t.Context(), system.FileURL(t.TempDir())
		claim := func(id, host, predecessor string) *owner.Claim {
			return &owner.Claim{Storage: url, Self: owner.Leader{ID: id, Host: host, Process: host}, HasLed: func(p string) bool { return p == predecessor }}
		}
		renew := func(c *owner.Claim, want error) {
			t.Helper()
			if err := c.Renew(ctx, func(*owner.Mark) {}); !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", c.Self.Host, err, want)
			}
		}
		next, other := claim("b", "next", "first"), claim("a", "other", "")
		renew(claim("a", "first", ""), nil)
		renew(claim("a", "copy of first", "first"), owner.ErrTaken)
		renew(next, nil)
		time.AfterFunc(owner.Renewal, func() { renew(next, nil) })
		for _, want := range []error{owner.ErrTaken, nil} {
			if err := other.Watch(ctx, url); !errors.Is(err, want) {
				t.Errorf("%v, want %v", err, want)
			}
			renew(other, want)
		}
		renew(next, owner.ErrTaken)
	})
}
