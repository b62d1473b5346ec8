package plan

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/teach"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/stock"
	"pupil/storage"
	"pupil/storage/mem"
	"pupil/storage/safetensors"
)

// garden has four images without labels in train, and two annotated ones in test.
func garden(t *testing.T) string {
	folder := t.TempDir()
	for i := range 6 {
		img, place := testmodel.Image(), "train"
		if img.Pix = slices.Concat(img.Pix[400*i:], img.Pix[:400*i]); i >= 4 {
			place = "test/images"
			testfile.Write(t, filepath.Join(folder, "test/labels", fmt.Sprint(i, ".txt")), []byte("0 0.5 0.5 0.4 0.4\n"))
		}
		testfile.Write(t, filepath.Join(folder, place, fmt.Sprint(i, ".png")), testfile.PNG(t, img))
	}
	testfile.Write(t, filepath.Join(folder, "test/classes.txt"), []byte("cat\n"))
	return folder
}

// With words, the only annotations may be those of the test split, and they must not be trained on.
func TestWordsKeepTheTestSplit(t *testing.T) {
	w := packed(t, Config{Pictures: garden(t), Task: "boxes", Classes: []string{"cat"}}).d.requirements()
	if p := w.Pictures; p.Train != 4 || p.Targets != 0 || p.Held != 2 || !w.Sealed {
		t.Errorf("%+v", p)
	}
}

func TestWordsThatCannotTeach(t *testing.T) {
	blind := testmodel.Reader(t, "owlvit", "../../internal/zoo/tokenizer/testdata/clip")
	file := filepath.Join(blind, "model.safetensors")
	weights, err := safetensors.Decode(testfile.Read(t, file))
	if err != nil {
		t.Fatal(err)
	}
	for i, tensor := range weights.Tensors {
		if bias := map[string]float32{"class_head.logit_shift.bias": -20, "class_head.logit_scale.bias": 20}[tensor.Name]; bias != 0 {
			weights.Tensors[i] = safetensors.FromFloat32(tensor.Name, tensor.Shape, []float32{bias})
		}
	}
	data, err := weights.Encode()
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, file, data)
	for teacher, want := range map[string]string{
		blind: "the teacher does not see cat in 4 images; annotate it", None: "no annotation shows cat", testmodel.Folder(t, "dinov2"): "no annotation shows cat",
	} {
		c := Config{Pictures: garden(t), Folder: filepath.Join(t.TempDir(), "job"), Task: "boxes", Classes: []string{"cat"}, Teacher: teacher, Start: None, Minutes: 10}
		if _, err := Make(t.Context(), newStages(t, c).Config); !errors.Is(err, usage.Err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// The detector gets fewer pixels only if objects are large and time is short, and a namer only for several words.
func TestDetectorsInputAndNamer(t *testing.T) {
	images, two := filepath.Join(garden(t), "train"), []string{"cat", "dog"}
	plan := func(classes []string, objects, minutes float64) (*job.Teacher, string) {
		s := &script{t: t, objects: objects, cache: map[string]bool{}}
		made := must(s.plan(Config{Pictures: images, Folder: filepath.Join(t.TempDir(), "job"), Task: "boxes", Classes: classes, Start: None, Minutes: minutes}))
		return must(job.Load(made.Job, nil)).Teacher, s.log.String()
	}
	publishStock(t)
	for _, c := range []struct {
		classes          []string
		objects, minutes float64
		reduced, named   bool
	}{{two, 0.3, 0.1, true, true}, {two, 0.06, 0.1, false, true}, {two[:1], 0.3, 10, false, false}} {
		got, log := plan(c.classes, c.objects, c.minutes)
		if strings.Contains(log, "16 pixels instead of 32") != c.reduced ||
			got.Head.Rescale != c.reduced || (got.Head.Crops > 0) != c.named || stock.SigLIP.Is(got.Second.Model) != c.named {
			t.Errorf("%+v: %+v\n%s", c, got, log)
		}
	}
	publishStock(t, stock.SigLIP)
	if got, log := plan(two, 0.3, 10); got.Head.Crops > 0 || !strings.Contains(log, "may confuse similar classes") {
		t.Errorf("without SigLIP: %+v\n%s", got, log)
	}
}

// Shards store the names of the crops, and the answers from these have the bits of those from one process, even after damage.
func TestNamedCropsInShards(t *testing.T) {
	const tokenizers = "../../internal/zoo/tokenizer/testdata/"
	ctx, run := t.Context(), mem.New()
	made := must((&script{t: t, cache: map[string]bool{}}).plan(Config{
		Pictures: filepath.Join(garden(t), "train"), Folder: filepath.Join(t.TempDir(), "job"), Task: "boxes", Classes: []string{"cat", "dog"},
		Teacher: testmodel.Reader(t, "owlv2", tokenizers+"clip"), Start: None, Minutes: 1,
	}))
	named := []string{"teacher.head.crops=2", "teacher.second.model=" + testmodel.Reader(t, "siglip", tokenizers+"siglip")}
	for _, half := range named {
		if _, err := job.Load(made.Job, []string{half}); err == nil || !strings.Contains(err.Error(), "teacher.head.crops") {
			t.Errorf("%s alone: %v", half, err)
		}
	}
	open := func(keys []string) *setup.Job {
		return must(setup.OpenWarm(ctx, must(job.Load(made.Job, keys)), run, nil))
	}
	j := open(named)
	want := must(teach.AnswersOf(ctx, j, teach.ExtractConfig{})).Probabilities
	if slices.Equal(want, must(teach.AnswersOf(ctx, open(nil), teach.ExtractConfig{})).Probabilities) {
		t.Error("the names change nothing")
	}
	extractor := must(teach.NewExtractor(ctx, j, 2, nil))
	packs := must(must(run, extractor.Shard(ctx, 0)).List(ctx, ""))
	if len(packs) != 2 {
		t.Fatalf("the shard has stored %v", packs)
	}
	for damaged := range len(packs) + 1 {
		if got := must(teach.AnswersOf(ctx, j, extractor.Config())); !slices.Equal(got.Probabilities, want) {
			t.Errorf("the answers differ after damage to %d packs", damaged)
		}
		key := packs[damaged%len(packs)].Key
		data := must(storage.ReadAll(ctx, run, key, 1<<20))
		data[len(data)-1]++
		if err := storage.WriteAll(ctx, run, key, data); err != nil {
			t.Fatal(err)
		}
	}
}
