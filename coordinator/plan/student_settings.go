package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/plan/settings"
	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/net/arch"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
)

// This file lets a job keep the settings and limits of the student that it goes on from.

// oldSettings returns those of the student that the job starts from or updates. Planning reports a student that cannot be opened.
func (c Config) oldSettings(ctx context.Context) settings.Flags {
	if c.Update == nil && c.Start == None {
		return nil
	} else if c.Update == nil {
		return settings.OfStudent(ctx, c.Start)
	}
	parent, err := lineage.Find(ctx, c.Update.From)
	if err != nil {
		return nil
	}
	old := settings.OfStudent(ctx, parent.Student)
	if old.Values("best") == nil && parent.TeacherShare() != nil { // pupil eval has made the cascade
		old = old.With("best", job.BestAuto)
	}
	return old
}

// limitFlags returns the Config's limits.
func (c Config) limitFlags() (f settings.Flags) {
	add := func(name string, given bool, value string) {
		if given {
			f = f.With(name, value)
		}
	}
	number := func(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }
	add("small", c.Small, "true")
	add("max-ms", c.MaxMilliseconds > 0, number(c.MaxMilliseconds))
	add("max-mb", c.MaxMegabytes > 0, number(c.MaxMegabytes))
	add("flash", c.Flash > 0, number(float64(c.Flash)/1000)+"kB")
	add("ram", c.RAM > 0, number(float64(c.RAM)/1000)+"kB")
	add("chip", c.Chip != "", c.Chip)
	add("best", c.Best != "", c.Best)
	add("min-accuracy", c.MinAccuracy > 0, number(c.MinAccuracy))
	return f
}

// compatible returns the old settings that the Config neither replaces nor contradicts.
func (c Config) compatible(old settings.Flags) settings.Flags {
	own := c.limitFlags()
	stated := func(name string) bool {
		return slices.Contains(c.Stated, name) || own.Values(name) != nil || name == "matters" && c.Matters != 0 || name == "integer" && c.Integer
	}
	float := stated("integer") && !c.Integer
	names := slices.DeleteFunc(append(slices.Clone(settings.Limits), "integer", "matters"), func(name string) bool {
		forChip := name == "flash" || name == "ram" || name == "chip"
		forProcessor := !forChip && slices.Contains(settings.Limits, name)
		outranked := name == "min-accuracy" && (len(c.Sites)+len(c.MinRecall) > 0 || stated("best"))
		return stated(name) || outranked || forChip && (float || c.Small || c.limited()) || forProcessor && c.budgeted()
	})
	resized := slices.ContainsFunc(own, func(flag string) bool {
		return !slices.Contains(old, flag) && !strings.HasPrefix(flag, "--best=") && !strings.HasPrefix(flag, "--min-accuracy=")
	})
	set := slices.DeleteFunc(settings.Lasting(old.Values("set")), func(override string) bool {
		key := settings.Key(override)
		switch {
		case slices.ContainsFunc(c.Set, func(own string) bool { return settings.Within(key, settings.Key(own)) }):
			return true
		case key == "student.size" || key == "student.train_size" || key == "student.resize":
			return resized
		case key == "student.integer":
			return float
		case settings.Within(key, "teacher"):
			return c.Teacher == None
		}
		changes, _ := intent.Augmentation(key)
		return stated("matters") && changes != 0 && (c.Matters == 0 || c.Matters.Any(changes))
	})
	return old.Only(names...).With("set", set...)
}

// keeping returns the Config with old settings. fixed says that the student's network and input cannot change, so that its limits need no enforcing.
func (c Config) keeping(old settings.Flags, fixed bool) (_ Config, err error) {
	number := func(text string) float64 {
		x, wrong := strconv.ParseFloat(strings.TrimSuffix(text, "kB"), 64)
		if wrong != nil || !(x > 0 && x < 1e9) {
			err = fmt.Errorf("%.40q is not a limit", text)
		}
		return x
	}
	for _, flag := range old {
		switch name, value, _ := strings.Cut(flag, "="); {
		case name == "--matters":
			for word := range strings.SplitSeq(value, ",") {
				var one matters.Set
				_ = one.Set(word) // a later release may know more properties
				c.Matters |= one
			}
		case name == "--best":
			c.Best = value
		case name == "--min-accuracy":
			c.MinAccuracy = number(value)
		case name == "--max-ms" && (fixed || c.Update != nil):
			c.keptMilliseconds = number(value)
		case name == "--max-mb" && (fixed || c.Update != nil):
			c.keptMegabytes = number(value)
		case c.Update != nil:
		case name == "--integer":
			c.Integer = true
		case name == "--flash":
			c.Flash = int(1000*number(value) + 0.5)
		case name == "--ram":
			c.RAM = int(1000*number(value) + 0.5)
		case name == "--chip":
			c.Chip = value
		case name == "--small":
			c.Small = true
		case name == "--max-ms":
			c.MaxMilliseconds = number(value)
		case name == "--max-mb":
			c.MaxMegabytes = number(value)
		}
	}
	if c.Set = append(old.Values("set"), c.Set...); c.MinAccuracy > 0 {
		c.Best = cmp.Or(c.Best, job.BestAuto)
	}
	if err != nil {
		err = fmt.Errorf("the old student's settings: %w; give that limit again", err)
	}
	return c, err
}

// startIsFixed reports whether the student to start from brings its own layers and input size, as a shrunk one does.
func (c Config) startIsFixed(ctx context.Context) bool {
	m, err := lookup.Open(ctx, c.Start, weights.Options{Bare: true})
	return err == nil && m.Config.Architecture == arch.ONNX
}

// planKeeping plans the job with the settings that it keeps, and leaves all of its settings in the workspace. It does without old settings that the new job
// refuses, such as the overrides of a loss term that it lacks.
func planKeeping(ctx context.Context, own Config, work workspace, here func(request) (machine, speed)) (*Result, error) {
	old := own.oldSettings(ctx)
	kept := own.compatible(old)
	if len(kept) > 0 {
		own.Notice("keeping the student's settings: " + describe(kept))
	}
	fixed := own.Update == nil && kept.Only("max-ms", "max-mb") != nil && own.startIsFixed(ctx)
	for {
		c, err := own.keeping(kept, fixed)
		if err != nil {
			return nil, usage.Mark(err)
		}
		result, err := newPlanner(c, work, here).plan(ctx)
		refused := refusedOverrides(kept, err)
		if m, ok := errors.AsType[misfit](err); ok {
			refused = kept.Only(strings.Fields(m.flags)...)
		}
		if err == nil && len(kept) > 0 {
			var spec *job.Spec
			if spec, err = job.Load(work.path(File), nil); err == nil {
				refused = old.Misplaced(kept, spec)
			}
		}
		if len(refused) == 0 && err != nil {
			return nil, explainKept(kept, err)
		} else if len(refused) == 0 {
			flags := slices.Concat(kept, own.limitFlags()).Only(settings.Limits...).With("set", settings.Lasting(c.Set)...)
			return result, work.write(ctx, "", settings.Made{Flags: flags, Command: kept.After(c.Command)}.Write)
		}
		kept = slices.DeleteFunc(kept, func(flag string) bool { return slices.Contains(refused, flag) })
		instead := ""
		if errors.Is(err, errNoCascade) {
			kept, instead = kept.With("best", job.BestAuto), "; the run delivers the best of its other models"
		}
		own.Notice("warning: planning again without " + describe(refused) + ", which does not fit this job" + instead)
		if err := work.clear(); err != nil {
			return nil, err
		}
	}
}

// misfit is an error about flags that do not apply to a job, as opposed to limits that it cannot meet.
type misfit struct {
	error
	flags string // their names, with spaces between them
}

func (m misfit) Unwrap() error { return m.error }

// errNoCascade marks a misfit of a job that could still deliver its teacher.
var errNoCascade = errors.New("the run could not deliver that")

const chipFlags = "integer flash ram chip"

// refusedOverrides returns the kept overrides that an error blames: those of its keys, or else those in the same sections.
func refusedOverrides(kept settings.Flags, err error) (refused settings.Flags) {
	faulty, ok := errors.AsType[*job.Error](err)
	if !ok {
		return nil
	}
	section := func(key string) string { return strings.Split(key, ".")[0] }
	for _, scope := range []func(string) string{strings.TrimSpace, section} {
		for _, override := range kept.Values("set") {
			if slices.ContainsFunc(faulty.Faults, func(f job.Fault) bool { return settings.Within(settings.Key(override), scope(f.Key)) }) {
				refused = refused.With("set", override)
			}
		}
		if refused != nil {
			break
		}
	}
	return refused
}

// explainKept says how to lift a kept limit that an error names, since the user has not typed it.
func explainKept(kept settings.Flags, err error) error {
	for _, lift := range []string{"max-ms 0", "max-mb 0", "flash", "ram", "integer"} {
		name, _, valued := strings.Cut(lift, " ")
		if !valued {
			lift = "integer=false"
		}
		if kept.Values(name) != nil && strings.Contains(err.Error(), "--"+name) {
			return fmt.Errorf("%w (--%s is kept from the student; --%s lifts it)", err, name, lift)
		}
	}
	return err
}

// describe returns flags as a user types them.
func describe(flags settings.Flags) string {
	var words []string
	for _, flag := range flags {
		name, value, _ := strings.Cut(flag, "=")
		if words = append(words, name); value != "true" {
			words = append(words, system.Quote(value))
		}
	}
	return plain.Line(strings.Join(words, " "))
}
