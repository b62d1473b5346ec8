//go:build slow && !race

package recipe_test

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/random"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

var plansFolder = flag.String("plans", "", "write the grid's plans into this folder, to compare them with those of another commit")

// drawsEach is the number of requirements that the grid has for each situation.
const drawsEach = 80

// TestGrid compares the plans of 2,000 requirements with their checksums, of which testdata/grid.txt has a line for each situation.
func TestGrid(t *testing.T) {
	const file = "testdata/grid.txt"
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(situations)) {
		line, texts := name, ""
		for i := range drawsEach {
			text := newDraw(name, i).describe(t)
			line, texts = line+fmt.Sprintf(" %.2x", sha256.Sum256([]byte(text))), texts+fmt.Sprintf("=== %s %d\n%s\n", name, i, text)
		}
		if lines = append(lines, line); *plansFolder != "" {
			testfile.Write(t, filepath.Join(*plansFolder, name+".txt"), []byte(texts))
		}
	}
	if *update {
		testfile.Write(t, file, []byte(strings.Join(lines, "\n")+"\n"))
	}
	recorded := strings.Split(string(testfile.Read(t, file)), "\n")
	for _, line := range lines {
		if !slices.Contains(recorded, line) {
			t.Errorf("plans for %s have changed; compare those that -plans FOLDER writes before and after, and accept them with -update", strings.Fields(line)[0])
		}
	}
}

// draw is one point of the grid: some requirements, and what would be measured for them.
type draw struct {
	recipe.Requirements
	random        *random.Stream
	step, teacher float64 // seconds, and the teacher's share of them
}

// one draws one of some values.
func one[T any](d *draw, values ...T) T { return values[d.random.IntN(len(values))] }

// sometimes is true in one of n draws.
func (d *draw) sometimes(n int) bool { return d.random.IntN(n) == 0 }

// newDraw returns a situation's requirements with some number.
func newDraw(situation string, number int) *draw {
	d := &draw{random: random.New(random.PurposeTest, uint64(crc32.ChecksumIEEE([]byte(situation))), uint64(number))}
	d.Name, d.Train, d.Minutes, d.step = "grid", "train", one(d, 1.0, 3, 10, 30, 120, 1500), one(d, 0.1, 0.3, 1.5)
	d.drawImages()
	d.drawMachines()
	d.drawFlags()
	situations[situation](d)
	if d.Teacher != nil && !d.Head && !d.Stored() {
		d.teacher = one(d, 0.3, 0.6, 0.9)
	}
	return d
}

func (d *draw) drawImages() {
	p := &d.Pictures
	p.Train, p.Side, p.Channels = one(d, 30, 150, 400, 1000, 1000, 5000, 40000), one(d, 32, 100, 224, 400, 400), one(d, 3, 3, 3, 1)
	p.Whole, p.Long = !d.sometimes(6), d.sometimes(8)
	if !d.sometimes(4) {
		d.Test, p.Held = "test", min(p.Train/5, 2000)
		d.Drawn = one(d, checksum, checksum, "")
		if d.Sealed = d.Drawn == "" && d.sometimes(2); d.Sealed && d.sometimes(2) {
			d.Validation, p.Validation = "val", p.Held
		}
	}
	switch d.random.IntN(16) {
	case 0:
		p.Background, p.Levels, p.Mean, p.Std = "white", [2]float64{0, 4100}, 0.8, 0.3
	case 1:
		p.Faint, p.Mean, p.Std = [2]float64{0.1, 0.2}, 0.12, 0.01
	}
}

func (d *draw) drawMachines() {
	d.Workers, d.Threads, d.Measuring = one(d, 1, 1, 1, 3, 8), one(d, 2, 2, 8, 32), 2
	d.Memory, d.Network, d.Cache = one[int64](d, 0, 0, 2e9, 16e9), one(d, 0, 0, 1e8, 1e10), one[int64](d, 0, 0, 0, 2e8)
	if d.Workers > 1 && d.sometimes(4) {
		d.Cores = []int{8, 2, 4}
	}
	if left := 0.8 * d.Minutes; !d.sometimes(3) {
		d.Inclusive, d.Left = true, left
	}
	if d.sometimes(4) { // The recorded plans depend on these two draws.
		d.sometimes(2)
	}
}

func (d *draw) drawFlags() {
	d.Small, d.MaxSize = d.sometimes(8), one(d, 0, 0, 0, 0, 0, 0, 128)
	if d.sometimes(5) {
		d.Pictures.Matters = one(d, matters.Orientation, matters.Size, matters.Edges, matters.Colour, matters.Size|matters.Edges)
	}
	if d.sometimes(8) {
		d.Overrides, _ = intent.Read([]string{one(d, "epochs=7", "steps=300", "student.size=192", "views.student.flip=0")})
	}
}

var checksum = strings.Repeat("0", 64)

// network returns a network of some kind, as the planner would describe it.
func network(kind string) *recipe.Model {
	m := &recipe.Model{Location: kind, Width: 1, Size: 224, Channels: 3, Mean: []float64{0.5, 0.4, 0.3}, Std: []float64{0.2, 0.2, 0.2}, MultiplyAdds: 5e9}
	switch kind {
	case "random":
		return nil
	case "default", "small", "tuned":
		m.Architecture, m.Outputs, m.Stride, m.Deep = "mobilenet_v3_large", 1000, 32, true
		if m.Stock, m.Student, m.Tuned = kind != "tuned", kind == "tuned", kind == "tuned"; kind == "small" {
			m.Architecture = "mobilenet_v3_small"
		}
	case "resnet18", "classifier":
		m.Architecture, m.Features, m.Stride, m.Deep = "resnet18", 512, 32, true
		m.Outputs = map[string]int{"resnet18": 1000, "classifier": 10}[kind]
	case "resnet20":
		m.Architecture, m.Size, m.Features, m.Stride, m.Outputs, m.Mean, m.Std = kind, 32, 64, 4, 10, nil, nil
	case "onnx", "face":
		m.Architecture, m.Size, m.Features, m.Fixed, m.Deep = "onnx", 112, 128, true, kind == "onnx"
	case "yolox":
		m.Architecture, m.Size, m.Decoder, m.Deep, m.Stock, m.Finds = "yolox_nano", 416, 32, true, true, true
	case "dinov2":
		m.Architecture, m.Patch, m.Features, m.SHA256, m.Licence = kind, 14, 384, checksum, "Apache-2.0"
	case "siglip":
		m.Architecture, m.Patch, m.Features = kind, 16, 768
	case "owlvit":
		m.Architecture, m.Size, m.Patch, m.Features, m.Detects = kind, 768, 32, 768, true
	case "file":
		return &recipe.Model{Location: "teacher/features.npy", Architecture: "mine.npy", Features: 100, SHA256: checksum}
	}
	return m
}

// anyStart draws the default student half of the time.
func (d *draw) anyStart() {
	d.Start = network(one(d, "default", "default", "default", "default", "default", "default", "small", "tuned", "resnet18", "resnet20", "onnx", "random"))
}

// classes gives a share of the images classes, whose sizes may differ.
func (d *draw) classes(share float64) {
	p := &d.Pictures
	n := min(one(d, 2, 10, 10, 50, 1500), p.Train/3)
	p.Classes = alike(int(share*float64(p.Train))/n, n)
	if skew := one(d, 1, 1, 1, 4, 10); share > 0 {
		p.Classes[1] = max(1, p.Classes[1]/skew)
	}
	if share == 1 {
		for _, images := range p.Classes[1:] {
			p.Classes[0] -= images
		}
		p.Classes[0] += p.Train - int(share*float64(p.Train))/n
	}
	if share < 1 && p.Held == 0 {
		d.Spare, p.Spare = "held-out", p.Train/10
	}
}

// head gives the job a teacher with a head.
func (d *draw) head(teachers ...string) {
	d.Teacher, d.Head, d.Weak, d.TeacherSeconds = network(one(d, teachers...)), true, d.sometimes(5), one(d, 0, 0.02, 0.1)
	d.Distils, d.Unmapped, d.Reserved = !d.Weak, d.sometimes(8), one(d, 0, 0.2)
	if d.Int8 = d.sometimes(2); d.Int8 {
		d.Change = one(d, 0, 0.02)
	}
	if d.sometimes(6) {
		d.Best = recipe.Best{Model: job.BestAuto, Milliseconds: one(d, 0.0, 50), Megabytes: one(d, 0.0, 200)}
	}
}

// targets gives a share of the images tags, a number, a mask or boxes.
func (d *draw) targets(task string, share float64) {
	d.Task, d.Pictures.Classes, d.Pictures.Targets = task, alike(0, 4), int(share*float64(d.Pictures.Train))
}

// scenes is targets for masks or boxes.
func (d *draw) scenes(task string, share float64, starts ...string) {
	d.targets(task, share)
	d.Start, d.Partial, d.Pictures.Side = network(one(d, starts...)), d.sometimes(10), one(d, 200, 400, 1000)
	f := &d.Pictures.Frame
	f.Aspect, f.Small, f.Large, f.Topless = one(d, 1, 1.5), one(d, 0, 0.03, 0.1, 0.3), one(d, 0.3, 0.9), d.sometimes(4)
	if task == "boxes" {
		f.Length, f.Longer, f.CloseUps = one(d, 1, 1.4), one(d, 640, 4000), d.sometimes(8)
	}
	if s := d.Start; s != nil && s.Finds {
		d.Knows = d.sometimes(3)
		d.Gentle = d.Knows && !d.sometimes(3)
	} else if s != nil && s.Student {
		s.Decoder, s.Pyramid, s.Resize = 8, one(d, 0, 96), 320
	}
}

// chip makes the student one that was cut to a budget.
func (d *draw) chip(pyramid int) {
	d.Start, d.Integer, d.Budgeted, d.Best = network("onnx"), true, true, recipe.Best{}
	d.Start.Size, d.Start.Tuned, d.Start.Pyramid = 160, true, pyramid
}

// shrink makes the student the cut teacher.
func (d *draw) shrink(teacher string) {
	d.Teacher, d.Start, d.Replaces = network(teacher), network("onnx"), true
	d.Start.Size = d.Teacher.Size
}

// update turns the requirements into those that continue their own job.
func (d *draw) update() {
	r, err := recipe.Choose(d.Requirements)
	if err != nil {
		panic(err)
	}
	r.Descend(d.step, 0)
	file, _ := r.Encode()
	old, err := job.Decode(file, "old.yaml", nil)
	if err != nil {
		panic(err)
	}
	s := old.Student
	start := *cmp.Or(d.Start, &recipe.Model{Location: "start", Deep: s.Architecture == "resnet10"})
	start.Architecture, start.Width, start.Size, start.Channels, start.Integer = s.Architecture, s.Width, s.Size, s.Channels, s.Integer > 0
	start.Stock, start.Student, start.Tuned, start.Decoder, start.Pyramid, start.Resize = false, true, s.FreezeNorms, s.Decoder, s.Pyramid, s.Resize
	d.Start, d.Integer, d.Budgeted, d.Knows, d.Gentle, d.Weak, d.Distils = &start, false, false, false, false, false, false
	d.Previous = &recipe.Previous{Length: one(d, 0, 3000), Whole: old.Views.Whole, Resize: s.Resize, Decoder: s.Decoder, Aspect: s.Aspect}
	if !d.sometimes(6) {
		d.Previous.Job, d.Previous.Taught = old, d.Teacher != nil && !d.sometimes(4)
		if s.Decoder == 0 && s.Architecture != "onnx" && d.Supervised() && d.sometimes(3) {
			d.Previous.Origin = &recipe.Origin{SHA256: strings.Repeat("0", 64), Random: s.Init == "", Stock: s.FreezeNorms}
		}
	}
}

// situations are those that the planner meets. Each completes a draw.
var situations = map[string]func(*draw){
	"labels": func(d *draw) { d.classes(1); d.anyStart() },
	"dinov2": func(d *draw) { d.classes(1); d.anyStart(); d.head("dinov2") },
	"siglip": func(d *draw) { d.classes(1); d.anyStart(); d.head("siglip") },
	"few-labels": func(d *draw) {
		d.classes(0.1)
		d.anyStart()
		if d.head("dinov2", "siglip"); d.sometimes(3) {
			d.Second, d.SecondInt8 = network("dinov2"), d.Int8
		}
		if d.Teacher.Architecture == "siglip" && d.sometimes(2) {
			d.Prompt, d.Calibrate = "a photo of a {}.", true
		}
	},
	"names": func(d *draw) {
		d.classes(0)
		d.anyStart()
		d.head("siglip")
		d.Weak, d.Distils, d.Prompt, d.Other, d.Descriptions = false, true, "a photo of a {}.", one(d, "", "other"), one(d, "", "cat=a tabby")
	},
	"partly-seen": func(d *draw) { d.classes(one(d, 1, 0.5)); d.anyStart(); d.head("dinov2", "siglip"); d.Labelled = 20 },
	"file": func(d *draw) {
		if d.anyStart(); d.sometimes(3) {
			d.Teacher = network("file")
			return
		}
		d.classes(one(d, 1, 0.1))
		d.head("file")
		d.Int8, d.Teacher.SHA256 = false, one(d, checksum, "")
	},
	"extractor":      func(d *draw) { d.anyStart(); d.Teacher = network(one(d, "dinov2", "siglip", "face")) },
	"own-classifier": func(d *draw) { d.anyStart(); d.Teacher = network(one(d, "classifier", "resnet18", "resnet20")) },
	"live-teacher": func(d *draw) {
		d.classes(1)
		d.anyStart()
		d.Teacher = network(one(d, "classifier", "resnet20"))
		if d.Expert = d.sometimes(2); !d.Expert {
			d.Start, d.Teacher = nil, network(one(d, "dinov2", "resnet18"))
		}
	},
	"targets": func(d *draw) {
		d.targets(one(d, "tags", "number"), one(d, 1, 1, 0.1, 0))
		d.anyStart()
		d.head("dinov2", "siglip")
	},
	"targets-alone": func(d *draw) {
		d.targets(one(d, "tags", "number"), 1)
		if d.anyStart(); d.sometimes(4) {
			d.Start, d.Teacher = nil, network("dinov2")
		}
	},
	"integer": func(d *draw) {
		d.classes(1)
		if d.anyStart(); d.sometimes(2) {
			d.head("dinov2", "siglip")
		}
		if d.Integer, d.Best = true, (recipe.Best{}); d.sometimes(2) {
			d.chip(0)
		}
	},
	"faces": func(d *draw) { d.anyStart(); d.Faces, d.Teacher = true, network("face") },
	"shrink": func(d *draw) {
		if d.Faces = d.sometimes(2); d.Faces {
			d.shrink("face")
		} else if d.shrink(one(d, "classifier", "onnx")); d.Teacher.Outputs > 0 && d.sometimes(2) {
			d.classes(1)
			d.Expert = true
		}
	},
	"masks": func(d *draw) { d.scenes("masks", 1, "default", "default", "small", "tuned", "resnet20", "random") },
	"few-masks": func(d *draw) {
		if d.scenes("masks", 0.1, "default", "default", "tuned", "random"); d.sometimes(2) {
			d.Teacher, d.Head, d.Labelled, d.Pictures.Frame.TeacherSize = network("dinov2"), true, 50, 448
		} else {
			d.Pictures.Frame.Uniform = d.sometimes(2)
		}
	},
	"boxes": func(d *draw) { d.scenes("boxes", 1, "yolox") },
	"boxes-from-a-classifier": func(d *draw) {
		if d.scenes("boxes", 1, "default", "default", "tuned", "resnet20", "random"); d.sometimes(4) {
			d.chip(32)
		}
	},
	"few-boxes": func(d *draw) {
		if d.scenes("boxes", 0.1, "yolox", "yolox", "default"); d.sometimes(2) {
			d.Teacher, d.Head, d.Labelled, d.Pictures.Frame.TeacherSize = network("dinov2"), true, 50, 448
		}
	},
	"boxes-from-words": func(d *draw) {
		d.scenes("boxes", one(d, 0, 0, 0.1, 0.8), "yolox", "yolox", "default")
		d.Teacher, d.Head, d.Detects, d.Prompt, d.Unlabelled = network("owlvit"), true, true, "a photo of a {}.", one(d, 0, 0, 5)
		if f := &d.Pictures.Frame; d.sometimes(2) {
			d.Second, f.TeacherSize, f.Tiles = network("siglip"), one(d, 0, 384), one(d, 0, 2)
		}
		if d.Pictures.Held == 0 {
			d.Spare, d.Pictures.Spare = "held-out", d.Pictures.Train/10
		}
	},
	"boxes-from-a-detector": func(d *draw) {
		d.scenes("boxes", one(d, 0, 0.1), "yolox", "default")
		if d.Teacher, d.Head, d.Detects = network(one(d, "yolox", "file")), true, true; d.Teacher.Finds {
			d.Prompt, d.Teacher.Student = "{}", d.sometimes(3)
		}
	},
	"update": func(d *draw) {
		d.classes(one(d, 1, 0.1))
		if d.anyStart(); d.sometimes(4) {
			d.classes(1)
		} else {
			d.head("dinov2", "siglip")
		}
		if d.update(); d.Head && d.sometimes(3) {
			d.Kept = job.Kept{Features: "kept/features.npy", SHA256: checksum}
			_ = one(d, 5, d.Pictures.Train*2/3) // The recorded plans depend on this draw.
		}
	},
	"update-of-a-cut": func(d *draw) {
		if d.classes(1); d.sometimes(2) {
			d.chip(0)
		} else {
			d.shrink("classifier")
			d.Expert = true
		}
		d.update()
	},
	"update-of-scenes": func(d *draw) {
		if d.sometimes(3) {
			d.scenes("masks", one(d, 1, 0.1), "default", "random")
		} else {
			d.scenes("boxes", one(d, 1, 0.1), "yolox", "default")
		}
		d.update()
	},
}

// plan fits the draw's job to its time, as the planner does.
func (d *draw) plan(t *testing.T) *recipe.Recipe {
	t.Helper()
	r, err := recipe.Choose(d.Requirements)
	if err != nil {
		t.Fatal(err)
	}
	r.Needs = mobileNet
	r.Needs.Lean = mobileNet.Projections / 2
	for step, retime := d.step, true; retime; step = cmp.Or(step, d.step/2) {
		r.Probe()
		step, retime = r.Descend(step, d.teacher)
	}
	return r
}

var longNumber = regexp.MustCompile(`\d+\.\d{7,}`)

// describe returns the draw's job file, and all else that the planner asks a recipe.
func (d *draw) describe(t *testing.T) string {
	t.Helper()
	r := d.plan(t)
	file, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := job.Decode(file, "job.yaml", nil); err != nil {
		t.Errorf("%v\n%s", err, file)
	}
	probe, _ := r.Probe()
	cluster, _ := r.ClusterProbe(d.Workers)
	answers := []any{
		r.Summary(), r.Warnings(), r.Saturated(), r.Sooner(1, 1), r.Forecasts(1, 1), r.Deadline(time.Time{}), probe, cluster, r.StoredFeatures(),
		d.Stored(), d.Extractor(), d.AffordsTurns(), d.HeadMinutes(),
	}
	if d.Teacher != nil {
		teacher, views := r.Teacher()
		answers = append(answers, teacher, views.Whole, views.Background, views.Levels, views.Teacher.Normalize)
	}
	if d.Start != nil {
		side, aspect := d.LargestInput()
		answers = append(answers, side, aspect)
	}
	data, err := json.Marshal(answers)
	if err != nil {
		t.Fatal(err)
	}
	return string(file) + longNumber.ReplaceAllStringFunc(string(data), func(text string) string { // whose last bits depend on the processor
		number, _ := strconv.ParseFloat(text, 64)
		return fmt.Sprintf("%.5g", number)
	})
}
