package source_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/data/census"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

// expand does what a shell does with braces.
func expand(pattern string) []string {
	before, rest, found := strings.Cut(pattern, "{")
	if !found {
		return []string{pattern}
	}
	choices, after, _ := strings.Cut(rest, "}")
	var all []string
	for choice := range strings.SplitSeq(choices, ",") {
		all = append(all, expand(before+choice+after)...)
	}
	return all
}

// understood is the classes of each part with their counts, and then everything that is said.
func understood(t *testing.T, place string, o source.Options) (classes, said string) {
	t.Helper()
	parts, err := source.OpenParts(t.Context(), place, o)
	if err != nil {
		return "error", err.Error()
	}
	var all []string
	for _, s := range parts {
		counts, names := make([]int, len(s.Classes)+1), map[string]bool{}
		for i, name := range imageNames(s, s.Images) {
			if counts[s.Images[i].Label+1]++; names[name] || !bytes.HasPrefix(read(t, s.Images[i]), []byte("\x89PNG")) {
				t.Errorf("%s is there twice, or is no image", name)
			}
			names[name] = true
		}
		text := s.Split
		for i, class := range append([]string{"?"}, s.Classes...) {
			if counts[i] > 0 {
				text += fmt.Sprintf(" %s=%d", class, counts[i])
			}
		}
		all, said = append(all, strings.TrimSpace(text)), said+fmt.Sprintln(s.Layout, s.Notes, s.Refused, source.Unread(s.Others))
	}
	for _, s := range parts {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
	return strings.Join(all, "; "), said
}

type files = map[string]string

const (
	pets      = "cat=2 dog=2"
	splitPets = "train " + pets + "; test " + pets
	table     = "file,label\n1.png,cat\n2.png,cat\n3.png,dog\n4.png,dog\n"
	box       = "0 0.5 0.5 0.2 0.2\n"
)

var downloads = map[string]struct {
	images     string
	files      files
	labels     string
	want, says string
}{
	"class folders":         {"{cat,dog}/{1,2}", nil, "", pets, "a folder for each class"},
	"wrapped":               {"archive/PetImages/{cat,dog}/{1,2}", nil, "", pets, ""},
	"wrapped deeply":        {strings.Repeat("a/b/", 30) + "{cat,dog}/{1,2}", nil, "", pets, ""},
	"one class":             {"anna/{1,2}", nil, "", "anna=2", ""},
	"trains and buses":      {"{train,bus,test_tube}/1", nil, "", "bus=1 test_tube=1 train=1", ""},
	"classes by year":       {"{cat,dog}/{2023,2024}/1", nil, "", pets, ""},
	"Intel scenes":          {"{seg_train/seg_train,seg_test/seg_test}/{cat,dog}/{1,2} seg_pred/seg_pred/1", nil, "", splitPets, "1 image in seg_pred"},
	"a course":              {"{training_set,TestSet}/{cat,dog}/{1,2} single_prediction/1 cover", nil, "", splitPets, "single_prediction, the top folder"},
	"train and a heap":      {"train/{cat,dog}/{1,2} predict/1", nil, "", pets, "1 image in predict"},
	"kinds of trains":       {"train/{steam,diesel}/1 {bus,car}/1", nil, "", "error", "train contains only subfolders"},
	"labelled or not":       {"labelled/{cat,dog}/1 unlabelled/{1,2,3}", nil, "", "error", filepath.Join("download", "labelled")},
	"names in test":         {"train/{cat,dog}/{1,2} test/{cat,dog}_{1,2}", nil, "", splitPets, ""},
	"numbers in names":      {"{3,7}_00{1,2}", nil, "names", "3=2 7=2", ""},
	"folds":                 {"fold_{0,1}/{cat,dog}/1", nil, "", pets, "fold_0, fold_1"},
	"splits in classes":     {"{cat,dog}/{train,test}/{1,2}", nil, "", splitPets, ""},
	"Dogs vs. Cats":         {"train/{cat,dog}.{0,1} test1/{1,2}", nil, "", "train " + pets + "; test ?=2", "names of files"},
	"Oxford pets":           {"{images,annotations/trimaps}/{Bengal,great_dane}_{1,10}", nil, "", "Bengal=2 great_dane=2", "masks"},
	"two cameras' names":    {"{IMG_,DSC_}{1,2}", nil, "", "?=4", ""},
	"names, when asked":     {"{anna,bert}", nil, "names", "anna=1 bert=1", ""},
	"MVTec":                 {"bottle/{train/good,test/good,test/crack,ground_truth/crack}/{1,2}", nil, "", "crack=2 good=4", "anomaly"},
	"all of MVTec":          {"{bottle,cable}/{train/good,test/good,test/crack}/1", nil, "", "error", "only subfolders (test, train)"},
	"groups of classes":     {"{pets/cat,pets/dog,wild/fox,wild/owl}/1", nil, "", "error", "--labels subfolders"},
	"groups, as folders":    {"{pets/cat,pets/dog,wild/fox,wild/owl}/1", nil, "folders", "pets=2 wild=2", ""},
	"groups, as subfolders": {"{pets,wild}/{cat,dog}/1", nil, "subfolders", pets, ""},
	"groups, unlabelled":    {"{train,test}/{cat,dog}/1", nil, "none", "?=4", ""},
	"test among classes":    {"{cat,dog,test}/1", nil, "", "error", "test is named like part"},
	"splits among classes":  {"{cat,dog,train,test}/1", nil, "", "error", "test is named like part"},
	"parts without labels":  {"images_00{1,2}/1", nil, "", "error", "are named like part"},

	"cameras":                 {"cam1/{1,3} cam2/{2,4}", files{"labels.csv": table}, "", pets, "not from the folders cam1, cam2"},
	"a table above all":       {"images/{a/1,a/3,b/2,b/4}", files{"labels.csv": table}, "", pets, "labels.csv"},
	"a table of other things": {"cat/{1,3} dog/{2,4}", files{"by.csv": "1.png,al\n2.png,al\n3.png,bo\n4.png,bo"}, "", pets, "pass --labels"},
	"a table that agrees":     {"cat/{1,2} dog/{3,4}", files{"all.txt": "1.png 0\n2.png 0\n3.png 1\n4.png 1"}, "", pets, "a folder for each class [] [] []"},
	"a table of few":          {"{1,2,3,4,5,6,7,8,9}", files{"labels.csv": table}, "", "?=9", "only 4 of 9 images; to use it, pass --labels"},
	"a table of percentages":  {"{1,2,3}", files{"labels.csv": "file,part\n1.png,5 %\n2.png,7 %\n3.png,9 %"}, "", "?=3", "--task number"},
	"a table of others":       {"{a,b}", files{"labels.csv": table}, "", "?=2", `such as "1.png", but the files have names such as "a.png"`},
	"a named table":           {"{1,2,3,4}", files{"x.csv": table}, "x.csv", pets, `(column "label") [] [] []`},
	"a spreadsheet":           {"{1,2}", files{"labels.xlsx": "PK"}, "", "?=2", "CSV UTF-8"},
	"metadata in each split":  {"{train,test}/{1,2,3,4}", files{"train/metadata.csv": table, "test/metadata.csv": table}, "", splitPets, ""},
	"a table for each split":  {"{train,test}_images/{1,2,3,4}", files{"train.csv": table, "test.csv": table}, "", splitPets, ""},
	"Kaggle": {
		"{train,test}/{1,2,3,4}", files{"train.csv": table, "sample_submission.csv": "id,label\n1,cat"}, "", "train " + pets + "; test ?=4", "sample_submission",
	},
	"Caffe": {
		"images/{1,2,3,4,5,6}",
		files{"train.txt": "1.png 0\n2.png 0\n3.png 1\n4.png 1", "val.txt": "5.png 0\n6.png 1", "synsets.txt": "cat\ndog\n"},
		"", "train " + pets + "; val cat=1 dog=1", "named by synsets.txt",
	},
	"splits in a column": {
		"{1,2,3,4}", files{"a.csv": "file,label,set\n1.png,cat,train\n2.png,dog,train\n3.png,dog,val\n4.png,,test"}, "", "train cat=1 dog=1; val dog=1; test ?=1", "",
	},
	"other splits in a column": {
		"{1,2,3,4}",
		files{"a.csv": "file,label,split\n1.png,cat,train\n2.png,dog,default\n3.png,dog,test\n4.png,dog,noisy"},
		"", "train cat=1 dog=1; test dog=1", "1 image of noisy",
	},
	"a project of CVAT": {
		"images/{Train,Test,default}/1",
		files{"annotations.xml": `<annotations><image name="1.png" subset="default"><tag label="dog"/></image>
			<image name="1.png" subset="Train"><tag label="cat"/></image><image name="1.png" subset="Test"><tag label="cat"/></image></annotations>`},
		"", "train cat=1 dog=1; test cat=1", "",
	},
	"unassigned among classes": {"{valid,invalid,unassigned}/1", nil, "folders", "invalid=1 unassigned=1 valid=1", ""},
	"a class called default":   {"{default,train,bus}/1", nil, "", "bus=1 default=1 train=1", ""},
	"predictions in a column":  {"{1,2,3,4}", files{"a.csv": strings.Replace(table, "label", "predicted", 1)}, "", "?=4", "suggests predictions"},
	"spellings across splits": {
		"{train,test}/{1,2,3,4}", files{"train.csv": table, "test.csv": strings.Replace(table, "cat", "CAT", 1)}, "", splitPets, `"CAT" into "cat" (1 image)`,
	},
	"Tiny ImageNet": {
		"train/{cat,dog}/images/{a,b} val/images/{1,2,3,4}",
		files{"val/val_annotations.txt": "1.png\tcat\n2.png\tcat\n3.png\tdog\n4.png\tdog"},
		"", "train " + pets + "; val " + pets, "",
	},
	"a file for each image": {"{1,2,3,4}", files{"1.txt": "cat", "2.txt": "cat", "3.txt": "dog\n", "4.txt": "dog"}, "", pets, ".txt file"},

	"YOLO":              {"{train,valid}/images/{cat,dog}_{1,2}", files{"train/labels/cat_1.txt": box}, "", "error", "with --task boxes"},
	"YOLO, other way":   {"images/{train,val}/1", files{"labels/train/1.txt": box}, "", "error", "with --task boxes"},
	"YOLO, unlabelled":  {"images/{train,val}/1", files{"labels/train/1.txt": box}, "none", "?=2", ""},
	"classes and boxes": {"{cat,dog}/{1,2}", files{"cat/1.txt": box}, "", pets, "not used"},
	"Pascal VOC": {
		"{JPEGImages,SegmentationClass}/1",
		files{"Annotations/1.xml": "<annotation><object><bndbox><xmin>1</xmin></bndbox></object></annotation>"},
		"", "error", "with --task masks",
	},
	"COCO": {
		"{train,val}2017/1",
		files{"annotations/instances_train2017.json": `{"images":[{"id":1,"file_name":"1.png"}],"annotations":[{"image_id":1,"bbox":[1]}]}`},
		"", "error", "with --task boxes",
	},
	"tags and cameras": {"{a,b}/1", files{"labels.csv": "a/1.png,cat|dog\nb/1.png,cat"}, "", "error", "several tags"},
	"prices":           {"{1,2,3}", files{"a.csv": "file,price\n1.png,1.5\n2.png,2.25\n3.png,9.99"}, "", "error", "numbers to predict"},
}

// TestDownloads: a folder, its zip archive and its tar file give the same.
func TestDownloads(t *testing.T) {
	for name, tt := range downloads {
		root := filepath.Join(t.TempDir(), "download")
		for pattern := range strings.FieldsSeq(tt.images) {
			for _, image := range expand(pattern) {
				testfile.Write(t, filepath.Join(root, image+".png"), grey(t, 3, 1))
			}
		}
		for file, text := range tt.files {
			testfile.Write(t, filepath.Join(root, file), []byte(text))
		}
		places, o := []string{root}, source.Options{Labels: tt.labels}
		if tt.files[tt.labels] != "" {
			o.Labels = filepath.Join(root, tt.labels)
		} else {
			places = append(places, archives(t, root)...)
		}
		for _, place := range places {
			if got, said := understood(t, place, o); got != tt.want || place == root && !strings.Contains(said, tt.says) {
				t.Errorf("%s, %s: %s, and says %s; want %s and %q", name, filepath.Base(place), got, said, tt.want, tt.says)
			}
		}
	}
}

func archives(t *testing.T, root string) []string {
	var zipped, tarred bytes.Buffer
	z, r := zip.NewWriter(&zipped), tar.NewWriter(&tarred)
	for _, err := range []error{z.AddFS(os.DirFS(root)), z.Close(), r.AddFS(os.DirFS(root)), r.Close()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	testfile.Write(t, root+".zip", zipped.Bytes())
	testfile.Write(t, root+".tar.gz", testfile.Gzip(t, tarred.Bytes()))
	return []string{root + ".zip", root + ".tar.gz"}
}

func TestCensus(t *testing.T) {
	got := census.Classes(strings.Split("abcdefghijkl", ""), []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}, 2)
	if want := "80 images in 12 classes: a (1), b (2), c (3), d (4), e (5), f (6), ..., j (10), k (11), l (12), and 2 without a label"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if notes := source.Lookalikes([]string{"cat", "cat.", "1.5", "15"}); len(notes) != 1 || !strings.Contains(notes[0], `"cat."`) {
		t.Errorf("twins: %q", notes)
	}
}
