package export

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/net/arch"
	"pupil/internal/net/encode"
)

// This file holds what differs in a file for the programs that read YOLOv8's layout.

var errNoYOLO = errors.New("export: a file for yolo has boxes, and this student finds none; export it for opencv or onnxruntime")

// describeYOLO adds the keys that Ultralytics reads. Their values are Python's literals, whose strings Go's escapes also spell.
func (c *Config) describeYOLO(m map[string]string) {
	var names []string
	for i, name := range c.Classes() {
		names = append(names, fmt.Sprintf("%d: %q", i, name))
	}
	width, height := c.taken()
	for _, key := range []string{"threshold", "thresholds", "output.scores"} {
		delete(m, key)
	}
	maps.Copy(m, map[string]string{
		"task": "detect", "batch": "1", "stride": fmt.Sprint(arch.Multiple), "imgsz": fmt.Sprintf("[%d, %d]", height, width),
		"names": "{" + strings.Join(names, ", ") + "}",

		"image.range": "0..1", "image.channels": "3", "image.colours": "RGB",
		"image.fit":             "the whole image in its own proportions, resized to fit width and height, and padded with grey",
		"output." + encode.YOLO: "each box's centre and size in pixels, then its classes' scores; those that reach their class's threshold are above 0.5, the others below 0.25",
	})
}

func (c *Config) yoloUsage(file, names string) string {
	width, height := c.taken()
	detector := c.exported().Map.Detector
	if detector == nil { // Files says so
		return ""
	}
	overlap := detector.Overlap
	return lines(
		"import cv2, numpy as np",
		`image = cv2.imread("image.jpg")`,
		fmt.Sprintf("scale = min(%d / image.shape[1], %d / image.shape[0])", width, height),
		"image = cv2.resize(image, None, fx=scale, fy=scale, interpolation=cv2.INTER_AREA if scale < 1 else cv2.INTER_LINEAR)",
		fmt.Sprintf("image = np.pad(image, [(0, %d - image.shape[0]), (0, %d - image.shape[1]), (0, 0)], constant_values=114)", height, width),
		fmt.Sprintf("net = cv2.dnn.readNetFromONNX(%q)", file),
		"net.setInput(cv2.dnn.blobFromImage(image, 1 / 255, swapRB=True))",
		"output = net.forward()[0]",
		"boxes = np.vstack([output[:2] - output[2:4] / 2, output[2:4]]).T / scale  # left, top, width, height",
		"for name, scores in zip("+names+", output[4:]):",
		fmt.Sprintf("    for i in cv2.dnn.NMSBoxes(boxes.tolist(), scores.tolist(), 0.4, %g):", overlap),
		"        print(name, scores[i], *boxes[i])",
		"",
		fmt.Sprintf(`# In Ultralytics: YOLO(%q).predict("image.jpg", iou=%g)`, file, overlap),
		"# "+strings.Join(c.frigate(file), "\n# "),
	)
}

// numbered matches the first line of a file of names that Frigate would read as pairs of an index and a name.
var numbered = regexp.MustCompile(`^\pN+ `)

// attributes are the classes that Frigate never tracks, but takes for parts of a person or a vehicle, unless the model has its own attributes_map.
var attributes = strings.Fields("face license_plate amazon an_post canada_post dhl dpd fedex gls nzpost postnl postnord purolator royal_mail ups usps")

// frigate returns Frigate's settings, indented below their headings. Its default detector cannot run ONNX, and its detection is off by default. It reports
// only the classes that it tracks, and by default only from a score of 0.7.
func (c *Config) frigate(file string) []string {
	const folder = "/config/model_cache/"
	width, height := c.taken()
	if width != height {
		return []string{"Frigate would stretch its square regions to this shape; for Frigate, export without --shape."}
	}
	var classes, filters, indexed []string
	for i, class := range c.Classes() {
		name := asJSON(plain.Text(class))
		classes, filters = append(classes, name), append(filters, name+": {threshold: 0.5}")
		indexed = append(indexed, fmt.Sprint(i, ": ", name))
	}
	files, labels := "both files", "labelmap_path: "+asJSON(folder+strings.TrimSuffix(file, ".onnx")+".txt")
	if numbered.Match(names(c.Classes())) {
		files, labels = "the model", "labelmap: {"+strings.Join(indexed, ", ")+"}"
	}
	model := []string{
		"path: " + asJSON(folder+file), labels, "model_type: yolo-generic", fmt.Sprint("width: ", width), fmt.Sprint("height: ", height),
		"input_tensor: nchw", "input_dtype: float",
	}
	if slices.ContainsFunc(c.Classes(), func(class string) bool { return slices.Contains(attributes, class) }) {
		model = append(model, "attributes_map: {}")
	}
	var all []string
	if c.Model.Provenance != nil && !c.Model.CloseUps {
		all = []string{"Frigate shows objects larger than this student has learned them, so it will miss some; train it with --for frigate."}
	}
	all = append(all, "In the config.yml of Frigate 0.16 to 0.18, with "+files+" in /config/model_cache:", "  detectors:", "    onnx: {type: onnx}", "  model:")
	for _, line := range model {
		all = append(all, "    "+line)
	}
	all = append(all, "  detect: {enabled: true}", "  objects:", "    track: ["+strings.Join(classes, ", ")+"]", "    filters: {"+strings.Join(filters, ", ")+"}",
		"In Frigate 0.19, this takes the place of detectors and model:", "  models:", "    - devices: [onnx]")
	for _, line := range model {
		all = append(all, "      "+line)
	}
	return all
}
