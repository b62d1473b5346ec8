package serve_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/base/system"
	"pupil/internal/tools/testfile"
)

// A new cluster on a moved storage lists the old one's runs, keeps their uploads, and resumes them with their settings.
func TestNewClusterOnOldStorage(t *testing.T) {
	t.Parallel()
	c, ctx := newCluster(t, 1), t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	stop := func(name string) { must(c.client.Cancel(ctx, name, "")) }
	n, apart := c.nodes[0], t.TempDir()
	old := system.FilePath(strings.TrimPrefix(n.config.Storage, "file://"))
	for _, name := range []string{"plain", "apart", "deleted", "deleted-apart"} {
		in, upload := c.submission(name), "/@inputs/"+name+"/model.safetensors"
		testfile.Write(t, old+upload, []byte("12345"))
		in.Spec.Student.Init, in.MinWorkers = n.config.Storage+upload, 2
		if strings.HasSuffix(name, "apart") {
			in.Storage = system.FileURL(filepath.Join(apart, name))
		}
		for priority := range 2 {
			in.Priority = &priority
			must(c.client.Submit(ctx, in))
		}
		if strings.HasPrefix(name, "deleted") {
			stop(name)
			must(c.client.Delete(ctx, name, false))
		}
	}
	n.end()
	folder := filepath.Join(t.TempDir(), "restored")
	must(nil, os.Rename(old, folder))
	testfile.Write(t, folder+"/broken/run.json", []byte("{"))
	n.config.Folder, n.config.Storage = t.TempDir(), system.FileURL(folder)
	c.up(n)

	c.until("two runs", func(s *api.Status) bool { return len(s.Runs) == 2 })
	said := errors.New("said")
	if err := c.client.Events(ctx, 0, false, func(e *api.Event) error {
		if strings.Contains(e.Text, "/broken is not listed") {
			return said
		}
		return nil
	}); !errors.Is(err, said) {
		t.Errorf("no event names the broken run: %v", err)
	}
	must(nil, os.Remove(folder+"/broken/run.json"))
	must(c.client.DeleteUnused(ctx, false))
	s, err := c.client.StatusWithSizes(ctx)
	must(s, err)
	for i, name := range []string{"plain", "apart"} {
		if r := s.Runs[i]; fmt.Sprintln(r.Run, r.Phase, r.UploadBytes) != name+" stopped 5\n" || r.Bytes == 0 {
			t.Errorf("found %+v", r)
		}
		must(c.client.Submit(ctx, api.Submission{Run: name, Resume: true}))
		d, err := c.client.Run(ctx, name)
		if must(d, err); d.Phase.Over() || d.Priority != 1 || d.MinWorkers != 2 || !strings.HasPrefix(d.Spec.Student.Init, n.config.Storage) {
			t.Errorf("resumed %+v from %s", d.Run, d.Spec.Student.Init)
		}
		stop(name)
		must(c.client.Delete(ctx, name, false))
	}
	for _, path := range []string{folder, apart} {
		if left, err := os.ReadDir(path); len(left) > 0 || err != nil {
			t.Errorf("%v is left in %s: %v", left, path, err)
		}
	}
}
