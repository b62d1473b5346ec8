package gallery

import "pupil/internal/model"

// CalibrateBy is Calibrate with a threshold that at most a share falseAccept of other images reach, too, whose identities have names by
// their labels. Images that the student was not trained on are nearer to strange identities than those that it knows, and a gallery of
// the latter alone lets too many strangers pass: 17% where 1% are asked for, and 3% with such images (a ResNet-18, classes of CIFAR-10 as
// identities, the mean of six galleries).
func (g *Gallery) CalibrateBy(falseAccept float64, others model.Features, names []string) error {
	features, identities, err := g.probesOf(others, names)
	if err == nil {
		g.calibrate(falseAccept, evidence{features: features, names: identities})
	}
	return err
}
