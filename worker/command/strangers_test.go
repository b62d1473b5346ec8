//go:build slow

package command

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/argument"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/model/gallery"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
)

// trainedOn is the example's teacher as the student of a run whose training images are those of a folder.
func trainedOn(t *testing.T, imgs string) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	run := t.TempDir()
	set, err := argument.Open(t.Context(), []string{imgs}, nil)
	must(err)
	packed := testbucket.Folder(t, t.TempDir())
	w, err := dataset.NewWriter(packed, dataset.WriterOptions{Classes: set.Classes})
	must(err)
	for item, err := range set.All(t.Context()) {
		must(err)
		data, err := item.Read(t.Context())
		must(err)
		must(w.Add(t.Context(), strings.TrimPrefix(filepath.ToSlash(item.Name[len(imgs):]), "/"), item.Label, data))
	}
	must(w.Close(t.Context()))
	d, err := dataset.Open(t.Context(), packed)
	must(err)
	file := filepath.Join(run, "job.yaml")
	testfile.Write(t, file, []byte("name: clothes\ndataset: {train: '"+packed.URL()+"'}\nstudent: {architecture: resnet10_cifar, size: 28}\nsteps: 1\n"))
	spec, err := job.Load(file, nil)
	must(err)
	testfile.Write(t, filepath.Join(run, wire.RecordName), testfile.Marshal(t, wire.Record{Digest: spec.Digest(), Spec: spec}))
	m, err := inference.Open(t.Context(), teacher)
	must(err)
	m.Config.Classes, m.Config.Provenance = nil, &nn.Provenance{Job: spec.Digest(), Dataset: d.Digest()}
	folder := filepath.Join(run, wire.StudentFolder)
	must(os.Mkdir(folder, 0o755))
	must(nn.SaveFolder(t.Context(), testbucket.Folder(t, folder), m.Network, m.State, m.Config, nil))
	return folder
}

func enrolledBy(t *testing.T, args ...string) (text string, threshold *gallery.Threshold) {
	t.Helper()
	text, _, err := perform(enrollCommand(), nil, args...)
	if err != nil {
		t.Fatal(err)
	}
	g, err := gallery.Decode(read(t, args[len(args)-1]))
	if err != nil {
		t.Fatal(err)
	}
	return text, g.Threshold
}

// named is how many images identify gives a name.
func named(t *testing.T, args ...string) int {
	t.Helper()
	text, _, err := perform(identifyCommand(), nil, args...)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Count(text, "\n") - strings.Count(text, "\tunknown\t")
}

// The identities that a student was trained on are far apart, and say nothing of strangers.
func TestStrangers(t *testing.T) {
	people, file := clothes(t, 0, 10, "Trouser", "Sneaker", "Pullover"), filepath.Join(t.TempDir(), "people.gallery")
	model, others := trainedOn(t, people), []string{"Dress", "Sandal", "Bag", "Ankle boot"}
	strangers, visitors := clothes(t, 0, 25, others...), clothes(t, 25, 25, others...)

	text, cautious := enrolledBy(t, model, people, "--gallery", file)
	if !strings.HasPrefix(text, "warning: the false accept rate is unknown: the student was trained") || !strings.Contains(text, "not calibrated") ||
		!cautious.Cautious || cautious.Measured > 0 {
		t.Errorf("%s%+v", text, cautious)
	}
	g, err := gallery.Decode(read(t, file))
	if err != nil {
		t.Fatal(err)
	}
	g.Calibrate(0.01)
	naive := named(t, model, visitors, "--gallery", file, "--threshold", fmt.Sprint(g.Threshold.Cosine))
	if n := named(t, model, visitors, "--gallery", file); naive < 20 || n > naive/3 {
		t.Errorf("%d of 100 strangers get a name, and %d by the entries' own threshold", n, naive)
	}

	text, few := enrolledBy(t, model, people, "--strangers", filepath.Join(strangers, "Bag"), "--gallery", file)
	if !strings.Contains(text, "of 25 images") || !strings.Contains(text, "measuring the rate requires 100") || !few.Cautious || few.Cosine < cautious.Cosine {
		t.Errorf("%s%+v", text, few)
	}

	text, measured := enrolledBy(t, model, people, "--strangers", strangers, "--strangers", people, "--gallery", file)
	if strings.Contains(text, "warning") || !strings.Contains(text, "1 of 100 images") || measured.Cautious {
		t.Errorf("%s%+v", text, measured)
	}
	if n := named(t, model, visitors, "--gallery", file); n > 5 {
		t.Errorf("%d of 100 other strangers get a name", n)
	}

	// The gallery measures again as it changes. A stranger who is enrolled is none any more.
	if _, again := enrolledBy(t, model, clothes(t, 0, 10, "Coat"), "--gallery", file); again.Measured != 100 || again.Cautious || again.Cosine < measured.Cosine {
		t.Errorf("with one more identity: %+v", again)
	}
	if err := fails(galleryCommand(), file, "--remove", "Coat"); err != nil {
		t.Fatal(err)
	}
	if _, again := enrolledBy(t, model, people, "--gallery", file); *again != *measured {
		t.Errorf("without it: %+v, before %+v", again, measured)
	}
	if _, again := enrolledBy(t, model, filepath.Join(strangers, "Bag", "1*.png"), "--name", "anna", "--gallery", file); again.Measured != 75 || again.Cosine > 0.999 {
		t.Errorf("with a stranger: %+v", again)
	}

	// Strangers give a single identity a threshold.
	if _, one := enrolledBy(t, model, filepath.Join(people, "Sneaker"), "--strangers", strangers, "--gallery", file+"1"); one == nil || one.Measured != 100 {
		t.Errorf("one identity: %+v", one)
	}
	if err := fails(enrollCommand(), model, people, "--strangers", people, "--gallery", file); err == nil || !strings.Contains(err.Error(), "use other identities") {
		t.Errorf("got %v", err)
	}
}

// A gallery measures itself only while the student is known to have seen none of its identities, whether by name or by image.
func TestWhatTheStudentSaw(t *testing.T) {
	people := clothes(t, 0, 4, "Trouser", "Sneaker")
	model, fresh, moved := trainedOn(t, people), clothes(t, 0, 4, "Bag", "Dress"), t.TempDir()
	testfile.Copy(t, moved, model)
	bag, dress := []string{filepath.Join(fresh, "Bag")}, []string{filepath.Join(fresh, "Dress")}
	for name, c := range map[string]struct {
		model string
		steps [][]string
		seen  bool
	}{
		"others":             {model, [][]string{bag, dress}, false},
		"the same name":      {model, [][]string{bag, append(dress, "--name", "trouser")}, true},
		"the same images":    {model, [][]string{{filepath.Join(people, "Trouser"), "--name", "anna"}, bag, dress}, true},
		"away from its run":  {moved, [][]string{bag, dress}, true},
		"its own classifier": {teacher, [][]string{bag, dress}, true},
	} {
		file := filepath.Join(t.TempDir(), "people.gallery")
		var text string
		var got *gallery.Threshold
		for _, step := range c.steps {
			text, got = enrolledBy(t, slices.Concat([]string{c.model}, step, []string{"--gallery", file})...)
		}
		if !got.Cautious || (got.Measured == 0) != c.seen || strings.Contains(text, "too few identities") == c.seen {
			t.Errorf("%s: %s%+v", name, text, got)
		}
	}
}
