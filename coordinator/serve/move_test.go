package serve_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
	"pupil/storage/buckets"
)

// A coordinator that starts with its storage at another path finds its runs there, whether or not the old folder remains.
func TestStorageAtAnotherPath(t *testing.T) {
	t.Parallel()
	c, ctx := newCluster(t, 1), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n := c.nodes[0]
	const weights = "/@inputs/m/model.safetensors"
	folder := system.FilePath(strings.TrimPrefix(n.config.Storage, "file://"))
	testfile.Write(t, folder+weights, []byte("x"))
	uploaded, apart := c.submission("uploaded"), c.submission("apart")
	uploaded.Spec.Student.Init, apart.Spec.Student.Init = n.config.Storage+weights, n.config.Storage+weights
	apart.Storage = system.FileURL(t.TempDir())
	_, err := c.client.Submit(ctx, uploaded)
	must(err)
	_, err = c.client.Submit(ctx, apart)
	must(err)
	_, err = c.client.Submit(ctx, c.submission("plain"))
	must(err)

	for _, move := range []func(from, to string) error{os.Rename, func(from, to string) error { return os.CopyFS(to, os.DirFS(from)) }} {
		n.end()
		larger := filepath.Join(t.TempDir(), "larger disk")
		must(move(folder, larger))
		folder, n.config.Storage = larger, system.FileURL(larger)
		c.up(n)
		runs, err := c.client.Runs(ctx)
		if must(err); len(runs) != 3 {
			t.Fatalf("%d runs", len(runs))
		}
		for _, r := range runs {
			want := n.config.Storage + "/" + r.Run
			if r.Run == apart.Run {
				want = apart.Storage
			}
			b, err := buckets.Open(ctx, want)
			must(err)
			record, err := wire.ReadRecord(ctx, b)
			if must(err); r.Storage != want || r.Run != "plain" && record.Spec.Student.Init != n.config.Storage+weights {
				t.Errorf("run %s is in %s, and starts from %s", r.Run, r.Storage, record.Spec.Student.Init)
			}
		}
		d, err := c.client.DeleteUnused(ctx, false)
		if must(err); d.Bytes > 0 {
			t.Errorf("%+v", d)
		}
	}
}
