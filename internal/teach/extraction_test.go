package teach_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/internal/base/subset"
	"pupil/internal/teach"
	"pupil/internal/tools/teststudent"
)

func TestExtractGivesEachImageItsFeatures(t *testing.T) {
	o := partlyLabelled(t)
	j, done := o.open(t, nil), 0
	s, err := teach.Extract(t.Context(), j, teach.ExtractConfig{Threads: 2, Progress: func(now, total int) {
		if now < done || total != 27 {
			t.Errorf("the progress goes from %d to %d of %d", done, now, total)
		}
		done = now
	}})
	check(t, err)
	if got := o.seen(t, j, s); !slices.Equal(got, subset.All(27)) || s.Seen != 27 || s.Cached != 0 || done != 27 {
		t.Errorf("%+v has the images %v, and reported %d", s, got, done)
	}
}

func TestLimitsSpareTheRareClasses(t *testing.T) {
	o := newOrchard(t, teststudent.Series(0, 20, "apple"), teststudent.Series(0, 2, "banana", "lime"), teststudent.Series(50, 6, "?=lime"))
	for head, want := range map[string][4]int{ // The counts are those of unlabelled images, apples, bananas and limes.
		"labelled: 6": {6, 2, 2, 2},
		"labelled: 9": {6, 5, 2, 2},
		"labelled: 1": {6, 1, 1, 1},
	} {
		j := o.open(t, nil, "head: {fit: true, "+head+"}")
		s, err := teach.Extract(t.Context(), j, teach.ExtractConfig{Threads: 1})
		check(t, err)
		labels, err := j.Data.Labels(t.Context())
		check(t, err)
		var got [4]int
		for _, image := range o.seen(t, j, s) {
			got[1+labels[image]]++
		}
		if got != want {
			t.Errorf("with %s the teacher sees %v, want %v", head, got, want)
		}
	}
}

func TestWithoutTimeEachClassIsStillSeen(t *testing.T) {
	o := partlyLabelled(t)
	j := o.open(t, nil, "head: {fit: true}")
	s, err := teach.Extract(t.Context(), j, teach.ExtractConfig{Threads: 1, Until: time.Unix(1, 0)})
	check(t, err)
	classes := map[int]bool{}
	for _, image := range o.seen(t, j, s) {
		if classes[image%3] = true; image >= 12 {
			t.Errorf("the unlabelled image %d comes before the labelled ones", image)
		}
	}
	if len(classes) != 3 || s.Seen >= s.Wanted {
		t.Errorf("%d of %d images were seen, in the classes %v", s.Seen, s.Wanted, classes)
	}
}

func TestExtractStopsWhenCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	j := newOrchard(t, teststudent.Series(0, 40, fruit...)).open(t, nil)
	if _, err := teach.Extract(ctx, j, teach.ExtractConfig{Threads: 1, Progress: func(int, int) { cancel() }}); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
}

func TestTry(t *testing.T) {
	try := func(images ...[]string) (teach.Trial, error) {
		return teach.Try(t.Context(), newOrchard(t, images...).open(t, nil, "head: {fit: true}"), teach.ExtractConfig{Threads: 1})
	}
	unlabelled := teststudent.Series(50, 3, "?=lime")
	if r, err := try(teststudent.Series(0, 8, fruit...), unlabelled); err != nil || r.Accuracy != 1 || r.Tried != 24 || r.Seen != 24 {
		t.Errorf("colours give %+v, error %v", r, err)
	}
	// A head that was scored on its own images would get most of these right.
	noise := slices.Concat(teststudent.Series(0, 12, "apple=plum"), teststudent.Series(20, 12, "banana=plum"), teststudent.Series(40, 12, "lime=plum"))
	if r, err := try(noise); err != nil || r.Accuracy > 0.6 || r.Tried != 36 {
		t.Errorf("labels that mean nothing give %+v, error %v", r, err)
	}
	if r, err := try(teststudent.Series(0, 1, fruit...)); err != nil || r.Tried != 0 {
		t.Errorf("one image of each class gives %+v, error %v", r, err)
	}
	if _, err := try(unlabelled); err == nil || !strings.Contains(err.Error(), "no labelled image") {
		t.Errorf("without labels: error %v", err)
	}
}
