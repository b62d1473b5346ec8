package newjob

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/local"
	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/plural"
)

// SheetFile is in the job's folder, and shows the unlabelled pictures that each class has caught.
const SheetFile = "caught.png"

// The networks that a job with unlabelled pictures gets, unless the user names others. Of the students the first is taken that the hub has.
const (
	defaultTeacher = "hf://facebook/dinov2-small"
	defaultReader  = "hf://google/siglip-base-patch16-224"
	none           = "none"
)

var defaultStudents = []string{"hf://timm/mobilenetv3_large_100.ra_in1k", "hf://timm/mobilenetv2_100.ra_in1k", "hf://timm/resnet18.a1_in1k"}

// chooseNetworks gives a job with unlabelled pictures the teacher and the student that the user has left open.
func (m *maker) chooseNetworks(ctx context.Context, w *recipe.Wish) (err error) {
	if m.Teacher == none {
		return usage{errors.New("--teacher is none, but only a teacher can sort unlabelled pictures; leave out one or the other")}
	}
	if m.Teacher == "" {
		address, what := defaultTeacher, "88 MB"
		if m.Classes != nil {
			address, what = defaultReader, "813 MB"
		}
		m.Notice(fmt.Sprintf("the teacher is %s (%s, Apache-2.0), which is fetched once; --teacher names another", address, what))
		if w.Teacher, err = m.open(ctx, "the teacher", address, "teacher"); err != nil {
			return fmt.Errorf("%w; without the hub, give --teacher a folder with the model's files", err)
		}
	}
	if m.Start != "" {
		return nil
	}
	for _, address := range defaultStudents {
		m.Notice(fmt.Sprintf("the student starts from %s (under 50 MB, Apache-2.0); --start-from names other weights", address))
		if w.Start, err = m.open(ctx, "the student", address, "start"); err == nil || ctx.Err() != nil {
			return err
		}
		m.Notice(err.Error())
	}
	m.warn("the student starts from random weights, and will be much worse for it; without the hub, give --start-from a file of weights")
	return nil
}

// prompt is the text around the names of --classes.
func (m *maker) prompt() string {
	switch about := strings.TrimSpace(m.About); {
	case m.Classes == nil:
		return ""
	case strings.Contains(about, "{}"):
		return about
	case about != "":
		return about + ": a photo of a {}."
	}
	return "a photo of a {}."
}

// sort has the teacher look at the pictures, which fills the feature cache for the run, and tells what it makes of them. It returns the minutes that
// the run will need to look at the rest.
func (m *maker) sort(ctx context.Context, r *recipe.Recipe) (minutes float64, err error) {
	var look wire.Look
	bar := m.Progress("the teacher looks at", "pictures")
	err = m.ask(ctx, r, &look, bar.Set, "look", "--progress", "--minutes", fmt.Sprint(m.Minutes), "--sheet", filepath.Join(m.work, SheetFile))
	if bar.Close(); err != nil {
		return 0, fmt.Errorf("the teacher's look at the pictures: %w", err)
	}
	if m.result.Look = &look; look.Drawn > 0 {
		m.result.Sheet = filepath.Join(m.Folder, SheetFile)
	}
	for _, note := range look.Notes {
		m.warn("%s", note)
	}
	var empty []string
	for _, c := range look.Classes {
		if c.Images == 0 {
			empty = append(empty, c.Class)
		}
	}
	if len(empty) > 0 && len(empty) < len(look.Classes) {
		m.warn("the teacher finds no unlabelled picture of %s", some(empty))
	}
	if look.Seen == look.Images {
		return 0, nil
	}
	minutes = look.Seconds / 60 * float64(look.Images-look.Seen) / float64(max(1, look.Seen-look.Cached))
	m.warn("in %g minutes the teacher has seen %d of the %s; the run needs about %.0f minutes more for the others, before it trains",
		m.Minutes, look.Seen, plural.Count(look.Images, "picture"), minutes)
	return minutes, nil
}

// ask runs a command of the worker on the job as it is, and reads its JSON. Progress may be nil.
func (m *maker) ask(ctx context.Context, r *recipe.Recipe, answer any, progress func(done, total int), args ...string) error {
	worker, err := local.WorkerBinary(m.WorkerBinary)
	if err == nil {
		err = m.write(r)
	}
	if err != nil {
		return err
	}
	var out, said bytes.Buffer
	cmd := exec.CommandContext(ctx, worker, slices.Concat(args, []string{filepath.Join(m.work, File), "--json"})...)
	cmd.Env, cmd.Stdout = local.WorkerEnvironment(), &out
	messages, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	for lines := bufio.NewReader(messages); err == nil; {
		var line string
		var done, total int
		line, err = lines.ReadString('\n')
		if n, _ := fmt.Sscanf(line, "%d/%d\n", &done, &total); n == 2 && progress != nil {
			progress(done, total)
		} else {
			said.WriteString(line)
		}
	}
	if err := cmd.Wait(); err != nil {
		return errors.New(cmp.Or(strings.TrimSpace(said.String()), err.Error()))
	}
	return json.Unmarshal(out.Bytes(), answer)
}
