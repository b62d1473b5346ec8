package labelstudio_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/task/labelstudio"
	"pupil/internal/task/tags"
)

const image = `<Image name="i" value="$url"/>`

var seen = tags.Prediction{Tags: []string{"sea", "Sky", "tree"}, Scores: map[string]float64{"sea": 0.9, "Sky": 0.8, "tree": 0.7}}

func choices(attributes, inside string) string {
	return fmt.Sprintf(`<Choices toName="i" %s>%s</Choices>`, attributes, inside)
}

func TestClassesFindTheirLabels(t *testing.T) {
	const several, all = `name="c" choice="multiple"`, `<Choice value="Sea"/><Choice value="sky"/><Choice value="tree"/>`
	for config, want := range map[string]string{
		image + choices(several, all):    "c [Sea sky tree] 0.7, without []",
		choices(`name="c"`, all) + image: "c [Sea] 0.9, without []",
		image + choices(several, `<Choice value="Nature" predicted_values="sea, tree"/>`):                    "c [Nature] 0.9, without [Sky]",
		image + choices(several, `<Choice value="Sky" alias="s"/><Choice value="sky"/>`):                     "c [s] 0.8, without [sea tree]",
		image + choices(`name="quality"`, `<Choice value="sea"/>`) + choices(several, all):                   "c [Sea sky tree] 0.7, without []",
		image + choices(`name="c" perRegion="true"`, all):                                                    "needs an <Image>",
		image + choices(several, `<Choice value="cat"/>`) + `<Labels name="l"><Label value="sea"/></Labels>`: "sea, Sky, tree",
		choices(several, all): "needs an <Image>",
		image + "<Choices>":   "cannot be read",
	} {
		p, err := labelstudio.NewProject("<View>"+config+"</View>", tags.Task{}, seen.Tags)
		got := fmt.Sprint(err)
		if err == nil {
			converted := p.Convert(seen, "")
			got = fmt.Sprintf("%s %v %v, without %v", converted.Result[0].From, converted.Result[0].Value["choices"], converted.Score, p.Missing)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", config, got, want)
		}
	}
}

func FuzzInterface(f *testing.F) {
	f.Add(`<?xml version="1.0" encoding="latin1"?><View>` + image + choices(`name="c"`, `<Choice value="sea"><Choice value="x"/></Choice>`) + "</View>")
	f.Fuzz(func(t *testing.T, config string) {
		if p, err := labelstudio.NewProject(config, tags.Task{}, seen.Tags); err == nil && len(p.Convert(seen, "").Result) != 1 {
			t.Errorf("a project with some of the tags gets none of them")
		}
	})
}
