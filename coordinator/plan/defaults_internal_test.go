package plan

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/disk"
	"pupil/internal/data/matters"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/zoo/stock"
)

// modelFiles are those of a small network, which stands in for any default model.
func modelFiles(t *testing.T) map[string][]byte {
	files := map[string][]byte{}
	for _, name := range []string{"config.json", "model.safetensors"} {
		files[name] = testfile.Read(t, "../../deploy/examples/fashion-teacher/"+name)
	}
	return files
}

func TestChooseNetworks(t *testing.T) {
	files := modelFiles(t)
	dinov2, siglip, smallStudent, students := stock.DINOv2, stock.SigLIP, stock.SmallStudent, stock.Students
	last := students[len(students)-1]
	all := []stock.Model{dinov2, siglip, smallStudent, students[0], last}
	for name, c := range map[string]struct {
		Config
		served           []stock.Model // nil: the hub is not to be asked
		unlabelled       bool
		teacher, student stock.Model
		said             string
	}{
		"by default":                {served: all, teacher: dinov2, student: students[0], said: "dinov2-small: 88 MB, once; licence: Apache-2.0"},
		"small":                     {Config: Config{Small: true}, served: all, teacher: dinov2, student: smallStudent},
		"little memory":             {Config: Config{Memory: 4e8}, served: all, teacher: dinov2, student: smallStudent, said: "to fit into 400 MB of memory"},
		"with words":                {Config: Config{Classes: []string{"a", "b"}}, served: all, unlabelled: true, teacher: siglip, student: students[0]},
		"the last student":          {served: []stock.Model{dinov2, last}, teacher: dinov2, student: last, said: "starts from timm/resnet18.a1_in1k, since"},
		"no teacher served":         {served: students, student: students[0], said: "on the labels only"},
		"no teacher wanted":         {Config: Config{Teacher: None}, served: all, student: students[0]},
		"no time for it":            {Config: Config{Inclusive: true, Minutes: 0.2}, served: all, student: students[0], said: "too much of --minutes 0.2"},
		"time for it":               {Config: Config{Inclusive: true, Minutes: 5}, served: all, teacher: dinov2, student: students[0]},
		"random weights":            {Config: Config{Start: None}, served: all},
		"a heap, no teacher served": {served: students, unlabelled: true, student: students[0], said: "pass it to --teacher"},
		"a heap alone":              {Config: Config{Teacher: None}, served: students, unlabelled: true, student: students[0], said: "need a teacher"},
	} {
		t.Run(name, func(t *testing.T) {
			hub := testhub.Use(t)
			for _, s := range c.served {
				hub.Publish(s.Name, testhub.Model{Files: files})
			}
			m := newStages(t, c.Config).count(10, 10)
			m.d.teacher.head = c.unlabelled
			m.d.student = must(m.chooseStudent(t.Context(), m.d))
			teacher, err := m.selector().choose(t.Context(), m.d)
			w := m.d.with(teacher).requirements()
			if said := fmt.Sprint(m.notices, err); (err != nil) != (c.unlabelled && len(c.served) == len(students)) || !strings.Contains(said, c.said) {
				t.Fatal(said)
			}
			if repository(w.Teacher) != c.teacher.Name || repository(w.Start) != c.student.Name || w.Head != (c.unlabelled || w.Teacher != nil) {
				t.Errorf("the teacher is %q, the student %q; head: %v", repository(w.Teacher), repository(w.Start), w.Head)
			}
			if c.Start == None && len(hub.Requests()) > 0 {
				t.Errorf("the hub was asked: %v", hub.Requests())
			}
		})
	}
}

func repository(m *recipe.Model) string {
	if m == nil {
		return ""
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(m.Location, "hf://"), "@")
	return name
}

func TestNoDownloadWithoutTime(t *testing.T) {
	for name, c := range map[string]struct {
		first wire.Look
		left  time.Duration
		asked bool
	}{
		"cached features":  {wire.Look{Seen: 60, Cached: 60}, 6 * time.Second, false},
		"one batch":        {wire.Look{Seen: 8, Seconds: 0.001}, 6 * time.Second, false},
		"too long a trial": {wire.Look{Seen: 60, Seconds: 60}, 4 * time.Minute, false},
		"time enough":      {wire.Look{Seen: 60, Seconds: 60}, time.Hour, true},
	} {
		hub := testhub.Use(t)
		m := newStages(t, Config{}).count(30, 30)
		r := race{selector: &selector{planner: m.planner, until: c.left.Minutes()}, draft: m.d, field: []*contender{{trial: &c.first}}}
		err := r.enterRival(t.Context())
		if asked := len(hub.Requests()) > 0; err != nil || asked != c.asked {
			t.Errorf("%s: the hub was asked: %t, error %v", name, asked, err)
		}
	}
}

// The ground's plans must be the same before and after a download, which a user's plan avoids when time is short.
func TestScriptedSpeedsIgnoreWhatIsDownloaded(t *testing.T) {
	for _, scripted := range []bool{false, true} {
		hub, m := testhub.Use(t), newStages(t, Config{Speeds: &Speeds{Cores: 2}}).count(30, 30)
		if scripted {
			m.planner = newPlanner(m.Config, m.work, newScriptedMachine)
		}
		r := race{selector: &selector{planner: m.planner, until: 0.2}, draft: m.d, field: []*contender{{trial: &wire.Look{Seen: 60, Seconds: 0.06}}}}
		err := r.enterRival(t.Context())
		if asked := len(hub.Requests()) > 0; err != nil || asked != scripted {
			t.Errorf("scripted is %t, and the hub was asked: %t, error %v", scripted, asked, err)
		}
	}
}

func TestATeacherNeedsALargerLeadWhereEdgesMatter(t *testing.T) {
	for name, c := range map[string]struct {
		matters  matters.Set
		named    string
		accuracy float64 // of the teacher, beside an untrained student with 0.65
		teaches  bool
	}{
		"a fair teacher":        {accuracy: 0.77, teaches: true},
		"the same, for edges":   {matters: matters.Edges, accuracy: 0.77},
		"a good one":            {matters: matters.Edges, accuracy: 0.85, teaches: true},
		"one that a user names": {matters: matters.Edges, named: "teacher", accuracy: 0.77, teaches: true},
	} {
		m := packed(t, Config{Pictures: album(t, map[string][2]int{"good": {0, 20}, "defective": {20, 40}}), Teacher: None})
		m.Inclusive, m.Teacher, m.d.views.Matters = true, c.named, c.matters
		winner := &contender{model: &recipe.Model{}, trial: &wire.Look{Accuracy: c.accuracy}}
		r := race{selector: m.selector(), draft: m.d, untrained: &contender{trial: &wire.Look{Accuracy: 0.65}}}
		if got := r.weigh(winner); (got.model != nil) != c.teaches || got.distils != c.teaches {
			t.Errorf("%s: the teaching is %+v", name, got)
		}
	}
}

// A student from random weights is far worse, so nobody gets one unasked.
func TestNoStudentWithoutItsWeights(t *testing.T) {
	full := func(op, _ string) error { return map[string]error{"room": syscall.ENOSPC}[op] }
	for said, arrange := range map[string]func(*testing.T, *testhub.Hub){
		"copy the files of https://huggingface.co/timm/mobilenetv3_large_100.ra_in1k": func(t *testing.T, _ *testhub.Hub) { t.Setenv("HF_HUB_OFFLINE", "1") },
		"free; make room": func(t *testing.T, h *testhub.Hub) {
			h.Publish(stock.LargeStudent.Name, testhub.Model{Files: modelFiles(t)})
			t.Cleanup(disk.Inject(h.Cache, full))
		},
		"no response for 1s": func(t *testing.T, h *testhub.Hub) {
			h.Inject(func(_ http.ResponseWriter, r *http.Request, _ http.Handler) { <-r.Context().Done() })
			t.Setenv("HF_HUB_ETAG_TIMEOUT", "1")
			t.Cleanup(func() {
				if n := len(h.Requests()); n > 1 {
					t.Errorf("a silent hub got %d requests", n)
				}
			})
		},
	} {
		t.Run(said[:8], func(t *testing.T) {
			arrange(t, testhub.Use(t))
			m := newStages(t, Config{})
			if _, err := m.chooseStudent(t.Context(), m.newDraft(&survey{})); err == nil || !strings.Contains(err.Error(), said) || !strings.Contains(err.Error(), "--start-from none") {
				t.Error(err)
			}
		})
	}
}

// Each warning names the model that is missing and the cause of that, and all are kept for the end of the run.
func TestFallbacksNameModelAndCause(t *testing.T) {
	files := modelFiles(t)
	student, teacher := stock.LargeStudent, stock.DINOv2
	for name, c := range map[string]struct {
		arrange func(*testing.T, *testhub.Hub, *stages)
		lines   []string // patterns
		missing []string
	}{
		"another student, and no teacher": {
			func(_ *testing.T, h *testhub.Hub, _ *stages) {
				h.Publish(student.Name, testhub.Model{Files: files, Token: "secret"})
				h.Publish(teacher.Name, testhub.Model{Files: files, Token: "secret"})
			},
			[]string{"starts from timm/efficientnet.*mobilenetv3_large.*gated", "labels only.*dinov2-small.*gated"},
			[]string{student.Name, teacher.Name},
		},
		"too little memory": {
			func(_ *testing.T, _ *testhub.Hub, m *stages) { m.d.asked.Memory, m.Small = 2e8, true },
			[]string{"labels only.*dinov2-small needs about .* MB of memory, but the job has 200 MB$"},
			nil,
		},
		"offline, with only the student in the cache": {
			func(t *testing.T, _ *testhub.Hub, _ *stages) {
				must(stock.Open(t.Context(), "", stock.Students[1], nil))
				t.Setenv("HF_HUB_OFFLINE", "1")
			},
			[]string{"starts from timm/efficientnet.*mobilenetv3_large.*OFFLINE", "without a teacher: hf://facebook/dinov2-small.*OFFLINE"},
			[]string{student.Name, teacher.Name},
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := testhub.Use(t)
			for _, s := range []stock.Model{student, stock.Students[1], stock.SmallStudent, teacher} {
				h.Publish(s.Name, testhub.Model{Files: files})
			}
			m := newStages(t, Config{}).count(10, 10)
			c.arrange(t, h, m)
			m.d.student = must(m.chooseStudent(t.Context(), m.d))
			must(m.selector().choose(t.Context(), m.d))
			matches := func(line, pattern string) bool { return regexp.MustCompile(pattern).MatchString(line) }
			if !slices.EqualFunc(strings.Split(m.fallback, "\n"), c.lines, matches) || !slices.Equal(m.missing[:min(2, len(m.missing))], c.missing) {
				t.Errorf("missing %q:\n%s", m.missing, m.fallback)
			}
		})
	}
}

func TestCachedRevisionStandsIn(t *testing.T) {
	h, files := testhub.Use(t), modelFiles(t)
	old := h.Publish(stock.LargeStudent.Name, testhub.Model{Files: files})
	must(stock.Open(t.Context(), "", stock.LargeStudent, nil))
	h.Publish(stock.LargeStudent.Name, testhub.Model{Files: files, Token: "secret"})
	t.Setenv("XDG_CACHE_HOME", t.TempDir()) // so that the hub is asked again
	m := newStages(t, Config{}).count(10, 10)
	if s := must(m.chooseStudent(t.Context(), m.d)); s.start == nil || !strings.HasSuffix(s.start.Location, old) || !strings.Contains(fmt.Sprint(m.warnings), "cached revision") {
		t.Errorf("the student starts from %+v, with the warnings %q", s.start, m.warnings)
	}
}
