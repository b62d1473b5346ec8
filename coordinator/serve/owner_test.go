package serve_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/catalogue"
	"pupil/coordinator/internal/owner"
	"pupil/coordinator/serve"
	"pupil/internal/base/system"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/storage"
)

func (c *cluster3) must(_ any, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster3) refuses(err error, want string) {
	c.t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		c.t.Errorf("error %v; want one with %q", err, want)
	}
}

func (n *coordinator) storageFolder() string {
	return system.FilePath(strings.TrimPrefix(n.config.Storage, "file://"))
}

func TestSecondClusterIsRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.must(c.client.Submit(t.Context(), c.submission("a")))
	second := c.config("c0")
	second.Storage = c.nodes[0].config.Storage
	if err := serve.Run(testlimit.For(t, "the second cluster to give up"), second); !errors.Is(err, owner.ErrTaken) {
		t.Errorf("the second cluster ended with %v", err)
	}
	c.must(c.client.Cancel(t.Context(), "a", ""))
	c.must(c.client.Delete(t.Context(), "a", false))
}

// A cluster on an incomplete copy lists all unfinished runs, and touches nothing of the original, with or without a copy of the coordinator's state.
func TestClusterOnACopy(t *testing.T) {
	t.Parallel()
	for name, withState := range map[string]bool{"new state": false, "copied state": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			original, c, ctx, apart := newCluster(t, 1), newCluster(t, 1), t.Context(), t.TempDir()
			from, to := original.nodes[0], c.nodes[0]
			const upload = "/@inputs/m/model.safetensors"
			testfile.Write(t, from.storageFolder()+upload, []byte("x"))
			for run, place := range map[string]string{"plain": "", "apart": system.FileURL(apart)} {
				in := c.submission(run)
				in.Spec.Student.Init, in.Storage = from.config.Storage+upload, place
				c.must(original.client.Submit(ctx, in))
			}
			record := string(testfile.Read(t, apart+"/run.json"))
			from.end()
			to.end()
			to.config.Storage = system.FileURL(testfile.Copy(t, filepath.Join(t.TempDir(), "copy"), from.storageFolder()))
			c.must(nil, os.Remove(to.storageFolder()+upload))
			if to.config.KeepRuns = 1; withState {
				to.config.Folder = testfile.Copy(t, filepath.Join(t.TempDir(), "data"), from.config.Folder)
				c.must(nil, os.Remove(to.config.Folder+"/coordinator.json")) // as if the original could not be reached
			}
			original.up(from)
			c.must(original.client.Status(ctx))
			c.up(to)

			c.until("both runs", func(s *api.Status) bool { return len(s.Runs) == 2 })
			d, err := c.client.Run(ctx, "plain")
			if c.must(d, err); d.Storage != to.config.Storage+"/plain" || d.Spec.Student.Init != to.config.Storage+upload {
				t.Errorf("the run is in %s, and starts from %s", d.Storage, d.Spec.Student.Init)
			}
			c.refuses(errorOf(c.client.Delete(ctx, "apart", false)), "also belongs to")
			c.refuses(errorOf(c.client.Submit(ctx, api.Submission{Run: "apart", Resume: true})), "another cluster")
			if now := string(testfile.Read(t, apart+"/run.json")); now != record {
				t.Errorf("the original's record has become %s", now)
			}
		})
	}
}

func TestDamagedStudentIsWrittenAgain(t *testing.T) {
	t.Parallel()
	c, ctx := newCluster(t, 1), t.Context()
	c.must(c.client.Submit(ctx, c.submission("a")))
	c.work("w0", trainer{steps: 1})
	c.until("the end", func(s *api.Status) bool { return s.Runs[0].Phase == cluster.Finished })
	c.refuses(errorOf(c.client.SetPriority(ctx, "a", 1)), "has finished")
	for _, key := range []string{catalogue.ConfigKey, catalogue.WeightsKey} {
		testfile.Write(t, c.nodes[0].storageFolder()+"/a/"+key, []byte("{}"))
	}
	c.refuses(errorOf(storage.ReadAll(ctx, c.client.Files().Bucket("/v1/runs/a/results"), catalogue.ConfigKey, 99)), "model.safetensors is cut short")
	c.must(c.client.Submit(ctx, api.Submission{Run: "a", Resume: true}))
	c.until("the second end", func(s *api.Status) bool { return s.Runs[0].Phase == cluster.Finished && s.Runs[0].Generation == 2 })
}
