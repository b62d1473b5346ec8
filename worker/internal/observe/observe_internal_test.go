package observe

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/mem"
)

// store is a bucket that can fail, or hang until it is mended.
type store struct {
	storage.Bucket
	fails, hangs atomic.Bool
	loses        atomic.Bool // the run's record, just before a write
	puts         atomic.Int64
}

func (s *store) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	for s.hangs.Load() && ctx.Err() == nil {
		<-time.After(time.Second)
	}
	if s.fails.Load() {
		return nil, errors.New("connection refused")
	}
	return s.Bucket.Get(ctx, key, offset, length)
}

func (s *store) Put(ctx context.Context, key string, body io.Reader, size int64) error {
	if s.puts.Add(1); s.loses.Load() {
		if err := s.Delete(ctx, wire.RecordName); err != nil {
			return err
		}
	}
	return s.Bucket.Put(ctx, key, body, size)
}

// logs returns all that the bucket has of logs.
func (s *store) logs(t *testing.T) (text string) {
	t.Helper()
	files, err := s.List(t.Context(), wire.LogsFolder+"/")
	for _, f := range files {
		data, unread := storage.ReadAll(t.Context(), s.Bucket, f.Key, wire.MaxLogFile)
		text, err = text+string(data), errors.Join(err, unread)
	}
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// begin has a worker begin the run a, on the fake clock of synctest.
func begin(t *testing.T) (o *Observer, run, data *store, end, stop func()) {
	run, data = &store{Bucket: mem.New()}, &store{Bucket: mem.New()}
	if err := storage.WriteAll(t.Context(), run.Bucket, wire.RecordName, nil); err != nil {
		t.Fatal(err)
	}
	o, stop = start("w0", slog.New(slog.DiscardHandler), func(_ context.Context, url string) (storage.Bucket, error) {
		return map[string]*store{"s3://runs/a": run, "s3://data": data}[url], nil
	})
	t.Cleanup(stop)
	return o, run, data, o.Begin("a", "s3://runs/a", 1, &job.Spec{Dataset: job.Dataset{Train: "s3://data"}}), stop
}

// rounds lets the clock pass a few writes and probes.
func rounds() {
	<-time.After(4 * interval)
	synctest.Wait()
}

func TestLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, run, _, end, stop := begin(t)
		log := o.Logger()
		run.fails.Store(true)
		log.Info("kept 1")
		log.Debug("other")
		log.With("job", "b").Info("other")
		rounds()
		run.fails.Store(false)
		rounds()
		if n := run.puts.Load(); n != 1 {
			t.Errorf("one change took %d writes", n)
		}
		end()
		log.Info("other")
		log.Warn("kept 2", "job", "a")
		stop()
		if text := run.logs(t); strings.Count(text, "kept") != 2 || strings.Contains(text, "other") {
			t.Errorf("the log is\n%s", text)
		}
	})
}

func TestLogIsCapped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, run, _, _, _ := begin(t)
		log := o.Logger()
		log.Info("first")
		for range 4 {
			for range 250 {
				log.Info("noise", "err", strings.Repeat("x", 1<<17))
			}
			rounds()
		}
		log.Info("last")
		rounds()
		if text := run.logs(t); len(text) > 1<<20 || len(text) < 1<<19 || !strings.Contains(text, "first") || !strings.Contains(text, "last") {
			t.Errorf("the log has %d bytes, or lacks an end", len(text))
		}
	})
}

func TestDeletedRunGetsNoLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, run, _, end, _ := begin(t)
		o.Logger().Info("part ended")
		end()
		if err := run.Delete(t.Context(), wire.RecordName); err != nil {
			t.Fatal(err)
		}
		rounds()
		if text := run.logs(t); text != "" {
			t.Errorf("the log is\n%s", text)
		}
	})
}

func TestRunDeletedDuringAWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, run, _, end, _ := begin(t)
		run.loses.Store(true)
		o.Logger().Info("part ended")
		end()
		rounds()
		if text, n := run.logs(t), run.puts.Load(); text != "" || n != 1 {
			t.Errorf("after %d writes, the log is\n%s", n, text)
		}
	})
}

// A write that ends after the deletion makes the run's folder again. That folder must go too, unless it has somebody's files.
func TestLateLogLeavesNoFolder(t *testing.T) {
	runs := t.TempDir()
	testfile.Write(t, filepath.Join(runs, "annotated", "notes.txt"), nil)
	for name, stays := range map[string]bool{"deleted": false, "annotated": true} {
		folder := filepath.Join(runs, name)
		if err := putInRun(t.Context(), testbucket.Folder(t, folder), wire.LogKey("w0", 1, 0), []byte("part ended")); !errors.Is(err, storage.ErrNotFound) {
			t.Errorf("%s: error %v", name, err)
		}
		if left, err := os.ReadDir(folder); (err == nil) != stays || stays && len(left) != 1 {
			t.Errorf("%s has %v, error %v", name, left, err)
		}
	}
}

func TestOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, run, data, _, _ := begin(t)
		for fault, want := range map[*atomic.Bool]string{
			&run.fails:  "the storage s3://runs/a does not answer: connection refused",
			&run.hangs:  "the storage s3://runs/a does not answer",
			&data.fails: "the dataset s3://data does not answer: connection refused",
			&data.hangs: "the dataset s3://data does not answer",
		} {
			for _, want := range []string{want, ""} {
				fault.Store(want != "")
				rounds()
				if got := o.Outage(); got != want {
					t.Errorf("the outage is %q, want %q", got, want)
				}
			}
		}
	})
}
