package dryrun_test

import (
	"fmt"
	"image"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/lowrank"
	"pupil/internal/net/nn"
	"pupil/internal/teach/dryrun"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/teststudent"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open returns a job on fruit with more keys of its student, and further lines.
func open(t *testing.T, student, more string) (dryrun.Job, error) {
	folder, classes := t.TempDir(), []string{"apple", "lime"}
	teststudent.Pack(t, filepath.Join(folder, "train"), classes, teststudent.Series(0, 4, classes...)...)
	teststudent.Write(t, filepath.Join(folder, "teacher"), 1)
	const text = "name: fruit\ndataset: {train: train}\nstudent: {architecture: resnet10_cifar, width: 0.125, size: 28%s}\nbatch: 8\nlanes: 2\nsteps: 1\n%s\n"
	return dryrun.Open(t.Context(), teststudent.Spec(t, folder, fmt.Sprintf(text, student, more)))
}

func TestOpenRefusesWhatAWorkerWould(t *testing.T) {
	if _, err := open(t, "", "teacher: {model: teacher}\nloss: [{name: kl, features: logits}]"); err == nil || !strings.Contains(err.Error(), "logits") {
		t.Errorf("a teacher without a classifier teaches logits, error %v", err)
	}
}

func TestNetworks(t *testing.T) {
	for more, want := range map[string][]string{"": {"student"}, "teacher: {model: teacher}": {"student", "teacher"}} {
		j, err := open(t, "", more)
		check(t, err)
		reports, err := j.Networks(0, "")
		check(t, err)
		var roles []string
		for _, r := range reports {
			roles = append(roles, r.Role)
		}
		if !slices.Equal(roles, want) {
			t.Errorf("with %q the networks are %q", more, roles)
		}
	}
}

func TestFrozenStagesSpareMemoryAndTraffic(t *testing.T) {
	var spared, sent []int64
	for freeze := range 3 {
		j, err := open(t, fmt.Sprint(", init: teacher, freeze: ", freeze), "")
		check(t, err)
		memory, err := j.Spared()
		check(t, err)
		traffic, err := j.Sketch(lowrank.Ranks{Backbone: 2}, 0)
		check(t, err)
		spared, sent = append(spared, memory), append(sent, traffic)
	}
	if spared[0] != 0 || spared[1] <= 0 || spared[2] <= spared[1] || sent[1] >= sent[0] || sent[2] >= sent[1] {
		t.Errorf("more frozen stages spare %v bytes, and send %v", spared, sent)
	}
}

func TestQuantizedChangeIsSmall(t *testing.T) {
	t.Setenv(featurecache.FolderVariable, t.TempDir())
	j, err := open(t, "", "teacher: {model: teacher}")
	check(t, err)
	if c, err := j.QuantizedChange(t.Context()); err != nil || c.Pictures != 8 || !(0 < c.Median && c.Median <= c.Worst && c.Worst < 0.1) {
		t.Errorf("%+v, error %v", c, err)
	}
}

// A limit on the size must hold for the file that a run writes, without wasting much.
func TestSizesAreThoseOfTheFile(t *testing.T) {
	folder := t.TempDir()
	m := teststudent.Write(t, folder, 1)
	file := float64(len(testfile.Read(t, filepath.Join(folder, nn.WeightsFile)))) / 1e6
	planned, err := dryrun.Student(m.Config.Config).Megabytes()
	if err != nil || planned < file || planned > 1.05*file {
		t.Errorf("a file of %g MB is planned with %g, error %v", file, planned, err)
	}
	cost, err := dryrun.CostOf(m)
	if err != nil || cost.Megabytes > file || cost.Megabytes < 0.95*file || math.IsInf(cost.Milliseconds, 0) || cost.Int8 {
		t.Errorf("a file of %g MB costs %+v, error %v", file, cost, err)
	}
	if _, err := (dryrun.Student{Architecture: "none"}).Megabytes(); err == nil {
		t.Error("an unknown architecture has a size")
	}
}

// stripes packs images that have one random grey in each row or in each column, which therefore look the same after one kind of flip.
func stripes(t *testing.T, rows bool) *dataset.Dataset {
	b := testbucket.Folder(t, t.TempDir())
	w, err := dataset.NewWriter(b, dataset.WriterOptions{Classes: []string{"stripes"}})
	check(t, err)
	for n := range uint64(4) {
		greys, m := random.New(random.PurposeTest, n).Perm(256), image.NewGray(image.Rect(0, 0, 28, 28))
		for i := range m.Pix {
			if m.Pix[i] = uint8(greys[i%28]); rows {
				m.Pix[i] = uint8(greys[i/28])
			}
		}
		check(t, w.Add(t.Context(), fmt.Sprint(n, ".png"), 0, testfile.PNG(t, m)))
	}
	check(t, w.Close(t.Context()))
	d, err := dataset.Open(t.Context(), b)
	check(t, err)
	return d
}

func TestTopless(t *testing.T) {
	network := t.TempDir()
	teststudent.Write(t, network, 1)
	for _, rows := range []bool{false, true} {
		if got, err := dryrun.Topless(t.Context(), network, stripes(t, rows)); err != nil || got == rows {
			t.Errorf("horizontal stripes: %t; topless: %t, error %v", rows, got, err)
		}
	}
	if got, err := dryrun.Topless(t.Context(), testdense.Folder(t, "masks"), stripes(t, false)); err != nil || got {
		t.Errorf("a network without features of a whole image says %t, error %v", got, err)
	}
}

func TestObserverServesManyGoroutines(t *testing.T) {
	folder := t.TempDir()
	m := teststudent.Write(t, folder, 1)
	observer, release, err := dryrun.Observer(t.Context(), folder)
	check(t, err)
	defer release()
	var all sync.WaitGroup
	defer all.Wait()
	for _, class := range []string{"apple", "banana", "grape", "lime", "plum"} {
		file, view := teststudent.Fruit(t, class, 0), make([]float32, m.View().Len())
		check(t, m.Decode(view, file, augment.Key{}))
		want := teststudent.Features(t, m, file)
		all.Go(func() {
			if got, err := observer.Features(view); err != nil || !(testmodel.Distance(got, want) < 1e-4) {
				t.Errorf("the %s has other features, error %v", class, err)
			}
		})
	}
	if dense, _, err := dryrun.Observer(t.Context(), testdense.Folder(t, "masks")); dense != nil || err != nil {
		t.Errorf("a network for masks observes, error %v", err)
	}
}
