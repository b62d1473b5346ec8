// Package stock names the models that Pupil downloads unless the user chooses others. docs/few-labels.md lists them.
package stock

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// Model is a repository on the Hugging Face hub.
type Model struct {
	Name      string
	Megabytes int
	Licence   string
}

// The teachers.
var (
	DINOv2 = Model{"facebook/dinov2-small", 88, "Apache-2.0"}
	SigLIP = Model{"google/siglip-base-patch16-224", 813, "Apache-2.0"} // which also reads
	OWLViT = Model{"google/owlvit-base-patch32", 613, "Apache-2.0"}     // which finds the objects that words name

	DINOv2Base = Model{"facebook/dinov2-base", 346, "Apache-2.0"} // which teaches only if the user names it
)

// TeacherFeatures is the most features that any teacher has.
const TeacherFeatures = 768

// The students. Pupil uses the first of Students that is available.
var (
	Students = []Model{
		LargeStudent,
		{"timm/efficientnet_lite0.ra_in1k", 19, "Apache-2.0"},
		mobileNetV2,
		{"timm/resnet18.a1_in1k", 47, "Apache-2.0"},
	}
	LargeStudent  = Model{"timm/mobilenetv3_large_100.ra_in1k", 22, "Apache-2.0"}
	MediumStudent = Model{"timm/mobilenetv4_conv_small.e2400_r224_in1k", 15, "Apache-2.0"}
	SmallStudent  = Model{"timm/mobilenetv3_small_100.lamb_in1k", 10, "Apache-2.0"}
	mobileNetV2   = Model{"timm/mobilenetv2_100.ra_in1k", 14, "Apache-2.0"}
)

// ForChips are the students to cut to a budget, in order of preference. They have neither hard swish nor squeeze-and-excitation, which round badly, and the
// first has no wide layer on a large map.
var ForChips = []Model{MediumStudent, mobileNetV2}

// ByCost are the students to choose from under a limit. Each is smaller and faster than the one before.
var ByCost = []struct {
	Model
	Architecture string
}{{LargeStudent, "mobilenet_v3_large"}, {MediumStudent, "mobilenet_v4_conv_small"}, {SmallStudent, "mobilenet_v3_small"}}

// Weights is the large file of each Model.
const Weights = "model.safetensors"

// Memory is about how many bytes a machine needs to plan and run a job with the model as its teacher.
func (m Model) Memory() int64 {
	const program = 250e6
	return program + 1e6*int64(m.Megabytes)
}

// Address is the model's name as lookup.Open takes it.
func (m Model) Address() string { return "hf://" + m.Name }

// Is reports whether a pinned address is one of the model.
func (m Model) Is(address string) bool { return strings.HasPrefix(address, m.Address()+"@") }

// Find reports whether the model has been downloaded, or why it cannot be. A silent hub gets one attempt, of HF_HUB_ETAG_TIMEOUT.
func (m Model) Find(ctx context.Context, offline bool) (cached bool, err error) {
	found, err := m.Snapshot(ctx, offline)
	return err == nil && found.Cached(Weights), err
}

// Snapshot is Find, and returns the model's commit.
func (m Model) Snapshot(ctx context.Context, offline bool) (*hub.Snapshot, error) {
	client, err := hub.FromEnvironment()
	if err != nil {
		return nil, err
	}
	client.Offline, client.Need = client.Offline || offline, hub.Optional
	return client.Open(ctx, hubref.Ref{Repo: m.Name}, func(file string) bool { return file == Weights })
}

// Cached reports whether the model has been downloaded. It asks no hub.
func (m Model) Cached(ctx context.Context) bool {
	cached, _ := m.Find(ctx, true)
	return cached
}

// Open opens the model that the user has named, or for "" the usual one, and downloads it if need be.
func Open(ctx context.Context, named string, usual Model, progress func(done, total int64)) (*weights.Model, error) {
	if named == "" {
		if _, err := usual.Find(ctx, false); err != nil {
			return nil, err
		}
		named = usual.Address()
	}
	return lookup.Open(ctx, named, weights.Options{Progress: progress})
}

// Check returns an error if a model certainly does not exist. It downloads nothing, and a slow hub is not an error.
func Check(ctx context.Context, named string) error {
	if lookup.Name(strings.TrimPrefix(named, lookup.Scheme)) { // Locate would download it
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 8*time.Second)
	defer cancel()
	_, err := lookup.Locate(ctx, named, weights.Options{})
	if !errors.Is(err, storage.ErrNotFound) && (ctx.Err() != nil || hub.Absent(err)) {
		return nil
	}
	return err
}

// Prompt is the text around a class's name, with {} in its place. about says what kind of things the classes are, or is a prompt itself.
func Prompt(about string) string {
	switch about = strings.TrimSpace(about); {
	case strings.Contains(about, "{}"):
		return about
	case about != "":
		return about + ": a photo of a {}."
	}
	return "a photo of a {}."
}

// all are the default teachers and students.
var all = append([]Model{DINOv2, DINOv2Base, SigLIP, OWLViT, MediumStudent, SmallStudent}, Students...)

// Has reports whether a pinned address is that of a default teacher or student.
func Has(address string) bool {
	return slices.ContainsFunc(all, func(m Model) bool { return m.Is(address) })
}

// LicenceOf returns the licence of the default model with an Address, as the hub names it; "": it is another model.
func LicenceOf(address string) string {
	if i := slices.IndexFunc(all, func(m Model) bool { return m.Address() == address }); i >= 0 {
		return strings.ToLower(all[i].Licence)
	}
	return ""
}
