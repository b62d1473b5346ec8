// Package project keeps the folder of `pupil train`, so that the same command continues after any interruption:
//
//	train.lock   marks the folder as ours, and is locked by the process that works in it
//	cluster-run  the name of the run, if it is a cluster's
//	job/         what init makes
//	train.json   the flags and images that the job was made from; until it exists, there is nothing to continue
//	run.json, checkpoints/, student/, summary.json and the rest of a run
package project

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan"
	"pupil/internal/base/disk"
	"pupil/internal/base/front"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage/location"
	"pupil/storage/npy"
)

const (
	lockFile   = "train.lock"
	recordFile = "train.json"
	JobFolder  = "job"
	runFile    = "cluster-run"
)

// Project is a folder that this process has to itself.
type Project struct {
	record

	config  plan.Config
	flags   []string
	lock    *os.File
	created bool // the folder did not exist
}

type record struct {
	Images string       `json:"images"`
	Flags  []string     `json:"flags"`
	Made   *plan.Result `json:"init"` // nil: the job is still to be made
}

// Open claims c.Folder, which must be new, empty or an earlier project. flags are those that shape the job.
func Open(c plan.Config, flags []string) (*Project, error) {
	if err := c.CheckPlace(); err != nil {
		return nil, err
	}
	p := &Project{config: c, flags: flags}
	if err := p.claim(); err != nil {
		return nil, err
	}
	if err := p.read(); err != nil {
		p.lock.Close()
		return nil, err
	}
	return p, nil
}

func (p *Project) path(name string) string { return filepath.Join(p.config.Folder, name) }

func (p *Project) has(name string) bool {
	_, err := os.Stat(p.path(name))
	return err == nil
}

func (p *Project) claim() error {
	folder := p.config.Folder
	entries, err := system.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		p.created, err = true, os.MkdirAll(folder, 0o755)
	}
	if len(entries) > 0 && !p.has(lockFile) && !p.has(recordFile) {
		return fmt.Errorf("%s has files that pupil train did not make, such as %q; choose a new or empty folder", folder, entries[0].Name())
	}
	if err == nil {
		p.lock, err = os.OpenFile(p.path(lockFile), os.O_CREATE|os.O_RDWR, 0o644)
	}
	if err != nil {
		return fmt.Errorf("%w; choose a folder that you can write to", err)
	}
	if errors.Is(system.Lock(p.lock, false), system.ErrLocked) { // not every file system has locks
		p.lock.Close()
		return fmt.Errorf("another pupil train is working in %s; wait for it, stop it, or choose another folder", folder)
	}
	return nil
}

// read loads the record. Without one, it clears away a job that was made but never committed.
func (p *Project) read() error {
	data, err := os.ReadFile(p.path(recordFile))
	if errors.Is(err, fs.ErrNotExist) && (!p.Started() || p.has(runFile)) {
		return os.RemoveAll(p.path(JobFolder))
	}
	if err != nil || json.Unmarshal(data, &p.record) != nil || p.Made == nil {
		return fmt.Errorf("%s is missing or unreadable; choose another folder, or continue with: %s", p.path(recordFile), p.runCommand())
	}
	return nil
}

// Config says how to make the project's job.
func (p *Project) Config() plan.Config {
	c := p.config
	c.Name, c.Folder, c.Inclusive = filepath.Base(c.Folder), p.path(JobFolder), true
	return c
}

// Commit records the job that was made. Every later start runs this job.
func (p *Project) Commit(made *plan.Result) error {
	p.record = record{Images: location.Redact(p.config.Pictures), Flags: p.flags, Made: made}
	data, err := json.MarshalIndent(p.record, "", "  ")
	if err != nil {
		return err
	}
	return disk.Write(p.path(recordFile), 0o644, disk.Bytes(append(data, '\n')))
}

// Check returns an error unless the flags and images are those that the job was made from.
func (p *Project) Check(ctx context.Context) error {
	folder := p.config.Folder
	if !sameJob(p.Flags, p.flags) {
		list := func(flags []string) string { return cmp.Or(strings.Join(flags, " "), "the default flags") }
		return fmt.Errorf("%s was started with %s, not with %s; repeat the first flags to continue, or choose another folder to start afresh",
			folder, list(p.Flags), list(p.flags))
	}
	if p.Made.Listing == "" && p.Images == location.Redact(p.config.Pictures) || p.attaches(p.config, folder) { // only a cluster's workers have read them
		return nil
	}
	if p.Made.Listing == "" {
		return fmt.Errorf("%s was started with the images in %s; to train on others, choose another folder", folder, p.Images)
	}
	listing, err := plan.Listing(ctx, p.config)
	if err == nil && listing != p.Made.Listing {
		what := "these images or their labels"
		if npy.Named(p.config.Teacher) {
			what = "these images, their labels or their features"
		} else if p.config.Detections {
			what = "these images, their labels or the teacher's results"
		}
		err = fmt.Errorf("%s differ from those that %s was started with (%s); to train on them, choose another folder", what, folder, p.Images)
		if p.has(wire.StudentFolder) && p.config.Update == nil && !p.config.Faces && !p.config.Detections && !npy.Named(p.config.Teacher) {
			return fmt.Errorf("%w, or continue its student with them:\n  %s", err, p.updateCommand())
		}
	}
	if err != nil {
		return fmt.Errorf("%w\nto continue with the job's own copy of the images: %s", err, p.runCommand())
	}
	return nil
}

// sameJob compares the flags of two starts, apart from those that describe the machines. A job that has been made gives the same student on any.
func sameJob(a, b []string) bool {
	shaping := func(flags []string) []string {
		return slices.DeleteFunc(slices.Clone(flags), func(flag string) bool {
			name, _, _ := strings.Cut(flag, "=")
			return slices.Contains([]string{"--cores", "--memory", "--network"}, name)
		})
	}
	return slices.Equal(shaping(a), shaping(b))
}

// Run returns the name of the folder's run on a cluster. The first call settles it: the wanted name, or else one that is made from the folder's.
func (p *Project) Run(wanted string, newName func(job string) string) (string, error) {
	data, err := os.ReadFile(p.path(runFile))
	if errors.Is(err, fs.ErrNotExist) {
		name := cmp.Or(wanted, newName((&job.Spec{Name: filepath.Base(p.config.Folder)}).Slug()))
		return name, disk.Write(p.path(runFile), 0o644, disk.Bytes([]byte(name+"\n")))
	}
	name := strings.TrimSpace(string(data))
	if err == nil && wanted != "" && wanted != name {
		err = fmt.Errorf("%s belongs to run %s; remove --run, or choose another folder", p.config.Folder, name)
	}
	return name, err
}

// JobFile returns the path of the job.
func (p *Project) JobFile() string { return filepath.Join(p.path(JobFolder), plan.File) }

// JobFileOf returns the path of a folder's job if train has submitted that to a cluster as a certain run, and else "".
func JobFileOf(folder, run string) string {
	p := &Project{config: plan.Config{Folder: folder}}
	if name, _ := os.ReadFile(p.path(runFile)); strings.TrimSpace(string(name)) != run || !p.has(recordFile) {
		return ""
	}
	return p.JobFile()
}

// Started reports whether there is a run to resume.
func (p *Project) Started() bool { return p.has(wire.RecordName) }

func (p *Project) runCommand() string {
	command := front.Called(front.Coordinator) + " run " + system.Quote(p.JobFile()) + " --storage " + system.Quote(p.config.Folder)
	if p.Started() {
		command += " --resume"
	}
	return command
}

// Close releases the folder. If nothing was made, it leaves no trace.
func (p *Project) Close() {
	entries, _ := system.ReadDir(p.config.Folder)
	p.lock.Close()
	if len(entries) == 1 && os.Remove(p.lock.Name()) == nil && p.created {
		_ = os.Remove(p.config.Folder) // it is only untidy
	}
}

// updateCommand continues the folder's student with the images that train was given.
func (p *Project) updateCommand() string {
	c := p.config
	words := []string{front.Called(front.Coordinator), "update", system.Quote(c.Folder), system.Quote(location.Redact(c.Pictures))}
	for _, flag := range ImageFlags(c) {
		words = append(words, flag[0], system.Quote(location.Redact(flag[1])))
	}
	return strings.Join(words, " ")
}

// ImageFlags returns the flags that have given a job labels or more images, each with its value.
func ImageFlags(c plan.Config) [][2]string {
	flags := [][2]string{{"--labels", c.Labels}, {"--unlabelled", c.Unlabelled}}
	for _, place := range c.Sites {
		flags = append(flags, [2]string{"--site", place})
	}
	return slices.DeleteFunc(flags, func(flag [2]string) bool { return flag[1] == "" })
}
