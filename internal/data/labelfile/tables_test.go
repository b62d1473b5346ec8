package labelfile_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"pupil/internal/data/labelfile"
)

func ExampleRead() {
	table := []byte("id;breed\n000bec;boston bull\n001513;dingo\n")
	t, err := labelfile.Read(table, labelfile.NewIndex("", []string{"train/001513.jpg", "train/000bec.jpg"}), labelfile.Columns{})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Printf("%q\n", t.Classes)
	// Output: ["dingo" "boston bull"]
}

func utf16le(text string) string {
	b := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(text)) {
		b = append(b, byte(u), byte(u>>8))
	}
	return string(b)
}

// TestTables: the same two images in the files that spreadsheets, competitions and data sets come with.
func TestTables(t *testing.T) {
	images := []string{"images/my cat.jpg", "images/2.JPG"}
	for name, tt := range map[string]struct {
		table string
		c     labelfile.Columns
		want  string
	}{
		"plain":               {"image,label\nmy cat.jpg,cat\n2.jpg,dog\n", labelfile.Columns{}, "cat dog"},
		"no header":           {"my cat.jpg,cat\n2.jpg,dog\n", labelfile.Columns{}, "cat dog"},
		"without ending":      {"id,breed\nmy cat,cat\n2,dog\n", labelfile.Columns{}, "cat dog"},
		"Excel in Germany":    {"\xef\xbb\xbfsep=;\r\nBild;Klasse\r\nmy cat.jpg;1,0\r\n2.jpg;2,0\r\n", labelfile.Columns{}, "1 2"},
		"Excel's Unicode":     {utf16le("image\tlabel\r\nmy cat.jpg\tcafé\r\n2.jpg\tdog\r\n"), labelfile.Columns{}, "café dog"},
		"Latin-1":             {"image,label\nmy cat.jpg,caf\xe9\n2.jpg,dog\n", labelfile.Columns{Encoding: "latin1"}, "café dog"},
		"Excel in Poland":     {"plik;klasa\r\nmy cat.jpg;\xa3\xf3d\x9f\r\n2.jpg;dog\r\n", labelfile.Columns{Encoding: "windows-1250"}, "Łódź dog"},
		"Excel in Japan":      {"image,label\r\nmy cat.jpg,\x94\x4c\r\n2.jpg,dog\r\n", labelfile.Columns{Encoding: "shift_jis"}, "猫 dog"},
		"a title, quotes":     {"My pets, 2024\n\nlabel,file\n\"cat, small\",my cat.jpg\ndog,2.jpg\n,\n", labelfile.Columns{}, "cat, small dog"},
		"paths of elsewhere":  {"path,label\nC:\\data\\images\\my cat.jpg,cat\n./images/2.jpg,dog\n", labelfile.Columns{}, "cat dog"},
		"a list":              {"images/my cat.jpg 3\nimages/2.JPG 7\n", labelfile.Columns{}, "3 7"},
		"boxes":               {"my cat.jpg\tn01\t0\t0\t62\t62\n2.jpg\tn02\t3\t1\t6\t6\n", labelfile.Columns{}, "n01 n02"},
		"a column for each":   {"image,healthy,rust\nmy cat.jpg,1,0\n2.jpg,0,1\n", labelfile.Columns{}, "healthy rust"},
		"columns by name":     {"a,b,c\nx,my cat.jpg,cat\ny,2.jpg,dog\n", labelfile.Columns{Image: "b", Label: "C"}, "cat dog"},
		"columns by position": {"x,my cat.jpg,cat\ny,2.jpg,dog\n", labelfile.Columns{Image: "2", Label: "3"}, "cat dog"},
		"lines of a Mac":      {"image,label\rmy cat.jpg,cat\r2.jpg,dog\r", labelfile.Columns{}, "cat dog"},
		"a row of units":      {"image,width,label\n,px,\nmy cat.jpg,5,cat\n2.jpg,5,dog\n", labelfile.Columns{}, "cat dog"},
		"among others":        {"image,width,label\nmy cat.jpg,5,cat\n2.jpg,5,dog\n3.jpg,6,dog\n", labelfile.Columns{}, "cat dog"},
	} {
		got, err := labelfile.Read([]byte(tt.table), labelfile.NewIndex("", images), tt.c)
		if err != nil || strings.Join(got.Classes, " ") != tt.want || got.Named != 2 {
			t.Errorf("%s: %+v, %v; want %s", name, got, err, tt.want)
		}
	}
}

// TestNumbers: a spreadsheet takes the zeros off 007, and some write 7.0, but a name as it is comes first.
func TestNumberedImages(t *testing.T) {
	for table, want := range map[string]string{
		"id,label\n7,cat\n0,dog\n10,cat\n":           "cat dog cat",
		"label,id\n1,7.0\n2,0\n2,10.0\n":             "1 2 2",
		"label,id\n10,007\n7,000\n7,010\n":           "10 7 7",
		"id,label\n007,cat\n000,dog\n010,cat\n7,x\n": "cat dog cat",
	} {
		got, err := labelfile.Read([]byte(table), labelfile.NewIndex("", []string{"a/007.jpg", "a/000.jpg", "a/010.jpg"}), labelfile.Columns{})
		if err != nil || strings.Join(got.Classes, " ") != want {
			t.Errorf("%q: %+v, %v; want %s", table, got, err, want)
		}
	}
	_, err := labelfile.Read([]byte("id,label\n7,cat\n8,dog\n"), labelfile.NewIndex("", []string{"a/007.jpg", "b/07.jpg", "08.jpg"}), labelfile.Columns{})
	if err == nil || !strings.Contains(err.Error(), "several images have that name") {
		t.Errorf("7 of two: %v", err)
	}
}

func TestWrongTables(t *testing.T) {
	images := []string{"a/1.jpg", "b/1.jpg", "a/2.jpg"}
	for name, tt := range map[string]struct {
		table string
		c     labelfile.Columns
		want  string
	}{
		"other pictures":   {"x.jpg,cat\ny.jpg,dog\n", labelfile.Columns{}, `"x.jpg", but the files have names such as "a/1.jpg"`},
		"several":          {"a/2.jpg,cat\n1.jpg,cat\n", labelfile.Columns{}, "several images have that name"},
		"two classes":      {"a/2.jpg,cat\na/2.jpg,dog\n", labelfile.Columns{}, `"cat" and "dog"`},
		"no class":         {"file,label\na/2.jpg,\na/1.jpg,\n", labelfile.Columns{}, "no class for"},
		"names alone":      {"a/2.jpg\na/1.jpg\n", labelfile.Columns{}, "no classes"},
		"which column":     {"file,w,h\na/2.jpg,3,4\na/1.jpg,3,4\n", labelfile.Columns{}, `["file" "w" "h"]`},
		"no such column":   {"file,w\na/2.jpg,3\n", labelfile.Columns{Label: "label"}, `no column "label"`},
		"which encoding":   {"a/1.jpg,\xe7\xfa\xe5\xec\na/2.jpg,dog\n", labelfile.Columns{}, "line 1 is not UTF-8"},
		"nothing":          {"", labelfile.Columns{}, "it is empty"},
		"an image, not it": {"\x89PNG\r\n\x1a\n\x00\x00", labelfile.Columns{}, "not text"},
	} {
		if got, err := labelfile.Read([]byte(tt.table), labelfile.NewIndex("", images), tt.c); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %+v, %v; want an error with %q", name, got, err, tt.want)
		}
	}
	got, err := labelfile.Read([]byte("a/1.jpg,cat\nb/1.jpg,dog\nc/1.jpg,dog\nz.jpg,dog\n"), labelfile.NewIndex("", images), labelfile.Columns{})
	if err != nil || !slices.Equal(got.Classes, []string{"cat", "dog", ""}) || got.Named != 2 || got.Missing != 2 {
		t.Errorf("%+v, %v", got, err)
	}
}

func FuzzTable(f *testing.F) {
	f.Add("image,label\n1.jpg,cat\n2.jpg,dog\n")
	f.Add("1.jpg 3\n")
	f.Add("\"1.jpg\";\"1,0\"\r\n")
	f.Add("image,a,b\n1.jpg,1,0\n")
	f.Fuzz(func(t *testing.T, table string) {
		got, err := labelfile.Read([]byte(table), labelfile.NewIndex("", []string{"1.jpg", "x/2.jpg"}), labelfile.Columns{})
		if err == nil && len(got.Classes) != 2 {
			t.Errorf("%+v", got)
		}
	})
}
