package setup_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/task/objective"
	"pupil/internal/tools/testfile"
)

const example = "../../../deploy/examples/fashion.yaml"

func open(t *testing.T, overrides ...string) (*setup.Job, error) {
	t.Helper()
	spec, err := job.Load(example, overrides)
	if err != nil {
		t.Fatal(err)
	}
	return setup.Open(t.Context(), spec)
}

func TestExamplesAreValid(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(filepath.Dir(example), "*.yaml"))
	if err != nil || len(files) < 2 {
		t.Fatalf("examples %v, error %v", files, err)
	}
	for _, f := range files {
		spec, err := job.Load(f, nil)
		if err != nil {
			t.Error(err)
		} else if w := spec.Warnings(); len(w) > 0 {
			t.Errorf("%s: warnings %q", f, w)
		}
	}
}

func TestVariants(t *testing.T) {
	logits := objective.Head{Teacher: graph.Logits, Student: graph.Logits}
	projected := objective.Head{Teacher: graph.Pooled, Student: graph.Projection}
	for name, c := range map[string]struct {
		overrides           []string
		heads               []objective.Head
		outputs, projection int
		classes             int // with names
	}{
		"logits":  {[]string{"loss=[{features: logits}]"}, []objective.Head{logits}, 10, 0, 10},
		"default": {[]string{"loss=[{}]"}, []objective.Head{projected}, 0, 128, 0},
		"supervised": {
			[]string{"teacher=null", "loss=[{name: cross_entropy}]"},
			[]objective.Head{logits},
			10, 0, 10,
		},
		"kl":     {[]string{"loss=[{name: kl}]"}, []objective.Head{logits}, 10, 0, 10},
		"l2":     {[]string{"loss=[{name: l2, features: pooled}]"}, []objective.Head{projected}, 0, 128, 0},
		"cosine": {[]string{"loss=[{name: cosine, features: pooled}]"}, []objective.Head{projected}, 0, 128, 0},
		// The teacher's pooled features have width 128, and the student has no classifier that would not learn.
		"pooled": {
			[]string{"loss=[{features: pooled, feature_groups: 16}]"},
			[]objective.Head{projected},
			0, 128, 0,
		},
		"both": {
			[]string{"loss=[{features: pooled, feature_groups: 16}, {name: kl}]"},
			[]objective.Head{logits, projected},
			10, 128, 10,
		},
		"over-clustering": {
			[]string{"student.outputs=20", "loss=[{features: logits, start: {kl: 0}}]"},
			[]objective.Head{logits},
			20, 0, 0,
		},
		"map and labels": {
			[]string{"loss=[{features: map}, {name: cross_entropy}]"},
			[]objective.Head{logits, {Teacher: graph.FeatureMap, Student: graph.ProjectedMap}},
			10, 128, 10,
		},
		"pooled and labels": {
			[]string{"loss=[{name: l2, features: pooled}, {name: cross_entropy}]"},
			[]objective.Head{logits, projected},
			10, 128, 10,
		},
	} {
		t.Run(name, func(t *testing.T) {
			j, err := open(t, c.overrides...)
			if err != nil {
				t.Fatal(err)
			}
			s := j.StudentConfig
			if !slices.Equal(j.Heads, c.heads) || s.Outputs != c.outputs || s.Projection != c.projection || len(s.Classes) != c.classes {
				t.Errorf("heads %v, student %+v", j.Heads, s)
			}
			if (j.Views.Teacher() == nil) != (j.Teacher == nil) {
				t.Errorf("the teacher is %v, its view %v", j.Teacher, j.Views.Teacher())
			}
			if _, err := j.FirstWeights(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

// Sheet draws the views that training uses.
func TestSheet(t *testing.T) {
	j, err := open(t)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := j.Sheet(t.Context(), 3, 2)
	if err != nil || len(rows) != 3 {
		t.Fatal(len(rows), err)
	}
	last := rows[2]
	numbers, err := j.Data.Spread(t.Context(), 3)
	if err != nil {
		t.Fatal(err)
	}
	sample, data, err := j.Data.Sample(t.Context(), numbers[2])
	if err != nil || last.Name != sample.Name || len(last.Teacher) != 2 || len(last.Student) != 2 {
		t.Fatalf("row %q with %d and %d views, want %q with 2 and 2; %v", last.Name, len(last.Teacher), len(last.Student),
			sample.Name, err)
	}
	img, err := augment.Decode(data, 1)
	if err != nil {
		t.Fatal(err)
	}
	v := make([]float32, j.Views.Student().Len())
	j.Views.Apply(make([]float32, len(v)), v, img, augment.Key{Seed: j.Spec.Seed, Sample: uint64(numbers[2]), Epoch: 1})
	if !slices.Equal(last.Student[1].Pix, j.Views.Student().Picture(v).Pix) {
		t.Error("the second view is not that of the second epoch")
	}
}

func TestOpenRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		overrides []string
		message   string
	}{
		"no data":         {[]string{"dataset.train=" + filepath.ToSlash(t.TempDir())}, "dataset.train"},
		"no teacher":      {[]string{"teacher.model=" + filepath.ToSlash(t.TempDir())}, "teacher.model"},
		"large batch":     {[]string{"batch=8192"}, "fewer than a batch"},
		"another width":   {[]string{"student.projection=false", "loss=[{name: l2, features: pooled}]"}, "student.projection"},
		"other outputs":   {[]string{"student.outputs=20", "loss=[{features: logits}]"}, "loss.0: the teacher's features (logits) have width 10"},
		"uneven groups":   {[]string{"loss=[{features: pooled, feature_groups: 7}]"}, "loss.0: feature_groups is 7"},
		"means":           {[]string{"loss=[{prior: {mean: [1, 2]}}]"}, "loss.0: prior.mean has 2 values"},
		"too few outputs": {[]string{"teacher=null", "student.outputs=3", "loss=[{name: cross_entropy}]"}, "cross_entropy"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := open(t, c.overrides...); err == nil || !strings.Contains(err.Error(), c.message) {
				t.Errorf("error %v; want one with %q", err, c.message)
			}
		})
	}
}

// TestTeacherOfAnotherSize: each network gets the images in its own size and channels.
func TestTeacherOfAnotherSize(t *testing.T) {
	j, err := open(t, "student.size=40", "student.channels=3")
	if err != nil {
		t.Fatal(err)
	}
	if s, c := j.Views.Student().Config(), j.Views.Teacher().Config(); s.Size != 40 || s.Channels != 3 || c.Size != 28 || c.Channels != 1 ||
		len(s.Mean) != 3 || len(c.Mean) != 1 || j.Channels() != 3 {
		t.Errorf("the student sees %+v, the teacher %+v, images have %d channels", s, c, j.Channels())
	}
}

// student.identity_init chooses the first weights.
func TestIdentityInit(t *testing.T) {
	j, err := open(t, "student.identity_init=true", "student.init=")
	if err != nil {
		t.Fatal(err)
	}
	got, err := j.FirstWeights(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := j.Student.NewState()
	j.Student.InitIdentity(want, j.Spec.Seed)
	if !slices.Equal(got.Params, want.Params) {
		t.Error("the weights are not those of InitIdentity")
	}
}

// With teacher.size a teacher is what it would be with that size in its config.json.
func TestTeacherSize(t *testing.T) {
	byKey, err := open(t, "teacher.size=40")
	if err != nil {
		t.Fatal(err)
	}
	byFile, err := open(t, editedTeacher(t, `"size": 28`, `"size": 40`))
	if err != nil {
		t.Fatal(err)
	}
	if got := byKey.Views.Teacher().Config().Size; got != 40 || byKey.StudentConfig.Size != 28 {
		t.Errorf("the teacher sees %d pixels, the student %d", got, byKey.StudentConfig.Size)
	}
	if !reflect.DeepEqual(byKey.Teacher, byFile.Teacher) || !reflect.DeepEqual(byKey.TeacherState, byFile.TeacherState) {
		t.Error("the two teachers differ")
	}
	if _, err := job.Load(example, []string{"teacher.size=8"}); err == nil || !strings.Contains(err.Error(), "28 pixels or more") {
		t.Errorf("a size of 8: %v", err)
	}
}

// TestNormalisationIsNoticed: a network that sees other values than in its training computes nonsense, so the user hears of it.
func TestNormalisationIsNoticed(t *testing.T) {
	for name, c := range map[string]struct{ normalize, want string }{
		"none":  {"null", "teacher.model: its normalisation is not specified"},
		"other": {`{"mean": [0.9], "std": [0.1]}`, "student.init: the weights were trained on images with mean [0.9] and std [0.1]"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := testfile.Copy(t, t.TempDir(), "../../../deploy/examples/fashion-teacher")
			file := filepath.Join(folder, nn.ConfigFile)
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var config map[string]any
			testfile.JSON(t, data, &config)
			config["normalize"] = json.RawMessage(c.normalize)
			if data, err = json.Marshal(config); err != nil {
				t.Fatal(err)
			}
			testfile.Write(t, file, data)
			overrides := []string{"teacher.model=" + folder}
			if name == "other" {
				overrides = []string{
					"teacher=null", "loss=[{name: cross_entropy}]", "student.init=" + folder,
					fmt.Sprintf("student.architecture=%v", config["architecture"]), fmt.Sprintf("student.width=%v", config["width"]),
				}
			}
			j, err := open(t, overrides...)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := j.FirstWeights(t.Context()); err != nil {
				t.Fatal(err)
			}
			if notes := strings.Join(j.Notes, "\n"); !strings.Contains(notes, c.want) {
				t.Errorf("notes %q; want one with %q", notes, c.want)
			}
		})
	}
}

// TestFewPixelsAreNoticed: a bare file of weights for ImageNet sees the student's 28 pixels unless the job says otherwise.
func TestFewPixelsAreNoticed(t *testing.T) {
	n, err := nn.New(arch.Config{Architecture: "resnet18", Width: 0.125, Outputs: 1000, Size: 224, Channels: 1})
	if err != nil {
		t.Fatal(err)
	}
	data, err := n.Export(n.NewState()).Encode()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "imagenet.safetensors")
	testfile.Write(t, file, data)
	for override, want := range map[string]bool{"teacher.size=0": true, "teacher.size=28": false, "student.size=128": false} {
		j, err := open(t, "teacher.model="+file, override)
		if err != nil {
			t.Fatal(err)
		}
		if notes := strings.Join(j.Notes, "\n"); strings.Contains(notes, "teacher.size: ") != want {
			t.Errorf("with %s: %q", override, notes)
		}
	}
}

// editedTeacher is the override for a copy of the teacher, with replacements in its config.json.
func editedTeacher(t *testing.T, oldNew ...string) string {
	t.Helper()
	folder := t.TempDir()
	const teacher = "../../../deploy/examples/fashion-teacher"
	testfile.Copy(t, folder, teacher)
	name := filepath.Join(folder, "config.json")
	data := testfile.Read(t, name)
	testfile.Write(t, name, []byte(strings.NewReplacer(oldNew...).Replace(string(data))))
	return "teacher.model=" + filepath.ToSlash(folder)
}

// A student's outputs are named after what they learn from, also when the teacher has as many classes as the dataset.
func TestClassNames(t *testing.T) {
	model := editedTeacher(t, "Trouser", "Pullover", "Pullover", "Trouser")
	for terms, want := range map[string]string{
		"[{name: kl}]": "Pullover",
		"[{name: prior_mutual_information}, {name: cross_entropy}]": "Trouser",
	} {
		j, err := open(t, model, "loss="+terms)
		if err != nil {
			t.Fatal(err)
		}
		if got := j.StudentConfig.Classes[1]; got != want {
			t.Errorf("%s: output 1 is %q, want %q", terms, got, want)
		}
	}
}

// Logits that are compared with the teacher's and with labels need one order of classes.
func TestClassesInAnotherOrder(t *testing.T) {
	model := editedTeacher(t, "Trouser", "Pullover", "Pullover", "Trouser")
	for terms, want := range map[string]string{
		"[{name: kl}, {name: cross_entropy}]":                   `class 1 is "Trouser" in the dataset and "Pullover"`,
		"[{name: kl}]":                                          "",
		"[{name: l2, features: pooled}, {name: cross_entropy}]": "",
	} {
		if _, err := open(t, model, "loss="+terms); want == "" && err != nil || want != "" &&
			(err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v; want %q", terms, err, want)
		}
	}
	if _, err := open(t, "loss=[{name: kl}, {name: cross_entropy}]"); err != nil {
		t.Error(err)
	}
}

// The job chooses the algorithm of its teacher's convolutions, and only rounding shows it.
func TestTeacherWinograd(t *testing.T) {
	var logits [][]float32
	for _, key := range []string{"teacher.winograd=true", "teacher.winograd=false"} {
		j, err := open(t, key)
		if err != nil {
			t.Fatal(err)
		}
		frozen, err := j.FreezeTeacher()
		if err != nil {
			t.Fatal(err)
		}
		i, err := frozen.NewInference(nn.InferenceConfig{Batch: 1})
		if err != nil {
			t.Fatal(err)
		}
		defer i.Close()
		images := make([]float32, 28*28)
		for p := range images {
			images[p] = float32(p%28-14) / 14
		}
		if _, _, err := i.Run(images); err != nil {
			t.Fatal(err)
		}
		logits = append(logits, i.Output(graph.Logits))
	}
	if slices.Equal(logits[0], logits[1]) {
		t.Error("the key changes nothing")
	}
	for i, v := range logits[0] {
		if math.Abs(float64(v-logits[1][i])) > 1e-4 {
			t.Errorf("logit %d is %v with Winograd, %v without", i, v, logits[1][i])
		}
	}
	if j, err := open(t, "teacher=null", "loss=[{}]"); err != nil {
		t.Error(err)
	} else if f, err := j.FreezeTeacher(); f != nil || err != nil {
		t.Errorf("without a teacher: %v, %v", f, err)
	}
}

// With views.whole the end of a long image is seen, by both networks in training and by the student afterwards.
func TestWholeImages(t *testing.T) {
	strip := &augment.Image{Width: 280, Height: 28, Channels: 1, Pix: make([]uint8, 280*28)}
	for row := range slices.Chunk(strip.Pix, 280) {
		copy(row, slices.Repeat([]uint8{255}, 70))
	}
	for _, whole := range []bool{false, true} {
		j, err := open(t, fmt.Sprint("views={teacher: {crop: {scale: [0.9, 1]}}, whole: ", whole, "}"))
		if err != nil {
			t.Fatal(err)
		}
		afterwards, err := j.StudentConfig.PlainView()
		if err != nil {
			t.Fatal(err)
		}
		for i, view := range []*augment.Pipeline{j.Views.Teacher(), j.Views.Student(), afterwards} {
			pixels := make([]float32, view.Len())
			if view.Apply(pixels, strip, augment.Key{}); slices.Max(pixels) > slices.Min(pixels)+1 != whole {
				t.Errorf("whole %v: view %d has values from %v to %v", whole, i, slices.Min(pixels), slices.Max(pixels))
			}
		}
	}
}

func TestTonesReachAllViews(t *testing.T) {
	j, err := open(t, "views.background=black", "views.levels=[0, 4095]")
	if err != nil {
		t.Fatal(err)
	}
	student, _ := j.StudentConfig.PlainView()
	teacher, _ := j.TeacherConfig.PlainView()
	for _, view := range []*augment.Pipeline{j.Views.Student(), student, teacher} {
		if got := view.Config().Tones; got != (augment.Tones{Background: augment.Black, Levels: [2]float64{0, 4095}}) {
			t.Errorf("a view has %+v", got)
		}
	}
}

// A pretrained student's projection onto stored features starts at zero. That of a job with a live teacher keeps its random weights.
func TestProjectionStartsAtZero(t *testing.T) {
	teacher, err := open(t)
	if err != nil {
		t.Fatal(err)
	}
	c := teacher.TeacherConfig
	for _, once := range []bool{true, false} {
		j, err := open(t, fmt.Sprint("teacher.once=", once), "student.init=fashion-teacher", "student.architecture="+c.Architecture, fmt.Sprint("student.width=", c.Width))
		if err != nil {
			t.Fatal(err)
		}
		s, err := j.FirstWeights(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		params := j.Student.Params()
		p := params[len(params)-2]
		if zero := slices.Max(s.Params[p.Offset:][:p.Len]) == 0; p.Name != "projection.weight" || zero != once {
			t.Errorf("teacher.once is %v, and %s is zero: %v", once, p.Name, zero)
		}
	}
}
