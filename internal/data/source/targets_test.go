package source_test

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/tools/testfile"
)

// photos writes images and other files. Images with the same file name have the same content.
func photos(t *testing.T, images string, others files) string {
	root := t.TempDir()
	for pattern := range strings.FieldsSeq(images) {
		for _, image := range expand(pattern) {
			testfile.Write(t, filepath.Join(root, image+".png"), grey(t, 3, image[len(image)-1]))
		}
	}
	for name, text := range others {
		testfile.Write(t, filepath.Join(root, name), []byte(text))
	}
	return root
}

var short = strings.NewReplacer(`{"yes":`, "", `,"unknown":`, "?", `"`, "", "}", "", ".png", "")

// targetsIn lists each part's split, tags, and images with their targets, and then everything that is said.
func targetsIn(t *testing.T, place string, o source.Options) (got, said string) {
	t.Helper()
	parts, err := source.OpenParts(t.Context(), place, o)
	if err != nil {
		return "error", err.Error()
	}
	var all []string
	for _, s := range parts {
		text := s.Split + fmt.Sprint(s.Classes)
		for _, m := range s.Images {
			if text += " " + m.Name + "=" + cmp.Or(m.Target, "_"); o.Task != "" && (m.Label != -1 || s.Task != o.Task || s.Refused != nil) {
				t.Errorf("%s has the label %d for the task %q, and %v are refused", m.Name, m.Label, s.Task, s.Refused)
			}
		}
		all, said = append(all, short.Replace(text)), said+fmt.Sprintln(s.Layout, s.Notes, s.Others)
	}
	return strings.Join(all, "; "), said
}

func xmp(keywords string) string {
	return "<x:xmpmeta><rdf:RDF><rdf:Description><dc:subject><rdf:Bag>" + keywords + "</rdf:Bag></dc:subject></rdf:Description></rdf:RDF></x:xmpmeta>"
}

func TestTargets(t *testing.T) {
	tags, number := source.Options{Task: target.Tags}, source.Options{Task: target.Number}
	sidecars := files{"1.png.xmp": xmp("<rdf:li>sea</rdf:li><rdf:li>sun</rdf:li>"), "2.XMP": xmp("")}
	hierarchy := files{
		"1.xmp": strings.ReplaceAll(xmp("<rdf:li>life|animal|cat</rdf:li>"), "dc:subject", "lr:hierarchicalSubject"),
		"2.xmp": xmp("<rdf:li>animal</rdf:li>"), "3.xmp": xmp("<rdf:li>cat</rdf:li>"),
	}
	columns := files{"labels.csv": "file,b,a,age\n1.png,1,0,20\n2.png,0,0,31\n3.png,1,1,31"}
	for name, tt := range map[string]struct {
		images     string
		files      files
		o          source.Options
		want, says string
	}{
		"few labels": {"{1,2,3}", files{"tags.csv": "file,tags\n2.png,sun;sea"}, tags, "[sea sun] 1=_ 2=[sea,sun] 3=_", "tags in "},
		"splits": {
			"train/{1,2} test/1",
			files{"train/tags.csv": "file,tags\n1.png,sea\n2.png,sea", "test/tags.csv": "file,tags\n1.png,Sea;sun"},
			tags, "train[sea sun] train/1=[sea] train/2=[sea]; test[sea sun] test/1=[sea,sun]", `"Sea" into "sea"`,
		},
		"a split column": {"{1,2}", files{"a.csv": "file,split,kg\n1.png,train,2\n2.png,val,3"}, number, "train[] 1=2; val[] 2=3", "numbers in "},
		"a broken split": {
			"train/1 test/1", files{"train/a.csv": "file,kg\n1.png,2", "test/a.csv": "file,kg\n1.png,heavy"}, number, "error", "a.csv: line 2: ",
		},
		"columns":     {"{1,2,3}", columns, tags, "[b a] 1=[b] 2=[] 3=[a,b]", `not used: column "age"`},
		"given tags":  {"1", columns, source.Options{Task: target.Tags, Classes: []string{"c", "b"}}, "[c b] 1=[b]?[c]", "are ignored: a"},
		"no labels":   {"a/1", columns, source.Options{Task: target.Tags, Labels: source.None, Classes: []string{"c"}}, "[c] a/1=_", ""},
		"flat":        {"1", nil, number, "[] 1=_", "without labels"},
		"mixed":       {"{1,2,3}", columns, source.Options{}, "error", "line 2: the table mixes tasks"},
		"mixed aside": {"x/{1,2} y/3", columns, source.Options{}, "[x y] 1=_ 2=_ 3=_", "mixes tasks"},
		"copies":      {"sea/{1,2} sun/1 none/3 unlabelled/4", nil, tags, "[sea sun] none/3=[] sea/1=[sea,sun] sea/2=[sea] unlabelled/4=_", "1 file with copies"},
		"all copies":  {"sea/1 sun/1", nil, source.Options{Task: target.Tags, All: true}, "[sea sun] sea/1=[sea,sun] sun/1=[sea,sun]", ""},
		"copies hint": {"sea/1 sun/1", nil, source.Options{}, "[sea sun] 1=_ 1=_", "use --task tags"},
		"XMP":         {"{1,2,3}", sidecars, tags, "[sea sun] 1=[sea,sun] 2=_ 3=_", "1 image has a sidecar without keywords"},
		"XMP, empty":  {"{1,2,3}", sidecars, source.Options{Task: target.Tags, Assume: "empty"}, "[sea sun] 1=[sea,sun] 2=[] 3=[]", ""},
		"XMP parents": {"{1,2,3}", hierarchy, tags, "[animal cat] 1=[animal,cat] 2=[animal] 3=[animal,cat]", ""},
		"parents":     {"{1,2}", files{"a.csv": "file,tags\n1.png,animal/cat\n2.png,animal"}, tags, "[animal animal-cat] 1=[animal,animal-cat] 2=[animal]", ""},
		"a blank row": {"{1,2}", files{"a.csv": "file,tags\n1.png,a;b\n2.png,"}, tags, "[a b] 1=[a,b] 2=[]", "pass --assume unlabelled"},
		"blank rows":  {"{1,2,3,4}", files{"a.csv": "file,tags\n1.png,a;b\n2.png,\n3.png,\n4.png,"}, tags, "[a b] 1=[a,b] 2=_ 3=_ 4=_", "pass --assume empty"},
		"predicted": {
			"{1,2,3,4}", files{"a.csv": "name,tags,score_a\n1.png,a,1\n2.png,,0\n3.png,,0\n4.png,,0"}, tags, "[a] 1=[a] 2=[] 3=[] 4=[]", "",
		},
		"XMP hint":    {"{1,2}", sidecars, source.Options{}, "[] 1=_ 2=_", "use --task tags"},
		"broken XMP":  {"1", files{"1.xmp": "<x:xmpmeta>"}, tags, "error", "1.xmp: its XML is broken"},
		"grades hint": {"{1,2,3}", files{"a.csv": "file,label\n1.png,5%\n2.png,10%\n3.png,20%"}, source.Options{}, "[10% 20% 5%] 1=_ 2=_ 3=_", "--task number"},
		"folders":     {"-2/1 0.5/2 unlabelled/3", nil, number, "[] -2/1=-2 0.5/2=0.5 unlabelled/3=_", "read as numbers"},
		"words":       {"2/1 old/2", nil, number, "error", `"old" is not a number`},
		"UTKFace":     {"25_0_1.jpg.chip 3_1_2 x", nil, source.Options{Task: target.Number, Labels: source.Names}, "[] 25_0_1.jpg.chip=25 3_1_2=3 x=_", ""},
	} {
		if got, said := targetsIn(t, photos(t, tt.images, tt.files), tt.o); got != tt.want || !strings.Contains(said, tt.says) {
			t.Errorf("%s: %s, and says %s; want %s and %q", name, got, said, tt.want, tt.says)
		}
	}
}

// TestWorkbook: it is found or named, and selects its task.
func TestWorkbook(t *testing.T) {
	root := photos(t, "{1,2}", files{"~$labels.xlsx": "a lock", "old.xls": "binary"})
	book, name := excelize.NewFile(), filepath.Join(root, "labels.xlsx")
	if err := errors.Join(book.SetSheetRow("Sheet1", "A1", &[]any{"1.png", "sea;sun"}), book.SaveAs(name)); err != nil {
		t.Fatal(err)
	}
	for _, labels := range []string{"", name} {
		_, err := source.OpenParts(t.Context(), root, source.Options{Labels: labels})
		other, ok := errors.AsType[*target.OtherError](err)
		if !ok {
			t.Fatalf("as classes: %v", err)
		}
		got, said := targetsIn(t, root, source.Options{Labels: labels, Task: other.Task})
		if got != "[sea sun] 1=[sea,sun] 2=_" || strings.Contains(said, "~$") || strings.Contains(said, "save it as .xlsx") != (labels == "") {
			t.Errorf("%s, and says %s", got, said)
		}
	}
}
