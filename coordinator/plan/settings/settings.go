// Package settings passes a job's settings and limits on to the runs that go on from its student. They travel as flags: from the job's folder into its
// run's record, and from there into the student's history. They are no job keys, since those would change the job's digest.
package settings

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"pupil/coordinator/plan/intent"
	"pupil/internal/base/schema"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/public"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// File is next to a job file, and says how the job was Made.
const File = "settings.json"

// Flags are settings, each as --NAME=VALUE.
type Flags []string

// Limits are the flags that bound the student, and choose the model beside it. A job does not show them all.
var Limits = []string{"small", "max-ms", "max-mb", "flash", "ram", "chip", "best", "min-accuracy"}

// ownKeys are the job keys that belong to one run: its length, its identity and its inputs.
var ownKeys = []string{
	"steps", "epochs", "name", "task", "pack", "dataset.train", "dataset.test", "dataset.validation", "dataset.refit_sha256",
	"student.init", "student.init_sha256", "student.continues", "student.origin",
	"teacher.model", "teacher.sha256", "teacher.store", "teacher.second", "teacher.kept", "teacher.only", "teacher.report",
}

// Values returns those of a flag, in their order.
func (f Flags) Values(name string) (values []string) {
	for _, flag := range f {
		if value, ok := strings.CutPrefix(flag, "--"+name+"="); ok {
			values = append(values, value)
		}
	}
	return values
}

// With returns the flags and some values of another.
func (f Flags) With(name string, values ...string) Flags {
	f = slices.Clone(f)
	for _, value := range values {
		f = append(f, "--"+name+"="+value)
	}
	return f
}

// Only returns the flags of some names.
func (f Flags) Only(names ...string) (only Flags) {
	for _, name := range names {
		only = only.With(name, f.Values(name)...)
	}
	return only
}

// Recorded returns the flags as a run's record holds them.
func (f Flags) Recorded() *[]string {
	if len(f) == 0 {
		return nil
	}
	return (*[]string)(&f)
}

// Key returns the job key of an override.
func Key(override string) string {
	key, _, _ := strings.Cut(override, "=")
	return strings.TrimSpace(key)
}

// Within reports whether a job key is a section, or in it.
func Within(key, section string) bool { return strings.HasPrefix(key+".", section+".") }

// Lasting returns the overrides that a later run can keep, without those that a later one replaces.
func Lasting(overrides []string) (lasting []string) {
	for i, o := range overrides {
		key := Key(o)
		own := slices.ContainsFunc(ownKeys, func(own string) bool { return Within(key, own) || Within(own, key) })
		if !own && !slices.ContainsFunc(overrides[i+1:], func(later string) bool { return Within(key, Key(later)) }) {
			lasting = append(lasting, o)
		}
	}
	return lasting
}

// After returns a command for a card, and below it the flags that it has kept from an earlier student.
func (f Flags) After(command string) string {
	if command == "" || len(f) == 0 {
		return command
	}
	command += "\n# with the earlier student's"
	for _, flag := range f {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		command += " " + public.TypedFlag(name, value)
	}
	return command
}

// Made is how a job was made, as a File has it. The train.json of a folder of train has the same Flags, with all of that command's.
type Made struct {
	Flags   Flags  `json:"flags"`
	Command string `json:"command,omitempty"` // as package public words it
}

// Write stores that in a job's folder, unless there is nothing to say.
func (m Made) Write(ctx context.Context, folder storage.Bucket) error {
	if len(m.Flags) == 0 && m.Command == "" {
		return nil
	}
	data, _ := json.MarshalIndent(m, "", "  ") // strings cannot fail
	return storage.WriteAll(ctx, folder, File, append(data, '\n'))
}

func read(ctx context.Context, folder storage.Bucket, name string) (s Made, _ error) {
	data, err := storage.ReadAll(ctx, folder, name, 16<<20)
	if err == nil {
		err = schema.One(data, &s)
	}
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return Made{}, fmt.Errorf("%s/%s: %w", folder.URL(), name, err)
	}
	return s, nil
}

// OfRun returns the settings of a run whose spec is that of a job file, which may be "", with overrides. warn is told if the File cannot be read.
func OfRun(ctx context.Context, file string, overrides []string, spec *job.Spec, warn func(string)) Flags {
	made, err := beside(ctx, file)
	if err != nil {
		warn(fmt.Sprintf("warning: a run that goes on from this student will not keep its limits: %v", err))
	}
	return made.Flags.Only(Limits...).withJob(spec, Lasting(append(inForce(file, made.Flags.Values("set")), overrides...)))
}

// CommandOf returns the commands that have led to such a run, each on a line, as its student's card has them.
func CommandOf(ctx context.Context, file string, overrides []string) string {
	made, _ := beside(ctx, file) // OfRun warns of it.
	run := []string{"pupil run JOB.yaml"}
	for _, override := range overrides {
		if flag := public.Flag("set", override); !strings.Contains(made.Command+" ", flag+" ") {
			run = append(run, flag)
		}
	}
	if len(run) == 1 && made.Command != "" && !strings.HasPrefix(made.Command, "pupil init ") { // The other commands run their own jobs.
		return made.Command
	}
	return strings.TrimSpace(made.Command + "\n" + strings.Join(run, " "))
}

// beside reads the File next to a job file.
func beside(ctx context.Context, file string) (Made, error) {
	if file == "" {
		return Made{}, nil
	}
	url, err := location.FromPath(file)
	if err == nil {
		url, _, err = location.Split(url)
	}
	if err != nil {
		return Made{}, err
	}
	folder, err := buckets.Open(ctx, url)
	if err != nil {
		return Made{}, err
	}
	return read(ctx, folder, File)
}

// inForce returns the overrides that were written into a job file, without those that its owner has edited since.
func inForce(file string, overrides []string) (still []string) {
	for i, o := range overrides {
		with, err := job.Load(file, overrides[i:])
		without, _ := job.Load(file, overrides[i+1:])
		if err == nil && reflect.DeepEqual(with, without) {
			still = append(still, o)
		}
	}
	return still
}

// withJob adds the settings that a job shows, however it came by them, and its overrides. If some of these number the terms of its loss, --loss says
// which terms they were.
func (f Flags) withJob(spec *job.Spec, overrides []string) Flags {
	if spec.Student.Integer > 0 {
		f = f.With("integer", "true")
	}
	if matters := intent.Matters(spec); matters != 0 {
		f = f.With("matters", matters.String())
	}
	if slices.ContainsFunc(overrides, numbersTerm) {
		f = f.With("loss", terms(spec))
	}
	return f.With("set", overrides...)
}

func numbersTerm(override string) bool { return strings.HasPrefix(Key(override), "loss.") }

func terms(spec *job.Spec) string {
	var names []string
	for _, t := range spec.Loss {
		names = append(names, t.Name)
	}
	return strings.Join(names, ",")
}

// Misplaced returns the overrides among kept, a part of f, that number the terms of another loss than a job's.
func (f Flags) Misplaced(kept Flags, spec *job.Spec) Flags {
	if slices.Contains(f.Values("loss"), terms(spec)) {
		return nil
	}
	return Flags{}.With("set", slices.DeleteFunc(kept.Values("set"), func(o string) bool { return !numbersTerm(o) })...)
}

// OfStudent returns the settings of the student at an address, or nil. If an earlier release has made or run its job, they come from its run's folder.
// Whoever opens the student reports what is wrong with it.
func OfStudent(ctx context.Context, address string) Flags {
	h, err := learned.Open(ctx, address)
	if err != nil || h.Settings != nil || len(h.Images) == 0 && !h.Incomplete {
		return h.Settings
	}
	m, err := lookup.Locate(ctx, address, weights.Options{})
	if err != nil {
		return nil
	}
	run, record, _ := learned.RunOf(ctx, m.Folder)
	switch {
	case record == nil:
		return nil
	case record.Settings != nil:
		return *record.Settings
	}
	made, _ := read(ctx, run, "job/"+File)
	if made.Flags == nil {
		made, _ = read(ctx, run, "train.json")
	}
	return made.Flags.Only(Limits...).withJob(record.Spec, made.Flags.Values("set"))
}
