package labelfile_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
)

var three = []string{"1.jpg", "2.jpg", "3.jpg"}

// targets returns the three images' targets in short, and all that is said. Unknown tags have a ?, no tag is -, and no label is _.
func targets(t testing.TB, task, column, text string) (got, said string) {
	table, err := labelfile.Read([]byte(text), labelfile.NewIndex("", three), labelfile.Columns{Task: task, Label: column})
	if err != nil {
		return "error", err.Error()
	}
	all := table.Classes
	for i, encoded := range all {
		switch {
		case encoded == "":
			all[i] = "_"
		case task == target.Number:
			_, err = target.DecodeNumber(encoded)
		case task == target.Tags:
			var g target.Tagging
			g, err = target.DecodeTags(encoded)
			for _, tag := range g.Unknown {
				g.Yes = append(g.Yes, tag+"?")
			}
			if all[i] = strings.Join(g.Yes, "+"); all[i] == "" {
				all[i] = "-"
			}
		}
		if err != nil {
			t.Error(err)
		}
	}
	return strings.Join(all, " "), fmt.Sprint(table.Format, table.Notes)
}

type targetCase struct{ column, text, want, says string }

const leaves = "file,miner,rust,severity\n1.jpg,0,0,0\n2.jpg,1,1,3\n3.jpg,0,1,1\n"

var tagCases = map[string]targetCase{
	"semicolons":      {"", "file,tags\n1.jpg,sea; sun\n2.jpg,\n", "sea+sun - _", `column "tags"`},
	"bars":            {"", "file,note,labels\n1.jpg,x,sea lion|sun\n2.jpg,y,none\n3.jpg,z,?", "sea lion+sun - _", `not used: column "note"`},
	"commas":          {"", "file,keywords\n1.jpg,\"sea, sun\"\n2.jpg,sea,tree\n3.jpg,NaN", "sea+sun sea+tree -", ""},
	"a comma in one":  {"", "file,tags\n1.jpg,\"Paris, France;sea\"\n2.jpg,sea;sun\n3.jpg,\"sun,sea\"", "Paris, France+sea sea+sun sea+sun", "commas are"},
	"spaces":          {"", "file,labels\n1.jpg,rust scab\n2.jpg,rust\n3.jpg,scab", "rust+scab rust scab", "spaces are read"},
	"words":           {"", "file,tags\n1.jpg,sea lion\n2.jpg,polar bear", "sea lion polar bear _", ""},
	"indexes":         {"", "Id,Target\n1,16 0\n2,7\n3,0", "0+16 7 0", ""},
	"flags":           {"", "1.jpg\t0,1,0\n2.jpg\t1,1,0\n3.jpg\t0,0,1", "error", "each of 3 tags"},
	"listed flags":    {"", "file\ttags\n1.jpg\t[0, 1]\n2.jpg\t[1, 1]", "error", "each of 2 tags"},
	"lists":           {"", "file\ttags\n1.jpg\t['a, b', 'c']\n2.jpg\t[]\n3.jpg\t[\"c\"]", "a, b+c - c", ""},
	"sets":            {"", "file\ttags\n1.jpg\t{'a', 'c'}\n2.jpg\t[a, b]\n3.jpg\t('c',)", "a+c a+b c", ""},
	"no header":       {"", "1.jpg,sea,sun\n2.jpg,tree\n3.jpg", "sea+sun tree -", ""},
	"numbered":        {"", "file,tag1,tag2\n1.jpg,sea,sun\n2.jpg,tree,", "sea+sun tree _", ""},
	"rows":            {"", "file,tag\n1.jpg,sea\n2.jpg,sun\n1.jpg,sun", "sea+sun sun _", ""},
	"Open Images":     {"", "ImageID,Source,LabelName,Confidence\n1,v,sea,1\n1,v,sun,0\n2,v,sea,0\n3,v,sun,1", "sea sun? sun+sea?", "is unknown"},
	"a contradiction": {"", "file,tag,confidence\n1.jpg,sea,1\n1.jpg,sea,0", "error", "line 3: one row gives 1.jpg"},
	"columns":         {"", leaves, "- miner+rust rust", `not used: column "severity"`},
	"chosen":          {"rust", leaves, "- rust rust", ""},
	"a grade":         {"rust,severity", leaves, "error", `line 3: 2.jpg has "3" in column "severity"`},
	"gaps":            {"", "file,a,b\n1.jpg,1.0,\n2.jpg,-1,no\n3.jpg,?,NaN", "a+b? a? _", "-1 is read as unknown"},
	"marks":           {"", "file,a,b\n1.jpg,x,\n2.jpg,,\n3.jpg,X,x", "a - a+b", "read as no"},
	"CelebA":          {"", "image_id,a,b\n1.jpg,1,-1\n2.jpg,-1,-1\n3.jpg,1,1", "a - a+b", "-1 is read as no"},
	"full width":      {"", "file,a,b\n1.jpg,１,0\n2.jpg,０,1", "a b _", ""},
	"a remark":        {"", "file,a,b\n1.jpg,1,0\n2.jpg,0,1\n3.jpg,maybe,1", "error", `line 4: 3.jpg has "maybe"`},
	"twice":           {"", "file,a,a\n1.jpg,1,0", "error", "a name of its own"},
	"a number":        {"", "file,tags\n1.jpg,sea;sun\n\n2.jpg,3.5", "error", "line 4: 2.jpg has the number 3.5"},
	"JSON":            {"", `{"1.jpg": ["sea", "sun"], "2.jpg": []}`, "sea+sun - _", ""},
	"Label Studio": {"", `[{"data":{"image":"1.jpg"},"annotations":[{"result":[{"from_name":"c","value":{"choices":["a, b","c"]}}]}]},
		{"data":{"image":"2.jpg"},"annotations":[{"result":[]}]},{"data":{"image":"3.jpg"},"annotations":[]}]`, "a, b+c - _", "Label Studio"},
	"boxes": {"", "file,label,xmin\n1.jpg,a,3", "error", "boxes"},
}

var numberCases = map[string]targetCase{
	"plain":          {"", "file,x\n1.jpg,-2.50\n2.jpg,1e-7\n3.jpg,-0", "-2.5 1e-07 0", ""},
	"beside tags":    {"", leaves, "0 3 1", `column "severity"`},
	"beside an id":   {"", "id,file,kg\n7,1.jpg,3\n8,2.jpg,NA\n9,3.jpg,", "3 _ _", "2 images have no number"},
	"two columns":    {"", "file,a,b\n1.jpg,3,4", "error", "--label-columns file,a"},
	"decimal commas": {"", "file;x\n1.jpg;3,5\n2.jpg;1.234\n3.jpg;1.234,5", "3.5 1234 1234.5", "1.234 is read as 1234"},
	"thousands":      {"", "file\tx\n1.jpg\t1,234\n2.jpg\t1,234,567\n3.jpg\t12 345.5", "1234 1.234567e+06 12345.5", "1,234 is read as 1234"},
	"ambiguous":      {"", "file,x\n1.jpg,7\n2.jpg,\"1,234\"", "error", "line 3: 2.jpg has 1,234, which may be 1.234 or 1234"},
	"semicolons":     {"", "file;x\n1.jpg;7\n2.jpg;1,234", "7 1.234 _", "not as 1234"},
	"no quotes":      {"", "file,x\n1.jpg,7\n2.jpg,3,5\n3.jpg,2", "error", "line 3"},
	"a unit":         {"", "file,x\n1.jpg,7 m²\n2.jpg,−8.5m²", "7 -8.5 _", "in m2"},
	"per cent":       {"", "file,x\n1.jpg,7%\n2.jpg,80 %", "7 80 _", "in %"},
	"two units":      {"", "file,x\n1.jpg,7 g\n2.jpg,8 kg\n3.jpg,9 kg", "error", `line 2: 1.jpg has "7 g"`},
	"text":           {"", "sep=,\nfile,x\n1.jpg,7\n2.jpg,old\n3.jpg,9", "error", `line 4: 2.jpg has "old"`},
	"infinity":       {"x", "file,x\n1.jpg,inf", "error", "line 2"},
	"too large":      {"", "1.jpg 3\n2.jpg 1e999", "error", "line 2: 2.jpg has 1e999"},
	"two numbers":    {"", "file,x\n1.jpg,7\n1.jpg,7.0\n1.jpg,8", "error", "line 4: 1.jpg has 8, but was given 7"},
	"JSON":           {"", `[{"file":"1.jpg","age":31.5},{"file":"2.jpg","age":null}]`, "31.5 _ _", ""},
}

func TestTargets(t *testing.T) {
	for task, cases := range map[string]map[string]targetCase{target.Tags: tagCases, target.Number: numberCases} {
		for name, tt := range cases {
			if got, said := targets(t, task, tt.column, tt.text); got != tt.want || !strings.Contains(said, tt.says) {
				t.Errorf("%s, %s: %s, and says %s; want %s and %q", task, name, got, said, tt.want, tt.says)
			}
		}
	}
}

func TestOtherTask(t *testing.T) {
	for text, want := range map[string]string{
		"file,tags\n1.jpg,a;b\n2.jpg,a":            target.Tags,
		"file,a,b\n1.jpg,1,1\n2.jpg,0,1":           target.Tags,
		"file,x\n1.jpg,1.5\n2.jpg,2.5\n3.jpg,0.25": target.Number,
	} {
		_, err := labelfile.Read([]byte(text), labelfile.NewIndex("", three), labelfile.Columns{})
		if other, ok := errors.AsType[*target.OtherError](err); !ok || other.Task != want || !errors.Is(err, labelfile.ErrTask) {
			t.Errorf("%q: %v, want the task %s", text, err, want)
		}
	}
	_, said := targets(t, "", "", leaves)
	if want := "--task tags --label-columns file,miner,rust, or --task number --label-columns file,severity"; !strings.HasPrefix(said, "line 3: ") ||
		!strings.HasSuffix(said, want) {
		t.Errorf("a mixed table: %s", said)
	}
}

func TestManyTags(t *testing.T) {
	var text strings.Builder
	for i := range labelfile.MaxTags + 1 {
		fmt.Fprintf(&text, "t%d;", i)
	}
	if _, said := targets(t, target.Tags, "", "file,tags\n2.jpg,t0\n1.jpg,"+text.String()); said != labelfile.ErrManyTags.Error() {
		t.Errorf("%.200s", said)
	}
}

// workbook has a sheet of remarks, and then one whose rows begin in line 3 and show no decimals.
func workbook(t testing.TB, rows ...[]any) string {
	book := excelize.NewFile()
	_, err := book.NewSheet("Leaves")
	style, failed := book.NewStyle(&excelize.Style{NumFmt: 1})
	err = errors.Join(err, failed, book.SetCellStr("Sheet1", "A1", "remarks"), book.SetColStyle("Leaves", "B", style))
	for i, row := range rows {
		err = errors.Join(err, book.SetSheetRow("Leaves", fmt.Sprint("A", i+3), &row))
	}
	data, failed := book.WriteToBuffer()
	if err = errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	return data.String()
}

func TestWorkbook(t *testing.T) {
	book := workbook(t, []any{"file", "area", "rust", "label"}, []any{"1.jpg", 0.375, true, "a"}, []any{"3.jpg", 1e6, false, "b"})
	for _, tt := range []struct{ task, column, text, want, says string }{
		{"", "", book, "a _ b", `sheet "Leaves", column "label"`},
		{target.Number, "", book, "0.375 _ 1e+06", `column "area"`},
		{target.Tags, "rust", book, "rust _ -", ""},
		{target.Number, "label", book, "error", `line 4: 1.jpg has "a"`},
		{"", "", book[:len(book)/2], "error", "damaged"},
	} {
		if got, said := targets(t, tt.task, tt.column, tt.text); got != tt.want || !strings.Contains(said, tt.says) {
			t.Errorf("%s: %s, and says %s; want %s and %q", tt.task, got, said, tt.want, tt.says)
		}
	}
}

const sidecar = `<?xpacket begin="" id="W5M0"?><x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF><rdf:Description>
<dc:subject><rdf:Bag><rdf:li>sea</rdf:li><rdf:li>Animals</rdf:li><rdf:li xml:lang="en">R&amp;B</rdf:li></rdf:Bag></dc:subject>
<dc:creator><rdf:Seq><rdf:li>Anna</rdf:li></rdf:Seq></dc:creator></rdf:Description><rdf:Description>
<lr:hierarchicalSubject><rdf:Bag><rdf:li>Animals|cat</rdf:li><rdf:li>darktable|format|jpg</rdf:li></rdf:Bag></lr:hierarchicalSubject>
<digiKam:TagsList><rdf:Seq><rdf:li>Places/Rome</rdf:li></rdf:Seq></digiKam:TagsList></rdf:Description></rdf:RDF></x:xmpmeta>`

func TestKeywords(t *testing.T) {
	if got, err := labelfile.Keywords([]byte(sidecar)); err != nil || !slices.Equal(got, []string{"R&B", "Rome", "cat", "sea"}) {
		t.Errorf("%q, %v", got, err)
	}
}

func FuzzTargets(f *testing.F) {
	for _, cases := range []map[string]targetCase{tagCases, numberCases} {
		for _, tt := range cases {
			f.Add(tt.column, tt.text)
		}
	}
	f.Add("", sidecar)
	f.Add("", workbook(f, []any{"1.jpg", 2.5}))
	f.Fuzz(func(t *testing.T, column, text string) {
		_, _ = labelfile.Keywords([]byte(text))
		for _, task := range []string{"", target.Tags, target.Number} {
			targets(t, task, column, text)
		}
	})
}

func TestCellsMeanWhatTheyShow(t *testing.T) {
	book := func(format string, values ...any) *excelize.File {
		b := excelize.NewFile()
		style, err := b.NewStyle(&excelize.Style{CustomNumFmt: &format})
		err = errors.Join(err, b.SetSheetRow("Sheet1", "A1", &[]any{"file", "label"}), b.SetCellStyle("Sheet1", "B2", "B4", style))
		for i, v := range values {
			err = errors.Join(err, b.SetSheetRow("Sheet1", fmt.Sprint("A", i+2), &[]any{three[i], v}))
		}
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	merged, formula := book("@", "a", nil, "b"), book("@", "a", nil, "b")
	if err := errors.Join(merged.MergeCell("Sheet1", "B2", "B3"), formula.SetCellFormula("Sheet1", "B3", "B2")); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		book       *excelize.File
		task, want string
	}{
		{book("000", 7, 12), "", "007 012 _"},
		{book("yyyy-mm", 45352, 45383), "", "2024-03 2024-04 _"},
		{book("General", true, false), "", "TRUE FALSE _"},
		{book("0%", 0.125, 0.07), target.Number, "12.5 7 _"},
		{book("#,##0.00;(#,##0.00)", 1234.5, -5), target.Number, "1234.5 -5 _"},
		{book(`0.0" kg"`, 2.5, 3), target.Number, "2.5 3 _"},
		{merged, "", "a a b"},
		{formula, "", "error"},
	} {
		data, err := tt.book.WriteToBuffer()
		if got, said := targets(t, tt.task, "", data.String()); err != nil || got != tt.want {
			t.Errorf("%s, and says %s, %v; want %s", got, said, err, tt.want)
		}
	}
}
