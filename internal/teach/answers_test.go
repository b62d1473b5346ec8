package teach_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/teach"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
	"pupil/storage/npy"
)

const fits = "head: {fit: true, information: 1}"

func answersOf(t *testing.T, j *setup.Job, threads int) *teach.Answers {
	t.Helper()
	a, err := teach.AnswersOf(t.Context(), j, teach.ExtractConfig{Threads: threads})
	check(t, err)
	return a
}

func TestAnswersNameTheUnlabelledImages(t *testing.T) {
	o := partlyLabelled(t)
	a := answersOf(t, o.open(t, nil, fits), 1)
	for image, row := range slices.Collect(slices.Chunk(a.Probabilities, 3)) {
		if vector.Argmax(row) != image%3 || math.Abs(float64(row[0]+row[1]+row[2])-1) > 1e-5 {
			t.Errorf("image %d, a %s, gets %v", image, fruit[image%3], row)
		}
	}
	for class, name := range fruit {
		if got, want := slices.Sorted(slices.Values(a.Assigned[class])), []int{12 + class, 15 + class, 18 + class, 21 + class, 24 + class}; !slices.Equal(got, want) {
			t.Errorf("%s gets the images %v, want %v", name, got, want)
		}
		if logits := a.Head.Logits(teststudent.Features(t, o.teacher, teststudent.Fruit(t, name, 99))); vector.Argmax(logits) != class {
			t.Errorf("a new %s gets the logits %v", name, logits)
		}
	}
}

func TestAClassWithoutLabelsIsRefusedAtOnce(t *testing.T) {
	j := newOrchard(t, teststudent.Series(0, 3, "apple", "lime", "?=banana")).open(t, mem.New(), fits)
	if _, err := teach.NewExtractor(t.Context(), j, 1, nil); err == nil || !strings.Contains(err.Error(), `no training image has the label "banana"`) {
		t.Errorf("error %v", err)
	}
}

func TestOwnHeadNeedsALastLayer(t *testing.T) {
	_, err := teach.AnswersOf(t.Context(), partlyLabelled(t).open(t, nil, "head: {fit: true, own: true}"), teach.ExtractConfig{Threads: 1})
	if err == nil || !strings.Contains(err.Error(), "the teacher has no linear layer") {
		t.Errorf("error %v", err)
	}
}

func TestTwoTeachersShareAHead(t *testing.T) {
	o := partlyLabelled(t)
	second := teststudent.Write(t, o.folder+"/second", 2)
	a := answersOf(t, o.open(t, nil, fits, "second: {model: second}"), 1)
	for class, name := range fruit {
		image := teststudent.Fruit(t, name, 99)
		both := append(teststudent.Features(t, o.teacher, image), teststudent.Features(t, second, image)...)
		if a.Head.Width != len(both) || vector.Argmax(a.Head.Logits(both)) != class {
			t.Errorf("a head on %d features does not find a new %s in %d", a.Head.Width, name, len(both))
		}
	}
}

func TestSavedAnswersServeOnlyTheirJob(t *testing.T) {
	o, run := partlyLabelled(t), mem.New()
	j := o.open(t, run, fits)
	load := func(j *setup.Job) *teach.Answers {
		a, err := teach.LoadAnswers(t.Context(), j)
		check(t, err)
		return a
	}
	if load(j) != nil {
		t.Error("an empty run has answers")
	}
	a := answersOf(t, j, 1)
	check(t, a.Save(t.Context(), j))
	if got := load(j); got == nil || !slices.Equal(got.Probabilities, a.Probabilities) || !slices.Equal(got.Head.Weights, a.Head.Weights) {
		t.Fatalf("the answers come back as %+v", got)
	}
	otherImages := newOrchard(t, teststudent.Series(30, 9, fruit...))
	otherTeacher := partlyLabelled(t)
	teststudent.Write(t, otherTeacher.folder+"/teacher", 2)
	for name, other := range map[string]*setup.Job{
		"head": o.open(t, run, "head: {fit: true}"), "dataset": otherImages.open(t, run, fits), "teacher": otherTeacher.open(t, run, fits),
	} {
		if load(other) != nil {
			t.Errorf("a job with another %s takes the answers", name)
		}
	}
	whole := testbucket.Read(t, run, wire.AnswersName)
	flipped := slices.Clone(whole)
	flipped[len(flipped)-5] ^= 1
	for name, data := range map[string][]byte{"flipped bit": flipped, "cut file": whole[:len(whole)-4], "empty file": nil} {
		testbucket.Write(t, run, wire.AnswersName, data)
		if load(j) != nil || !slices.Equal(answersOf(t, j, 1).Probabilities, a.Probabilities) {
			t.Errorf("after a %s, the answers are not computed again", name)
		}
	}
}

func TestLessonsPairFeaturesWithAnswers(t *testing.T) {
	o := partlyLabelled(t)
	j := o.open(t, nil, "head: {fit: true, labelled: 6}")
	a := answersOf(t, j, 1)
	f, answers, err := a.Lessons(t.Context(), j, teach.ExtractConfig{Threads: 1})
	check(t, err)
	if len(f.Labels) != 21 || len(answers) != 3*21 {
		t.Fatalf("%d images have %d answers", len(f.Labels), len(answers))
	}
	for i := range f.Labels {
		if got := answers[3*i:][:3]; vector.Argmax(got) != vector.Argmax(a.Head.Logits(f.Row(i))) {
			t.Errorf("the answer %v of lesson %d is not about its features", got, i)
		}
	}
}

// Workers may do the shards in any order, repeat one or lose one. Each image is computed once, and the answers have the bits of one process's.
func TestShardsGiveTheAnswersOfOneProcess(t *testing.T) {
	o := newOrchard(t, teststudent.Series(0, 4, fruit...), teststudent.Series(10, 50, "?=apple", "?=banana", "?=lime"), teststudent.Series(10, 1, "?=apple"))
	const distinct = 162 // The last image is a copy.
	run, computed := mem.New(), 0
	worker := func() *teach.Extractor {
		x, err := teach.NewExtractor(t.Context(), o.open(t, run, fits), 1, nil)
		check(t, err)
		x.Computed = func() { computed++ }
		return x
	}
	size := wire.ShardSize(distinct)
	last := (distinct - 1) / size
	if x := worker(); x.Images() != distinct || last == 0 {
		t.Fatalf("%d images are in shards of %d", x.Images(), size)
	}
	for _, shard := range []int{last, last + 1, last} {
		check(t, worker().Shard(t.Context(), shard))
	}
	if computed != distinct-last*size {
		t.Errorf("the last shard has computed %d images", computed)
	}
	a, err := worker().Answers(t.Context())
	check(t, err)
	if computed != distinct || !slices.Equal(a.Probabilities, answersOf(t, o.open(t, nil, fits), 3).Probabilities) {
		t.Errorf("the workers have computed %d images, or their answers differ", computed)
	}
	if saved, err := teach.LoadAnswers(t.Context(), o.open(t, run, fits)); saved == nil {
		t.Errorf("the run has no answers, error %v", err)
	}
}

func TestWriteResults(t *testing.T) {
	o, run := partlyLabelled(t), mem.New()
	j := o.open(t, run, fits)
	x, err := teach.NewExtractor(t.Context(), j, 1, nil)
	check(t, err)
	a, err := x.Answers(t.Context())
	check(t, err)
	check(t, x.WriteResults(t.Context(), a))

	file := bytes.NewReader(testbucket.Read(t, run, wire.FeaturesName))
	h, err := npy.ReadHeader(file, file.Size())
	check(t, err)
	features := make([]float32, h.Rows*h.Columns)
	check(t, (&npy.Reader{Header: h, File: file}).Read(features, 0))
	names := strings.Fields(string(testbucket.Read(t, run, wire.NamesName)))
	rows, err := csv.NewReader(bytes.NewReader(testbucket.Read(t, run, wire.ClassesName))).ReadAll()
	if err != nil || h.Rows != 27 || len(names) != 27 || len(rows) != 28 {
		t.Fatalf("%d features, %d names and %d rows, error %v", h.Rows, len(names), len(rows), err)
	}
	for i, image := range images(t, j) {
		off := testmodel.Distance(features[i*h.Columns:][:h.Columns], teststudent.Features(t, o.teacher, image))
		if row := rows[1+i]; !(off < 1e-4) || !strings.HasSuffix(names[i], fmt.Sprint(i, ".png")) || row[0] != names[i] || row[1] != fruit[i%3] {
			t.Errorf("image %d has the name %s, the row %q, and features that are off by %g", i, names[i], row, off)
		}
	}
}
