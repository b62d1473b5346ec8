//go:build guides

package testcluster_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"pupil/internal/learn/featurecache"
)

// sharedModels are the runs that several pages need, by their folders. Each is trained once. A page that has the very same command gets that run and its
// output instead of training again.
var sharedModels = map[string]struct{ needs, command string }{
	"cats":    {"", "pupil train photos cats --minutes 10"},
	"cars":    {"", "pupil train photos cars --best=cascade --hold-out 0.3 --minutes 10"},
	"finder":  {"", "pupil train garden/ finder --task boxes --classes 'raccoon=red circle' --minutes 10"},
	"tiles":   {"", `pupil train train tiles --groups '(T\d+)_' --min-recall defective=0.8 --minutes 5 --teacher none`},
	"tiles-2": {"tiles", "pupil update tiles later"},
}

// A modelShelf keeps the sharedModels, and the teachers' features of all pages.
type modelShelf struct {
	folder   string
	features string // the variable that names the cache
	runs     map[string]*shelvedRun
}

type shelvedRun struct {
	once   sync.Once
	output string // empty if the training has failed
}

func newModelShelf(t *testing.T) *modelShelf {
	s := &modelShelf{folder: t.TempDir(), features: featurecache.FolderVariable + "=" + t.TempDir(), runs: map[string]*shelvedRun{}}
	for name := range sharedModels {
		s.runs[name] = new(shelvedRun)
	}
	return s
}

// lend gives a reader a copy of a run, and returns what its training has printed. The first page that asks trains it, from images that no page has changed.
func (s *modelShelf) lend(t *testing.T, name string, to *reader) string {
	run, place := s.runs[name], filepath.Join(s.folder, name)
	run.once.Do(func() {
		r := newReader(t, s, "")
		for need := range strings.FieldsSeq(sharedModels[name].needs) {
			s.lend(t, need, r)
		}
		run.output = r.run(t, adapted(fmt.Sprintf("%s\nmv %s '%s'", sharedModels[name].command, name, place), true))
	})
	if run.output == "" {
		t.Fatalf("another page could not train %s", name)
	}
	to.run(t, fmt.Sprintf("cp -r '%s' .", place))
	return run.output
}
