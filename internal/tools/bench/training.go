package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/plan"
	"pupil/internal/base/system"
	"pupil/internal/evaluate"
	"pupil/internal/learn/featurecache"
)

// training is the result of `coordinator train`, and what it took.
type training struct {
	evaluate.Summary
	Init plan.Result `json:"init"`

	Recipe string `json:"recipe"` // the fingerprint of its task

	Wall   float64 `json:"wall_seconds"`
	CPU    float64 `json:"cpu_seconds"`
	Memory int     `json:"peak_bytes"` // resident in the coordinator and its workers together
}

// trainOnce is runOnce for `coordinator train`.
func trainOnce(ctx context.Context, folder string, minutes float64, args ...string) (training, error) {
	return runOnce(ctx, folder, slices.Concat([]string{"train", fmt.Sprint("--minutes=", minutes)}, args))
}

// runOnce runs a command of the coordinator that trains into a folder, unless FOLDER.json has the result. An interrupted training starts again, so that
// its time is whole. Its feature cache is empty, unless the variables that are added to its environment name one.
func runOnce(ctx context.Context, folder string, args []string, environment ...string) (training, error) {
	return remember(folder+".json", func() (t training, err error) {
		if err := os.RemoveAll(folder); err != nil {
			return t, err
		}
		var out bytes.Buffer
		cmd := exec.CommandContext(ctx, "bin/coordinator", append(args, folder, "--json")...)
		cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = &out, os.Stderr, system.OwnGroup()
		cache, err := os.MkdirTemp("", "pupil-bench-")
		if err != nil {
			return t, err
		}
		defer os.RemoveAll(cache)
		cmd.Env = slices.Concat(os.Environ(), []string{featurecache.FolderVariable + "=" + cache}, environment)
		if err := t.watch(cmd); err != nil {
			return t, fmt.Errorf("%s: %w", cmd, err)
		}
		if err := json.Unmarshal(out.Bytes(), &t); err != nil {
			return t, err
		}
		t.Recipe, err = fingerprint(os.DirFS("."), t.task())
		return t, err
	})
}

// watch runs a command, and records its time and memory.
func (t *training) watch(cmd *exec.Cmd) error {
	began, ended := time.Now(), make(chan error)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { ended <- cmd.Wait() }()
	for sample := time.Tick(250 * time.Millisecond); ; {
		select {
		case <-sample:
			t.Memory = max(t.Memory, resident(cmd.Process.Pid))
		case err := <-ended:
			t.Wall, t.CPU = time.Since(began).Seconds(), (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
			return err
		}
	}
}

// resident returns the bytes of memory that a process and its children hold, on Linux.
func resident(root int) (sum int) {
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, name := range stats {
		if pid, parent, _ := readStat(name); pid == root || parent == root {
			var size, pages int
			statm, _ := os.ReadFile(name + "m")
			_, _ = fmt.Sscan(string(statm), &size, &pages) // it may just have exited
			sum += pages * os.Getpagesize()
		}
	}
	return sum
}

func (t training) task() string { return cmp.Or(t.Init.Task, "classes") }

// weights returns the start of their SHA-256.
func (t training) weights() string { return fmt.Sprintf("%.8s", t.WeightsSHA256) }

// epochs returns those that were made, which are fewer than planned after a cooldown.
func (t training) epochs() float64 { return float64(t.Steps) / float64(t.Init.Train/t.Init.Batch) }

// remember returns the result in a JSON file, or measures and saves it.
func remember[T any](file string, measure func() (T, error)) (result T, err error) {
	if result, err = readJSON[T](file); !errors.Is(err, fs.ErrNotExist) {
		return result, err
	}
	if result, err = measure(); err != nil {
		return result, err
	}
	data, err := json.Marshal(result)
	if err != nil {
		return result, err
	}
	return result, os.WriteFile(file, data, 0o644)
}

func readJSON[T any](file string) (value T, err error) {
	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &value)
	}
	return value, err
}
