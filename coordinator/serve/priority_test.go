package serve_test

import (
	"os"
	"testing"
)

// A priority changes in both directions, even if the run's storage is gone.
func TestPriority(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.must(c.client.Submit(t.Context(), c.submission("a")))
	for _, priority := range []int{2, -1, 0} {
		r, err := c.client.SetPriority(t.Context(), "a", priority)
		if c.must(r, err); r.Priority != priority {
			t.Errorf("the priority is %d, want %d", r.Priority, priority)
		}
		c.must(nil, os.RemoveAll(c.nodes[0].storageFolder()+"/a"))
	}
	c.refuses(errorOf(c.client.SetPriority(t.Context(), "b", 1)), "no run b")
}
