package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"pupil/coordinator/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/models/hub"
	"pupil/internal/models/stock"
)

// None is the Teacher or Start of a job that is to have none.
const None = "none"

// fetch opens a stock model, and says so first if that takes a download. Once the hub has not answered, only cached models are tried.
func (m *maker) fetch(ctx context.Context, role string, s stock.Model) (*recipe.Model, error) {
	cached, err := s.Find(ctx, m.noHub != nil)
	if hub.Absent(err) {
		m.noHub = cmp.Or(m.noHub, err)
		return nil, m.noHub
	} else if err != nil {
		return nil, err
	}
	if !cached {
		m.Notice(fmt.Sprintf("downloading %s, hf://%s: %d MB, once; licence: %s", role, s.Name, s.Megabytes, s.Licence))
	}
	model, err := m.open(ctx, role, s.Address(), "")
	if errors.Is(err, hub.ErrUnreachable) {
		m.noHub = err
	}
	return model, err
}

// chooseNetworks gives a job the student and the first teacher that the user has left open, and decides how the teacher teaches.
func (m *maker) chooseNetworks(ctx context.Context, w *recipe.Requirements) (err error) {
	unlabelled, labelled := w.Head, w.Supervised()
	needed := unlabelled || !labelled && len(w.Pictures.Classes) == 0 && m.Teacher == "" // there is nothing to learn from but a teacher
	switch {
	case unlabelled && m.Teacher == None:
		return usage.Mark(errors.New("unlabelled images need a teacher to label them; remove either --teacher none or the unlabelled images"))
	case !labelled && !needed && w.Teacher == nil || w.Pictures.Train < 2: // the recipe will say what is missing
		return nil
	case m.Start == "":
		if err := m.chooseStudent(ctx, w); err != nil {
			return err
		}
	}
	if w.Start != nil && m.forgoTeacher(w, bestPace(w.Pictures)) {
		return nil
	}
	if m.Teacher == "" && (needed || w.Start != nil) { // a head's answers for labelled images are of no use to a student from random weights
		first := stock.DINOv2
		if m.Classes != nil {
			first = stock.SigLIP
		}
		switch w.Teacher, err = m.fetch(ctx, "the teacher", first); {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && unlabelled:
			return fmt.Errorf("%w; %s", err, offlineAdvice("--teacher", first))
		case err != nil && needed:
			return usage.Mark(fmt.Errorf("the images have no classes, so they need a teacher: %w; put each class in a folder named after it, or %s", err, offlineAdvice("--teacher", first)))
		case err != nil:
			m.fallBack("training on the labels only, without a teacher: %v. To use a teacher, %s", err, offlineAdvice("--teacher", first))
		}
	}
	w.Head = unlabelled || w.Teacher != nil && w.Start != nil && labelled && !w.Expert
	if w.Extractor() && !w.Faces {
		m.Notice("the images have no classes, so the student will be a feature extractor for search, clustering and galleries, without a classifier; " +
			"for a classifier, put each class in a folder named after it, or name the classes with --classes")
	}
	return nil
}

// students lists the stock students that suit the flags, in order of preference.
func (m *maker) students() (all []stock.Model) {
	switch {
	case m.limited():
		for _, c := range m.shortlist {
			all = append(all, c.weights)
		}
		return all
	case m.Small:
		return append([]stock.Model{stock.SmallStudent}, stock.Students...)
	}
	return stock.Students
}

// chooseStudent takes the first stock student that is available. If none is, a job without limits starts from random weights.
func (m *maker) chooseStudent(ctx context.Context, w *recipe.Requirements) (err error) {
	all := m.students()
	var missing []string
	for i, s := range all {
		w.Start, err = m.fetch(ctx, "the student's weights", s)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			missing = append(missing, s.Name)
			continue
		}
		w.Start.Stock = true
		if m.limited() {
			m.adopt(w, m.shortlist[i])
		}
		if len(missing) > 0 {
			m.warn("the student starts from %s, since %s cannot be downloaded from the hub", s.Name, strings.Join(missing, " and "))
		}
		return nil
	}
	if m.limited() {
		return fmt.Errorf("no student within the limits can be downloaded: %w; %s", err, offlineAdvice("--start-from", all[0]))
	}
	m.fallBack("the student starts from random weights: %v. With a few thousand photographs or fewer, that costs 10 points of accuracy or more. For pretrained "+
		"weights, %s", err, offlineAdvice("--start-from", all[0]))
	return nil
}

// fallBack warns that the job has to do without a default model.
func (m *maker) fallBack(format string, args ...any) {
	m.result.Fallback = fmt.Sprintf(format, args...)
	m.warn("%s", m.result.Fallback)
}

// offlineAdvice says how to get a model onto a machine without the hub.
func offlineAdvice(flag string, s stock.Model) string {
	return fmt.Sprintf("copy the files of https://huggingface.co/%s into a folder, and pass it to %s", s.Name, flag)
}
