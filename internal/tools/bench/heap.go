//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/jpeg"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/coordinator/api"
	"pupil/internal/base/disk"
	"pupil/internal/base/random"
	"pupil/internal/cli/config"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/featurefile"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/teststore"
	"pupil/storage/dir"
	"pupil/storage/npy"
)

// heapBench takes a large heap from a bucket to a student.
type heapBench struct {
	epochs float64
	work   string
	local  []string // commands to measure in place of a cluster
}

// heapFeatures is the width of the teacher's file.
const heapFeatures = 768

const heapHelp = `.

The images are those of the example, each shifted and lit differently, as JPEG files in a versitygw on this machine. The teacher
is a file in the same bucket, whose 768 features are an image's own pixels. Two workers with one thread each pack the images and
train a small student. One is killed and started again during the packing, and again during the steps.

With --local, the images are in ten folders of classes instead, and only the memory of some commands on this machine is measured.`

func heapCommand() *cobra.Command {
	var b heapBench
	title := sync.OnceFunc(func() {
		if b.local != nil {
			header("images", "command", "MB of its largest process")
			return
		}
		header("images", "seconds to plan", "to pack", "to open the features", "to train", "to evaluate", "in all", "GB of the client", "of the coordinator", "of a worker")
	})
	cmd := forEach("heap IMAGES...", "Measure the time and memory of a cluster's job on so many small images", func(ctx context.Context, count string) error {
		images, err := strconv.Atoi(count)
		if err != nil || images < 1000 {
			return config.Usagef("give a number of at least 1000 images")
		}
		if title(); b.local != nil {
			return b.measureLocal(ctx, images)
		}
		return b.measure(ctx, images)
	})
	cmd.Long = cmd.Short + heapHelp
	cmd.Flags().Float64Var(&b.epochs, "epochs", 1, "passes over the images")
	cmd.Flags().StringSliceVar(&b.local, "local", nil, "measure these commands instead of a cluster: predict, init or both")
	cmd.Flags().StringVar(&b.work, "work", "runs/heap", "folder for the images, which are kept; a million take 7 GB, and their run 12 GB more")
	return cmd
}

func (b *heapBench) measure(ctx context.Context, images int) error {
	work, err := filepath.Abs(b.work)
	if err != nil {
		return err
	}
	bucket, folder := fmt.Sprint("heap-", images), filepath.Join(work, "cluster")
	if err := errors.Join(writeHeap(ctx, filepath.Join(work, "store", bucket), images), os.RemoveAll(folder)); err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	store, stop, err := teststore.StartVersity(ctx, filepath.Join(work, "store"))
	if err != nil {
		return err
	}
	defer stop()
	listen, err := freeport.Address("127.0.0.1")
	if err != nil {
		return err
	}
	c, err := newCluster(ctx, folder, listen, append(teststore.Environment(), caches(folder)...)...)
	if err != nil {
		return err
	}
	defer c.close()
	w := heapWatch{cluster: c}
	if w.coordinator, err = c.launch(c.serve(listen, 10*workerTimeout)); err != nil {
		return err
	}
	if err := errors.Join(w.startWorker(0), w.startWorker(1), c.awaitWorkers(len(w.workers))); err != nil {
		return err
	}
	place := func(key string) string { return fmt.Sprintf("s3://%s/%s?endpoint=%s", bucket, key, store.Endpoint) }
	client := c.command([]string{
		"bin/coordinator", "train", place("images"), filepath.Join(folder, "student"), "--labels=none", "--teacher", place("features.npy"), "--start-from=none",
		"--for-cluster", "--run=heap", "--set=student.width=0.25", fmt.Sprint("--set=epochs=", b.epochs),
	})
	client.Stdout, client.Stderr = os.Stderr, os.Stderr
	if err := w.follow(client); err != nil {
		return err
	}
	fmt.Printf("| %d |", images)
	for phase := range w.began[1:] {
		fmt.Printf(" %.0f |", w.began[phase+1].Sub(w.began[phase]).Seconds())
	}
	fmt.Printf(" %.0f | %.2f | %.2f | %.2f |\n", w.began[finished].Sub(w.began[planning]).Seconds(),
		peakBytes(client)/1e9, peakGB(w.coordinator), max(w.peak, peakGB(w.workers[0]), peakGB(w.workers[1])))
	return nil
}

// The phases of a job.
const (
	planning = iota
	packing
	opening
	stepping
	evaluating
	finished
)

// heapWatch times the phases of a job, and kills a worker in two of them.
type heapWatch struct {
	cluster     *ownCluster
	coordinator *os.Process
	workers     [2]*os.Process
	began       [finished + 1]time.Time
	killed      [finished]bool
	peak        float64 // GB of the workers that were killed
}

func (w *heapWatch) startWorker(i int) (err error) {
	w.workers[i], err = w.cluster.launch([]string{"bin/worker", "join", "--threads", "1", "--id", fmt.Sprint("worker-", i)})
	return err
}

// follow runs the client.
func (w *heapWatch) follow(client *exec.Cmd) error {
	if err := client.Start(); err != nil {
		return err
	}
	w.began[planning] = time.Now()
	ended := make(chan error, 1)
	go func() { ended <- client.Wait() }()
	for tick := time.Tick(time.Second / 4); ; {
		select {
		case err := <-ended:
			w.reach(finished)
			return err
		case <-tick:
		}
		if run, err := w.cluster.client.Run(w.cluster.living, "heap"); err == nil { // else it is not submitted yet, or the client says why
			if err := w.see(&run.Run); err != nil {
				return err
			}
		}
	}
}

// see notes how far the run is, and kills a worker halfway through the packing or the steps.
func (w *heapWatch) see(r *api.Run) error {
	phase, halfway := packing, false
	switch {
	case r.Total > 0 && r.Step >= r.Total:
		phase = evaluating
	case r.Step > 0:
		phase, halfway = stepping, r.Total > 0 && 2*r.Step >= r.Total
	case r.Look != nil && !r.Look.Packs:
		phase = opening
	case r.Look != nil:
		halfway = 2*r.Look.Seen > r.Look.Images
	}
	if w.reach(phase); !halfway || w.killed[phase] {
		return nil
	}
	w.killed[phase], w.peak = true, max(w.peak, peakGB(w.workers[0]))
	return errors.Join(w.workers[0].Kill(), w.startWorker(0))
}

// reach notes that a phase has begun, and so have all before it.
func (w *heapWatch) reach(phase int) {
	for i, began := range w.began[:phase+1] {
		if began.IsZero() {
			w.began[i] = time.Now()
		}
	}
}

// peakGB is the most memory that a process has had resident.
func peakGB(p *os.Process) float64 {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid))
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	var kilobytes float64
	_, _ = fmt.Sscan(line, &kilobytes) // it may have exited
	return kilobytes * 1024 / 1e9
}

// peakBytes is the most memory that a command which has ended, or any child of it, has had resident.
func peakBytes(cmd *exec.Cmd) float64 {
	return float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) * 1024
}

// writeHeap fills a bucket's folder with so many images and their features, unless that is done.
func writeHeap(ctx context.Context, folder string, images int) error {
	file := filepath.Join(folder, "features.npy")
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	originals, err := exampleImages(ctx)
	if err := errors.Join(err, os.MkdirAll(folder, 0o755)); err != nil {
		return err
	}
	var names bytes.Buffer
	return disk.Write(file, 0o644, func(rows io.Writer) error {
		const perFolder = 1000
		row, features := npy.Encode(images, heapFeatures), make([]float32, heapFeatures)
		for i := range images {
			img, name := vary(originals[i%len(originals)], i), fmt.Sprintf("%04d/%07d.jpg", i/perFolder, i)
			var encoded bytes.Buffer
			err := jpeg.Encode(&encoded, img, nil)
			if path := filepath.Join(folder, "images", name); i%perFolder == 0 {
				err = errors.Join(err, ctx.Err(), os.MkdirAll(filepath.Dir(path), 0o755))
			}
			for k := range features {
				features[k] = float32(img.Pix[k])
			}
			_, unwritten := rows.Write(npy.Append(row, features))
			if err := errors.Join(err, unwritten, os.WriteFile(filepath.Join(folder, "images", name), encoded.Bytes(), 0o644)); err != nil {
				return err
			}
			row = nil
			fmt.Fprintln(&names, name)
		}
		return os.WriteFile(featurefile.NamesOf(file), names.Bytes(), 0o644)
	})
}

// exampleImages decodes the training images of the example.
func exampleImages(ctx context.Context) (all []*augment.Image, err error) {
	folder, err := dir.New("deploy/examples/fashion-mnist/train")
	if err != nil {
		return nil, err
	}
	d, err := dataset.Open(ctx, folder)
	if err != nil {
		return nil, err
	}
	for i := range d.Count() {
		_, data, err := d.Sample(ctx, i)
		if err != nil {
			return nil, err
		}
		img, err := augment.Decode(data, 1)
		if err != nil {
			return nil, err
		}
		all = append(all, img)
	}
	return all, nil
}

// vary shifts a grey image by up to three pixels, and changes its light, by a seed.
func vary(from *augment.Image, seed int) *image.Gray {
	r, to := random.New(random.PurposeTest, uint64(seed)), image.NewGray(image.Rect(0, 0, from.Width, from.Height))
	dx, dy, gain, floor := int(r.Uniform(0, 7))-3, int(r.Uniform(0, 7))-3, r.Uniform(0.5, 0.85), r.Uniform(0, 35)
	for i := range to.Pix {
		x, y := min(max(i%from.Width+dx, 0), from.Width-1), min(max(i/from.Width+dy, 0), from.Height-1)
		to.Pix[i] = uint8(floor + gain*float64(from.Pix[y*from.Width+x]))
	}
	return to
}
