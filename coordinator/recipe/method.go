package recipe

import (
	"pupil/coordinator/job"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// method is a way to train a student: on one answer for each image, or on scenes, which have an answer for each place.
type method struct {
	leastImages int     // to train on
	leastEpoch  int     // views that count as a pass over the images, however few these are
	length      key     // that says how long the job trains, until Fit sets it
	rate        float64 // the learning rate from random weights

	fineTunes bool // the default recipe suits any network for ImageNet, not only those that were tried
	squashes  bool // the student sees a whole image only if that is resized to a square
	stores    bool // the student can learn a teacher's stored features
	projects  bool // workers may exchange projections of the gradients
	samples   bool // the final evaluation can make do with a sample of the images

	withoutHead []string // overrides that let a job with teacher.head run without its teacher

	networks    func(Requirements) []network                         // the students, the best one first and each next one faster
	smallest    func(Requirements) plan                              // for one small machine
	tunedLanes  func(Requirements) (images []int, batch int)         // the sizes of lanes and the largest batch, in the default recipe
	teacherSize func(Requirements) (pixels int, why string)          // of the teacher's input
	writeInput  func(*Recipe)                                        // of the student
	writeViews  func(r *Recipe, view string)                         // given the prefix of the augmented view's keys
	writeLoss   func(*lossWriter)                                    // the terms that learn the labels
	writeLength func(r *Recipe, seconds, step, teacher float64) bool // as Fit, given the seconds for all steps and for one
	keepInput   func(*Recipe)                                        // of the student that an update continues
	evaluated   func(*Recipe) int                                    // about how many inputs pass through the student outside the steps
}

func (w Requirements) traits() task.Traits { return tasks.Traits(w.Task) }

func (w Requirements) method() method {
	if w.traits().Dense {
		return method{
			leastEpoch: 2000, length: key{path: "steps", value: 1}, rate: 0.01, fineTunes: true,
			withoutHead: []string{"teacher=null"},

			networks: sceneNetworks, smallest: smallestScenePlan, tunedLanes: sceneLanes, teacherSize: sceneTeacherSize,
			writeInput: (*Recipe).writeDecoder, writeViews: (*Recipe).writeSceneViews, writeLoss: (*lossWriter).scenes,
			writeLength: (*Recipe).writeSteps, keepInput: (*Recipe).keepDecoder, evaluated: (*Recipe).evaluatedScenes,
		}
	}
	m := method{
		leastImages: 2, length: key{path: "epochs", value: 1.0}, rate: 0.04, squashes: true, stores: true, projects: true, samples: true,
		withoutHead: labelsOnly(),

		networks: pooledNetworks, smallest: smallestPooledPlan, tunedLanes: pooledLanes, teacherSize: pooledTeacherSize,
		writeInput: (*Recipe).writeSize, writeViews: (*Recipe).writePooledViews, writeLoss: (*lossWriter).pooled,
		writeLength: (*Recipe).writeEpochs, keepInput: (*Recipe).keepCrop, evaluated: (*Recipe).evaluatedPooled,
	}
	if w.Faces {
		m.networks, m.teacherSize, m.writeViews, m.writeLoss = faceNetworks, faceTeacherSize, (*Recipe).writeFaceViews, (*lossWriter).faces
		m.tunedLanes = faceLanes
	}
	if w.folded() {
		m.networks = foldedNetworks
	}
	return m
}

// labelsOnly returns the overrides that take a job's teacher and its terms away.
func labelsOnly() []string {
	return []string{"teacher=null", "loss=[{name: " + job.TermCrossEntropy + "}]"}
}
