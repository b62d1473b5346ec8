package annotation_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/data/labelfile"
	"pupil/internal/data/source"
	"pupil/internal/data/target"
)

func TestOnlyUsedNamesMustBeReadable(t *testing.T) {
	image, inGBK := photo(t, 40, 20), source.Options{Task: target.Boxes, Columns: labelfile.Columns{Encoding: "gbk"}}
	voc := func(declaration, class string) string {
		return declaration + "<annotation><filename>\xb0.png</filename><object><name>" + class +
			"</name><bndbox><xmin>1</xmin><ymin>1</ymin><xmax>20</xmax><ymax>20</ymax></bndbox></object></annotation>"
	}
	table := "file,label,xmin,ymin,xmax,ymax,remark\na.png,%s,0,0,20,20,\xb0C\n"
	for i, c := range []struct {
		files   files
		options source.Options
		want    string
	}{
		{files{"a.xml": voc("", "dent")}, asBoxes, "dent[0 0 50 100]"},
		{files{"a.xml": voc(`<?xml version="1.0" encoding="ISO-8859-1"?>`, "caf\xe9")}, asBoxes, "café[0 0 50 100]"},
		{files{"a.xml": voc("", "caf\xe9")}, asBoxes, "a.xml: its text cannot be read: line 1"},
		{files{"a.xml": strings.Replace(voc("", "划痕"), "\xb0", "a", 1)}, inGBK, "划痕[0 0 50 100]"},
		{files{"boxes.csv": fmt.Sprintf(table, "dent")}, asBoxes, "dent[0 0 50 100]"},
		{files{"boxes.csv": fmt.Sprintf(table, "caf\xe9")}, asBoxes, "line 2 is not UTF-8"},
		{files{"a.txt": left, "data.yaml": "# J\xfcrgen\nnames: [dent]\n"}, asBoxes, "dent[0 0 50 100]"},
		{files{"a.txt": left, "data.yaml": "# mine\nnames: [caf\xe9]\n"}, asBoxes, "line 2 is not UTF-8"},
		{files{"a.txt": left, "é.png": image, "é.txt": left, "val.txt": "\xe9.png\n"}, asBoxes, "val.txt: its text cannot be read"},
	} {
		c.files["a.png"] = image
		if got, said := read(t, c.files.write(t), c.options); !strings.Contains(got+said, c.want) {
			t.Errorf("case %d: got %s, said %s; want %s", i, got, said, c.want)
		}
	}
}

func TestOwnYOLOFilesArePredictions(t *testing.T) {
	own := string(target.MarkPredictedBoxes([]byte("0 0.250000 0.500000 0.500000 1.000000\n")))
	set := files{"own.txt": own, "windows.txt": strings.ReplaceAll(own, "\n", "\r\n"), "empty.txt": "", "edited.txt": own + left, "typed.txt": left}
	for name := range strings.FieldsSeq("own windows empty edited typed") {
		set[name+".png"] = photo(t, 40, 20)
	}
	s, err := source.Open(t.Context(), set.write(t), asBoxes)
	if err != nil || len(s.Images) != 5 {
		t.Fatalf("%+v, %v", s, err)
	}
	for _, m := range s.Images {
		if name := filepath.Base(m.Name); m.Predicted != (name != "edited.png" && name != "typed.png") {
			t.Errorf("%s is predicted: %v", name, m.Predicted)
		}
	}
}
