package serve_test

import (
	"bytes"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/worker/serve"
)

var update = flag.Bool("update", false, "add the current fields to testdata/surface.txt")

// TestSurface checks that the answers to DeepStack's clients and to Label Studio keep the fields that the releases gave them.
func TestSurface(t *testing.T) {
	picture := testdense.Picture(t, 90, 70)
	studio := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(picture) }))
	defer studio.Close()
	backend := func(c *serve.Config) { c.LabelStudio = studio.URL }
	boxes, classes := detector(t, backend), start(t, backend)

	var lines []string
	ask := func(r *running, route, kind string, body []byte) {
		method, path, _ := strings.Cut(route, " ")
		response, data := r.do(r.request(method, path, kind, bytes.NewReader(body)))
		var answer any
		testfile.JSON(t, data, &answer)
		lines = append(lines, fields(fmt.Sprintf("%s %d ", route, response.StatusCode), answer)...)
	}
	kind, form := deepStackForm("image=" + string(picture))
	for _, path := range []string{"detection", "custom/pupil", "custom/list"} {
		ask(boxes, "POST /v1/vision/"+path, kind, form)
	}
	ask(boxes, "POST /v1/vision/detection", "", nil) // which fails

	const asJSON = "application/json"
	ask(boxes, "GET /label-studio/health", "", nil)
	ask(boxes, "POST /label-studio/webhook", asJSON, []byte("{}"))
	m, err := teacher()
	if err != nil {
		t.Fatal(err)
	}
	choices := `<View><Image name="i" value="$url"/><Choices name="c" toName="i">`
	for _, class := range m.Config.Classes {
		choices += fmt.Sprintf("<Choice value=%q/>", class)
	}
	for r, config := range map[*running]string{boxes: boxesInterface, classes: choices + "</Choices></View>"} {
		tasks := []any{map[string]any{"id": 1, "data": map[string]string{"url": "/image.png"}}}
		ask(r, "POST /label-studio/setup", asJSON, testfile.Marshal(t, map[string]any{"schema": config}))
		ask(r, "POST /label-studio/predict", asJSON, testfile.Marshal(t, map[string]any{"label_config": config, "tasks": tasks}))
	}
	testfile.Promised(t, "testdata/surface.txt", lines, *update)
}

// fields lists the path and the type of each value in decoded JSON.
func fields(path string, value any) (lines []string) {
	switch v := value.(type) {
	case map[string]any:
		for key, field := range v {
			lines = append(lines, fields(path+"."+key, field)...)
		}
	case []any:
		for _, element := range v {
			lines = append(lines, fields(path+"[]", element)...)
		}
	default:
		lines = append(lines, fmt.Sprintf("%s: %T", path, v))
	}
	return lines
}
