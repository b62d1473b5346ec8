package coco_test

import (
	"bytes"
	"errors"
	"reflect"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/coco"
	"pupil/internal/task/masks"
	"pupil/internal/tools/testfile"
)

type annotation struct {
	Category     int `json:"category_id"`
	BBox         [4]float64
	Area         float64
	Segmentation struct{ Counts string }
}

// TestMasksAgainstPycocotools has the values of mask.encode, toBbox and area in pycocotools 2.0.11, for a disc and a stripe.
func TestMasksAgainstPycocotools(t *testing.T) {
	m := target.Mask{Width: 60, Height: 40, Classes: []string{"rest", "disc", "stripe", "absent"}, Pixels: make([]uint8, 60*40)}
	for i := range m.Pixels {
		if x, y := i%60, i/60; (x-30)*(x-30)+(y-20)*(y-20) < 300 {
			m.Pixels[i] = 1
		} else if x >= 55 {
			m.Pixels[i] = 2
		}
	}
	type rle = struct{ Counts string }
	want := []annotation{
		{1, [4]float64{0, 0, 55, 40}, 1251, rle{"0i`07U@6K4L4M2N2N2N2O0O2O0O2O000O2O000000000001N10001N101N101N2N2N2N3L4L5JZ8Q6"}},
		{2, [4]float64{13, 3, 35, 35}, 949, rle{"i`07n06K4L4M2N2N2N2O0O2O0O2O000O2O000000000001N10001N101N101N2N2N2N3L4L5Jb>"}},
		{3, [4]float64{55, 0, 5, 40}, 200, rle{"hT2X6"}},
	}
	var file bytes.Buffer
	w, p := coco.NewWriter(&file, m.Classes), masks.Prediction{Mask: m}
	if err := errors.Join(w.Add("/photos/may/a.jpg", p), w.Add("/photos/march/b.jpg", p), w.Close()); err != nil {
		t.Fatal(err)
	}
	var got struct {
		Annotations []annotation
		Images      []map[string]any
	}
	testfile.JSON(t, file.Bytes(), &got)
	if !reflect.DeepEqual(got.Annotations, append(want, want...)) || got.Images[0]["file_name"] != "may/a.jpg" || got.Images[1]["file_name"] != "march/b.jpg" {
		t.Errorf("%s", &file)
	}
}

// TestBoxesForCVAT checks the fields without which Datumaro, CVAT's importer, refuses an annotation.
func TestBoxesForCVAT(t *testing.T) {
	classes, cell := []string{"fox"}, &task.Map{Rows: 1, Columns: 1, Channels: 5, Values: []float32{20, 0, 0, 0, 0}, Width: 60, Height: 40}
	var file bytes.Buffer
	w := coco.NewWriter(&file, classes)
	if err := errors.Join(w.Add("a.jpg", boxes.Task{}.Predict(task.Outputs{Names: classes, Map: cell}, task.Options{})), w.Close()); err != nil {
		t.Fatal(err)
	}
	var got struct{ Annotations []map[string]any }
	testfile.JSON(t, file.Bytes(), &got)
	for field, want := range map[string]any{
		"id": 1.0, "image_id": 1.0, "category_id": 1.0, "iscrowd": 0.0, "segmentation": []any{}, "bbox": []any{0.0, 0.0, 60.0, 40.0},
	} {
		if len(got.Annotations) != 1 || !reflect.DeepEqual(got.Annotations[0][field], want) {
			t.Errorf("%s is not %v in %s", field, want, &file)
		}
	}
}
