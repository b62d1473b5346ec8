package sweep

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/job"
)

// task is a run: a setting with a seed.
type task struct {
	setting string
	seed    int
	sets    []string // overrides of the base job
	spec    *job.Spec
	key

	teacher *task // whose student teaches this one; nil: the job's teacher does, if any
	teaches bool  // its student is kept for others
}

// tasks are all runs of the settings whose names match: all with the first seed, then with the second. more are overrides of all.
func (s *sweep) tasks(only *regexp.Regexp, more []string) ([]task, error) {
	var all []task
	for seed := 1; seed <= s.Seeds; seed++ {
		for i, c := range s.settings {
			if !only.MatchString(c.name) {
				continue
			}
			t, err := s.task(i, seed, more)
			if err != nil {
				return nil, fmt.Errorf("setting %s: %w", c.name, err)
			}
			all = append(all, *t)
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("--only %s: no setting has such a name", only)
	}
	return all, nil
}

// task is the run of setting i with a seed.
func (s *sweep) task(i, seed int, more []string) (t *task, err error) {
	c := s.settings[i]
	t = &task{setting: c.name, seed: seed, sets: []string{"seed=" + strconv.Itoa(seed)}}
	t.teaches = slices.ContainsFunc(s.settings, func(other setting) bool { return other.teacher == c.name })
	for _, o := range slices.Concat(more, c.overrides) {
		o = strings.ReplaceAll(o, "{teacher}", cmp.Or(s.teacher, "{teacher}"))
		t.sets = append(t.sets, strings.ReplaceAll(o, "{seed}", strconv.Itoa(seed)))
	}
	if t.spec, err = job.Load(s.Job, t.sets); err != nil {
		return nil, err
	}
	t.JobDigest = t.spec.Digest()
	if c.teacher == "" {
		return t, nil
	}
	k := slices.IndexFunc(s.settings[:i], func(other setting) bool { return other.name == c.teacher })
	if k < 0 {
		return nil, fmt.Errorf("%s: no setting before it is called %q", taughtBy, c.teacher)
	}
	if s.Folds == 0 { // all seeds have the same images
		seed = 1
	}
	t.teacher, err = s.task(k, seed, more)
	return t, err
}
