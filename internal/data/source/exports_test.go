package source_test

import (
	"archive/zip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/source"
)

// TestExports reads what the labelling tools themselves wrote; see testdata/exports.py.
func TestExports(t *testing.T) {
	archive, err := zip.OpenReader("testdata/exports.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	root := t.TempDir()
	if err := os.CopyFS(root, archive); err != nil {
		t.Fatal(err)
	}
	const whole, subsets = "cat=5 dog=5", "train cat=3 dog=3; test " + pets
	for _, tt := range []struct{ exports, field, want, says string }{
		{"hugging_face/splits", "", splitPets, "left out: 2 Parquet files of gaussian_noise, test_blurred"},
		{"hugging_face/card", "", splitPets, "1 Parquet file outside the default configuration"},
		{"hugging_face/configurations", "", "error", "several configurations (large, small)"},
		{"hugging_face/{mask,nested,configurations/small}", "", pets, ""},
		{"hugging_face/box", "", pets, "boxes or outlines are ignored"},
		{"hugging_face/box", "label", pets, "boxes or outlines are ignored"},
		{"hugging_face/objects", "", "error", "boxes or outlines of objects"},
		{"hugging_face/predictions", "", pets, `from "animal", not from "prediction"`},
		{"hugging_face/questions", "quality", "blurred=2 sharp=2", ""},
		{"{hugging_face/questions,fiftyone/questions,label_studio/questions-json}", "", "error", `"animal" and "quality"; choose`},

		{"datumaro/{datumaro,cvat,coco_labels,coco-boxes,imagenet_txt}", "", subsets, "have no class for it"},
		{"datumaro/{datumaro,cvat}-boxes", "", subsets, "boxes or outlines are ignored"},
		{"datumaro/{datumaro,cvat}", "quality", "train blurred=2 sharp=4; test blurred=2 sharp=2", ""},
		{"datumaro/imagenet", "", "?=1 " + pets, ""},
		{"datumaro/imagenet_with_subset_dirs", "", "train ?=1 cat=3 dog=3; test " + pets, ""},

		{"fiftyone/{dataset,legacy}", "", subsets, `from "ground_truth", not from "quality" and "resnet"`},
		{"fiftyone/questions", "animal", subsets, ""},
		{"fiftyone/guesses", "", "error", `only a model's predictions, in "resnet"`},
		{"fiftyone/guesses", "resnet", "train owl=7; test owl=4", ""},
		{"fiftyone/{labels,csv}", "", whole, "has no class for it"},
		{"fiftyone/tree", "", "?=1 " + whole, ""},

		{"label_studio/one-{json,json_min,csv}", "", whole, "has no class for it"},
		{"label_studio/boxes-json", "", whole, "boxes or outlines are ignored"},
		{"label_studio/{questions,boxes}-{json_min,csv}", "", "error", "--label-columns"},
		{"label_studio/{questions,boxes}-{json,json_min,csv}", "animal", whole, ""},
		{"label_studio/questions-json", "colour", "error", `no field "colour", only "animal" and "quality"`},
	} {
		for _, export := range expand(tt.exports) {
			place, o := filepath.Join(root, export), source.Options{}
			if tt.field != "" {
				o.Columns = labelfile.Columns{Image: "image", Label: tt.field}
			}
			if got, said := understood(t, place, o); got != tt.want || !strings.Contains(said, tt.says) {
				t.Errorf("%s %s: %s, and says %s; want %s and %q", export, tt.field, got, said, tt.want, tt.says)
			} else if strings.Contains(got, "cat") {
				checkShades(t, place, o)
			}
		}
	}
}

// checkShades checks that the cats are the dark images and the dogs the light ones.
func checkShades(t *testing.T, place string, o source.Options) {
	t.Helper()
	parts, err := source.OpenParts(t.Context(), place, o)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range parts {
		defer s.Close()
		for _, m := range s.Images {
			decoded, err := augment.Decode(read(t, m), 3)
			if err != nil {
				t.Fatal(err)
			}
			if want := []string{"cat", "", "dog"}[decoded.Pix[0]/100]; m.Label >= 0 && s.Classes[m.Label] != want {
				t.Errorf("%s has the class %q, want %q", m.Origin, s.Classes[m.Label], want)
			}
		}
	}
}
