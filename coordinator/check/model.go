package check

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"pupil/coordinator/local"
	"pupil/internal/kernel/transformer"
	"pupil/storage/dataset"
	"pupil/storage/weights"
)

// What Config.Model may be, besides a model.
const (
	DefaultModel = "hf://facebook/dinov2-small"
	None         = "none"
)

// patience is how long the hub may be silent about the default model.
const patience = 10 * time.Second

// model is a network that the worker's executable runs.
type model struct {
	Config
	address string
	int8    bool
}

// chooseModel fetches the model. Without one it returns nil, and notes what follows from that.
func (c Config) chooseModel(ctx context.Context, note func(string)) (*model, error) {
	const without = "only pixels, names and times are compared, which finds duplicates, clips and poor quality, but no wrong labels or outliers"
	if c.Model == None {
		note("without a model " + without)
		return nil, nil
	}
	within, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(patience, func() {
		if c.Model == "" {
			cancel(fmt.Errorf("the hub has not answered for %v", patience))
		}
	})
	defer watchdog.Stop()
	bar := c.Progress("fetching the model", "kB")
	found, err := weights.Open(within, cmp.Or(c.Model, DefaultModel), weights.Options{Progress: func(done, total int64) {
		watchdog.Reset(patience)
		bar.Set(int(done/1000), int(total/1000))
	}})
	switch bar.Close(); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && c.Model == "":
		note(fmt.Sprintf("the default model is not available (%v), so %s; --model names a folder or file with any other", err, without))
		return nil, nil
	case err != nil:
		return nil, usage{fmt.Errorf("--model: %w", err)}
	}
	for _, text := range found.Notes {
		c.Notice("note: " + text)
	}
	return &model{c, cmp.Or(found.Pinned(), c.Model), c.Model == "" && transformer.QuantizingPays()}, nil // what int8 does to other networks is not known
}

// features returns those of images that can be decoded, [images, width]. They go through the feature cache.
func (m *model) features(ctx context.Context, images []dataset.Image, whole bool, progress func(done, total int)) ([]float32, error) {
	worker, err := local.WorkerBinary(m.WorkerBinary)
	if err != nil {
		return nil, err
	}
	args := []string{"extract", "--out=-", "--format=jsonl", "--output=pooled", "--json=false", "--broken=fail", "--int8=" + strconv.FormatBool(m.int8)}
	if args = append(args, "--whole="+strconv.FormatBool(whole)); m.Size != 0 {
		args = append(args, "--size="+strconv.Itoa(m.Size))
	}
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, worker, append(args, "--", m.address, "-")...)
	cmd.Env, cmd.Stderr = local.WorkerEnvironment(), &said
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the worker: %w", err)
	}
	fed := make(chan error, 1)
	go func() { fed <- feed(ctx, in, images) }()
	features, unread := readRows(out, len(images), progress)
	if unread != nil {
		_, _ = io.Copy(io.Discard, out) // so that the worker can end, and say why
	}
	failed, unfed := cmd.Wait(), <-fed
	if failed != nil && unfed == nil {
		return nil, workerError(failed, said.String())
	}
	if err := cmp.Or(unfed, unread); err != nil {
		return nil, err
	}
	for line := range strings.Lines(said.String()) {
		if strings.HasPrefix(line, "note: the feature cache") {
			m.Notice(strings.TrimSpace(line))
		}
	}
	return features, nil
}

// workerError is the last thing that the worker has said.
func workerError(failed error, said string) error {
	const wrongUse = 2 // its exit code
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(said), "\n"), func(line string) bool { return strings.HasPrefix(line, "note: ") })
	err := fmt.Errorf("compute features: %s", cmp.Or(strings.Join(lines, "; "), failed.Error()))
	if exit, ok := errors.AsType[*exec.ExitError](failed); ok && exit.ExitCode() == wrongUse {
		return usage{err}
	}
	return err
}

// feed writes the images as a tar file. A failure to write is no error: the worker has then ended, and says why.
func feed(ctx context.Context, to io.WriteCloser, images []dataset.Image) error {
	defer to.Close()
	archive := tar.NewWriter(to)
	defer archive.Close()
	for i, m := range images {
		data, err := m.Read(ctx)
		if err != nil {
			return fmt.Errorf("read %s: %w", m.Origin, err)
		}
		if err = archive.WriteHeader(&tar.Header{Name: fmt.Sprintf("%d.jpg", i), Size: int64(len(data))}); err == nil { // the content tells the format
			_, err = archive.Write(data)
		}
		if err != nil {
			break
		}
	}
	return nil
}

func readRows(from io.Reader, n int, progress func(done, total int)) (features []float32, err error) {
	var row struct{ Features []float32 }
	rows := json.NewDecoder(from)
	for i := range n {
		if err := rows.Decode(&row); err != nil {
			return nil, fmt.Errorf("read the features of picture %d of %d from the worker: %w", i+1, n, err)
		}
		if i == 0 {
			features = make([]float32, 0, n*len(row.Features))
		}
		features = append(features, row.Features...)
		progress(i+1, n)
	}
	return features, nil
}
