package serve_test

import (
	"net/http"
	"regexp"
	"slices"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/tools/testlimit"
)

// A coordinator that was taken out still knows the leader for a moment. It has no vote, so nobody may end another one on its word.
func TestRemovedIsNotReady(t *testing.T) {
	c := newCluster(t, 3)
	ctx := testlimit.For(t, "a coordinator to hear that it was taken out")
	members, err := c.client.Members(ctx)
	if err != nil {
		t.Fatal(err)
	}
	id := members[slices.IndexFunc(members, func(m api.Member) bool { return !m.Leader })].ID
	node := c.nodes[slices.IndexFunc(c.nodes, func(n *coordinator) bool { return n.config.ID == id })]
	url := "http://" + node.config.Listen
	own := c.connect(url)
	knowsLeader := func() {
		if _, err := own.Members(ctx); err != nil {
			t.Fatal(err)
		}
	}
	knowsLeader()
	node.end() // soon after its first start, a coordinator asks to be a member, which could undo the removal
	c.up(node)
	knowsLeader()
	if _, err := c.client.RemoveMember(ctx, id); err != nil {
		t.Fatal(err)
	}
	for heard := false; !heard; {
		d, err := own.Diagnose(ctx)
		if err != nil {
			t.Fatal(err)
		}
		heard = d.Leader == "" || len(d.Members) == 2
	}
	cause := regexp.MustCompile("is not a member|have no leader")
	if answer, text := fetch(t, url+"/readyz", ""); answer.StatusCode != http.StatusServiceUnavailable || !cause.MatchString(text) {
		t.Errorf("%s: %s", answer.Status, text)
	}
}

// A coordinator that has missed changes of the tokens neither refuses a new token nor accepts a revoked one.
func TestTokensWhileCatchingUp(t *testing.T) {
	t.Parallel()
	c, ctx := newCluster(t, 3), testlimit.For(t, "a coordinator to catch up")
	revoked, err := c.client.AddToken(ctx, api.Token{Name: "revoked", Role: cluster.Viewer})
	c.must(revoked, err)
	n := c.nodes[0]
	n.end()
	valid, err := c.client.AddToken(ctx, api.Token{Name: "valid", Role: cluster.Viewer})
	c.must(valid, err)
	c.must(c.client.RemoveToken(ctx, "revoked"))
	c.up(n)
	url := "http://" + n.config.Listen
	c.must(c.connect(url).Diagnose(ctx))
	for _, path := range []string{"/v1/runs", "/metrics"} {
		for _, x := range []struct {
			secret string
			want   int
		}{{valid.Secret, http.StatusOK}, {revoked.Secret, http.StatusUnauthorized}} {
			status := http.StatusServiceUnavailable
			for status == http.StatusServiceUnavailable && ctx.Err() == nil {
				status, _ = request(t, http.MethodGet, url+path, x.secret)
			}
			if status != x.want {
				t.Errorf("%s has the status %d, want %d", path, status, x.want)
			}
		}
	}
}
