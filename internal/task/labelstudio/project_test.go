package labelstudio_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/classname"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/labelstudio"
	"pupil/internal/task/tags"
	"pupil/internal/tools/testfile"
)

const image, oneURL = `<Image name="i" value="$url"/>`, `{"url": "a"}`

var seen = tags.Prediction{Tags: []string{"sea", "Sky", "tree"}, Scores: map[string]float64{"sea": 0.9, "Sky": 0.8, "tree": 0.7}}

func choices(attributes, inside string) string {
	return fmt.Sprintf(`<Choices toName="i" %s>%s</Choices>`, attributes, inside)
}

// predict gives the same answer for each image of a task.
func predict(config, data string, kind task.Task, classes []string, answer task.Prediction) (*labelstudio.Project, []labelstudio.Picture, *labelstudio.Prediction, error) {
	project, err := labelstudio.NewProject("<View>"+config+"</View>", kind, classes)
	if err != nil {
		return nil, nil, nil, err
	}
	pictures, err := project.Pictures(labelstudio.Task{Data: []byte(data)})
	p := labelstudio.NewPrediction("")
	for _, picture := range pictures {
		p.Add(picture, answer)
	}
	return project, pictures, p, err
}

func TestClassesFindTheirLabels(t *testing.T) {
	const several, all = `name="c" choice="multiple"`, `<Choice value="Sea"/><Choice value="sky"/><Choice value="tree"/>`
	const data = `{"url": "a", "options": [{"value": "SEA", "alias": "1"}, {"value": "plants", "children": [{"value": "tree"}]}]}`
	const nested = `<Choice value="Nature" alias="n"><Choice value="sea"/></Choice><Choice value="tree"/>`
	for config, want := range map[string]string{
		image + choices(several, all):    "c map[choices:[Sea sky tree]] 0.7, without []",
		choices(`name="c"`, all) + image: "c map[choices:[Sea]] 0.9, without []",
		image + choices(several, `<Choice value="Nature" predicted_values="sea, tree"/>`):  "c map[choices:[Nature]] 0.9, without [Sky]",
		image + choices(several, `<Choice value="Sky" alias="s"/><Choice value="sky"/>`):   "c map[choices:[s]] 0.8, without [sea tree]",
		image + choices(`name="quality"`, `<Choice value="sea"/>`) + choices(several, all): "c map[choices:[Sea sky tree]] 0.7, without []",

		image + choices(`name="b"`, `<Choice value="tree"/>`) + choices(several, `<Choice value="sea"/>`): "b map[choices:[tree]] c map[choices:[sea]] 0.7, without [Sky]",
		image + choices(several+` value="$options"`, ""):                                                  "c map[choices:[1 tree]] 0.7, without []",
		image + `<Taxonomy name="t" toName="i">` + nested + `</Taxonomy>`:                                 "t map[taxonomy:[[n sea] [tree]]] 0.7, without [Sky]",

		image + choices(`name="c" perRegion="true"`, all):                                                    "needs an <Image>",
		image + choices(several, `<Choice value="cat"/>`) + `<Labels name="l"><Label value="sea"/></Labels>`: "sea, Sky, tree",
		choices(several, all): "needs an <Image>",
		image + "<Choices>":   "cannot be read",
	} {
		project, _, p, err := predict(config, data, tags.Task{}, seen.Tags, seen)
		got := fmt.Sprint(err)
		if err == nil {
			got = ""
			for _, r := range p.Result {
				got += fmt.Sprint(r.From, " ", r.Value, " ")
			}
			got += fmt.Sprintf("%v, without %v", p.Score, project.Missing)
		}
		if err == nil && got != want || !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", config, got, want)
		}
	}
}

func TestBoxesFindTheirControls(t *testing.T) {
	control := func(tag, name string, labels ...string) string {
		text := fmt.Sprintf(`<%s name=%q toName="i">`, tag, name)
		for _, label := range labels {
			text += fmt.Sprintf("<Label value=%q/>", label)
		}
		return text + "</" + tag + ">"
	}
	both := []string{"car", "stop_sign"}
	found := []boxes.Found{{Class: 0, Score: 0.9, Box: target.Rect{0, 0.25, 0.5, 1}}, {Class: 1, Score: 0.8, Box: target.Rect{0.5, 0, 1, 0.5}}}
	for _, c := range []struct {
		config  string
		classes []string
		want    string
	}{
		{control("RectangleLabels", "a", "car") + control("RectangleLabels", "b", "Stop sign"), both, "0 a rectanglelabels 0 [car]; 1 b rectanglelabels 50 [Stop sign]"},
		{control("Rectangle", "r") + control("Labels", "l", "car"), both, "0 r rectangle 0 <nil>; 0 l labels 0 [car]"},
		{control("Rectangle", "r"), both[:1], "0 r rectangle 0 <nil>"},
		{control("Rectangle", "r"), both, ""},
		{control("Polygon", "p") + control("Labels", "l", "car"), both, ""},
	} {
		var got []string
		if _, _, p, err := predict(image+c.config, oneURL, boxes.Task{}, c.classes, boxes.NewPrediction(found, both, 40, 20, 0.5, 0.5)); err == nil {
			for _, r := range p.Result {
				got = append(got, fmt.Sprint(strings.Split(r.ID, "-")[1], " ", r.From, " ", r.Type, " ", r.Value["x"], " ", r.Value[r.Type]))
			}
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: %q, want %s", c.config, got, c.want)
		}
	}
}

func TestTasksNameTheirImages(t *testing.T) {
	const data = `{"my photo": "a", "camera": {"frames": ["b", "c"]}, "n": 7, "name": "d.png"}`
	sea := func(attributes string) string {
		return `<Choices name="c" ` + attributes + `><Choice value="sea"/></Choices>`
	}
	for _, c := range [][3]string{
		{`<Image name="i" value="$my photo"/>` + sea(`toName="i"`), data, "a i"},
		{`<Image name="i" value="$camera.frames[1]"/>` + sea(`toName="i"`), data, "c i"},
		{`<Image name="i" value="https://h/$n/$name"/>` + sea(`toName="i"`), data, "https://h/7/d.png i"},
		{image + sea(`toName="i"`), `{"$undefined$": "e"}`, "e i"},
		{`<Image name="i" valueList="$camera.frames"/>` + sea(`toName="i" perItem="true"`), data, "b i 0, c i 1"},
		{`<Image name="i" value="$name"/><Image name="j" value="$my photo"/><Image name="k" value="$n"/>` + sea(`toName="i"`) + sea(`toName="j"`), data, "d.png i, a j"},
		{`<Image name="i" valueList="$camera.frames"/>` + sea(`toName="i"`), data, "needs an <Image>"},
		{`<Image name="i" value="https://h/$other"/>` + sea(`toName="i"`), data, "no URL"},
		{`<Image name="i" value="$camera"/>` + sea(`toName="i"`), data, "no URL"},
	} {
		_, pictures, p, err := predict(c[0], c[1], tags.Task{}, seen.Tags, seen)
		var got []string
		for i, picture := range pictures {
			if got = append(got, picture.Address+" "+p.Result[i].To); p.Result[i].Page != nil {
				got[i] += fmt.Sprint(" ", *p.Result[i].Page)
			}
		}
		if err == nil && strings.Join(got, ", ") != c[2] || err != nil && !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s: %q, %v; want %s", c[0], got, err, c[2])
		}
	}
}

// Even if the model always gives the same class, a few tasks' IDs together say what each label stands for.
func TestIDsCarryTheAliases(t *testing.T) {
	classes, labels, want := []string{"sea"}, `<Choice value="sea"/>`, []classname.Alias(nil)
	for i := range 20 {
		classes, labels = append(classes, fmt.Sprint("été ", i)), labels+fmt.Sprintf(`<Choice value="été %d" alias="%d"/>`, i, i)
		want = append(want, classname.Alias{Label: fmt.Sprint(i), Class: classes[i+1]})
	}
	project, err := labelstudio.NewProject("<View>"+image+choices(`name="c"`, labels)+"</View>", tags.Task{}, classes)
	if err != nil {
		t.Fatal(err)
	}
	var export []*labelstudio.Prediction
	for id := range int64(3) {
		pictures, err := project.Pictures(labelstudio.Task{ID: id, Data: []byte(oneURL)})
		if err != nil {
			t.Fatal(err)
		}
		export = append(export, labelstudio.NewPrediction(""))
		export[id].Add(pictures[0], seen)
	}
	if got := classname.Aliases(testfile.Marshal(t, export)); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func FuzzInterface(f *testing.F) {
	f.Add(image+choices(`name="c" value="$l"`, `<Choice value="sea"><Choice value="x"/></Choice>`), `{"url": "a", "l": [{"value": "tree"}]}`)
	f.Fuzz(func(t *testing.T, config, data string) {
		project, _, p, err := predict(config, data, tags.Task{}, seen.Tags, seen)
		if err == nil && len(project.Missing) > 0 && len(p.Result) == 0 {
			t.Errorf("a project with some of the tags gets none of them")
		}
	})
}
