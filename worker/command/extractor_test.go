package command

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/learn/stored"
	"pupil/internal/teach"
	"pupil/internal/teach/extract"
	"pupil/storage"
	"pupil/storage/mem"
)

// looker is a new worker's, with the number of images that it has computed.
func looker(t *testing.T, file string, run storage.Bucket, overrides ...string) (*setup.Job, *teach.Extractor, *int) {
	t.Helper()
	spec, err := job.Load(file, overrides)
	if err != nil {
		t.Fatal(err)
	}
	j, err := setup.OpenWarm(t.Context(), spec, run, nil)
	if err != nil {
		t.Fatal(err)
	}
	l, err := teach.NewExtractor(t.Context(), j, 2, nil)
	if err != nil {
		t.Fatal(err)
	}
	computed := new(int)
	l.Computed = func() { *computed++ }
	return j, l, computed
}

// Answers from stored features have the bits of those from memory, whoever has stored them, for whichever labels, and after damage.
func TestLookerAnswers(t *testing.T) {
	teacher := reader(t, "siglip")
	for _, prompt := range []string{`teacher.head.prompt=""`, `teacher.head.prompt="a {}"`} {
		file, run := headJob(t, teacher, 3), mem.New()
		j, first, computed := looker(t, file, run, prompt)
		want, err := teach.AnswersOf(t.Context(), j, teach.ExtractConfig{})
		if err := errors.Join(err, first.Shard(t.Context(), 1), first.Shard(t.Context(), 0)); err != nil || *computed != first.Images() {
			t.Fatalf("%d of %d computed: %v", *computed, first.Images(), err)
		}
		gather := func(when string, again int) {
			t.Helper()
			_, l, computed := looker(t, file, run, prompt)
			got, err := l.Answers(t.Context())
			if err != nil || *computed != again || !slices.Equal(got.Probabilities, want.Probabilities) || !slices.Equal(got.Head.Weights, want.Head.Weights) {
				t.Fatalf("%s, %s: %d computed, or other answers: %v", prompt, when, *computed, err)
			}
		}
		gather("stored", 0)
		_, relabelled, computed := looker(t, headJob(t, teacher, 5), run, prompt)
		if _, err := relabelled.Answers(t.Context()); err != nil || *computed != 0 {
			t.Errorf("with more labels it has computed %d: %v", *computed, err)
		}
		packs, err := run.List(t.Context(), wire.FeaturesFolder+"/")
		if err != nil || len(packs) != 1 {
			t.Fatal(packs, err)
		}
		data, err := storage.ReadSized(t.Context(), run, packs[0].Key, packs[0].Size)
		data[len(data)-1] ^= 1
		if err := errors.Join(err, storage.WriteAll(t.Context(), run, packs[0].Key, data)); err != nil {
			t.Fatal(err)
		}
		gather("damaged", first.Images())
		_, other, computed := looker(t, file, run, prompt, "teacher.quantized=true")
		if err := other.Shard(t.Context(), 0); err != nil || *computed != first.Images() {
			t.Errorf("in int8 it has computed %d: %v", *computed, err)
		}
	}
}

// A shard stores the features of both teachers, and the answers from these have the bits of those from one process.
func TestSecondTeacher(t *testing.T) {
	file, run := headJob(t, reader(t, "siglip"), 0), mem.New()
	set := []string{`teacher.head.prompt="a {}"`, "teacher.head.refine=true", "teacher.head.descriptions=far=dot|spot", "teacher.second.model=" + copied(t)}
	j, extractor, _ := looker(t, file, run, set...)
	want, err := teach.AnswersOf(t.Context(), j, teach.ExtractConfig{})
	if err := errors.Join(err, extractor.Shard(t.Context(), 0)); err != nil {
		t.Fatal(err)
	}
	if packs, err := run.List(t.Context(), wire.FeaturesFolder+"/"); err != nil || len(packs) != 2 {
		t.Errorf("stored %v: %v", packs, err)
	}
	_, gatherer, _ := looker(t, file, run, set...)
	if _, err := gatherer.Answers(t.Context()); err != nil {
		t.Fatal(err)
	}
	got, err := teach.LoadAnswers(t.Context(), j)
	if got == nil || !slices.Equal(got.Probabilities, want.Probabilities) || got.Head.Width <= j.Teacher.Features() {
		t.Errorf("the stored answers differ, or are of one teacher: %v", err)
	}
	j.Second.TeacherDigest = "other weights"
	if stale, err := teach.LoadAnswers(t.Context(), j); stale != nil || err != nil {
		t.Errorf("the answers outlast a change of the second teacher: %v", err)
	}
}

// A cluster's planner sees only a sample, so the run itself must say which class has no image. Two equal images can only get one of two names.
func TestARunNamesTheClassWithoutImages(t *testing.T) {
	photos := album(t, map[string][]byte{"near/0.png": square(t, 0), "far/0.png": square(t, 0)})
	for labels, want := range map[int]int{0: 1, 2: 0} {
		_, extractor, _ := looker(t, headJobOn(t, photos, reader(t, "siglip"), labels), mem.New(), `teacher.head.prompt="a {}"`, "batch=2")
		a, err := extractor.Answers(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if notes := strings.Join(a.Notes, "\n"); strings.Count(notes, "labelled no image as") != want {
			t.Errorf("with %d labels, the notes are %q", labels, notes)
		}
	}
}

// fullOnce refuses its first write.
type fullOnce struct {
	storage.Bucket
	refused bool
}

func (b *fullOnce) Put(ctx context.Context, key string, body io.Reader, size int64) error {
	if !b.refused {
		b.refused = true
		return errors.New("no room")
	}
	return b.Bucket.Put(ctx, key, body, size)
}

// Neither an interruption nor a failed write has an image computed twice.
func TestLookerKeepsItsWork(t *testing.T) {
	file := headJob(t, copied(t), 3)
	run := mem.New()
	_, interrupted, _ := looker(t, file, run)
	ctx, cancel := context.WithCancel(t.Context())
	before := 0
	interrupted.Computed = func() { before++; cancel() }
	if err := interrupted.Shard(ctx, 0); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	_, l, computed := looker(t, file, run)
	if err := l.Shard(t.Context(), 0); err != nil || before+*computed != l.Images() {
		t.Errorf("%d and %d of %d computed: %v", before, *computed, l.Images(), err)
	}
	_, l, computed = looker(t, file, &fullOnce{Bucket: mem.New()})
	if first, second := l.Shard(t.Context(), 0), l.Shard(t.Context(), 0); !errors.Is(first, stored.ErrUnstored) || second != nil || *computed != l.Images() {
		t.Errorf("%d of %d computed: %v, then %v", *computed, l.Images(), first, second)
	}
}

func TestLookerResults(t *testing.T) {
	run := mem.New()
	j, l, _ := looker(t, headJob(t, copied(t), 3), run, "teacher.only=true")
	a, err := l.Answers(t.Context())
	if err == nil {
		err = l.WriteResults(t.Context(), a)
	}
	if err != nil {
		t.Fatal(err)
	}
	table, err := storage.ReadAll(t.Context(), run, wire.ClassesName, 1<<20)
	rows := strings.Split(strings.TrimSpace(string(table)), "\n")
	if err != nil || len(rows) != 1+j.Data.Count() || len(a.Assigned[0]) == 0 {
		t.Fatalf("%s%v", table, err)
	}
	for class, images := range a.Assigned {
		for _, image := range images {
			s, _, err := j.Data.Sample(t.Context(), image)
			if want := s.Name + "," + a.Head.Classes[class] + ","; err != nil || !strings.HasPrefix(rows[1+image], want) {
				t.Errorf("%s, want %s: %v", rows[1+image], want, err)
			}
		}
	}
	if _, err := setup.OpenRun(t.Context(), j.Spec, run); err == nil || !strings.Contains(err.Error(), "no student") {
		t.Errorf("opened for training: %v", err)
	}
}

// A teacher whose time is up before its first image still gets beyond the first batches, which arrive all at once and so show no pace.
func TestALateTeacherShowsItsPace(t *testing.T) {
	const batch = 4
	spec, err := job.Load(headJob(t, reader(t, "siglip"), 3), []string{`teacher.head.prompt=""`})
	if err != nil {
		t.Fatal(err)
	}
	j, err := setup.Open(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	s, err := teach.Extract(t.Context(), j, teach.ExtractConfig{Threads: 1, Until: time.Unix(1, 0)})
	if err != nil || s.Seen != batch+1 || s.Wanted <= s.Seen {
		t.Fatalf("%+v, %v; want %d of more images", s, err, batch+1)
	}
	for _, trial := range []bool{false, true} {
		r, err := extract.Teach(t.Context(), spec, extract.TeachConfig{Trial: trial, Minutes: 1e-9, Progress: func(int, int) {}})
		if err != nil {
			t.Fatal(err)
		}
		if r.Seen <= batch && r.Seen < r.Images {
			t.Errorf("in a trial %t: the pace is that of %d of %d images", trial, r.Seen, r.Images)
		}
	}
}
