// Teacherbench compares the speed of vision transformers in Pupil, in float32 and quantized, with PyTorch, onnxruntime and OpenVINO. All take turns on
// one batch, and their pooled features are compared with PyTorch's. `make bench-teacher` runs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"

	"pupil/augment"
	"pupil/internal/kernel"
	"pupil/internal/tools/contest"
	"pupil/worker/student"
)

// options are the flags.
type options struct {
	models, images, python string
	batch, threads, rounds int
}

func main() {
	var o options
	flag.StringVar(&o.models, "models", "hf://facebook/dinov2-small,hf://google/siglip-base-patch16-224", "models in the format of transformers, separated by commas")
	flag.StringVar(&o.images, "pictures", "augment/testdata/photo.jpg", "pattern of picture files; the batch is spread over them, and repeats them if they are few")
	flag.StringVar(&o.python, "python", "", "a Python that has the peers (default: that of .ci/peers)")
	flag.IntVar(&o.batch, "batch", 8, "pictures in a batch")
	flag.IntVar(&o.threads, "threads", 2, "threads of each program")
	flag.IntVar(&o.rounds, "rounds", 5, "rounds; in each, every program computes the batch once")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Stdout, o); err != nil {
		fmt.Fprintln(os.Stderr, "teacherbench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, w io.Writer, o options) (err error) {
	if min(o.batch, o.threads, o.rounds) < 1 {
		return errors.New("--batch, --threads and --rounds must be at least 1")
	}
	if o.python, err = contest.Python(ctx, o.python); err != nil {
		return err
	}
	fmt.Fprintf(w, "%s, kernel %s; batches of %d on %d threads; medians of %d rounds\n", contest.CPUModel(), kernel.Name(), o.batch, o.threads, o.rounds)
	for address := range strings.SplitSeq(o.models, ",") {
		if err := compare(ctx, w, address, o); err != nil {
			return fmt.Errorf("%s: %w", address, err)
		}
	}
	return nil
}

// pixels prepares a batch of images for a model.
func pixels(m *student.Model, pattern string, batch int) ([]float32, error) {
	files, _ := filepath.Glob(pattern) // a malformed pattern matches nothing
	if len(files) == 0 {
		return nil, fmt.Errorf("no file matches --pictures %s", pattern)
	}
	view := m.View()
	values := make([]float32, batch*view.Len())
	for i := range batch {
		file := files[i*len(files)/batch]
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		image, err := augment.Decode(data, 3)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		view.Apply(values[i*view.Len():][:view.Len()], image, augment.Key{})
	}
	return values, nil
}
