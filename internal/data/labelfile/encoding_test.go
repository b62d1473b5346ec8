package labelfile_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/data/labelfile"
	"pupil/internal/data/spelling"
)

func TestOnlyUsedCellsMustBeReadable(t *testing.T) {
	const cvat = `<?xml version="1.0" encoding="%s"?><annotations><image name="1.jpg"><tag label="caf` + "\xe9" + `"/></image></annotations>`
	for _, c := range []struct{ text, task, want string }{
		{"Gr\xf6\xdfen\nfile,label,\xb0C\n1.jpg,good,5 \xb0C\n2.jpg,bäd,\n", "", "good,bäd,"},
		{`[{"file": "1.jpg", "label": "good", "by": "J` + "\xfc" + `rgen"}, {"file": "2.jpg", "label": "bad"}]`, "", "good,bad,"},
		{`[{"file": "1.jpg", "label": "good", "by": "J` + "\xfc" + `rgen"}]`, "", "good,,"},
		{fmt.Sprintf(cvat, "ISO-8859-1"), "", "café,,"},
		{fmt.Sprintf(cvat, "UTF-8"), "", "line 1 is not UTF-8"},
		{"file,label,remark\n1.jpg,good,\xb0C\n2.jpg,b\xe4d,\n", "", "line 3 is not UTF-8"},
		{"file,label\n1.jpg,good\nZ\xfcrich.jpg,bad\n", "", "line 3 is not UTF-8"},
		{"file,label\nZ\xfcrich.jpg,bad\n", "", "line 2 is not UTF-8"},
		{"file,cat\xe9gorie,type\n1.jpg,chat,photo\n2.jpg,chien,photo\n", "", "line 1 is not UTF-8"},
		{"file,rot,gr\xfcn\n1.jpg,1,0\n2.jpg,0,0\n", "tags", "line 1 is not UTF-8"},
		{"file,Gr\xf6\xdfe\n1.jpg,1.5\n2.jpg,2.5\n", "number", "1.5,2.5,"},
	} {
		table, err := labelfile.Read([]byte(c.text), labelfile.NewIndex("", []string{"1.jpg", "2.jpg", "Zürich.jpg"}), labelfile.Columns{Task: c.task})
		got := fmt.Sprint(err)
		if err == nil {
			got = strings.Join(table.Classes, ",")
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q: got %s, want %s", c.text, got, c.want)
		}
	}
}

func TestOwnNamesReadBack(t *testing.T) {
	images, classes := []string{"-a.jpg", "'-a.jpg", "caf\xe9.jpg", "caf\xe8.jpg"}, []string{"+", "-", "'=x", "'tis"}
	text := "name,label\n"
	for i, image := range images {
		text += spelling.Guard(image) + "," + spelling.Guard(classes[i]) + "\n"
	}
	table, err := labelfile.Read([]byte(text), labelfile.NewIndex("", images), labelfile.Columns{})
	if err != nil || fmt.Sprint(table.Classes) != fmt.Sprint(classes) {
		t.Errorf("%q gives %+v, %v", text, table, err)
	}
}

func TestOwnAnswersArePredictions(t *testing.T) {
	for text, c := range map[string]labelfile.Columns{
		`{"name":"1.jpg","tags":["cat"],"scores":{"cat":0.9}}` + "\n" + `{"name":"2.jpg","tags":[],"scores":{"cat":0.1}}`:              {Task: "tags"},
		`{"name":"1.jpg","value":1.5,"range":[1,2],"novelty":0.3}` + "\n" + `{"name":"2.jpg","value":2.5,"range":[2,3],"novelty":0.2}`: {Task: "number"},
		"name,identity,known,ambiguous,nearest,cosine\n1.jpg,ann,true,false,ann,0.8\n":                                                 {Label: "identity"},
	} {
		if table, err := labelfile.Read([]byte(text), labelfile.NewIndex("", []string{"1.jpg", "2.jpg"}), c); err != nil || !table.Predicted {
			t.Errorf("%s gives %+v, %v", text, table, err)
		}
	}
}
