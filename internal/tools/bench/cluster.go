//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/authority"
	"pupil/internal/base/sleep"
	"pupil/internal/learn/featurecache"
)

// ownCluster is a coordinator and its workers, as processes of a benchmark.
type ownCluster struct {
	client *api.Client
	data   string // the coordinator's folder

	environment []string
	living      context.Context
	kill        context.CancelFunc
	running     sync.WaitGroup
	failures    chan error
}

// newCluster prepares a cluster in a folder, whose coordinator will listen at an address. Its processes get some more variables.
func newCluster(ctx context.Context, folder, listen string, environment ...string) (c *ownCluster, err error) {
	token := fmt.Sprintf("%x", authority.NewSecret())
	c = &ownCluster{data: filepath.Join(folder, "data"), failures: make(chan error, 1)}
	c.environment = slices.Concat(os.Environ(), environment, []string{
		"XDG_CONFIG_HOME=" + folder, "PUPIL_TOKEN=" + token, "PUPIL_COORDINATOR=http://" + listen, "PUPIL_S3_CREDENTIALS=env",
	})
	c.living, c.kill = context.WithCancel(ctx)
	c.client, err = api.NewClient(api.Config{Addresses: []string{"http://" + listen}, Token: token, Patience: time.Minute})
	return c, err
}

// serve returns the coordinator's command line. The ring uses TLS even with --insecure.
func (c *ownCluster) serve(listen string, workerTimeout time.Duration) []string {
	return []string{"bin/coordinator", "serve", "--insecure", "--listen", listen, "--data", c.data, "--data-plane", "mesh", "--worker-timeout", workerTimeout.String()}
}

// command returns a program that reaches the cluster, and ends with it.
func (c *ownCluster) command(argv []string, environment ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.living, argv[0], argv[1:]...)
	cmd.Env = slices.Concat(c.environment, environment)
	return cmd
}

// launch starts a program. If it fails later, failures has the first such error.
func (c *ownCluster) launch(argv []string, environment ...string) (*os.Process, error) {
	var messages bytes.Buffer
	cmd := c.command(argv, environment...)
	cmd.Stderr = &messages
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	c.running.Go(func() {
		if err := cmd.Wait(); err != nil {
			select {
			case c.failures <- fmt.Errorf("%s: %w\n%s", cmd, err, messages.Bytes()[max(0, messages.Len()-1000):]):
			default:
			}
		}
	})
	return cmd.Process, nil
}

// awaitWorkers returns once so many have joined, and are no longer new.
func (c *ownCluster) awaitWorkers(n int) error {
	for {
		s, err := c.client.Status(c.living)
		switch {
		case len(c.failures) > 0:
			return <-c.failures
		case err != nil:
			return err
		case len(s.Workers) == n:
			return sleep.For(c.living, 2*time.Second)
		}
		if err := sleep.For(c.living, time.Second/10); err != nil {
			return err
		}
	}
}

// printSetAside prints why workers were set aside, which spoils a measurement of equal machines, and returns how often.
func (c *ownCluster) printSetAside() (n int, err error) {
	err = c.client.Events(c.living, 0, false, func(e *api.Event) error {
		if strings.HasPrefix(e.Text, "is set aside") {
			n++
			fmt.Fprintln(os.Stderr, "warning:", e.Worker, e.Text)
		}
		return nil
	})
	return n, err
}

func (c *ownCluster) close() {
	c.client.Close()
	c.kill()
	c.running.Wait()
}

// caches returns the variables that give a process empty caches in a folder.
func caches(folder string) []string {
	return []string{featurecache.FolderVariable + "=" + filepath.Join(folder, "features"), "PUPIL_CACHE_DIR=" + filepath.Join(folder, "blocks")}
}
