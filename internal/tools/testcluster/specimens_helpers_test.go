//go:build integration || emulated

package testcluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// specimens has a folder for each of testcluster.Released: a file of each format that users store, written by that release's programs, and in
// answers what these said of them. Where answers is missing, -update adds them. The folder "more" has the formats that one small job
// does not write; -update makes it only for the releases in writeMore.
const specimens = "testdata/released"

// releases are what is special about each one's specimens.
var releases = map[string]struct {
	job       string              // keys of the job, besides those that all have
	questions map[string][]string // beside those about all
}{
	"890fa17": {job: "student: { architecture: resnet10_cifar, width: 0.015625, size: 28, channels: 1 }\noptimizer: { name: adamw, learning_rate: 0.01 }\n" +
		"teacher: { model: teacher }\nwire: int16\naverage: { decay: 0.9 }\ncheckpoint: { every: 4, keep: 2 }\n"},
	"b87f006": {
		job: "student: { architecture: resnet20, width: 0.125, size: 28, channels: 1 }\noptimizer: { name: muon }\n" +
			"teacher: { model: more/teacher, int8: true, size: 28 }\nviews: { policy: same, repeat: 2, teacher: { shift: 0.0625, contrast: 0.4 } }\n" +
			"loss: [{ name: prior_mutual_information, features: map }, { name: cross_entropy, balance: 0.5 }]\n" +
			"schedule: { name: constant }\nplateau: { patience: 10, every: 2 }\nevaluate: { quick: true }\n" +
			"checkpoint: { every: 4, keep: 2, keep_best: 1, metric: held_out_accuracy }\n",
		questions: map[string][]string{
			"init.json":     {"coordinator", "validate", "more/made/job.yaml", "--set", "teacher.model=more/teacher", "--json"},
			"decoded.json":  {"worker", "extract", "more/teacher", "more/decoded"},
			"head.json":     {"worker", "classify", "more/student", "more/made/test", "--json"},
			"own.json":      {"worker", "classify", "more/student", "more/made/test", "--head", "own", "--json"},
			"prepared.json": {"worker", "classify", "more/prepared.safetensors", "more/made/test", "--json"},
			"small.json":    {"worker", "identify", "more/student", "more/made/test", "--gallery", "more/small.gallery", "--json"},
			"large.json":    {"worker", "identify", "more/student", "more/decoded", "--gallery", "more/large.gallery", "--json"},
		},
	},
	"77ab16e": {
		job: "student: { architecture: plain8, width: 0.125, size: 28, channels: 1, init: more/made/start, freeze: 1, freeze_norms: true }\n" +
			"teacher: { model: more/made/teacher, size: 56, quantized: true, head: { fit: true, information: 1 }, store: features }\n" +
			"views: { whole: true, background: black, levels: [1000, 4060] }\nloss: [{ name: kl, features: logits }]\n" +
			"optimizer: { name: adamw, learning_rate: 0.0003 }\nevaluate: { quick: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"init.json":          {"coordinator", "validate", "more/made/job.yaml", "--json"},
			"student.json":       {"worker", "classify", "more/student", "more/test", "--json"},
			"odd.json":           {"worker", "classify", "more/student", "more/odd", "--json"},
			"sized.json":         {"worker", "classify", "more/sized", "more/odd", "--json"},
			"exported.json":      {"worker", "classify", "more/exported.safetensors", "more/odd", "--json"},
			"sized-gallery.json": {"worker", "identify", "more/made/teacher", "more/test", "--gallery", "more/sized.gallery", "--json"},
			"strangers.json":     {"worker", "identify", "more/student", "more/test", "--gallery", "more/strangers.gallery", "--json"},
			"teacher.json":       {"worker", "extract", "more/made/teacher", "more/odd"},
			"quantized.json":     {"worker", "extract", "more/made/teacher", "more/odd", "--int8"},
		},
	},
	"5ac5353": {
		job: "student: { architecture: resnet20, width: 0.125, size: 32, init: more/trained/job/start }\ngradient_rank: 2\nprojection_rank: 2\n" +
			"teacher: { model: more/trained/job/teacher, size: 56, once: true, head: { fit: true, balance: 0.5 }, second: { model: teacher } }\n" +
			"loss: [{ name: prior_mutual_information, features: pooled }, { name: kl, features: logits }]\n" +
			"optimizer: { name: adamw, learning_rate: 0.01, layer_decay: 0.5 }\ncooldown: { patience: 10, every: 2, shared: true }\n" +
			"evaluate: { quick: true, brief: true, exemplars: 2 }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"trained.json":         {"worker", "predict", "more/trained/student", "more/new", "--json"},
			"updated.json":         {"worker", "predict", "more/trained-2/student", "more/new", "--json"},
			"student.json":         {"worker", "predict", "more/run/student", "more/new", "--json", "--min-precision", "0.7"},
			"measured.json":        {"worker", "predict", "more/run/measured", "more/new", "--json"},
			"exported.json":        {"worker", "predict", "more/exported.safetensors", "more/new", "--json", "--min-precision", "0.7"},
			"head.json":            {"worker", "predict", "more/trained/student", "more/new", "--head", "more/calibrated-head.safetensors", "--json", "--min-precision", "0.9"},
			"tags.json":            {"worker", "predict", "more/tags/run/student", "more/new", "--json", "--min-precision", "0.7"},
			"tags-head.json":       {"worker", "predict", "more/trained/job/teacher", "more/new", "--head", "more/tags/teacher-head.safetensors", "--json"},
			"tags-exported.json":   {"worker", "predict", "more/tags/exported.safetensors", "more/new", "--json"},
			"number.json":          {"worker", "predict", "more/number/run/student", "more/new", "--json"},
			"number-head.json":     {"worker", "predict", "more/trained/job/teacher", "more/new", "--head", "more/number/teacher-head.safetensors", "--json"},
			"number-exported.json": {"worker", "predict", "more/number/exported.safetensors", "more/new", "--json"},
			"masks.json":           {"worker", "predict", "more/masks/run/student", "more/new", "--json"},
			"masks-exported.json":  {"worker", "predict", "more/masks/exported.safetensors", "more/new", "--json"},
			"boxes.json":           {"worker", "predict", "more/boxes/run/student", "more/new", "--json"},
			"boxes-exported.json":  {"worker", "predict", "more/boxes/exported.safetensors", "more/new", "--json"},
			"studio.json":          {"worker", "predict", "more/studio/training-1/run/student", "more/new", "--json"},
			"remote.json":          {"worker", "predict", "more/remote/student", "more/new", "--json"},
			"reduced.json":         {"coordinator", "data", "inspect", "more/reduced", "--json"},
			"tags-dataset.json":    {"coordinator", "data", "inspect", "more/tags/train", "--json"},
			"number-dataset.json":  {"coordinator", "data", "inspect", "more/number/train", "--json"},
			"masks-dataset.json":   {"coordinator", "data", "inspect", "more/masks/train", "--json"},
			"boxes-dataset.json":   {"coordinator", "data", "inspect", "more/boxes/train", "--json"},
			"exemplars.json":       {"coordinator", "data", "inspect", "more/trained/exemplars/train", "--json"},
			"checkpoints.json":     {"coordinator", "checkpoints", "verify", "more/run", "--json"},
		},
	},
	"4115c1d": {
		job: "student: { architecture: resnet20, width: 0.125, size: 32 }\nteacher: { model: more/onnx, once: true }\n" +
			"optimizer: { name: adamw, learning_rate: 0.01 }\nevaluate: { quick: true, brief: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"people.json":        identifyParty("teacher", "people"),
			"face-student.json":  identifyParty("trained/student", "student"),
			"face-exported.json": identifyParty("exported.safetensors", "exported"),
			"onnx.json":          {"worker", "predict", "more/onnx", "more/new", "--json"},
			"one-class.json":     {"worker", "predict", "more/one-class", "more/new", "more/faces/party.png", "--json"},
			"filed.json":         {"worker", "predict", "more/filed/student", "more/new", "--json"},
			"detector.json":      {"worker", "predict", "more/words/models/teacher", "more/new", "--classes", "disc,square", "--json"},
			"words.json":         {"worker", "predict", "more/words/student", "more/new", "--json"},
			"studio.json":        {"worker", "predict", "more/studio/training-1/run/student", "more/new", "--json"},
		},
	},
	"0e08a69": {
		job: "student: { architecture: onnx, init: more/shrunk/job/start, size: 32 }\nteacher: { model: more/onnx, once: true }\n" +
			"optimizer: { name: adamw, learning_rate: 0.01, relative: true }\nevaluate: { quick: true, brief: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"onnx.json":               {"worker", "predict", "more/onnx", "more/new", "--json"},
			"shrunk.json":             {"worker", "predict", "more/shrunk/student", "more/new", "--json"},
			"teacher-head.json":       {"worker", "predict", "more/shrunk/student", "more/new", "--head", "more/shrunk/teacher-head.safetensors", "--json"},
			"shrunk-exported.json":    {"worker", "predict", "more/shrunk/exported.onnx", "more/new", "--json"},
			"integer.json":            {"worker", "predict", "more/integer/student", "more/new", "--json"},
			"chip.json":               {"worker", "predict", "more/chip/student", "more/new/scene.png", "--threshold", "0.02", "--json"},
			"boxes.json":              {"worker", "predict", "more/boxes/run/student", "more/new", "--json"},
			"boxes-exported.json":     {"worker", "predict", "more/boxes/exported.safetensors", "more/new", "--json"},
			"people.json":             {"worker", "identify", "more/faces/teacher", "more/faces/party.png", "--gallery", "more/faces/people.gallery", "--json"},
			"face-student.json":       {"worker", "identify", "more/faces/trained/student", "more/faces/party.png", "--gallery", "more/faces/people.gallery", "--json"},
			"face-exported.json":      {"worker", "identify", "more/faces/exported.safetensors", "more/faces/party.png", "--gallery", "more/faces/people.gallery", "--json"},
			"face-head.json":          {"worker", "predict", "more/faces/trained/student", "more/faces/people/bo", "--head", "more/faces/head.safetensors", "--face-finder", "more/faces/finder.onnx", "--json"},
			"face-head-exported.json": {"worker", "predict", "more/faces/exported.safetensors", "more/faces/people/bo", "--face-finder", "more/faces/finder.onnx", "--json"},
		},
	},
	"836ba2b": {
		job: "student: { architecture: resnet20, width: 0.125, size: 32, train_size: 28, channels: 1 }\nwide_statistics: true\n" +
			"teacher: { model: teacher, once: true, store: features, head: { fit: true, open: true } }\n" +
			"views: { stored: true, repeat: 3, interval: 2, teacher: { crop: { scale: [0.5, 1] }, flip: 0.5 } }\nretime: { after: [2], steps: [7] }\n" +
			"optimizer: { name: muon, learning_rate: 0.01 }\nevaluate: { quick: true, brief: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"detector.json":       {"worker", "predict", "more/yolox/spotter.onnx", "more/new", "--json"},
			"yolox.json":          {"worker", "predict", "more/yolox/run/student", "more/new", "--threshold", "0.02", "--json"},
			"yolox-exported.json": {"worker", "predict", "more/yolox/exported.safetensors", "more/new", "--threshold", "0.02", "--json"},
		},
	},
	"da100cd": {
		job: "student: { architecture: resnet20, width: 0.125, size: 28, channels: 1 }\ngradient_bits: 8\n" +
			"teacher: { model: teacher, once: true, patches: 2, store: features, head: { fit: true, outliers: true } }\n" +
			"views: { stored: true, repeat: 2, teacher: { crop: { scale: [0.5, 1] }, flip: 0.5 } }\n" +
			"loss: [{ name: cosine, features: map }, { name: contrastive, weight: 0.3 }, { name: kl, features: logits }]\n" +
			"optimizer: { name: muon, learning_rate: 0.01 }\nevaluate: { quick: true, brief: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"cascade.json":  {"worker", "predict", "more/cascade/best", "dataset", "--json"},
			"share.json":    {"worker", "predict", "more/cascade/best", "dataset", "--teacher-share", "0.5", "--json"},
			"updated.json":  {"worker", "predict", "more/updated/best", "more/new", "--json"},
			"detector.json": {"worker", "predict", "more/detector/run/student", "more/new", "--threshold", "0.02", "--json"},
			"yolo.json":     {"worker", "predict", "more/detector/yolo.onnx", "more/new", "--threshold", "0.02", "--json"},
		},
	},
	"9104786": {
		job: "student: { architecture: resnet20, width: 0.125, size: 28, channels: 1 }\n" +
			"teacher: { model: teacher, once: true, head: { fit: true, label_prior: true } }\n" +
			"loss: [{ name: kl, features: logits }, { name: cross_entropy, label_prior: true }]\n" +
			"optimizer: { name: adamw, learning_rate: 0.01 }\nevaluate: { quick: true, brief: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"cascade.json":  {"worker", "predict", "more/sites/best", "more/new", "--json"},
			"share.json":    {"worker", "predict", "more/sites/best", "more/new", "--teacher-share", "1", "--json"},
			"student.json":  {"worker", "predict", "more/sites/student", "more/new", "--json"},
			"labels.json":   {"worker", "predict", "more/sites/student", "more/new", "--prior", "labels", "--json"},
			"north.json":    {"worker", "predict", "more/sites/best", "more/new", "--prior", "north", "--json"},
			"exported.json": {"worker", "predict", "more/exported.safetensors", "more/new", "--prior", "north", "--json"},
			"sized.json":    {"worker", "predict", "more/sized", "more/new", "--size", "40", "--json"},
			"unsized.json":  {"worker", "predict", "more/sized", "more/new", "--json"},
		},
	},
	"f6a1da3": {
		job: "student: { architecture: resnet20, width: 0.125, size: 28, channels: 1, draft: true }\nviews: { student: { warp: 0.4 } }\n" +
			"teacher: { model: teacher, once: true, head: { fit: true, own: true } }\nloss: [{ name: kl, features: logits }]\n" +
			"optimizer: { name: adamw, learning_rate: 0.01 }\nevaluate: { quick: true, brief: true, min_recall: disc=0.5 }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{ // The answers for photo.jpg are those without the release's moiré, a correction that the changelog names.
			"student.json":        {"worker", "predict", "more/parts/student", "more/new", "--json"},
			"likeliest.json":      {"worker", "predict", "more/parts/student", "more/new", "--min-recall", "none", "--json"},
			"lower.json":          {"worker", "predict", "more/parts/student", "more/new", "--min-recall", "scratch=0.6", "--json"},
			"cascade.json":        {"worker", "predict", "more/parts/best", "more/new", "--json"},
			"share.json":          {"worker", "predict", "more/parts/best", "more/new", "--teacher-share", "1", "--json"},
			"exported.json":       {"worker", "predict", "more/exported.safetensors", "more/new", "--json"},
			"updated.json":        {"worker", "predict", "more/parts-2/student", "more/new", "--json"},
			"own.json":            {"worker", "predict", "more/own/best", "more/new", "--json"},
			"tags.json":           {"worker", "predict", "more/tags", "more/new", "--json"},
			"tags-other.json":     {"worker", "predict", "more/tags", "more/new", "--min-recall", "square=0.7", "--json"},
			"boxes.json":          {"worker", "predict", "more/boxes", "more/new", "--json"},
			"boxes-exported.json": {"worker", "predict", "more/boxes-exported.safetensors", "more/new", "--json"},
		},
	},
}

// identifyParty is the command that names the faces of a drawn party, with a model and a gallery of 4115c1d.
func identifyParty(model, gallery string) []string {
	const faces = "more/faces/"
	return []string{"worker", "identify", faces + model, faces + "party.png", "--gallery", faces + gallery + ".gallery", "--face-finder", faces + "finder.onnx", "--json"}
}

// copyOf returns a copy of a release's specimens.
func copyOf(t *testing.T, release string) string {
	t.Helper()
	return testfile.Copy(t, filepath.Join(t.TempDir(), "released"), filepath.Join(specimens, release))
}

// runOfARM returns the specimens of 77ab16e with that run in place of theirs. It was made under QEMU.
func runOfARM(t *testing.T) string {
	folder := copyOf(t, "77ab16e")
	if err := os.RemoveAll(filepath.Join(folder, "run")); err != nil {
		t.Fatal(err)
	}
	testfile.Copy(t, filepath.Join(folder, "run"), "testdata/arm64-run")
	return folder
}

// resumes continues from the release's checkpoint, to the weights that the release has reached. It first removes the later checkpoints.
func resumes(t *testing.T, b testcluster.Binaries, folder string, later ...string) {
	t.Helper()
	b = b.With("PUPIL_KERNEL=auto") // workers adopt the class of the checkpoint
	var then, now testcluster.Summary
	testfile.JSON(t, testfile.Read(t, filepath.Join(folder, "run", "summary.json")), &then)
	for _, name := range append(later, "student", "measured", "summary.json", "trained.json") {
		if err := os.RemoveAll(filepath.Join(folder, "run", name)); err != nil {
			t.Fatal(err)
		}
	}
	out := in(t, b, folder, "coordinator", "run", "job.yaml", "--storage", "run", "--resume", "--json")
	testfile.JSON(t, out, &now)
	if now.Steps != then.Steps || now.WeightsSHA256 != then.WeightsSHA256 {
		t.Errorf("from the release's checkpoint, %d steps give the weights %s; then %d gave %s (if version.Numerics was raised, they may differ)",
			now.Steps, now.WeightsSHA256, then.Steps, then.WeightsSHA256)
	}
}
