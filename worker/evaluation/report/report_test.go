package report_test

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/worker/evaluation/measure"
	"pupil/worker/evaluation/report"
)

func measured(t testing.TB, shift float32) *measure.Measures {
	t.Helper()
	f := model.Features{Width: 2}
	for i := range 60 {
		label := i % 3
		f.Labels = append(f.Labels, label)
		f.Values = append(f.Values, float32(label)+shift*float32(i%7), 1-shift*float32(i%5))
	}
	m, err := measure.Of(f, f, measure.Config{Classes: []string{"x", "<b>", "z"}, Neighbours: []int{5, 10}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range measure.Corruptions() {
		m.Robustness = append(m.Robustness, measure.Corrupted{Kind: c.Kind, Strength: c.Strength, Setting: c.Setting, Probe: 0.5})
	}
	return m
}

func compared(t testing.TB) *report.Report {
	t.Helper()
	r := &report.Report{Title: "<script>alert(1)</script>", Train: 60, Test: 60, Classes: []string{"x", "<b>", "z"}}
	for i, name := range []string{"mobilenet_v2", "resnet18"} {
		n, err := nn.New(arch.Config{Architecture: name, Width: 1, Outputs: 3, Size: 32, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		d := report.Describe([]string{"student", "teacher"}[i], name, n)
		d.Measures = measured(t, float32(i)*0.3+0.1)
		r.Networks = append(r.Networks, d)
	}
	return r
}

// The page has all figures, is well-formed as far as plots go, and asks for nothing else.
func TestHTML(t *testing.T) {
	r := compared(t)
	var b bytes.Buffer
	if err := r.HTML(&b); err != nil {
		t.Fatal(err)
	}
	page := b.String()
	for _, want := range []string{
		"mobilenet_v2, width 1", "k-NN with k = 10", "retrieval, mean average precision", "accepted at 0.001",
		"Linear probe under rotation", "Linear probe under brightness", "11178051", "<details open>",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page has no %q", want)
		}
	}
	for _, not := range []string{"<script", "src=", "href=\"http", "@import", "url(", "NaN"} {
		if strings.Contains(page, not) {
			t.Errorf("the page has %q", not)
		}
	}
	charts := regexp.MustCompile(`(?s)<svg.*?</svg>`).FindAllString(page, -1)
	if len(charts) != 5 {
		t.Errorf("%d plots", len(charts))
	}
	for _, svg := range charts {
		d := xml.NewDecoder(strings.NewReader(svg))
		for {
			if _, err := d.Token(); err == io.EOF {
				break
			} else if err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestText(t *testing.T) {
	r := compared(t)
	r.Seen, r.Missing = 7, []string{"plum"}
	var b bytes.Buffer
	if err := r.Text(&b); err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(b.String()), " ")
	for _, want := range []string{
		"60 test images of 3 classes, 60 to learn from student teacher",
		fmt.Sprintf("retrieval, mean average precision %.2f%% %.2f%%", 100*r.Networks[0].Measures.Retrieval, 100*r.Networks[1].Measures.Retrieval),
		"linear probe under occlusion, mean 50.00% 50.00%",
		"Left out: 7 test images", "The test images of plum are excluded",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, b.String())
		}
	}
	if strings.Contains(text, "own classifier") {
		t.Error("a line of what no network has")
	}
}

func page(t *testing.T, r *report.Report) string {
	t.Helper()
	var b strings.Builder
	if err := r.HTML(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// The page opens with the classifier's own answers, and the rest is folded.
func TestAnswersComeFirst(t *testing.T) {
	r := compared(t)
	r.Answers = &report.Answers{Findings: []string{"It <overfits>."}}
	for i, a := range [][2]string{{"x", "x"}, {"x", "x"}, {"x", "other"}, {"<b>", "x"}, {"z", "z"}} {
		r.Answers.All = append(r.Answers.All, report.Answer{Name: fmt.Sprint(i, ".png"), Class: a[0], Guess: model.Guess{Class: a[1], Probability: 0.5 + 0.1*float64(i)}})
	}
	r.Answers.Mistakes()[0].Thumbnail = []byte("JPEG")
	rest := page(t, r)
	for _, want := range []string{
		"60.0% correct", "3 of 5 test images; expect", "It &lt;overfits&gt;.", "<td>&lt;b&gt;</td>", "0 of 1", "x (1)", "2 of 3", "other (1)",
		"data:image/jpeg;base64,SlBFRw==", "3.png", "2.png", "1 of 1 image of &lt;b&gt; classified as x", "1 of 3 images of x classified as other", "<details>", "k-NN",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing, or too early", want)
		}
	}
}

// Many classes have no matrix and only some of their mistakes, and one network is enough.
func TestManyClasses(t *testing.T) {
	r := compared(t)
	r.Networks, r.Answers = r.Networks[:1], &report.Answers{}
	r.Networks[0].Measures.Robustness = nil
	for i := range 50 {
		r.Answers.All = append(r.Answers.All, report.Answer{Class: fmt.Sprint(i), Guess: model.Guess{Class: "0"}})
	}
	if text := page(t, r); strings.Contains(text, "Confusion matrix") || strings.Contains(text, "rotation,") || !strings.Contains(text, "24 of 49, the most") {
		t.Error(text)
	}
}

func Example() {
	r := report.Report{Title: "student", Classes: []string{"cat", "dog"}}
	err := r.HTML(io.Discard)
	fmt.Println(err)
	// Output: <nil>
}
