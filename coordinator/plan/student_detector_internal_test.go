package plan

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/net/anchor"
	"pupil/internal/teach/dryrun"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/stock"
	"pupil/storage/diskcache"
)

// cacheDetector puts a YOLOX with random weights into the cache of testhub.Use.
func cacheDetector(t *testing.T) {
	testfile.Write(t, filepath.Join(diskcache.DefaultFolder("weights"), "yolox_nano.onnx"), testonnx.YOLOX(64, 64, 80))
}

func TestStudentForBoxes(t *testing.T) {
	for name, c := range map[string]struct {
		Config
		missing, yolox bool
		said           string
	}{
		"by default":       {yolox: true},
		"small":            {Config: Config{Small: true}, yolox: true},
		"from results":     {Config: Config{Teacher: "results.json", Detections: true}, yolox: true},
		"in time":          {Config: Config{MaxMilliseconds: 1e6, MaxMegabytes: 4}, yolox: true, said: "yolox_nano, at most 3.7"},
		"too large":        {Config: Config{MaxMegabytes: 3}, yolox: true, said: "--max-mb 3 is too low"},
		"a named teacher":  {Config: Config{Teacher: "dinov2"}, yolox: true},
		"integers":         {Config: Config{Integer: true}},
		"unreachable":      {missing: true, said: "its boxes looser, since yolox_nano cannot be downloaded"},
		"limits, no YOLOX": {Config: Config{MaxMegabytes: 30}, missing: true, said: "only if the student starts from YOLOX"},
	} {
		t.Run(name, func(t *testing.T) {
			if testhub.Use(t).Publish(stock.LargeStudent.Name, testhub.Model{Files: modelFiles(t)}); !c.missing {
				cacheDetector(t)
			}
			m := newStages(t, c.Config)
			d := m.newDraft(&survey{task: "boxes"})
			if d.split.classes = []string{"cat"}; c.Teacher == "dinov2" {
				d.teacher.model = &recipe.Model{Patch: 14}
			}
			d.student = must(m.chooseStudent(t.Context(), d))
			_, err := m.limitDetector(d)
			if said := fmt.Sprint(m.notices, err); d.student.yolox() != c.yolox || !strings.Contains(said, c.said) {
				t.Errorf("%+v: %s", d.student.start, said)
			}
		})
	}
}

func TestPixelsOfADetectorFollowItsTime(t *testing.T) {
	nano := dryrun.Student{Architecture: "yolox_nano", Width: 0.125, Size: 96, Channels: 3, Decoder: anchor.PyramidStride, Outputs: anchor.Pyramid.Channels(1)}
	for limit, want := range map[float64]int{500: 640, 105: 320, 104: 288, 14: 96, 13: 0} {
		l := limits{milliseconds: limit, time: func(s dryrun.Student) (float64, error) { return float64(5 + s.Size*s.Size/1024), nil }}
		if c, err := l.resized(nano, 640); err != nil || l.allow(c) == (want == 0) || c.network.Size != max(want, 96) {
			t.Errorf("%g ms: %d pixels, %v; want %d", limit, c.network.Size, err, want)
		}
	}
}
