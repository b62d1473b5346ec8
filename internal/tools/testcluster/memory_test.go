//go:build training && linux

package testcluster_test

import (
	"bytes"
	"fmt"
	"image"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/net/inspect"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestMemoryIsAsInspected: what worker inspect says that a worker needs, it needs up to a fifth: for steps, checkpoints and the student. A run's own
// figure is a lower bound, by which a worker refuses it.
func TestMemoryIsAsInspected(t *testing.T) {
	c := testcluster.StartCluster(t, 1)
	for i := range 24 {
		m := image.NewGray(image.Rect(0, 0, 64, 64))
		for j := range m.Pix {
			m.Pix[j] = uint8(j*(i%2+1) + i)
		}
		testfile.Write(t, filepath.Join(c.Folder, "pictures", fmt.Sprint(i%2), fmt.Sprint(i, ".png")), testfile.PNG(t, m))
	}
	b := testcluster.Build(t)
	in(t, b, c.Folder, "coordinator", "data", "import", "pictures", "packed")
	for i, network := range []struct {
		name, optimizer string
		size, lanes     int
		width           float64
	}{
		{"resnet18", "adamw", 64, 2, 1},
		{"resnet34", "sgd", 64, 1, 1},
		{"mobilenet_v2", "adamw", 128, 2, 1},
		{"resnet50", "adamw", 64, 1, 0.5},
		{"resnet18_cifar", "sgd", 64, 2, 1},
		{"plain8", "adamw", 32, 2, 1},
	} {
		job := filepath.Join(c.Folder, network.name+".yaml")
		text := fmt.Sprintf("name: memory%d\ndataset: {train: packed}\nstudent: {architecture: %s, width: %v, size: %d}\nbatch: 8\nlanes: %d\nepochs: 2\n"+
			"loss: [{name: cross_entropy}]\noptimizer: {name: %s, learning_rate: 0.001}\ncheckpoint: {every: 3}\n",
			i, network.name, network.width, network.size, network.lanes, network.optimizer)
		testfile.Write(t, job, []byte(text))
		var said []inspect.Report
		testfile.JSON(t, in(t, b, c.Folder, "worker", "inspect", job, "--json"), &said)
		w := c.StartWorker(network.name, "--threads", "2")
		if out, messages, code := c.Do("submit", job, "--run", fmt.Sprint("memory", i), "--storage", filepath.Join(c.Folder, "run-"+network.name), "--wait"); code != 0 {
			t.Fatalf("%s: %s%s%s", network.name, out, messages, w.Text())
		}
		took := mostMemory(t, w.Cmd.Process.Pid)
		if err := w.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		w.Wait()
		ratio := float64(took) / float64(said[0].Peak.Lanes)
		t.Logf("%s: %d MB, said %d MB: %.2f", network.name, took>>20, said[0].Peak.Lanes>>20, ratio)
		if ratio < 0.8 || ratio > 1.2 {
			t.Errorf("%s takes %d MB, and worker inspect says %d MB", network.name, took>>20, said[0].Peak.Lanes>>20)
		}
		var run api.Run
		c.JSON(&run, "status", fmt.Sprint("memory", i))
		if need := run.SharedMemory + int64(network.lanes)*run.LaneMemory; need > took || need < took/2 {
			t.Errorf("%s takes %d MB, and its run says that it needs at least %d MB", network.name, took>>20, need>>20)
		}
	}
	c.StartWorker("small", "--memory", "100MB")
	c.JSON(new(api.Run), "submit", filepath.Join(c.Folder, "resnet18.yaml"), "--run", "large")
	c.Watch(func(line []byte) bool { return bytes.Contains(line, []byte("the largest worker, small, has 100 MB")) })
}

// mostMemory is what a process has held at most, in bytes. Its resource usage would not do: that begins with the memory of the process that started it.
func mostMemory(t *testing.T, pid int) int64 {
	t.Helper()
	status := testfile.Read(t, fmt.Sprintf("/proc/%d/status", pid))
	_, line, _ := strings.Cut(string(status), "\nVmHWM:")
	var kilobytes int64
	if _, err := fmt.Sscan(line, &kilobytes); err != nil {
		t.Fatalf("no VmHWM in %s: %v", status, err)
	}
	return kilobytes << 10
}
