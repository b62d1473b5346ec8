package serve_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/peer/peertest"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/invitation"
	"pupil/internal/tools/testfile"
)

// inviting is three coordinators that all have the CA's key.
type inviting struct {
	*cluster3
	addresses []string
	authority *certificate.Authority
	folder    string // of the workers
}

func newInviting(t *testing.T) *inviting {
	t.Helper()
	a, files := peertest.Authority(t), peertest.Certificates(t, "127.0.0.1")
	pair, err := a.Pair()
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, files.Authority, pair.Certificate)
	peertest.Issue(t, a, files, "127.0.0.1", time.Now())
	c, addresses, _ := tlsCluster(t, files, func(n *coordinator) { n.config.Authority = a })
	c.client = dialAPI(t, c.tls, time.Minute, addresses...)
	return &inviting{c, addresses, a, t.TempDir()}
}

func (c *inviting) invite(role cluster.Role, life time.Duration) (name string, i invitation.Invitation) {
	c.t.Helper()
	made, err := c.client.Invite(c.t.Context(), api.Invitation{Role: role, Expires: time.Now().Add(life), Addresses: c.addresses})
	if err == nil {
		i, err = invitation.Parse(made.Text)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return made.Name, i
}

func (c *inviting) join(i invitation.Invitation) (*invitation.Member, error) {
	m, err := i.Join(c.t.Context(), c.folder, "b", slog.New(slog.NewTextHandler(c.t.Output(), nil)))
	if err == nil {
		c.t.Cleanup(m.Close)
	}
	return m, err
}

func (c *inviting) member(i invitation.Invitation) *invitation.Member {
	c.t.Helper()
	m, err := c.join(i)
	if err != nil {
		c.t.Fatal(err)
	}
	return m
}

func (c *inviting) remove(name string) {
	c.t.Helper()
	if _, err := c.client.RemoveToken(c.t.Context(), name); err != nil {
		c.t.Fatal(err)
	}
}

func (c *inviting) as(token string) *api.Client {
	c.t.Helper()
	client, err := api.NewClient(api.Config{Addresses: c.addresses, Token: token, TLS: c.tls, Patience: time.Minute})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(client.Close)
	return client
}

// refused returns a check that a call has failed with a text.
func refused(t *testing.T, want string) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want an error with %q", err, want)
		}
	}
}

func TestInvitationsThatAreRefused(t *testing.T) {
	t.Parallel()
	c, ctx := newInviting(t), t.Context()
	old, expired := c.invite(cluster.Joiner, -time.Second)
	refused(t, "the invitation expired at")(c.join(expired))

	name, revoked := c.invite(cluster.Joiner, time.Hour)
	c.remove(name)
	refused(t, "was revoked")(c.join(revoked))
	if all, err := c.client.Tokens(ctx); err != nil || slices.ContainsFunc(all, func(x api.Token) bool { return x.Name == old }) {
		t.Errorf("the expired invitation is still listed: %v, %v", all, err)
	}

	_, forWorkers := c.invite(cluster.Joiner, time.Hour)
	_, forUsers := c.invite(cluster.Submitter, time.Hour)
	refused(t, "is for a user")(c.join(forUsers))
	refused(t, "is for workers")(forWorkers.Accept(ctx, "anna", nil))
	refused(t, "certificate request")(forWorkers.Accept(ctx, "b", []byte("no request")))
	refused(t, "contains ':'")(forUsers.Accept(ctx, invitation.NamePrefix, nil))
	forWorkers.Fingerprint[0] ^= 1
	refused(t, "fingerprint")(c.join(forWorkers))

	// The check of bearer tokens knows nothing of invitations, as in earlier builds.
	for _, text := range []string{forUsers.Encode(), hex.EncodeToString(forUsers.Secret[:])} {
		refused(t, "a valid, unexpired token is required")(c.as(text).Status(ctx))
	}
	refused(t, "the role worker, submitter or viewer")(c.client.Invite(ctx, api.Invitation{Role: cluster.Admin, Expires: time.Now(), Addresses: c.addresses}))
	refused(t, "time of expiry")(c.client.Invite(ctx, api.Invitation{Role: cluster.Viewer, Addresses: c.addresses}))
	refused(t, "use https")(c.client.Invite(ctx, api.Invitation{Role: cluster.Viewer, Expires: time.Now(), Addresses: []string{"http://a.lan:7070"}}))
}

func TestInvitedRoles(t *testing.T) {
	t.Parallel()
	c, ctx := newInviting(t), t.Context()
	secrets := map[string]string{}
	for _, role := range []cluster.Role{cluster.Joiner, cluster.Viewer, cluster.Submitter} {
		_, i := c.invite(role, time.Hour)
		var csr []byte
		if role == cluster.Joiner {
			csr, _, _ = certificate.NewRequest()
		}
		g, err := i.Accept(ctx, "anna", csr)
		if err != nil {
			t.Fatal(err)
		}
		secrets[g.Name], secrets[string(role)] = g.Token, string(i.Secret[:])
		client := c.as(g.Token)
		_, status := client.Status(ctx)
		_, submit := client.Submit(ctx, c.submission("a"))
		_, broker := client.Broker(ctx, "w", "s")
		if (status == nil) != role.May(cluster.Viewer) || (submit == nil) != (role == cluster.Submitter) || (broker == nil) != (role == cluster.Joiner) {
			t.Errorf("%s: status %v, submit %v, broker %v", role, status, submit, broker)
		}
		refused(t, "needs admin")(client.Invite(ctx, api.Invitation{Role: role, Expires: time.Now(), Addresses: c.addresses}))
	}
	c.secretsInNoFile(secrets)
}

func TestInvitingNeedsTheKey(t *testing.T) {
	t.Parallel()
	refused(t, "--public-host HOST, or give every coordinator --tls-ca-key")(newCluster(t, 1).client.Invite(t.Context(), api.Invitation{}))
}

// TestMembership: workers share a folder, outlive their invitation, and can be removed one by one.
func TestMembership(t *testing.T) {
	t.Parallel()
	c := newInviting(t)
	name, i := c.invite(cluster.Joiner, time.Hour)
	first, second := c.member(i), c.member(i)
	if first.Name == second.Name || first.Token == second.Token {
		t.Fatalf("two workers share the token %s", first.Name)
	}
	files, _ := filepath.Glob(filepath.Join(c.folder, "*", "*", "*"))
	for _, file := range files {
		if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
			t.Errorf("%s: %v, %v", file, info, err)
		}
	}
	c.remove(name)
	first.Close()
	c.restart()
	again := c.member(i)
	if again.Token != first.Token {
		t.Errorf("%s came back as %s", first.Name, again.Name)
	}
	refused(t, "was revoked")(c.join(i))

	again.Close()
	second.Close()
	c.remove(first.Name)
	c.restart() // so that every coordinator knows
	if m := c.member(i); m.Token != second.Token {
		t.Errorf("%s came back as %s", second.Name, m.Name)
	}
	refused(t, "was removed from the cluster (token "+first.Name)(c.join(i))
	_, fresh := c.invite(cluster.Joiner, time.Hour)
	if m := c.member(fresh); m.Token == first.Token || m.Files() != first.Files() {
		t.Errorf("with a new invitation: %s in %v", m.Name, m.Files())
	}
}

// TestCertificateRenewal: a running worker replaces even an expired certificate, and joins with the new one.
func TestCertificateRenewal(t *testing.T) {
	t.Parallel()
	c := newInviting(t)
	_, i := c.invite(cluster.Joiner, time.Hour)
	m := c.member(i)
	expired, err := c.authority.Issue(certificate.Request{Name: m.Name, Life: time.Hour}, time.Now().Add(-2*time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, m.Files().Certificate, slices.Concat(expired.Certificate, expired.Key))
	source := peertest.Open(t, m.Files())

	ctx, cancel := context.WithCancel(t.Context())
	ticks := make(chan time.Time)
	var wg sync.WaitGroup
	wg.Go(func() { m.Run(ctx, ticks) })
	ticks <- time.Now()
	ticks <- time.Now() // the first renewal is over
	cancel()
	wg.Wait()
	if warning := source.Ending(time.Now()); warning != "" || bytes.Contains(testfile.Read(t, m.Files().Key), expired.Key) {
		t.Fatalf("the certificate or its key was not renewed: %s", warning)
	}
	c.tls = source
	c.work(m.Name, trainer{})
	c.until("the worker", func(s *api.Status) bool { return len(s.Workers) == 1 })
}
