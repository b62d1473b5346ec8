package predict

import (
	"fmt"
	"path/filepath"

	"pupil/coordinator/wire"
	"pupil/internal/app/inference"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/worker/student"
)

// openKeeper gives the run a keeper, if the user wants the unsure images.
func (p *run) openKeeper() (err error) {
	warn := func(text string) { p.Say("warning: " + text) }
	p.keeper, err = p.Keeping.OpenKeeper(p.predictor.Classifier, p.Faces.Expects(p.model, nil), warn)
	p.extras.Encoded = p.extras.Encoded || p.keeper != nil
	return err
}

// keep saves an image or a frame, if that has gone to the teacher.
func (p *run) keep(r student.Result) {
	if p.keeper != nil && r.Teacher != nil {
		p.keeper.Keep(r.Encoded, r.Teacher.Pooled)
	}
}

// reportKept says how many images were kept, and how to learn from them.
func (p *run) reportKept() {
	if p.keeper == nil {
		return
	}
	added, all := p.keeper.Counts()
	line := fmt.Sprintf("kept %s in %s", plural.Count(added, "new image"), *p.Keeping.Folder)
	if all > added {
		line += fmt.Sprintf(", which has %d", all)
	}
	if all > 0 {
		line += fmt.Sprintf("; to teach the student: coordinator update %s --unlabelled %s", jobOf(p.Name), system.Quote(*p.Keeping.Folder))
	}
	p.Say(line)
}

// jobOf returns the folder of the run that a cascade lies in, or a placeholder if the cascade has been copied elsewhere.
func jobOf(model string) string {
	if run := filepath.Join(model, ".."); inference.IsFolder(filepath.Join(run, wire.StudentFolder)) {
		return system.Quote(run)
	}
	return "JOB"
}
