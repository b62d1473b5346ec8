package predict

import (
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/job/learned"
	"pupil/internal/learn/drift"
	"pupil/internal/learn/unsure"
	"pupil/internal/model/inference"
)

// openKeepers gives the run its keepers, if the user wants images kept.
func (p *run) openKeepers() (err error) {
	warn := func(text string) { p.Say("warning: " + text) }
	p.keepers, err = p.Keeping.Open(p.predictor.Classifier, p.Faces.Expects(p.model, nil), warn)
	p.extras.Encoded = p.extras.Encoded || p.keepers != inference.Keepers{}
	if p.keepers.Unsure != nil {
		p.extras.Keep = p.keepers.Unsure.Keep
	}
	return err
}

// reportKept says how many images a keeper has added, and which flag of update learns from them unless that is "". It returns how many its folder has.
// The keeper may be nil.
func (p *run) reportKept(k *unsure.Keeper, flag string) int {
	if k == nil {
		return 0
	}
	added, all := k.Counts()
	line := fmt.Sprintf("kept %s in %s", plural.Count(added, "new image"), k.Folder())
	if all > added {
		line += fmt.Sprintf(", which has %d", all)
	}
	if all > 0 && flag != "" {
		line += "; to teach the student: " + learned.UpdateCommand(p.Name, flag, k.Folder())
	}
	p.Say(line)
	return all
}

// reportNothingKept says why a model that is no cascade has kept no image.
func (p *run) reportNothingKept() {
	if n := p.site.Count(); n < drift.LeastImages {
		p.Say(fmt.Sprintf("kept no images: it takes %d different ones to notice another site, but there were only %d", drift.LeastImages, n))
	} else {
		p.Say("kept no images, since these are like the training images")
	}
}
