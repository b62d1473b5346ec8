// Package threshold is the table of the numbers at which the planner chooses differently. The comment above each says what it decides, and the one beside it
// gives the evidence. A number without such a comment is a judgement.
package threshold

// The teacher
const (
	// The share of the minutes for a teacher that nobody has named, if all images have labels and the classes are not hard.
	HelpfulTeacher = 0.3
	// The share of the minutes for any other teacher of classes, tags or numbers.
	NeededTeacher = 0.5 // On the cars, a teacher made up for the steps that it cost.
	// The accuracy of DINOv2-small below which the classes are hard.
	HardAccuracy = 0.7
	// The passes of DINOv2-small over the images that must fit into the student's share, or else hard classes give the teacher no more time.
	HardPasses = 6 // A pass takes as long as about four epochs. With 11 epochs left, SigLIP cost the cars 4 points.
	// The accuracy that a slower teacher must add.
	RivalGain = 0.02
	// A teacher is weak if it makes more than this share of the untrained student's errors.
	WeakErrors = 0.75
	// The same for a teacher that the job can do without, where edges matter. The student then has more pixels than the teacher, and trains its early stages.
	WeakErrorsInDetail = 0.5 // See docs/defaults.md.
	// The labels of each class up to which SigLIP also reads the folders' names.
	FewLabels = 20 // See docs/few-labels.md.
	// The images that a class without labels must get from its name, unless the mean class has under this many times as many.
	FoundImages = 10
	// The images of the mean class from which a sample shows that another class gets none.
	TellingImages = 20
	// The labelled images that a teacher sees before it turns to unlabelled ones.
	EnoughLabelled = 2000
	// The unlabelled images that a teacher sees even if that exceeds its time.
	LeastUnlabelled = 300 // Learning 340 images in place of 1,200 cost 10.6 points on the waste and 1.5 on the cats.
	// The labelled images that a teacher sees before it turns to those of a site.
	LabelledForSites = 400
	// The coherence below which a teacher does not label a site's images, or those of `--unlabelled` beside many labels.
	Coherent = 0.65 // It is 0.78 to 1 on cartoons, sketches and a webcam, and at most 0.54 at another clinic.
	// The accuracy below which a weak teacher labels no images either, if the labels are many.
	Trusty = 0.9
	// The share by which int8 may change a teacher's stored features, and those of one that runs in every step.
	StoredChange, LiveChange = 0.05, 0.03 // It changes those of the default teachers by about 0.02.
	// The bytes of patch features that a job may store.
	MapBytes = 4e9
)

// The student
const (
	// The training images that are ample. With fewer, a job stays within 256 pixels and 16 views, and has no contrastive term.
	AmpleImages = 500 // The defaults were tuned on more.
	// The training images that are many. With these, the batch is 64 in place of 32.
	ManyImages = 10000
	// The training images below which a job without a teacher gets AdamW in place of Muon.
	MuonImages = 200 // AdamW is ahead with 60 and 120 images. A few hundred were not tried.
	// The most stored views that have been measured. Rungs with more are extrapolated.
	MeasuredViews = 16
	// The ratio of the largest class to the smallest beyond which a job learns with the labels' prior. Its effect grows with the ratio's logarithm.
	Uneven = 1.5 // See docs/defaults.md.
	// The ratios beyond which a task without a prior weights rare labels more, and from which it weights all alike.
	SomeSkew, GreatSkew = 3, 5
	// The labels of each class up to which the last steps learn the held-out images too, and how many of those it takes.
	RefitLabels, RefitHeld = 30, 30 // See docs/defaults.md.
	// The images that a job's steps must have time for, with repeats, before some steps train the quick student.
	HalvingImages = 20000 // Jobs with 27,000 and more were measured; see docs/defaults.md. Those of two minutes have under 15,000.

	// The training images from which and up to which the last layer is solved. Each worker has to compute all of them.
	LeastSolved, MostSolved = 200, 3000 // See docs/defaults.md.
	// The held-out images from which a run may end early.
	TrendImages = 100
	// The labelled images below which an update of old classes learns them all, and is measured on the old held-out ones.
	UpdateImages = 50
	// The epochs of an update that adds a site, at least, unless it is given its minutes.
	SiteEpochs = 15
	// The minutes below which a run saves only three checkpoints.
	HurriedMinutes = 5
	// The multiply-adds of a teacher for faces beyond which it is not shrunk by default.
	HeavyTeacher = 2e9
)

// Swapped labels in an update
const (
	// The images that must have another class's label, in each direction.
	SwappedImages = 10
	// The share of a class's old labels that corrections may move to one other class, in each direction.
	WrongLabels = 0.05
	// The standard errors by which a model must be surer of its contradictions than of its mistakes.
	SurerErrors = 2.5 // See docs/update.md. Without this test, a week of mistakes alone nearly always stopped. With 2, up to 4% did, and 3 missed twice the swaps.
	// The rank among a model's right answers that the lead of a mistake is assumed to have at most, and how many mistakes that assumption is worth.
	MistakeRank, AssumedMistakes = 0.25, 10 // With 20, a student for two classes stopped 9% of the weeks of mistakes in place of 1%.
	// The images of each class that show how sure a model usually is. Training images make up for held-out ones that are lacking.
	UsualAnswers = 10
)

// Masks and boxes
const (
	// The AP50 that OWL-ViT needs on the annotated images to label the others.
	UsefulDetector = 0.75 // See docs/results.md.
	// The mIoU that a head on DINOv2's patches needs to help label the images.
	UsefulPatches = 0.2
	// The AP50 from which a start that knows the classes is trained gently.
	GoodStart = 0.5 // The usual rate cost 2 points of AP on elephants and zebras.
	// The share of an image's shorter side up to which an object is small.
	SmallObject = 0.125
	// The annotated images of small objects from which a short job has mild views.
	MildImages = 200 // These gained 2 to 4 points of AP50 on three sets, but cost large animals 2 points of AP.
	// The annotated images below which YOLOX may see quarter turns.
	TurnImages = 100 // Turns cost the 919 cables 5 points of AP50.
	// The minutes of all cores together from which a detector's job may be long, and from which it may train all layers.
	ThoroughMinutes, LavishMinutes = 60, 600
)
