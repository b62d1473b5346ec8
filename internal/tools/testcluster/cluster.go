package testcluster

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testlimit"
)

// Cluster is coordinators and workers, each a process of its own, in a folder of the test. All end with it.
type Cluster struct {
	t         testing.TB
	b         Binaries
	Folder    string
	Broker    *Process   // nil: each coordinator has one within it
	Nodes     []*Process // coordinators
	APIs      []string   // their addresses
	BrokerURL string     // of Broker
	Brokers   []string   // without Broker: where those within coordinators listen
	routes    []string   // and for each other
	peers     string
	raft      []string
	serve     []string // more arguments of coordinators
}

// Process is one of a cluster's processes.
type Process struct {
	t    testing.TB
	Name string
	Cmd  *exec.Cmd
	Log  string // file
	done chan struct{}
}

// StartCluster starts a broker by itself and n coordinators, these with more arguments.
func StartCluster(t testing.TB, n int, serve ...string) *Cluster {
	t.Helper()
	return StartClusterOf(t, Build(t), n, serve...)
}

// StartClusterOf is StartCluster with other binaries.
func StartClusterOf(t testing.TB, b Binaries, n int, serve ...string) *Cluster {
	t.Helper()
	c := newCluster(t, b, n, serve)
	c.BrokerURL = "nats://" + freeport.Loopback(t)
	c.StartBroker()
	c.startNodes()
	return c
}

// StartCoordinators starts n coordinators with brokers within them, with more arguments.
func StartCoordinators(t testing.TB, n int, serve ...string) *Cluster {
	t.Helper()
	return StartCoordinatorsOf(t, Build(t), n, serve...)
}

// StartCoordinatorsOf is StartCoordinators with other binaries.
func StartCoordinatorsOf(t testing.TB, b Binaries, n int, serve ...string) *Cluster {
	t.Helper()
	c := newCluster(t, b, n, serve)
	for range n {
		c.Brokers, c.routes = append(c.Brokers, freeport.Loopback(t)), append(c.routes, freeport.Loopback(t))
	}
	c.startNodes()
	return c
}

func newCluster(t testing.TB, b Binaries, n int, serve []string) *Cluster {
	t.Helper()
	c := &Cluster{t: t, b: b, Folder: t.TempDir(), serve: serve, Nodes: make([]*Process, n)}
	var peers []string
	for i := range n {
		c.raft, c.APIs = append(c.raft, freeport.Loopback(t)), append(c.APIs, "http://"+freeport.Loopback(t))
		peers = append(peers, fmt.Sprintf("c%d=%s", i, c.raft[i]))
	}
	c.peers = strings.Join(peers, ",")
	if err := os.WriteFile(c.file("token"), []byte("a token for all the processes\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *Cluster) startNodes() {
	c.t.Helper()
	for i := range c.Nodes {
		c.StartNode(i)
	}
}

// Use lets what is started from now on be of other binaries.
func (c *Cluster) Use(b Binaries) { c.b = b }

func (c *Cluster) file(name string) string { return filepath.Join(c.Folder, name) }

// StartBroker starts the broker, or starts it again at the same address.
func (c *Cluster) StartBroker() {
	c.t.Helper()
	c.Broker = c.start("broker", c.b.Coordinator, "broker", "--listen", strings.TrimPrefix(c.BrokerURL, "nats://"),
		"--credentials", c.file("broker.json"))
	c.Broker.await("the broker's credentials", func() bool { // the coordinators read the file
		_, err := os.Stat(c.file("broker.json"))
		return err == nil
	})
}

// StartNode starts a coordinator, or starts it again with its folder.
func (c *Cluster) StartNode(i int) {
	c.t.Helper()
	id := fmt.Sprintf("c%d", i)
	args := []string{
		"serve", "--id", id, "--peers", c.peers, "--raft", c.raft[i], "--listen", strings.TrimPrefix(c.APIs[i], "http://"),
		"--token-file", c.file("token"), "--data", c.file(id), "--storage", c.file("runs"),
	}
	if len(c.Brokers) > 0 {
		args = append(args, "--nats-listen", c.Brokers[i], "--nats-routes", c.routes[i], "--nats-peers", strings.Join(c.routes, ","))
	} else {
		args = append(args, "--nats", c.BrokerURL, "--nats-credentials", c.file("broker.json"))
	}
	c.Nodes[i] = c.start(id, c.b.Coordinator, append(args, c.serve...)...)
}

// StartWorker starts a worker. It asks the coordinators where the broker is.
func (c *Cluster) StartWorker(id string, args ...string) *Process {
	c.t.Helper()
	return c.start(id, c.b.Worker, append([]string{
		"join", "--coordinator", strings.Join(c.APIs, ","), "--token-file", c.file("token"), "--id", id, "--threads", "1",
	}, args...)...)
}

// reaching adds the flags by which a command reaches the cluster.
func (c *Cluster) reaching(args ...string) []string {
	flags := []string{"--coordinator", strings.Join(c.APIs, ","), "--token-file", c.file("token")}
	if !slices.Contains(args, "--patience") {
		flags = append(flags, "--patience", "60s")
	}
	return slices.Concat(args, flags)
}

// Begin starts a command of coordinator against the cluster, and returns once it has printed some text.
func (c *Cluster) Begin(text string, args ...string) *Process {
	c.t.Helper()
	p := c.start(args[0], c.b.Coordinator, c.reaching(args...)...)
	p.await(text, func() bool { return strings.Contains(p.Text(), text) })
	return p
}

// Do runs a command of coordinator against the cluster and returns its output and exit code.
func (c *Cluster) Do(args ...string) (stdout, stderr string, code int) {
	c.t.Helper()
	cmd := c.b.Command(c.t.Context(), c.b.Coordinator, c.reaching(args...)...)
	cmd.Dir = Root()
	cmd.Env = append(cmd.Env, "PUPIL_EVALUATE=false") // it takes time, so a test that wants it says --evaluate
	var out, messages bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &messages
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		c.t.Fatal(err)
	}
	return out.String(), messages.String(), cmd.ProcessState.ExitCode()
}

// JSON runs a command with --json, which must end with exit code 0, and reads its output.
func (c *Cluster) JSON(v any, args ...string) {
	c.t.Helper()
	out, messages, code := c.Do(append(args, "--json")...)
	if code != 0 {
		c.t.Fatalf("coordinator %s: exit code %d\n%s\n%s", strings.Join(args, " "), code, messages, c.logs())
	}
	if err := json.Unmarshal([]byte(out), v); err != nil {
		c.t.Fatalf("coordinator %s --json printed %q: %v", strings.Join(args, " "), out, err)
	}
}

// Watch calls show with each line of `coordinator watch --json` until it returns true. The test fails when no line comes for
// testlimit.Wait.
func (c *Cluster) Watch(show func(line []byte) bool) {
	c.t.Helper()
	cmd := c.b.Command(c.t.Context(), c.b.Coordinator, c.reaching("watch", "--json")...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		c.t.Fatal(err)
	}
	var messages bytes.Buffer
	cmd.Stderr = &messages
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	d := json.NewDecoder(out)
	silence := time.AfterFunc(testlimit.Wait, func() { _ = cmd.Process.Kill() })
	defer silence.Stop()
	var line json.RawMessage
	for {
		before := string(line) // Decode uses its memory again
		if err := d.Decode(&line); err != nil {
			_ = cmd.Wait() // its messages say more
			c.t.Fatalf("coordinator watch has ended, or told nothing for %s (%v): %s\nits last line: %s\n%s", testlimit.Wait, err,
				messages.String(), before, c.logs())
		}
		silence.Reset(testlimit.Wait)
		if show(line) {
			break
		}
	}
	_ = cmd.Process.Kill()
	_, _ = io.Copy(io.Discard, out)
	_ = cmd.Wait() // killed
}

// logs are the ends of what all processes wrote.
func (c *Cluster) logs() string {
	var all strings.Builder
	files, _ := filepath.Glob(c.file("*.log"))
	for _, f := range files {
		const most = 4000
		data, _ := os.ReadFile(f)
		fmt.Fprintf(&all, "--- %s\n%s", filepath.Base(f), data[max(0, len(data)-most):])
	}
	return all.String()
}

func (c *Cluster) start(name, binary string, args ...string) *Process {
	c.t.Helper()
	p := &Process{t: c.t, Name: name, Log: c.file(name + ".log"), done: make(chan struct{})}
	log, err := os.OpenFile(p.Log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		c.t.Fatal(err)
	}
	p.Cmd = c.b.Command(c.t.Context(), binary, args...)
	p.Cmd.Dir, p.Cmd.Stdout, p.Cmd.Stderr = c.Folder, log, log
	if err := p.Cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	go func() {
		_ = p.Cmd.Wait() // Wait says how
		_ = log.Close()
		close(p.done)
	}()
	c.t.Cleanup(p.Kill)
	return p
}

// await waits for something that the process does. The test fails if it ends first.
func (p *Process) await(what string, happened func() bool) {
	p.t.Helper()
	for limit := testlimit.For(p.t, what); !happened(); {
		select {
		case <-p.done:
			p.t.Fatalf("%s has ended:\n%s", p.Name, p.Text())
		case <-limit.Done():
			p.t.Fatalf("%v:\n%s", context.Cause(limit), p.Text())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// Kill ends the process as kill -9 does, and waits for its end.
func (p *Process) Kill() {
	_ = p.Cmd.Process.Kill() // it may have ended
	<-p.done
}

// Wait waits for the end of the process and returns its exit code; -1 for one that was killed.
func (p *Process) Wait() int {
	p.t.Helper()
	limit := testlimit.For(p.t, "the end of "+p.Name)
	select {
	case <-p.done:
	case <-limit.Done():
		_ = p.Cmd.Process.Signal(syscall.SIGQUIT) // it writes where it stands
		<-p.done
		p.t.Fatalf("%v:\n%s", context.Cause(limit), p.Text())
	}
	return p.Cmd.ProcessState.ExitCode()
}

// Text is what the process wrote.
func (p *Process) Text() string {
	data, err := os.ReadFile(p.Log)
	if err != nil {
		return err.Error()
	}
	return string(data)
}
