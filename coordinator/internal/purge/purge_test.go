package purge_test

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/purge"
	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
	"pupil/storage"
	"pupil/storage/buckets"
)

var feature = "features/" + strings.Repeat("a", 32) + "/" + strings.Repeat("b", 64) + ".f16"

// site is a folder with the coordinators' storage in runs/.
type site struct {
	*testing.T
	folder string
	url    string
	bucket storage.Bucket
	state  *cluster.State
}

func newSite(t *testing.T) *site {
	folder := t.TempDir()
	s := &site{T: t, folder: folder, url: system.FileURL(folder), state: cluster.New()}
	var err error
	s.bucket, err = buckets.Open(t.Context(), s.url)
	s.must(err)
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) write(keys ...string) {
	for _, key := range keys {
		s.must(storage.WriteAll(s.Context(), s.bucket, key, []byte("x")))
	}
}

// run stores a record in a folder, and puts the run into the state unless its phase is "".
func (s *site) run(name, folder string, phase cluster.Phase, r wire.Record) {
	r.Spec.Lanes, r.Digest = 1, name
	data, err := json.Marshal(r)
	s.must(errors.Join(err, storage.WriteAll(s.Context(), s.bucket, folder+"/run.json", data)))
	if phase != "" {
		sub := cluster.Submission{Run: name, Spec: r.Spec, Digest: name, Storage: s.url + "/" + folder, MinWorkers: 1}
		s.must(s.state.Apply(time.Unix(1, 0), cluster.Submit{Submission: sub}))
		s.state.Run(name).Phase = phase
	}
}

func (s *site) reading(train string) wire.Record {
	return wire.Record{Spec: &job.Spec{Dataset: job.Dataset{Train: s.url + "/" + train}}}
}

func (s *site) plan(name, folder string) (*purge.Plan, error) {
	return purge.NewPlan(s.Context(), s.url+"/runs", s.state, name, s.url+"/"+folder, nil)
}

// delete deletes a run, and expects exactly these files to be left.
func (s *site) delete(name, folder string, want ...string) {
	s.Helper()
	p, err := s.plan(name, folder)
	s.must(err)
	s.must(p.Delete(s.Context()))
	s.state.Runs = slices.DeleteFunc(s.state.Runs, func(r cluster.Run) bool { return r.Run == name })
	s.has(want...)
}

// has expects exactly these files, also among those that no listing shows.
func (s *site) has(want ...string) {
	s.Helper()
	var left []string
	s.must(fs.WalkDir(os.DirFS(s.folder), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			left = append(left, path)
		}
		return err
	}))
	slices.Sort(left)
	if slices.Sort(want); !slices.Equal(left, want) {
		s.Errorf("there are\n%q, want\n%q", left, want)
	}
}

// says expects some texts among what the deletion of a run would keep.
func (s *site) says(name string, texts ...string) {
	s.Helper()
	p, err := s.plan(name, "runs/"+name)
	s.must(err)
	for _, text := range texts {
		if kept := strings.Join(p.Deletion().Kept, "\n"); !strings.Contains(kept, text) {
			s.Errorf("%q is not in\n%s", text, kept)
		}
	}
}

func TestSharedFilesGoWithTheirLastUser(t *testing.T) {
	s := newSite(t)
	const data, model, unused, notes = "runs/@inputs/d/train/shard-00000.tar", "runs/@inputs/m/config.json", "runs/@inputs/d2/x", "runs/features/notes.txt"
	s.write(data, model, unused, notes, "runs/"+feature, "runs/a/student/model.safetensors", "runs/a/checkpoints/00000010/manifest.json",
		"runs/a/"+wire.LogKey("w0", 1, 0))
	a := s.reading("runs/@inputs/d/train")
	a.Spec.Teacher, a.Models.Teacher = &job.Teacher{Store: s.url + "/runs/features"}, s.url+"/runs/@inputs/m"
	s.run("a", "runs/a", cluster.Finished, a)
	s.run("forgotten", "runs/forgotten", "", a)
	s.run("outside", "mine", cluster.Failed, s.reading("runs/@inputs/d/train"))

	s.says("a", "run forgotten uses this upload", "all deleted runs' images", "d2: no run uses this upload; coordinator delete --unused")
	s.delete("a", "runs/a", data, model, unused, notes, "runs/"+feature, "runs/forgotten/run.json", "mine/run.json")
	s.delete("forgotten", "runs/forgotten", data, unused, notes, "mine/run.json")
	s.delete("outside", "mine", unused, notes)
}

func TestPackedImagesGoWithTheLastTraining(t *testing.T) {
	s := newSite(t)
	const data = "runs/@inputs/p/train/manifest.json"
	s.write(data, "runs/pack/packed.json", "runs/pack/sample/shard-00000.tar")
	pack := s.reading("runs/@inputs/p/train")
	pack.Spec.Pack = &job.Pack{}
	s.run("pack", "runs/pack", cluster.Finished, pack)
	s.run("a", "runs/a", cluster.Finished, s.reading("runs/@inputs/p/train"))
	s.delete("pack", "runs/pack", data, "runs/a/run.json")
	s.run("pack", "runs/pack", cluster.Finished, pack)
	s.says("a", "coordinator delete pack removes it")
	s.delete("a", "runs/a", "runs/pack/run.json")
}

func TestOtherFilesStay(t *testing.T) {
	s := newSite(t)
	theirs := []string{
		"mine/photo.jpg", "mine/logs/app.log", "mine/models/own.pt", "mine/student/notes.txt", "mine/checkpoints/last.ckpt", "data/manifest.json",
		"mine/exemplars/train/holiday.jpg", "mine/pictures/a.jpg", "mine/sample/manifest.json",
	}
	s.write(append(theirs, "mine/summary.json", "mine/"+feature)...)
	s.run("a", "mine", cluster.Finished, s.reading("data"))
	s.run("b", "mine", "", s.reading("data")) // a has lost its folder to another job
	s.delete("a", "mine", append(theirs, "mine/summary.json", "mine/"+feature, "mine/run.json")...)
	s.run("b", "mine", cluster.Stopped, s.reading("mine/sample"))
	s.delete("b", "mine", theirs...)
}

func TestRefusals(t *testing.T) {
	s := newSite(t)
	s.run("a", "runs/a", cluster.Finished, s.reading("data"))
	b := s.reading("data")
	b.Spec.Student.Init = s.url + "/runs/a/student"
	s.run("b", "runs/b", cluster.Waiting, b)
	for name, want := range map[string]string{"a": "run b reads files of run a", "b": "coordinator cancel b"} {
		if _, err := s.plan(name, "runs/"+name); !errors.Is(err, cluster.ErrRefused) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	s.state.Run("b").Phase = cluster.Stopped
	s.write("runs/damaged/run.json")
	if _, err := s.plan("a", "runs/a"); err == nil || !strings.Contains(err.Error(), "run damaged") {
		t.Errorf("with a record that cannot be read: %v", err)
	}
}

func TestFilesOfAKilledWorker(t *testing.T) {
	s := newSite(t)
	s.write("runs/a/exemplars/train/importing/00000.json", "runs/a/evaluation-shares/busy-3/1", "runs/a/checkpoints/00000010/manifest.json.claim-ABC234",
		"runs/a/pictures/shard-00000.tar")
	testfile.Write(t, filepath.Join(s.folder, "runs/a/exemplars/test", disk.TemporaryPrefix+"1"), []byte("half a shard"))
	s.run("a", "runs/a", cluster.Failed, s.reading("runs/a/pictures"))
	s.delete("a", "runs/a")
	if left, _ := os.ReadDir(filepath.Join(s.folder, "runs/a")); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestUnused(t *testing.T) {
	s := newSite(t)
	const shard = "/exemplars/train/shard-00000.tar"
	stay := []string{"runs/@inputs/used/manifest.json", "runs/a" + shard, "runs/copy" + shard, "runs/copy/student/model.safetensors", "runs/gone/notes.txt"}
	s.write(append(stay, "runs/@inputs/interrupted/shard-00000.tar", "runs/"+feature, "runs/gone"+shard, "runs/gone/student/confidence.json")...)
	s.run("a", "runs/a", "", s.reading("runs/@inputs/used"))
	p, err := purge.Unused(t.Context(), s.url+"/runs", s.state)
	s.must(err)
	s.must(p.Delete(t.Context()))
	s.has(append(stay, "runs/a/run.json")...)
}

// TestDefaultModelStays: the teacher that has lost its trial is not uploaded again for the next one.
func TestDefaultModelStays(t *testing.T) {
	s := newSite(t)
	for folder, model := range map[string]string{"default": stock.SigLIP.Address(), "own": "hf://someone/else"} {
		s.must(storage.WriteAll(t.Context(), s.bucket, "runs/@inputs/"+folder+"/source.json", []byte(`{"model": "`+model+`@1"}`)))
	}
	r := s.reading("images")
	r.Models = wire.Models{Teacher: s.url + "/runs/@inputs/default", Init: s.url + "/runs/@inputs/own"}
	s.run("a", "runs/a", cluster.Finished, r)
	s.delete("a", "runs/a", "runs/@inputs/default/source.json")
}

func TestMovedStorageKeepsItsUploads(t *testing.T) {
	s := newSite(t)
	const used, other = "runs/@inputs/d/manifest.json", "runs/@inputs/d2/manifest.json"
	collect := func(want ...string) {
		t.Helper()
		p, err := purge.Unused(t.Context(), s.url+"/runs", s.state)
		s.must(err)
		s.must(p.Delete(t.Context()))
		s.has(want...)
	}
	s.write(used, other)
	s.run("forgotten", "runs/forgotten", "", s.reading("old/@inputs/d"))
	s.run("lost", "old/lost", cluster.Finished, s.reading("data"))
	s.must(os.RemoveAll(filepath.Join(s.folder, "old")))
	collect(used, other, "runs/forgotten/run.json") // the lost record may name a model there
	if p, err := s.plan("lost", "old/lost"); err != nil || !p.Deletion().NotFound {
		t.Errorf("the deletion of a lost run: %+v, %v", p, err)
	}
	s.delete("lost", "old/lost", used, other, "runs/forgotten/run.json")
	collect(used, "runs/forgotten/run.json")
}

// TestLateFiles: a run that has just ended gets its curves, perhaps only after its deletion was planned.
func TestLateFiles(t *testing.T) {
	s := newSite(t)
	s.run("a", "runs/a", cluster.Finished, s.reading("data"))
	p, err := s.plan("a", "runs/a")
	s.must(err)
	s.write("runs/a/history.json")
	s.must(p.Delete(s.Context()))
	s.has()
}
