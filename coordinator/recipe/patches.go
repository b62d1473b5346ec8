package recipe

import "pupil/coordinator/job"

// patchCost is the factor by which learning a teacher's patch features lengthens a step.
const patchCost = 1.03

// patchFeatures adds the term that learns the teacher's patch features.
func (l *lossWriter) patchFeatures() {
	l.set("teacher.head.fit", true, "the teacher sees each image once, before the first step")
	l.set("teacher.head.components", l.Components, "principal components of its patch features, which the student learns")
	path := l.term(job.TermPriorMutualInformation, "match the teacher's patch features")
	l.set(path+"features", job.FeaturesMap, "")
	l.set(path+"standardize", false, "the components are standardised already")
	l.set(path+"start.kl", 1, "relative weight of the KL term that comes with it")
	l.set(path+"weight", 5, "its gradient is small beside that of the annotations")
}
