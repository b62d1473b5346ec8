package serve_test

import (
	"slices"
	"testing"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/raftlog"
	"pupil/internal/base/sleep"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testlimit"
)

// listed waits until a member is as wanted.
func (c *cluster3) listed(what string, ok func(api.Member) bool) {
	c.t.Helper()
	for ctx := testlimit.For(c.t, what); ; {
		all, err := c.client.Members(ctx)
		if slices.ContainsFunc(all, ok) {
			return
		}
		if ended := sleep.For(ctx, 20*time.Millisecond); ended != nil {
			c.t.Fatalf("%v; the members are %+v, error %v", ended, all, err)
		}
	}
}

// TestGrowing takes a coordinator that ran alone to three, with --join. Its workers keep their folder, and each member is listed where it is.
func TestGrowing(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	first, files := c.nodes[0], c.as(cluster.Joiner)
	move := func(n *coordinator) {
		n.end()
		n.config.Raft = freeport.Loopback(t)
		c.up(n)
		c.listed(n.config.ID+" at its new address", func(m api.Member) bool { return m.ID == n.config.ID && m.Address == n.config.Raft && !m.Silent })
	}
	first.config.Peers = nil
	move(first)

	apart := &coordinator{config: c.config("c1")}
	apart.config.Join = true
	c.up(apart)
	refused(t, "first move the runs: coordinator storage move s3://")(c.client.AddMember(t.Context(), api.Member{ID: "c1", Address: apart.config.Raft}))
	refused(t, "has the id c1")(c.client.AddMember(t.Context(), api.Member{ID: "c9", Address: apart.config.Raft}))
	for _, id := range []string{"c1", "c2"} {
		n := &coordinator{config: c.config(id)}
		n.config.Join, n.config.Peers, n.config.Storage = true, []raftlog.Peer{{ID: "c0", Address: first.config.Raft}}, first.config.Storage
		c.nodes = append(c.nodes, n)
		c.up(n)
		c.member(id, true)
	}
	if info, err := files.Storage(t.Context()); err != nil || !info.Served {
		t.Errorf("the shared folder is %+v, error %v", info, err)
	}
	refused(t, "the id c1 belongs to the coordinator that runs at")(c.client.AddMember(t.Context(), api.Member{ID: "c1", Address: apart.config.Raft}))

	move(first)
	c.nodes[2].end()
	c.listed("c2 to be missed", func(m api.Member) bool { return m.ID == "c2" && m.Silent })
	refused(t, "first restart or remove c2")(c.client.RemoveMember(t.Context(), "c1"))
}
