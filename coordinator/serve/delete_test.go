package serve_test

import (
	"errors"
	"slices"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
)

// TestLogsAndDelete reads and follows the logs in a run's storage, and then deletes the run with them.
func TestLogsAndDelete(t *testing.T) {
	t.Parallel()
	c, ctx := newCluster(t, 1), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	refused := func(err error, code api.Code) {
		t.Helper()
		if said := new(api.Error); !errors.As(err, &said) || said.Code != code {
			t.Errorf("got %v, want %s", err, code)
		}
	}
	run, err := c.client.Submit(ctx, c.submission("a"))
	must(err)
	b, err := buckets.Open(ctx, run.Storage)
	must(err)
	line := func(second, text string) string {
		return `{"time":"2026-01-01T00:00:0` + second + `Z","level":"INFO","msg":"` + text + `","step":7}` + "\n"
	}
	first := line("1", "one") + "torn\nnull\n" + line("3", "three")
	must(storage.WriteAll(ctx, b, wire.LogKey("w", 1, 0), []byte(first)))
	must(storage.WriteAll(ctx, b, wire.LogKey("w-2", 1, 0), []byte(line("2", "two"))))
	enough := errors.New("enough")
	logs := func(worker string, follow bool, want ...string) {
		t.Helper()
		var got []string
		err := c.client.Logs(ctx, "a", worker, follow, func(r *api.LogRecord) error {
			switch got = append(got, r.Worker+" "+r.Message+" "+string(r.Attributes["step"])); {
			case r.Message == "four":
				return enough
			case r.Message == "three" && follow:
				return storage.WriteAll(ctx, b, wire.LogKey("w", 1, 0), []byte(first+line("4", "four")))
			}
			return nil
		})
		if err != nil && !errors.Is(err, enough) || !slices.Equal(got, want) {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
	logs("", false, "w one 7", "w-2 two 7", "w three 7")
	logs("w", true, "w one 7", "w three 7", "w four 7")

	_, err = c.client.Delete(ctx, "a", false)
	refused(err, api.Refused)
	_, err = c.client.Cancel(ctx, "a", "")
	must(err)
	for _, dryRun := range []bool{true, false} {
		d, err := c.client.Delete(ctx, "a", dryRun)
		must(err)
		left, err := b.List(ctx, "")
		must(err)
		runs, err := c.client.Runs(ctx)
		must(err)
		if len(d.Removed) != 1 || d.Removed[0].Files != 3 || d.Bytes == 0 || (len(left) > 0) != dryRun || (len(runs) > 0) != dryRun {
			t.Errorf("%+v leaves %v and %d runs", d, left, len(runs))
		}
	}
	_, err = c.client.Delete(ctx, "a", false)
	refused(err, api.NotFound)
	refused(c.client.Logs(ctx, "a", "", false, nil), api.NotFound)
	_, err = c.client.Delete(ctx, "../a", false)
	refused(err, api.Invalid)
	_, err = c.client.Submit(ctx, c.submission("a"))
	must(err)
}
