package local

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	neturl "net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/plan/settings"
	"pupil/coordinator/raftlog"
	"pupil/internal/base/disk"
	"pupil/internal/base/schema"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/runfile"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
	"pupil/storage/dir"
	"pupil/storage/location"
)

// The names in a run's storage, next to checkpoints/.
const (
	trainedName = "trained.json" // the same before the evaluation
	raftFolder  = "raft"         // the coordinator's durable log
	logFolder   = "logs"         // what the workers wrote
)

// ErrUsage says that a run cannot begin with what the user asked for: there is one in the storage already, there is none to
// resume, or it is one of another job.
var ErrUsage = errors.New("usage error")

// refusal is an ErrUsage whose message is only what follows.
type refusal struct{ error }

func (refusal) Is(target error) bool { return target == ErrUsage }

func refuse(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

// run is the place of a run.
type run struct {
	name   string // a word, for messages and subjects
	url    string
	where  string // the folder or the URL, as people and --storage take it
	folder string // on this machine, for the log and the workers' messages; where, when that is a folder
	bucket storage.Bucket
	spec   *job.Spec // the job, with its models of the hub pinned

	changed *wire.Record // which accept writes; nil: the stored one has this job
}

// open finds or makes the place of a run. where is a URL, a path, or "" for a folder below runs/ in the current folder.
func open(ctx context.Context, c Config, now time.Time) (*run, error) {
	where := c.Storage
	if where == "" {
		var err error
		if where, err = defaultFolder(c.Spec.Slug(), c.Resume, now); err != nil {
			return nil, err
		}
	}
	url, err := location.FromPath(where)
	if err != nil {
		return nil, refuse("--storage: %w", err)
	}
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return nil, refuse("--storage: %w", err)
	}
	r := &run{name: c.Spec.Slug(), url: url, where: url, bucket: b, spec: c.Spec}
	if address, err := neturl.Parse(url); err == nil && address.Scheme == "file" {
		r.folder = system.FilePath(address.Path)
		r.where = r.folder
	} else if r.folder, err = remoteFolder(c.Spec.Slug(), b.URL()); err != nil {
		return nil, err
	}
	have, err := r.record(ctx)
	if err == nil && c.Resume {
		if r.spec, err = pin(ctx, c, have.Spec); err != nil {
			return nil, err
		}
		c.Spec = r.spec
	}
	if err == nil && have.Digest != c.Spec.Digest() || err == nil && !c.Resume {
		empty, e := r.empty(ctx, c.Logger)
		if e != nil {
			return nil, e
		}
		if empty {
			c.Display.Notice("an earlier run in " + r.where + " saved nothing; starting again")
			return r, r.create(ctx, c, now)
		}
	}
	switch {
	case errors.Is(err, storage.ErrNotFound) && c.Resume:
		return nil, refuse("%s has no run to resume; start one without --resume", r.where)
	case errors.Is(err, storage.ErrNotFound):
		return r, r.create(ctx, c, now)
	case err != nil:
		return nil, err
	case !c.Resume:
		return nil, refuse("%s already has a run of job %s; continue it with --resume, or choose another --storage",
			r.where, have.Job)
	}
	if err := sameJob(r.where, have.Spec, c.Spec); err != nil && !r.continuedBy(ctx, c.Spec, have.Digest) {
		if _, missing := storage.ReadAll(ctx, r.bucket, wire.StudentFolder+"/"+weights.ConfigFile, 1<<20); missing == nil {
			err = refuse("%w\n"+
				"to train its student further, with more epochs or more images, start a new run with --set student.init=%s and another --storage", err, r.student())
		}
		return nil, err
	}
	if reflect.DeepEqual(have.Spec, c.Spec) {
		return r, nil
	}
	have.Spec, have.Digest = c.Spec, c.Spec.Digest() // where data and weights lie may have changed, and the evaluation looks for them there
	r.changed = have
	return r, nil
}

// accept records the changes to the job of a run that continues. A job that is refused before that leaves no trace.
func (r *run) accept(ctx context.Context) error {
	if r.changed == nil {
		return nil
	}
	return r.put(ctx, wire.RecordName, r.changed)
}

// remoteFolder is the folder on this machine of a run whose storage lies elsewhere. The same storage gives the same folder.
func remoteFolder(name, url string) (string, error) {
	sum := sha256.Sum256([]byte(url))
	return filepath.Abs(filepath.Join("runs", fmt.Sprintf("%s-of-%x", name, sum[:6])))
}

// defaultFolder is runs/NAME-DATE-TIME for a new run, and the newest of these for one that continues.
func defaultFolder(name string, resume bool, now time.Time) (string, error) {
	const parent = "runs"
	if !resume {
		base := filepath.Join(parent, name+"-"+now.Format("20060102-150405"))
		folder := base
		for i := 2; ; i++ {
			if _, err := os.Lstat(folder); errors.Is(err, os.ErrNotExist) {
				return folder, nil
			}
			folder = fmt.Sprintf("%s-%d", base, i)
		}
	}
	found, err := filepath.Glob(filepath.Join(parent, name+"-[0-9]*", wire.RecordName))
	if err != nil {
		return "", err
	}
	ours := regexp.MustCompile(`^` + regexp.QuoteMeta(name) + `-\d{8}-\d{6}(-\d+)?$`) // not those of a job with a longer name
	found = slices.DeleteFunc(found, func(path string) bool { return !ours.MatchString(filepath.Base(filepath.Dir(path))) })
	if len(found) == 0 {
		return "", refuse("there is no run of job %s under %s to resume; start one without --resume, or give its location with --storage",
			name, parent)
	}
	slices.SortFunc(found, func(a, b string) int { return modified(a).Compare(modified(b)) })
	return filepath.Dir(found[len(found)-1]), nil
}

func modified(path string) time.Time {
	if info, err := os.Stat(path); err == nil {
		return info.ModTime()
	}
	return time.Time{}
}

// student is where the finished student lies.
func (r *run) student() string {
	if r.where == r.folder {
		return filepath.Join(r.folder, wire.StudentFolder)
	}
	return storage.Prefix(r.bucket, wire.StudentFolder).URL()
}

func (r *run) record(ctx context.Context) (*wire.Record, error) {
	data, err := storage.ReadAll(ctx, r.bucket, wire.RecordName, 16<<20)
	if err != nil {
		return nil, err
	}
	have, err := wire.DecodeRecord(data)
	if err != nil {
		return nil, fmt.Errorf("%s in %s is not a readable run record: %w; choose another --storage", wire.RecordName, r.where, err)
	}
	return have, nil
}

// empty says whether a run of this machine has ended before it saved anything, so that it is in nobody's way.
func (r *run) empty(ctx context.Context, logger *slog.Logger) (bool, error) {
	raft := filepath.Join(r.folder, raftFolder)
	if _, err := os.Stat(raft); err != nil {
		return false, nil // it was begun elsewhere, where it may continue
	}
	if _, _, err := checkpoint.Latest(ctx, r.bucket); !errors.Is(err, checkpoint.ErrNone) {
		return false, nil
	}
	if done, err := r.summary(ctx, trainedName); done != nil || err != nil {
		return false, err
	}
	log, err := raftlog.Open(ctx, raft, raftlog.Options{Logger: logger})
	if err != nil {
		return false, nil // another process has it: the run is under way
	}
	return true, log.Close()
}

func (r *run) create(ctx context.Context, c Config, now time.Time) error {
	// A log that is there is of a run whose storage was emptied, or that has saved nothing.
	if err := disk.Discard(filepath.Join(r.folder, raftFolder)); err != nil {
		return err
	}
	return r.put(ctx, wire.RecordName, wire.Record{
		Job: c.Spec.Name, Digest: c.Spec.Digest(), Version: c.Version, Created: now.UTC(), Spec: c.Spec,
		Settings: settings.OfRun(ctx, c.JobFile, c.Overrides, c.Spec, func(text string) { c.Display.Notice(text) }).Recorded(),
		Command:  settings.CommandOf(ctx, c.JobFile, c.Overrides),
	})
}

func (r *run) put(ctx context.Context, name string, v any) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", name, err)
	}
	data = append(data, '\n')
	return r.bucket.Put(ctx, name, strings.NewReader(string(data)), int64(len(data)))
}

// sameJob says which keys differ when the job of a run that shall continue is another one.
func sameJob(where string, have, want *job.Spec) error {
	if have.Digest() == want.Digest() {
		return nil
	}
	differ, err := differences(have, want)
	if err != nil {
		return err
	}
	if len(differ) == 0 { // the keys' meaning has changed
		return refuse("the run in %s was started by a build that interprets this job differently (see version in %s); resume it with that build, or start a new run", where, wire.RecordName)
	}
	return refuse("the run in %s was started with a different job (%s); resume it with the same job file and --set, or start a new run",
		where, strings.Join(differ, "; "))
}

func differences(have, want *job.Spec) ([]string, error) {
	a, err := flatten(have)
	if err != nil {
		return nil, err
	}
	b, err := flatten(want)
	if err != nil {
		return nil, err
	}
	var out []string
	for key, x := range a {
		if y := b[key]; x != y {
			out = append(out, fmt.Sprintf("%s: was %s, now %s", key, x, orNothing(y)))
		}
	}
	for key, y := range b {
		if _, ok := a[key]; !ok {
			out = append(out, fmt.Sprintf("%s: was unset, now %s", key, y))
		}
	}
	slices.Sort(out)
	return out, nil
}

func orNothing(s string) string {
	if s == "" {
		return "nothing"
	}
	return s
}

// flatten gives each leaf of a job its key path.
func flatten(s *job.Spec) (map[string]string, error) {
	data, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	var tree any
	if err := schema.One(data, &tree); err != nil {
		return nil, err
	}
	out := map[string]string{}
	var walk func(path string, v any)
	walk = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for k, x := range v {
				walk(strings.TrimPrefix(path+"."+k, "."), x)
			}
		case []any:
			for i, x := range v {
				walk(fmt.Sprintf("%s.%d", path, i), x)
			}
		default:
			out[path] = fmt.Sprint(v)
		}
	}
	walk("", tree)
	return out, nil
}

// Discard removes a run from a folder, and leaves all other files. Its record goes last, so that what an interruption leaves can be resumed.
func Discard(ctx context.Context, folder string) error {
	for _, name := range []string{raftFolder, logFolder, trainedName} {
		if err := disk.Discard(filepath.Join(folder, name)); err != nil {
			return err
		}
	}
	b, err := dir.New(folder)
	if err != nil {
		return err
	}
	objects, err := b.List(ctx, "")
	if err != nil {
		return err
	}
	for _, o := range objects {
		if !runfile.Is(o.Key) || o.Key == wire.RecordName {
			continue
		}
		if err := b.Delete(ctx, o.Key); err != nil {
			return err
		}
	}
	return b.Delete(ctx, wire.RecordName)
}
