package weights

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/net/arch"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
)

// otherDetectors says what to do with a detector that Pupil cannot run.
const otherDetectors = "Pupil runs YOLOX, and the layouts of YOLOv5 and YOLOv8, which Ultralytics writes with nms=False and end2end=False. " +
	"Any other detector teaches through a file of its results: run it on your images, and give --teacher RESULTS (docs/boxes.md)"

// openUltralytics takes a detector with one of the layouts of Ultralytics. All take red, green and blue from 0 to 1.
func (m *Model) openUltralytics(f *onnxfile.File, config []byte) error {
	net, err := detectorOf(f)
	if err != nil {
		return fmt.Errorf("it seems to be a detector, but %w\n%s", err, otherDetectors)
	}
	c, image := net.Config, net.Graph.Values[0]
	m.ONNX, m.Config = net, Config{
		Architecture: c.Architecture, Width: c.Width, Outputs: c.Outputs, Size: c.Size, Channels: c.Channels, Decoder: c.Decoder,
		Aspect:    float64(image.W) / float64(image.H),
		Normalize: &Normalize{Mean: make([]float64, c.Channels), Std: slices.Repeat([]float64{1}, c.Channels)},
	}
	if licence := f.Metadata["license"]; licence != "" {
		m.Notes = append(m.Notes, fmt.Sprintf("%s states the licence %.100q", m.File, licence))
	}
	names, err := classesIn(config)
	if text := f.Metadata["names"]; names == nil && err == nil && text != "" {
		names, err = pythonNames(text)
	}
	if err != nil {
		return err
	}
	return m.nameObjects(names, c.Outputs-4)
}

// detectorOf translates a file at the size that it declares, or else at the one that it was trained with.
func detectorOf(f *onnxfile.File) (*onnxgraph.Model, error) {
	in, err := onnxgraph.InputOf(f)
	if err != nil {
		return nil, err
	}
	height, width := 640, 640
	_, _ = fmt.Sscanf(f.Metadata["imgsz"], "[%d, %d]", &height, &width) // the default is that of Ultralytics
	height, width = cmp.Or(in.Height, height), cmp.Or(in.Width, width)
	if min(height, width) < 1 || max(height, width) > arch.MaxSize || height%arch.Multiple != 0 || width%arch.Multiple != 0 {
		return nil, fmt.Errorf("it takes %d x %d pixels, where the sides must be multiples of %d up to %d", width, height, arch.Multiple, arch.MaxSize)
	}
	return onnxgraph.NewDetector(f, height, width)
}

// pythonEntry is a string in Python's text of a list, or of a dictionary whose keys are numbers.
var pythonEntry = regexp.MustCompile(`^[\[{,]\s*(?:(\d+):\s*)?('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")\s*`)

// pythonNames reads a text such as {0: 'cat', 1: "dog's bowl"}.
func pythonNames(text string) (names []string, _ error) {
	damaged := errors.New(`the names of the classes in its metadata cannot be read; put it in a folder as ` + onnxFile + `, with {"classes": [...]} in a ` + ConfigFile)
	for text != "}" && text != "]" {
		entry := pythonEntry.FindStringSubmatch(text)
		if entry == nil || entry[1] != "" && entry[1] != strconv.Itoa(len(names)) {
			return nil, damaged
		}
		var name strings.Builder
		for quote, rest := entry[2][0], entry[2][1:]; len(rest) > 1; {
			r, _, tail, err := strconv.UnquoteChar(rest, quote)
			if rest = tail; err != nil {
				return nil, damaged
			}
			name.WriteRune(r)
		}
		names, text = append(names, name.String()), text[len(entry[0]):]
	}
	return names, nil
}
