package control_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/natsserver"
)

// foreign starts a NATS server that is not ours, with an account of its own name for coordinators and workers.
func foreign(t *testing.T, maxPayload int32, monitorIn string) (*control.Remote, control.Credentials) {
	t.Helper()
	users := control.NewCredentials()
	users.Shared = true
	accounts := map[string]*server.Account{"TRAINING": server.NewAccount("TRAINING"), "SYS": server.NewAccount("SYS")}
	o := &server.Options{
		Host: "127.0.0.1", Port: server.RANDOM_PORT, NoSigs: true, MaxPayload: maxPayload, SystemAccount: "SYS",
		Accounts: []*server.Account{accounts["TRAINING"], accounts["SYS"]},
		Users: []*server.User{
			{Username: "coordinator", Password: users.Coordinator, Account: accounts["TRAINING"]},
			{Username: "worker", Password: users.Worker, Account: accounts["TRAINING"]},
			{Username: "monitor", Password: users.Monitor, Account: accounts[monitorIn]},
		},
	}
	s, err := natsserver.Start(o, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { natsserver.Stop(s) })
	r, err := control.NewRemote(s.ClientURL(), users, nil)
	if err != nil {
		t.Fatal(err)
	}
	return r, users
}

// TestForeignNATS: the death of a worker is heard in whatever account it is, and a job that the server's messages are too small for is
// refused.
func TestForeignNATS(t *testing.T) {
	t.Parallel()
	r, users := foreign(t, 1<<20, "SYS")
	s := start(t, t.TempDir(), func(c *control.Config) {
		c.Broker, c.Timeout = r, time.Hour // no lease runs out
	})
	s.url = r.URL()
	w := &raw{s: s, id: "w0", session: "s0"}
	w.nc, w.denied = s.dial("worker", users.Worker, "w0 s0", wire.InboxPrefix("w0", "s0"))
	if m, ok := w.ask(wire.WorkerSubject("w0", "s0"), w.registration()).(wire.Registered); !ok {
		t.Fatalf("the worker is answered by %+v", m)
	}
	w.nc.Close()
	s.until("the loss of the worker", func(st control.Status) bool {
		return len(st.Events) > 0 && strings.HasPrefix(st.Events[len(st.Events)-1].Text, "lost: its connection closed")
	})
	sub := cluster.Submission{Run: "large", Spec: &job.Spec{Lanes: 60_000}, Digest: "d", Storage: "file:///nowhere", MinWorkers: 1, Restore: -1}
	for i := range 5_000 {
		sub.Spec.Loss = append(sub.Spec.Loss, job.Term{Name: fmt.Sprint("a long name of a loss ", i)})
	}
	want(t, s.service.Submit(t.Context(), sub), "max_payload")
}

// TestForeignNATSLacks reports what a server lacks, and nothing of one that has all.
func TestForeignNATSLacks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		maxPayload int32
		monitorIn  string
		want       []string
	}{
		{8 << 20, "SYS", nil},
		{1 << 20, "SYS", []string{"max_payload to 4194304"}},
		{8 << 20, "TRAINING", []string{"monitor (account TRAINING)", "system_account"}},
	} {
		r, _ := foreign(t, c.maxPayload, c.monitorIn)
		var log bytes.Buffer
		r.Check(slog.New(slog.NewTextHandler(&log, nil)))
		if lines := strings.Count(log.String(), "\n"); lines != min(len(c.want), 1) {
			t.Errorf("%+v: the log says %q", c, log.String())
		}
		for _, text := range c.want {
			if !strings.Contains(log.String(), text) {
				t.Errorf("%+v: the log says %q", c, log.String())
			}
		}
	}
}
