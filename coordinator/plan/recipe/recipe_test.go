package recipe_test

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/task/tasktest"
)

var update = recipe.Update

var (
	stockStudent = &recipe.Model{Location: "start", Architecture: "mobilenet_v3_large", Width: 1, Outputs: 1000, Size: 224, Channels: 3, Deep: true, Stock: true}
	stockTeacher = &recipe.Model{Location: "teacher", Architecture: "dinov2", Size: 224, Channels: 3, Patch: 14, Features: 384}
)

var examples = map[string]recipe.Requirements{
	"photographs": {Pictures: recipe.Pictures{Train: 3111, Held: 346, Classes: []int{600, 700, 650, 561, 600}, Side: 128, Channels: 3}},
	"small":       {Pictures: recipe.Pictures{Train: 48000, Held: 2000, Classes: alike(4800, 10), Side: 32, Channels: 3}},
	"cluster":     {Pictures: recipe.Pictures{Train: 48000, Held: 2000, Classes: alike(4800, 10), Side: 32, Channels: 3}, Workers: 3, Threads: 2},
	"few_grey":    {Pictures: recipe.Pictures{Train: 60, Held: 15, Classes: []int{30, 30}, Side: 200, Channels: 1}},
	"rare":        {Pictures: recipe.Pictures{Train: 1100, Held: 122, Classes: []int{1000, 100}, Side: 500, Channels: 3}},
	"start": {
		Pictures: recipe.Pictures{Train: 500, Held: 100, Classes: []int{250, 250}, Side: 1000, Channels: 1},
		Start: &recipe.Model{
			Location: "mobilenet_v2", Architecture: "mobilenet_v2", Width: 1, Outputs: 1000, Size: 224, Channels: 3,
			Mean: []float64{0.485, 0.456, 0.406}, Std: []float64{0.229, 0.224, 0.225},
		},
	},
	"start_on_small": {
		Pictures: recipe.Pictures{Train: 3111, Held: 346, Classes: alike(600, 5), Side: 128, Channels: 3},
		Start:    &recipe.Model{Location: "mobilenet_v2", Architecture: "mobilenet_v2", Width: 1, Outputs: 1000, Size: 224, Channels: 3},
	},
	"default": {
		Pictures: recipe.Pictures{Train: 1500, Held: 200, Classes: alike(10, 12), Side: 400, Channels: 3, Long: true},
		Start:    &recipe.Model{Location: "start", Architecture: "mobilenet_v3_large", Width: 1, Outputs: 1000, Size: 224, Channels: 3, Deep: true},
		Teacher:  &recipe.Model{Location: "teacher", Architecture: "dinov2", Size: 224, Channels: 3, Patch: 14},
		Head:     true, Labelled: 100, Reserved: 2,
	},
	"labelled": {
		Pictures: recipe.Pictures{Train: 1200, Held: 200, Classes: alike(100, 12), Side: 224, Channels: 3},
		Start:    stockStudent, Teacher: stockTeacher, Head: true,
	},
	"weak_teacher": {
		Pictures: recipe.Pictures{Train: 1200, Classes: alike(10, 12), Side: 400, Channels: 3, Long: true},
		Start:    stockStudent, Teacher: stockTeacher, Head: true, Weak: true,
	},
	"tags": {
		Task: "tags", Pictures: recipe.Pictures{Train: 1200, Targets: 50, Classes: alike(0, 1), Side: 224, Channels: 3},
		Start: stockStudent, Teacher: stockTeacher, Head: true,
	},
	"number": {
		Task: "number", Pictures: recipe.Pictures{Train: 1200, Targets: 1200, Held: 200, Classes: alike(0, 5), Side: 224, Channels: 3, Matters: matters.Orientation},
		Start: stockStudent, Teacher: stockTeacher, Head: true, Weak: true,
	},
	"masks": {
		Task: "masks", Pictures: recipe.Pictures{
			Train: 367, Targets: 5, Classes: alike(0, 11), Side: 360, Channels: 3, Frame: recipe.Frame{Aspect: 4.0 / 3, Small: 0.035, TeacherSize: 448},
		},
		Start: stockStudent, Teacher: stockTeacher, Head: true,
	},
	"boxes": {
		Task: "boxes", Pictures: recipe.Pictures{
			Train: 170, Targets: 170, Held: 35, Classes: alike(0, 3), Side: 3000, Channels: 3, Frame: recipe.Frame{Aspect: 1, Small: 0.02, Large: 0.3, Topless: true},
		},
		Start: stockStudent,
	},
	"large_objects": {
		Task: "boxes", Pictures: recipe.Pictures{
			Train: 170, Targets: 170, Held: 35, Classes: alike(0, 3), Side: 600, Channels: 3, Frame: recipe.Frame{Aspect: 1.5, Small: 0.25, Large: 0.85},
		},
		Start: stockStudent,
	},
	"faces": {
		Faces: true, Pictures: recipe.Pictures{Train: 6000, Side: 150, Channels: 3}, Start: stockStudent, Workers: 8, Threads: 2,
		Teacher: &recipe.Model{Location: "teacher", Architecture: "resnet29", Size: 150, Channels: 3, Features: 128},
	},
	"names_and_labels": {
		Pictures: recipe.Pictures{Train: 1200, Classes: alike(10, 6), Side: 224, Channels: 3},
		Start:    stockStudent, Teacher: stockTeacher, Head: true, Prompt: "a photo of a {}.", Calibrate: true,
	},
	"extractor": {Pictures: recipe.Pictures{Train: 1500, Held: 75, Side: 224, Channels: 3}, Start: stockStudent, Teacher: stockTeacher},
	"drawings": {Pictures: recipe.Pictures{
		Train: 60, Held: 15, Classes: alike(30, 2), Side: 32, Channels: 1, Matters: matters.Orientation, Background: "white", Levels: [2]float64{0, 4100}, Mean: 0.857446, Std: 0.35,
	}},
	"faint": {
		Pictures: recipe.Pictures{Train: 500, Held: 100, Classes: alike(250, 2), Side: 200, Channels: 1, Faint: [2]float64{0.1, 0.2}, Mean: 0.12, Std: 0.01},
		Start:    &recipe.Model{Location: "start", Architecture: "resnet18", Width: 1, Size: 224, Channels: 1, Deep: true, Mean: []float64{0.4}, Std: []float64{0.2}},
		Teacher:  &recipe.Model{Location: "teacher", Architecture: "dinov2", Size: 224, Channels: 1, Patch: 14, Mean: []float64{0.5}, Std: []float64{0.5}},
		Head:     true,
	},
	"teacher": {
		Pictures: recipe.Pictures{Train: 5000, Side: 300, Channels: 3},
		Teacher:  &recipe.Model{Location: "resnet18", Architecture: "resnet18", Width: 1, Size: 224, Channels: 3, Classes: []string{"cat", "dog"}},
		Int8:     true,
	},
	"expert": {
		Pictures: recipe.Pictures{Train: 48000, Held: 2000, Classes: alike(4800, 10), Side: 32, Channels: 3},
		Teacher:  &recipe.Model{Location: "teacher", Architecture: "resnet18_cifar", Width: 1, Size: 32, Channels: 3, Features: 512, Outputs: 10},
		Expert:   true,
	},
}

func alike(n, classes int) []int {
	all := make([]int, classes)
	for i := range all {
		all[i] = n
	}
	return all
}

// TestFiles: each entry of the table gives the job file of testdata, which is a valid job without warnings.
func TestFiles(t *testing.T) {
	for name, w := range examples {
		w.Name, w.Train, w.Minutes = name, "train", 30
		if w.Pictures.Held > 0 {
			w.Test = "test"
		}
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		teacher := 0.0
		if w.Teacher != nil {
			teacher = 0.4
		}
		for !r.Fit(0.2, teacher) && r.Faster() {
		}
		got, err := r.Encode()
		if err != nil {
			t.Fatal(err)
		}
		s, err := job.Decode(got, name+".yaml", nil)
		if err != nil {
			t.Errorf("%v\n%s", err, got)
			continue
		}
		if warnings := s.Warnings(); len(warnings) > 0 {
			t.Errorf("%s: %s", name, strings.Join(warnings, "\n"))
		}
		checkTeacher(t, r, s)
		file := filepath.Join("testdata", name+".yaml")
		if *update {
			if err := os.WriteFile(file, got, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(file)
		if err != nil || string(got) != string(want) {
			t.Errorf("%s is not %s (error %v); -update writes it anew:\n%s", name, file, err, got)
		}
	}
}

// checkTeacher compares Recipe.Teacher with the job that was decoded from the recipe's file.
func checkTeacher(t *testing.T, r *recipe.Recipe, s *job.Spec) {
	t.Helper()
	if s.Teacher == nil {
		return
	}
	teacher, views := r.Teacher()
	teacher.Winograd, teacher.Once = s.Teacher.Winograd, s.Teacher.Once // which change no features
	want := job.Views{Whole: s.Views.Whole, Background: s.Views.Background, Levels: s.Views.Levels, Teacher: job.View{Normalize: s.Views.Teacher.Normalize}}
	if teacher != *s.Teacher || !reflect.DeepEqual(views, want) {
		t.Errorf("%s: the teacher is %+v with %+v, but the file has %+v with %+v", s.Name, teacher, views, *s.Teacher, want)
	}
}

// TestDetectorWeights: a teacher's boxes for a few images do not outweigh the annotations of many.
func TestDetectorWeights(t *testing.T) {
	for _, c := range []struct {
		annotated, seen int // of 1,000 images; the teacher sees all others if seen is 0
		want            [2]float64
	}{
		{10, 0, [2]float64{0.25, 1}},
		{250, 0, [2]float64{0.33, 1}},
		{500, 0, [2]float64{1, 1}},
		{500, 250, [2]float64{1, 0.5}},
		{990, 0, [2]float64{1, 0.25}},
	} {
		w := examples["large_objects"]
		w.Name, w.Train, w.Minutes, w.Pictures.Train, w.Pictures.Targets = "t", "train", 10, 1000, c.annotated
		w.Teacher, w.Head, w.Detects, w.Prompt, w.Unlabelled = stockTeacher, true, true, "a photo of a {}.", c.seen
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		r.Fit(0.2, 0)
		if terms := jobOf(t, r).Loss; [2]float64{terms[0].Weight, terms[1].Weight} != c.want {
			t.Errorf("%+v: the annotations weigh %g, and the teacher's boxes %g", c, terms[0].Weight, terms[1].Weight)
		}
	}
}

// TestMachines: a job that trains batch norms gets lanes of 16 images where that is much faster, and never smaller ones.
func TestMachines(t *testing.T) {
	for _, c := range []struct{ workers, threads, lanes, epochs int }{{0, 1, 2, 18}, {1, 2, 2, 18}, {1, 8, 2, 18}, {1, 96, 4, 31}, {2, 2, 2, 32}, {3, 1, 3, 50}, {8, 8, 4, 50}} {
		w := examples["small"]
		w.Name, w.Train, w.Minutes, w.Workers, w.Threads = "t", "train", 45, c.workers, c.threads
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		r.Fit(0.18, 0)
		s := jobOf(t, r)
		if s.Lanes != c.lanes || int(s.Epochs) != c.epochs {
			t.Errorf("%d machines of %d threads: %d lanes, %g epochs; want %d and %d", c.workers, c.threads, s.Lanes, s.Epochs, c.lanes, c.epochs)
		}
	}
}

// However long a job is and however slow its teacher, it keeps to its time and shows no view more than three times.
func TestViewsComeBackSeldom(t *testing.T) {
	for _, teacher := range []float64{0.1, 0.5, 0.9, 0.99} {
		for _, minutes := range []float64{3, 4, 10, 30, 600} {
			w := examples["teacher"]
			w.Name, w.Train, w.Minutes = "t", "train", minutes
			r, err := recipe.Choose(w)
			if err != nil {
				t.Fatal(err)
			}
			r.Fit(0.2, teacher)
			s := jobOf(t, r)
			if took := r.Summary().Minutes; s.Epochs < 10 || s.Views.Repeat > 0 && s.Epochs > 3*float64(s.Views.Repeat) || took > minutes {
				t.Errorf("%g minutes, %g for the teacher: %g epochs with %d views take %.1f", minutes, teacher, s.Epochs, s.Views.Repeat, took)
			}
		}
	}
}

// Views are new in a short job, repeated in a longer one and blended in a long one, whatever was chosen for a speed before.
func TestViewsByLength(t *testing.T) {
	w := examples["teacher"]
	w.Name, w.Train, w.Minutes = "t", "train", 30
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		step, epochs, mix float64
		repeat            int
	}{{1, 30, 0, 10}, {0.5, 41, 0.5, 0}, {4, 5, 0, 0}} {
		r.Fit(c.step, 0.5)
		if s := jobOf(t, r); s.Epochs != c.epochs || s.Views.Mix != c.mix || s.Views.Repeat != c.repeat {
			t.Errorf("%g epochs, mix %g, repeat %d; want %+v", s.Epochs, s.Views.Mix, s.Views.Repeat, c)
		}
	}
}

// Views come back only if the teacher's outputs fit into its cache; a map is 16 times as large as its mean.
func TestViewsFitTheCache(t *testing.T) {
	for _, c := range []struct {
		expert bool
		cache  int64
		epochs float64
		repeat int
	}{{true, 16e9, 18, 10}, {true, 15e9, 14, 0}, {false, 1.1e9, 18, 10}, {false, 1e9, 14, 0}} {
		w := examples["expert"]
		w.Name, w.Train, w.Minutes, w.Expert, w.Cache = "t", "train", 40, c.expert, c.cache
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		r.Fit(0.2, 0.5)
		if s := jobOf(t, r); s.Epochs != c.epochs || s.Views.Repeat != c.repeat {
			t.Errorf("%g epochs, repeat %d; want %+v", s.Epochs, s.Views.Repeat, c)
		}
	}
}

func TestTeachersSize(t *testing.T) {
	for name, c := range map[string]struct{ side, classes, size, outputs, want int }{
		"photographs":            {500, 5, 224, 1000, 224},
		"small pictures":         {32, 5, 224, 1000, 128},
		"no classifier":          {128, 0, 224, 0, 128},
		"its answers are wanted": {32, 0, 224, 1000, 224},
		"it knows these classes": {32, 5, 224, 5, 224},
		"a small teacher":        {500, 5, 32, 10, 32},
		"beyond the key's range": {500, 5, 600, 10, 0},
	} {
		r, err := recipe.Choose(recipe.Requirements{
			Name: "t", Train: "train",
			Pictures: recipe.Pictures{Train: 500, Classes: alike(100, c.classes), Side: c.side, Channels: 3},
			Teacher:  &recipe.Model{Location: "weights.pth", Size: c.size, Outputs: c.outputs},
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := jobOf(t, r).Teacher.Size; got != c.want {
			t.Errorf("%s: teacher.size is %d, want %d", name, got, c.want)
		}
	}
}

func jobOf(t *testing.T, r *recipe.Recipe) *job.Spec {
	t.Helper()
	file, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	s, err := job.Decode(file, "job.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A transformer sees a multiple of its patch, costs the student none of its size, and is not a student itself.
func TestTransformers(t *testing.T) {
	w := examples["photographs"]
	w.Name, w.Train, w.Minutes, w.Teacher = "t", "train", 10, &recipe.Model{Location: "dino", Architecture: "dinov2", Size: 224, Patch: 14, Features: 384}
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	if enough := r.Fit(5, 0.9); !enough || jobOf(t, r).Teacher.Size != 126 {
		t.Errorf("enough %v, teacher.size %d", enough, jobOf(t, r).Teacher.Size)
	}
	w.Start = w.Teacher
	if _, err := recipe.Choose(w); err == nil || !strings.Contains(err.Error(), "not a student") {
		t.Error(err)
	}
}

func TestStartFromGreyWeights(t *testing.T) {
	w := examples["photographs"]
	w.Name, w.Train = "t", "train"
	w.Start = &recipe.Model{Location: "grey", Architecture: "resnet10", Width: 1, Size: 96, Channels: 1, Mean: []float64{0.3}, Std: []float64{0.2}}
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	if got := jobOf(t, r).Student.Channels; got != 1 {
		t.Errorf("%d channels", got)
	}
}

func TestManyClassesLeaveTimeToEvaluate(t *testing.T) {
	for classes, want := range map[int]float64{250: 8, 2000: 6} {
		r, err := recipe.Choose(recipe.Requirements{Minutes: 1, Pictures: recipe.Pictures{Train: 10000, Held: 2000, Classes: alike(10000/classes, classes), Side: 16, Channels: 3}})
		if err != nil {
			t.Fatal(err)
		}
		if r.Fit(0.04, 0); r.Summary().Epochs != want {
			t.Errorf("%d classes: %g epochs, want %g", classes, r.Summary().Epochs, want)
		}
	}
}

func TestManyClassesAreNoCollapse(t *testing.T) {
	for _, name := range []string{"default", "labelled", "weak_teacher", "tags"} {
		w := examples[name]
		w.Name, w.Train, w.Pictures.Train, w.Pictures.Classes = "t", "train", 10000, alike(5, 2000)
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		if got := jobOf(t, r).Collapse.UsedClasses; got != 0 {
			t.Errorf("%s: collapse.used_classes is %g", name, got)
		}
	}
}

func TestMaxSize(t *testing.T) {
	for _, stock := range []bool{true, false} {
		for _, size := range []int{160, 96} {
			r, err := recipe.Choose(recipe.Requirements{
				Minutes: 10, MaxSize: size, Pictures: recipe.Pictures{Train: 1000, Classes: alike(500, 2), Side: 300, Channels: 3},
				Start: &recipe.Model{Architecture: "mobilenet_v3_large", Width: 1, Size: 224, Channels: 3, Deep: true, Stock: stock},
			})
			if err != nil {
				t.Fatal(err)
			}
			if got := r.Summary().Size; got != size {
				t.Errorf("stock weights: %t: the size is %d, want %d", stock, got, size)
			}
		}
	}
}

func TestLargeJobsLearnTheFeatures(t *testing.T) {
	w := examples["labelled"]
	if w.Pictures.Train, w.Memory = 1e7, 4e9; !w.Stored() {
		t.Error("the student does not learn features that are larger than a worker's memory")
	}
}

func TestFewLabelsAloneGetAdamW(t *testing.T) {
	for _, c := range []struct {
		images  int
		teacher *recipe.Model
		want    string
	}{{96, nil, job.OptimizerAdamW}, {96, stockTeacher, job.OptimizerMuon}, {880, nil, job.OptimizerMuon}} {
		w := examples["labelled"]
		w.Name, w.Train, w.Pictures.Train, w.Teacher, w.Head = "job", "train", c.images, c.teacher, c.teacher != nil
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		if got := jobOf(t, r).Optimizer.Name; got != c.want {
			t.Errorf("%d images, teacher %t: %s, want %s", c.images, w.Head, got, c.want)
		}
	}
}

func TestWeightOfFeatures(t *testing.T) {
	for _, c := range []struct {
		images int
		weak   bool
		want   float64
	}{{5000, false, 10}, {5000, true, 2}, {75, false, 10}} {
		w := examples["labelled"]
		w.Name, w.Train, w.Pictures.Train, w.Weak = "job", "train", c.images, c.weak
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		if term := jobOf(t, r).Loss[0]; term.Features == job.FeaturesLogits || term.Weight != c.want {
			t.Errorf("%+v: the first term is %s, of weight %g", c, term.Name, term.Weight)
		}
	}
}

// TestTaskWithoutTraits: a task that declares no recipe, and whose dataset has no classes, learns its labels from whole images.
func TestTaskWithoutTraits(t *testing.T) {
	tasktest.Add(t)
	w := examples["default"]
	w.Name, w.Train, w.Minutes, w.Task = "t", "train", 30, tasktest.Position{}.Name()
	w.Pictures.Classes, w.Pictures.Targets = nil, w.Pictures.Train
	r, err := recipe.Choose(w)
	if err != nil {
		t.Fatal(err)
	}
	file, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	s, err := job.Decode(file, "t.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	learns := slices.ContainsFunc(s.Loss, func(term job.Term) bool { return term.Name == job.TermCrossEntropy })
	if v := s.Views.Student; w.Extractor() || !learns || !s.Views.Whole || v.Crop.Scale != [2]float64{1, 1} || v.Brightness != 0 {
		t.Errorf("the job is\n%s", file)
	}
}
