//go:build training

package testcluster_test

import (
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/runfile"
	"pupil/internal/job/setup"
	"pupil/internal/ops/phases"
	"pupil/internal/teach"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testonnx"
	"pupil/storage/mem"
)

// TestMasksAndBoxes: a student learns either from annotations and guesses, and has the same weights from one worker, or from two with a resume.
func TestMasksAndBoxes(t *testing.T) {
	t.Parallel()
	programs, teacher := testcluster.Build(t), filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
	for task, field := range map[string]string{"masks": `"areas":{.*"disc":0\.[01]`, "boxes": `"counts":{"disc":[12],"square":[12]}`} {
		folder := t.TempDir()
		writeShapes(t, folder, task, 16, 12)
		made := runIn(t, folder, programs.Coordinator, "init few job --minutes 0.1 --unlabelled many --hold-out 0.25 --start-from none --teacher none")
		expect(t, string(made), "--task "+task+`\); \d+ held out`)
		run := func(storage, flags string) (s evaluate.Summary) {
			args := "run job/job.yaml --json --set steps=80 --set checkpoint.every=70 --set batch=8 --set lanes=2 --set student.width=0.25 --set student.size=64" +
				" --set student.resize=64 --set teacher.size=32 --set teacher.head.fit=true --set loss.1.trust=0.2 --set teacher.model=" + teacher
			if task == "masks" { // the teacher's answers then have both kinds and components
				args += " --set teacher.head.components=4 --set loss.2.name=l2 --set loss.2.features=map --set loss.2.weight=0.1"
			}
			testfile.JSON(t, runIn(t, folder, programs.Coordinator, args+" --storage "+storage+" "+flags), &s)
			return s
		}
		one := run("one", "--workers 1")
		if one.Task != task || one.Score == nil || one.Score.Value < 0.7 {
			t.Errorf("%s: %+v", one.Task, one.Score)
		}
		expect(t, string(runIn(t, folder, programs.Worker, "predict --json "+one.Student+" many")), field)
		runIn(t, folder, programs.Coordinator, "views job/job.yaml")
		sameWithTwoWorkers(t, one, run)
	}
}

// TestBoxesFromYOLOX: a class starts from the weights of its namesake. The student learns, and is the same from one worker, or from two with a resume.
func TestBoxesFromYOLOX(t *testing.T) {
	t.Parallel()
	programs, folder := testcluster.Build(t), t.TempDir()
	writeShapes(t, folder, "boxes", 16, 12)
	testfile.Write(t, filepath.Join(folder, "start", "model.onnx"), testonnx.YOLOX(64, 64, 3))
	testfile.Write(t, filepath.Join(folder, "start", "config.json"), []byte(`{"classes": ["cat", "dog", "Disc"]}`))
	runIn(t, folder, programs.Coordinator, "init few job --minutes 0.1 --unlabelled many --hold-out 0.25 --start-from start --teacher none --for frigate --set lanes=2")
	run := func(storage, flags string) (s evaluate.Summary) {
		const args = "run job/job.yaml --json --set steps=80 --set checkpoint.every=70 --set student.size=64 --set student.resize=64 --set student.freeze=1"
		testfile.JSON(t, runIn(t, folder, programs.Coordinator, args+" --set optimizer.learning_rate=0.005 --storage "+storage+" "+flags), &s)
		return s
	}
	best := func(student, class string) string {
		found := runIn(t, folder, programs.Worker, "predict --json --threshold 0.02 "+student+" many")
		return strings.ToLower(string(regexp.MustCompile(class + `","score":0\.\d{4}`).Find(found)))
	}
	untrained := run("untrained", "--set steps=1 --set optimizer.learning_rate=1e-12 --set student.freeze_norms=true")
	runIn(t, folder, programs.Worker, "export start --out start.safetensors") // which is not letterboxed, unlike the ONNX file
	if got, want := best(untrained.Student, "disc"), best("start.safetensors", "Disc"); got != want || want == "" {
		t.Errorf("the best box has %s, and in the file %s", got, want)
	}
	one := run("one", "--workers 1")
	if i := slices.IndexFunc(one.Timeline.Phases, func(p phases.Phase) bool { return p.Name == phases.Steps && p.Busy() > 0 }); i < 0 {
		t.Errorf("the summary has the timeline %+v", one.Timeline)
	}
	if one.Score.Value < untrained.Score.Value+0.2 {
		t.Errorf("the score has gone from %v to %v", untrained.Score.Value, one.Score.Value)
	}
	sameWithTwoWorkers(t, one, run)
	writeShapes(t, filepath.Join(folder, "more"), "boxes", 24, 0)
	runIn(t, folder, programs.Coordinator, "update one more/few next --teacher none --set steps=2")
	expect(t, string(testfile.Read(t, filepath.Join(folder, "next", "job", "job.yaml"))), `(?s)yolox_nano.*resize: 64.*continues: true.*close_up: 0.15`)

	// Training that ruins a start which knows the classes leaves that start, with any workers.
	runIn(t, folder, programs.Coordinator, "init more/few further --minutes 0.1 --hold-out 0.25 --start-from one/student --teacher none --set student.resize=64")
	ruin := func(storage, flags string) (s evaluate.Summary) {
		const args = "run further/job.yaml --json --set steps=80 --set checkpoint.every=70 --set lanes=2 --set student.size=64 --set optimizer.weight_decay=400"
		testfile.JSON(t, runIn(t, folder, programs.Coordinator, args+" --set optimizer.learning_rate=0.001 --storage kept-"+storage+" "+flags), &s)
		return s
	}
	kept := ruin("one", "--workers 1")
	expect(t, strings.Join(kept.Verdict.Caveats, " "), `Training lowered the score by \d+`)
	if got, want := best(kept.Student, "disc"), best("one/student", "disc"); got != want {
		t.Errorf("the best box has %s, and in the start %s", got, want)
	}
	runIn(t, folder, programs.Worker, "verify kept-one")
	if unheld := ruin("unheld", "--set dataset.test= --set student.freeze=0"); !strings.Contains(unheld.Verdict.Text(), "Training lowered") {
		t.Errorf("without held-out images: %s", unheld.Verdict.Text())
	}
	if two := ruin("two", "--workers 2"); two.WeightsSHA256 != kept.WeightsSHA256 {
		t.Errorf("two workers give %s, and one gives %s", two.WeightsSHA256, kept.WeightsSHA256)
	}
}

// TestBoxesFromONNX: a detector in ONNX chooses the classes, and teaches them alike on any workers. Its student can be updated, and can teach in turn.
func TestBoxesFromONNX(t *testing.T) {
	t.Parallel()
	programs, folder := testcluster.Build(t), t.TempDir()
	writeShapes(t, folder, "boxes", 8, 72)
	testfile.Write(t, filepath.Join(folder, "best.onnx"), testonnx.Spotter(8))
	plan := func(args string) string {
		return string(runIn(t, folder, programs.Coordinator, "init "+args+" --minutes 0.1 --start-from none"))
	}
	expect(t, plan("many all --teacher best.onnx"), `without annotations, for 2 classes`)
	expect(t, plan("few mixed --unlabelled many --teacher best.onnx"), `the teacher labelled \d+ unlabelled images`)
	plan("many job --teacher best.onnx --classes disc,square=1")
	run := func(storage, flags string) (s evaluate.Summary) {
		const args = "run job/job.yaml --json --set steps=80 --set checkpoint.every=70 --set batch=8 --set student.width=0.25 --set student.size=64 --set student.resize=64"
		testfile.JSON(t, runIn(t, folder, programs.Coordinator, args+" --storage "+storage+" "+flags), &s)
		return s
	}
	one := run("one", "--workers 1")
	expect(t, strings.Join(one.Verdict.Findings, " "), `agreement with its teacher is AP50: ([6-9]\d|100)`)
	sameWithTwoWorkers(t, one, run)
	expect(t, plan("many second --task boxes --classes disc --teacher one/student"), `the teacher labelled \d+ unlabelled images`)
	writeShapes(t, filepath.Join(folder, "more"), "boxes", 0, 85)
	runIn(t, folder, programs.Coordinator, "update one more/many next --set steps=2 --set batch=4")
	expect(t, string(testfile.Read(t, filepath.Join(folder, "next", "job", "job.yaml"))), `(?s)trained: true.*native: true.*crowds: true`)
}

// TestBoxesFromWords: a detector's boxes give a student the same weights from one worker, or from two with a resume. The detector has random weights, so the
// guides' test shows what real ones find.
func TestBoxesFromWords(t *testing.T) {
	t.Parallel()
	programs, folder := testcluster.Build(t), t.TempDir()
	teacher := testmodel.Reader(t, "owlv2", filepath.Join(testcluster.Root(), "internal", "zoo", "tokenizer", "testdata", "clip"))
	writeShapes(t, folder, "boxes", 3, 72)
	flags := " --minutes 0.1 --start-from none --teacher " + teacher
	expect(t, string(runIn(t, folder, programs.Coordinator, "init many named --task boxes --classes disc"+flags)),
		`63 images for training, without annotations, for 1 class \(--task boxes\); 9 more are held out`)
	expect(t, string(runIn(t, folder, programs.Coordinator, "init few job --unlabelled many"+flags)), `the teacher labelled 63 unlabelled images`)
	run := func(storage, flags string) (s evaluate.Summary) {
		args := "run job/job.yaml --json --set steps=80 --set checkpoint.every=70 --set batch=4 --set lanes=2 --set student.width=0.25 --set student.size=64" +
			" --set student.resize=48 --set teacher.head.tiles=2 --set teacher.head.unlabelled=50" +
			" --set student.pyramid=16 --set student.aligned=true --set views.mosaic=0.5"
		testfile.JSON(t, runIn(t, folder, programs.Coordinator, args+" --storage "+storage+" "+flags), &s)
		return s
	}
	one := run("one", "--workers 1")
	expect(t, strings.Join(one.Verdict.Findings, " "), `agreement with its teacher is AP50: .* on 9 images.* not its accuracy`)
	sameWithTwoWorkers(t, one, run)
	if shared := run("shared", "--workers 2 --set teacher.store="+t.TempDir()); shared.WeightsSHA256 != one.WeightsSHA256 {
		t.Error("the student differs if the shards store their candidate boxes")
	}
	gathersWithoutPatches(t, filepath.Join(folder, "job", "job.yaml"))
	runIn(t, folder, programs.Coordinator, "views named/job.yaml")
	writeShapes(t, filepath.Join(folder, "more"), "boxes", 0, 77)
	runIn(t, folder, programs.Coordinator, "update one more/many next --set steps=2 --set batch=4")
	expect(t, string(testfile.Read(t, filepath.Join(folder, "next", "job", "job.yaml"))), `77 images, 3 of them labelled`) // with those that were held out
}

// gathersWithoutPatches checks that the shards leave all that is needed of the unlabelled images. Reading their patches would show, since these are damaged.
func gathersWithoutPatches(t *testing.T, file string) {
	t.Helper()
	ctx, store := t.Context(), t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	spec, err := job.Load(file, []string{"teacher.store=" + store})
	must(err)
	j, err := setup.OpenRun(ctx, spec, runfile.Guard(mem.New()))
	must(err)
	x, err := teach.NewExtractor(ctx, j, 1, nil)
	must(err)
	must(x.Shard(ctx, 0)) // with the annotated images
	first, _ := filepath.Glob(filepath.Join(store, "*", "*.f16"))
	must(errors.Join(x.Shard(ctx, 1), x.Shard(ctx, 2)))
	all, _ := filepath.Glob(filepath.Join(store, "*", "*.f16"))
	for _, pack := range all {
		if data := testfile.Read(t, pack); !slices.Contains(first, pack) {
			data[len(data)-1]++
			testfile.Write(t, pack, data)
		}
	}
	x, err = teach.NewExtractor(ctx, j, 1, nil)
	must(err)
	x.Computed = func() { t.Error("an image's patches were read") }
	_, err = x.Answers(ctx)
	must(err)
	if left, _ := j.Run().List(ctx, ""); len(left) != 1 || len(all) != len(first)+3 { // two shards, and the last held-out image
		t.Errorf("the store has %d packs, and the run %v", len(all), left)
	}
}
