package labelfile_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"pupil/internal/data/labelfile"
)

var images = []string{"images/my cat.jpg", "images/Füchse/2.jpg"}

func Example() {
	export := `{"file_name": "1.jpg", "label": "cat"}` + "\n" + `{"file_name": "2.jpg", "label": "dog"}`
	t, err := labelfile.Read([]byte(export), labelfile.NewIndex("", []string{"2.jpg", "1.jpg"}), labelfile.Columns{})
	fmt.Println(t.Classes, t.Format, err)
	// Output: [dog cat] column "label" <nil>
}

// twice writes a record for each of the two images, with their names and classes in place of FILE and CLASS.
func twice(record, between string) string {
	return strings.NewReplacer("FILE", "my cat.jpg", "CLASS", "cat", "NUMBER", "0", "SPLIT", "training").Replace(record) + between +
		strings.NewReplacer("FILE", "2.jpg", "CLASS", "fox", "NUMBER", "1", "SPLIT", "test").Replace(record)
}

func lines(record string) string { return twice(record, "\n") + "\n" }
func list(record string) string  { return "[" + twice(record, ",") + "]" }

const viaHeader = "filename,file_size,file_attributes,region_count,region_id,region_shape_attributes,region_attributes\n"

// formats have the same two classes. Those with a * in their name have splits, too.
var formats = map[string]string{
	"Label Studio": list(`{"id":1,"data":{"image":"/data/upload/3/9f2c41d7-FILE"},"predictions":[{"result":[{"value":{"choices":["x"]}}]}],
		"annotations":[{"result":[]},{"result":[{"from_name":"choice","type":"choices","value":{"choices":["CLASS"]}}]}]}`),
	"Label Studio, taxonomy": list(`{"data":{"img":"s3://b/FILE"},"annotations":[{"result":[{"value":{"taxonomy":[["animal","CLASS"]]}}]}]}`),
	"Label Studio, nested":   list(`{"data":{"shot":{"url":"/storage-data/uploaded/?filepath=upload/1/0a1b2c3d-FILE"}},"annotations":[{"result":[{"value":{"choices":["CLASS"]}}]}]}`),
	"Label Studio, resolved": "image,choice\n/tasks/1/resolve/?fileuri=czM6Ly9iL215IGNhdC5qcGc=,cat\n/tasks/2/resolve/?fileuri=czM6Ly9iLzIuanBn,fox\n",
	"Label Studio, pages": `[{"data":{"pages":["2.jpg","my cat.jpg"]},"annotations":[{"result":[{"item_index":1,"value":{"choices":["cat"]}},
		{"item_index":0,"value":{"choices":["fox"]}}]}]}]`,
	"Label Studio, the second image": list(`{"data":{"image":"2.jpg","crop_url":"FILE"},"annotations":[{"result":[{"to_name":"crop","value":{"choices":["CLASS"]}}]}]}`),
	"Label Studio, JSON-MIN":         list(`{"image":"/data/local-files/?d=photos/FILE","id":NUMBER,"choice":"CLASS","annotator":1,"lead_time":2.5}`),
	"Label Studio, CSV":              "id,image,choice\n1,/data/upload/1/0a1b2c3d-my_cat.jpg,cat\n2,/data/upload/1/ffffffff-2.jpg,\"{\"\"choices\"\":[\"\"fox\"\"]}\"\n",
	"Hugging Face":                   lines(`{"file_name":"FILE","text":"a photo, NUMBER","label":"CLASS"}`),
	"Vertex AI*":                     lines(`{"imageGcsUri":"gs://b/FILE","classificationAnnotation":{"displayName":"CLASS"},"dataItemResourceLabels":{"aiplatform.googleapis.com/ml_use":"SPLIT"}}`),
	"Vertex AI, CSV*":                lines(`SPLIT,gs://b/FILE,CLASS`),
	"Ground Truth":                   lines(`{"source-ref":"s3://b/FILE","job":NUMBER,"job-metadata":{"class-name":"CLASS","type":"groundtruth/image-classification"}}`),
	"Ground Truth, a list":           lines(`{"source-ref":"s3://b/FILE","job":[NUMBER],"job-metadata":{"class-map":{"NUMBER":"CLASS"}}}`),
	"Azure":                          lines(`{"image_url":"azureml://datastores/d/paths/FILE","image_details":{"format":"jpg"},"label":"CLASS"}`),
	"Azure, a list":                  lines(`{"image_url":"AmlDatastore://d/FILE","label":["CLASS"],"label_confidence":[1.0]}`),
	"Labelbox": lines(`{"data_row":{"id":"c1","external_id":"FILE","row_data":"https://h/x?s=1"},"projects":{"p":{"labels":[{"annotations":` +
		`{"objects":[],"classifications":[{"name":"animal","radio_answer":{"name":"CLASS"}}]}}]}}}`),
	"Edge Impulse*": `{"version":1,"files":` + list(`{"path":"FILE","category":"SPLIT","label":{"type":"label","label":"CLASS"},"boundingBoxes":[]}`) + `}`,
	"CVAT*": `<?xml version="1.0" encoding="utf-8"?><annotations><version>1.1</version>` +
		lines(`<image id="NUMBER" name="FILE" subset="SPLIT"><tag label="CLASS" source="manual"></tag></image>`) + `</annotations>`,
	"Datumaro": `{"categories":{"label":{"labels":[{"name":"cat"},{"name":"fox"}]}},"items":` +
		list(`{"id":"x","image":{"path":"FILE"},"annotations":[{"type":"label","label_id":NUMBER}]}`) + `}`,
	"COCO without boxes": `{"images":` + list(`{"id":NUMBER,"file_name":"FILE"}`) + `,"annotations":` + list(`{"image_id":NUMBER,"category_id":1NUMBER}`) +
		`,"categories":` + list(`{"id":1NUMBER,"name":"CLASS"}`) + `}`,
	"VGG Image Annotator":    "{" + twice(`"FILE123":{"filename":"FILE","regions":[],"file_attributes":{"animal":"CLASS"}}`, ",") + "}",
	"VIA, CSV":               viaHeader + lines(`FILE,9,"{""animal"":""CLASS"",""note"":""""}",0,0,"{}","{}"`),
	"VIA, checkboxes":        viaHeader + lines(`FILE,9,"{""animal"":{""CLASS"":true,""owl"":false}}",1,0,"{""name"":""rect""}","{}"`),
	"Ground Truth, two jobs": lines(`{"source-ref":"s3://b/FILE","jobNUMBER":1,"jobNUMBER-metadata":{"class-name":"CLASS"}}`),
	"Label Studio, reviewed": list(`{"data":{"image":"FILE"},"annotations":[{"result":[{"value":{"choices":["owl"]}}]},
		{"ground_truth":true,"result":[{"value":{"choices":["CLASS"]}},{"value":{"x":1,"choices":["ear"]}}]}]}`),
	"MMPreTrain":               `{"metainfo":{"classes":["cat","fox"]},"data_list":` + list(`{"img_path":"FILE","gt_label":NUMBER}`) + `}`,
	"FiftyOne":                 `{"classes":["cat","fox"],"labels":{"my cat":0,"2":1,"3":null}}`,
	"FiftyOne, confidences":    `{"classes":null,"labels":{` + twice(`"FILE":{"label":"CLASS","confidence":0.9}`, ",") + `}}`,
	"FiftyOne, samples*":       `{"samples":` + list(`{"filepath":"data/FILE","tags":["SPLIT"],"ground_truth":{"_cls":"Classification","label":"CLASS"}}`) + `}`,
	"Create ML":                list(`{"image":"FILE","annotations":["CLASS"]}`),
	"classes by name":          "{" + twice(`"FILE":"CLASS"`, ",") + "}",
	"names by class":           "{" + twice(`"CLASS":["FILE"]`, ",") + "}",
	"records by name":          "{" + twice(`"FILE":{"size":5NUMBER,"species":"CLASS"}`, ",") + "}",
	"records by split*":        "{" + twice(`"SPLIT":[{"file":"FILE","label":"CLASS"}]`, ",") + "}",
	"pairs":                    `{"labels":` + list(`["FILE","CLASS"]`) + `}`,
	"JSON as people write it":  "```json\n// pets\n[" + twice(`{"file":"FILE","label":"CLASS","a":NaN,"b":"#,]\"",}`, ",\n") + ",\n]\n```",
	"Label Studio, own names":  "annotator,animal,image\n1,cat,my cat.jpg\n2,fox,2.jpg\n2,fox,2.jpg\n",
	"padded and coloured":      "file,label\nmy cat.jpg,cat\x00\x00\n2.jpg,\x1b[32mfox\x1b[0m\n2.jpg,#DIV/0!\n",
	"rows shorter than header": "file,animal,id,type\nmy cat.jpg,cat,a\n2.jpg,fox,b\n2.jpg,fox,c\n",
	"a list":                   lines(`FILE CLASS`),
	"pandas, with tabs":        "\tfile\tnote\tlabel\n" + lines("NUMBER\tFILE\t\tCLASS"),
	"a column of splits*":      "file,animal,set\n" + lines(`FILE,CLASS,SPLIT`),
	"one-hot, with others*":    "file,cat,fox,split,age\n3.jpg,1,0,test,4\nmy cat.jpg,1,0,train,31\n2.jpg,0.0,1.0,test,7\n",
	"one-hot, with words":      "file,cat,fox\nmy cat.jpg,True,False\n2.jpg,False,True\n",
	"Python's lists":           "file,labels\n" + lines(`FILE,['CLASS']`),
	"an empty last column":     lines(`FILE,CLASS,`),
	"a code fence":             "```csv\nfile,label\n" + lines(`FILE,CLASS`) + "```\n",
	"URLs":                     "url,label\nhttps://h/my%20cat.jpg?sig=a/b,cat\nhttps://h/F%C3%BCchse/2.jpg,fox\n",
	"accents as on a Mac":      "file,label\nmy cat.jpg,cat\nFu\u0308chse/2.jpg,fox\n",
	"another extension":        "file,label\nmy cat.png,cat\n2.png,fox\n",
	"a row twice, and without": "file,label\n" + lines(`FILE,CLASS`) + lines(`FILE,CLASS`) + lines(`FILE,NaN`),
}

func read(text string, images []string) (*labelfile.Table, error) {
	return labelfile.Read([]byte(text), labelfile.NewIndex("", images), labelfile.Columns{})
}

func TestFormats(t *testing.T) {
	for name, text := range formats {
		want := "[cat fox] [ ]"
		if strings.HasSuffix(name, "*") {
			want = "[cat fox] [train test]"
		}
		if got, err := read(text, images); err != nil || fmt.Sprint(got.Classes, got.Splits) != want {
			t.Errorf("%s: %+v, %v; want %s", name, got, err, want)
		}
	}
}

func TestOptionalSplit(t *testing.T) {
	got, err := read("gs://b/1.jpg,cat\nTEST,gs://b/2.jpg,fox\n,gs://b/3.jpg,cat\nUNASSIGNED,gs://b/4.jpg,fox\ngs://b/5.jpg\n",
		strings.Fields("1.jpg 2.jpg 3.jpg 4.jpg 5.jpg"))
	if err != nil || fmt.Sprint(got.Classes, got.Splits) != "[cat fox cat fox ] [ test   ]" {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestSeveralFields(t *testing.T) {
	for name, text := range map[string]string{
		"VIA":          viaHeader + lines(`FILE,9,"{""animal"":""CLASS"",""light"":""day""}",0,0,"{}","{}"`),
		"Ground Truth": lines(`{"source-ref":"FILE","animal-metadata":{"class-name":"CLASS"},"light-metadata":{"class-name":"day"}}`),
		"Labelbox": lines(`{"data_row":{"external_id":"FILE"},"projects":{"p":{"labels":[{"annotations":{"classifications":` +
			`[{"name":"animal","radio_answer":{"name":"CLASS"}},{"name":"light","radio_answer":{"name":"day"}}]}}]}}}`),
	} {
		if _, err := read(text, images); !errors.Is(err, labelfile.ErrField) || !strings.Contains(err.Error(), `"animal" and "light"`) {
			t.Errorf("%s: %v", name, err)
		}
		got, err := labelfile.Read([]byte(text), labelfile.NewIndex("", images), labelfile.Columns{Image: "image", Label: "Animal"})
		if err != nil || fmt.Sprint(got.Classes) != "[cat fox]" {
			t.Errorf("%s, with a field: %+v, %v", name, got, err)
		}
	}
}

func TestMergeSpellings(t *testing.T) {
	for _, tt := range []struct{ classes, known, want string }{
		{"Bag/Bag/BAG/Bag./Ｂａｇ/Bag\u200b/Coat", "", "Bag/Coat"},
		{"Ankle boot/Ankle boot/ankle_boot/T-shirt/T-shirt/t-shirt", "", "Ankle boot/T-shirt"},
		{"ok/ok/ok/ok/OK", "", "ok"},
		{"Bag/BAG", "bag", "bag"},
		{"Bag/BAG", "Bag BAG", "BAG/Bag"},
		{"A/AA/Aa/a/letter B/letter b", "", "A/AA/Aa/a/letter B/letter b"},
		{",/-1/./1/B+/B-", "", ",/-1/./1/B+/B-"},
	} {
		table := labelfile.Table{Classes: strings.Split(tt.classes, "/")}
		table.MergeSpellings(strings.Fields(tt.known))
		if got := strings.Join(table.Distinct(), "/"); got != tt.want {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

func TestCutOff(t *testing.T) {
	for _, name := range []string{"Label Studio", "Hugging Face", "CVAT*", "FiftyOne", "Create ML"} {
		text := strings.TrimSpace(formats[name])
		if got, err := read(text[:len(text)-1], images); err == nil || !strings.Contains(err.Error(), "truncated") {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestBoxes(t *testing.T) {
	for name, text := range map[string]string{
		"COCO":                   `{"images":` + list(`{"id":NUMBER,"file_name":"FILE"}`) + `,"annotations":` + list(`{"image_id":NUMBER,"bbox":[1,2,3,4]}`) + `}`,
		"Pascal VOC":             `<annotation><filename>2.jpg</filename><object><name>fox</name><bndbox><xmin>1</xmin></bndbox></object></annotation>`,
		"CVAT":                   `<annotations>` + lines(`<image name="FILE"><box label="CLASS" xtl="1"/></image>`) + `</annotations>`,
		"Create ML":              list(`{"image":"FILE","annotations":[{"label":"CLASS","coordinates":{"x":1}}]}`),
		"Label Studio":           list(`{"data":{"image":"FILE"},"annotations":[{"result":[{"value":{"x":1,"rectanglelabels":["CLASS"]}}]}]}`),
		"Label Studio, JSON-MIN": list(`{"image":"FILE","label":[{"x":1,"rectanglelabels":["CLASS"]}]}`),
		"Hugging Face":           lines(`{"file_name":"FILE","objects":{"bbox":[[1,2,3,4]],"category":[NUMBER]}}`),
		"Azure":                  lines(`{"image_url":"FILE","label":[{"label":"CLASS","topX":0.1}]}`),
		"Ground Truth":           lines(`{"source-ref":"FILE","b":{"annotations":[{"left":1}]},"b-metadata":{"class-map":{"0":"CLASS"}}}`),
		"Edge Impulse":           `{"boundingBoxes":{` + twice(`"FILE":[{"label":"CLASS","x":1}]`, ",") + `}}`,
		"FiftyOne":               `{"labels":{` + twice(`"FILE":[{"label":"CLASS","bounding_box":[0,0,1,1]}]`, ",") + `}}`,
		"TensorFlow's CSV":       "filename,width,height,class,xmin,ymin,xmax,ymax\n" + lines(`FILE,9,9,CLASS,1,2,3,4`),
		"VIA's CSV":              viaHeader + lines(`FILE,9,"{}",1,0,"{""name"":""rect""}","{""animal"":""CLASS""}"`),
		"RetinaNet's CSV":        lines(`FILE,11,12,13,14,CLASS`),
		"Vertex AI's CSV":        lines(`SPLIT,gs://b/FILE,CLASS,0.1,0.1,,,0.3,0.3,,`),
	} {
		if got, err := read(text, images); !errors.Is(err, labelfile.ErrBoxes) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
	for text, want := range map[string]bool{
		"0 0.5 0.5 0.25 1\n1 0.1 0.1 0.1 0.1": true, "3 0.1 0.2 0.3 0.4 0.5 0.6\r\n": true, `{"shapes":[{"points":[[1,2]]}]}`: true, "3": false, "a cat on 4 legs": false,
	} {
		if labelfile.HasBoxes([]byte(text)) != want {
			t.Errorf("HasBoxes(%q) is not %v", text, want)
		}
	}
}

// column makes a table in which each cell is that of so many images.
func column(header string, each int, cells ...string) (text string, images []string) {
	text = "file," + header + "\n"
	for i := range each * len(cells) {
		images = append(images, fmt.Sprintf("p%d.jpg", i))
		text += fmt.Sprintf("p%d.jpg,\"%s\"\n", i, cells[i%len(cells)])
	}
	return text, images
}

func TestOtherTasks(t *testing.T) {
	for _, tt := range []struct {
		header string
		each   int
		cells  string
		want   string // of the error; "" for classes
	}{
		{"labels", 3, "healthy/rust/scab/rust scab", "several tags"},
		{"label", 3, "cat/dog/cat, dog", "several tags"},
		{"label", 3, "a|b/c|d", "several tags"},
		{"Target", 3, "16 0/7 1 2/5", "several tags"},
		{"tags", 3, "haze primary/clear primary/clear primary water/haze primary road/cloudy", "several tags"},
		{"label", 3, "['a', 'b']/['a']", "several tags"},
		{"label", 3, "retriever/golden retriever/labrador retriever", ""},
		{"labels", 3, "ace of spades/ace of hearts/two of spades/two of hearts/joker", ""},
		{"label", 3, "orange/juice/orange juice/milk/apple/pear/lime", ""},
		{"label", 3, "tench, Tinca tinca/goldfish, Carassius auratus", ""},
		{"label", 1, "0.31/1.7/2.25/9", "numbers to predict"},
		{"age", 1, "3/14/15/92/65/35", "numbers to predict"},
		{"price", 5, "1/2/3/4/5/6/7/8/9/10/11", "numbers to predict"},
		{"target", 1, "120/340/95/800/15/77/410/66/230", "numbers to predict"},
		{"coin", 3, "0.1/0.2/0.5/1/2", ""},
		{"score", 3, "1/2/3/4/5", ""},
		{"landmark_id", 1, "120/340/95/800/15/77/410/66/230", ""},
		{"label", 3, "train/test", "no classes"},
		{"label", 3, "train/bus", ""},
	} {
		cells := strings.Split(tt.cells, "/")
		got, err := read(column(tt.header, tt.each, cells...))
		if tt.want == "" && (err != nil || len(got.Distinct()) != len(cells)) || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("%s: %+v, %v; want %q", tt.cells, got, err, tt.want)
		}
	}
	got, err := read(column("label", 1, strings.Split(strings.Repeat("cat/dog/", 10)+"cat;dog", "/")...))
	if err != nil || got.Named != 20 || fmt.Sprint(got.Tags) != "map[20:[cat dog]]" {
		t.Errorf("one image with two tags: %+v, %v", got, err)
	}
}

// TestManyRows: a column of identifiers is not a candidate for the classes, however long it is.
func TestManyRows(t *testing.T) {
	text, names := "id,file,animal\n", []string(nil)
	for i := range 300 {
		names = append(names, fmt.Sprintf("p%d.jpg", i))
		text += fmt.Sprintf("x%d,%s,%s\n", i, names[i], []string{"cat", "fox"}[i%2])
	}
	if got, err := read(text, names); err != nil || fmt.Sprint(got.Distinct()) != "[cat fox]" {
		t.Errorf("%v", err)
	}
}

// TestSameNames: a row is about the image whose path it has most of.
func TestSameNames(t *testing.T) {
	for text, want := range map[string]string{
		"cam9/1.jpg,x\ncam1/1.jpg,cat\ncam8/1.jpg,y\ntest/2.jpg,z\ntrain/2.jpg,fox\n": "[cat fox]",
		"cam1/1.jpg,cat\ntest/2.jpg,z\n":                                              "[cat ]",
	} {
		if got, err := read(text, []string{"photos/cam1/1.jpg", "train/2.jpg"}); err != nil || fmt.Sprint(got.Classes) != want {
			t.Errorf("%q: %+v, %v; want %s", text, got, err, want)
		}
	}
	got, err := read("file,label,split\n1.jpg,cat,test\n1.jpg,fox,train\n", []string{"test/1.jpg", "train/1.jpg"})
	if err != nil || fmt.Sprint(got.Classes) != "[cat fox]" {
		t.Errorf("one name in two splits: %+v, %v", got, err)
	}
}

func TestRename(t *testing.T) {
	for _, tt := range []struct{ classes, names, want string }{
		{"0 1", "cat\r\nfox\r\n", "cat fox"},
		{"1 2", "cat\nfox\n", "cat fox"},
		{"1 2", "none\ncat\nfox\nowl\n", "cat fox"},
		{"7 3", "id,name\n3,fox\n7,cat\n", "cat fox"},
		{"0 1", `["cat","fox"]`, "cat fox"},
		{"0 1", `{"0":"cat","1":"fox"}`, "cat fox"},
		{"0 1", `{"fox":1,"cat":0}`, "cat fox"},
		{"0 5", "cat\nfox\n", "0 5"},
		{"0 1", "cat\ncat\n", "0 1"},
	} {
		table := labelfile.Table{Classes: strings.Fields(tt.classes)}
		if renamed := table.Rename([]byte(tt.names)); strings.Join(table.Classes, " ") != tt.want || renamed != (tt.want != tt.classes) {
			t.Errorf("%+v: %q", tt, table.Classes)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, text := range formats {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		labelfile.HasBoxes([]byte(text))
		(&labelfile.Table{Classes: []string{"0", "1"}}).Rename([]byte(text))
		if got, err := read(text, images); err == nil && (got.Named == 0 || strings.Contains(strings.Join(got.Classes, ""), "/")) {
			t.Errorf("%+v", got)
		}
	})
}
