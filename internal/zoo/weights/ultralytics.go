package weights

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
	"pupil/internal/net/yolo"
)

// otherDetectors says what to do with a detector that Pupil cannot run.
const otherDetectors = "Pupil runs YOLOX, and the layouts of YOLOv5, YOLOv8 and YOLOv10, which Ultralytics writes with nms=False. " +
	"Any other detector teaches through a file of its results: run it on your images, and give --teacher RESULTS (docs/boxes.md)"

// openUltralytics takes a detector with one of the layouts of Ultralytics. All take red, green and blue from 0 to 1.
func (m *Model) openUltralytics(f *onnxfile.File, config []byte) error {
	given, err := detectorConfig(config)
	if err != nil {
		return err
	}
	if given.Normalize != nil || given.BGR {
		return fmt.Errorf("%s says how images are prepared, but this detector's layout settles that; keep only its classes and size", ConfigFile)
	}
	net, err := detectorOf(f, given.Size)
	if err != nil {
		return fmt.Errorf("it seems to be a detector, but %w\n%s", err, otherDetectors)
	}
	c, image := net.Config, net.Graph.Values[0]
	m.Convention, m.ONNX, m.Config = net.Convention, net, Config{
		Architecture: c.Architecture, Width: c.Width, Outputs: c.Outputs, Size: c.Size, Channels: c.Channels, Decoder: c.Decoder,
		Aspect:    float64(image.W) / float64(image.H),
		Normalize: &Normalize{Mean: make([]float64, c.Channels), Std: slices.Repeat([]float64{1}, c.Channels)},
	}
	if given.Size > 0 && given.Size != image.W && given.Size != image.H {
		m.Notes = append(m.Notes, fmt.Sprintf("the size in %s has no effect, since %s takes only %d x %d pixels", ConfigFile, m.File, image.W, image.H))
	} else if !net.Fixed() && given.Size == 0 && f.Metadata["imgsz"] == "" {
		m.noteSize()
	}
	if m.Convention == yolo.V8 && f.Metadata["author"] != "Ultralytics" && f.Metadata["imgsz"] == "" {
		m.Convention = yolo.Generic
	}
	if f.Metadata[studentMetadata] != "" {
		m.Convention, m.Config.Background = yolo.Exported, f.Metadata["image.background"]
		if json.Unmarshal([]byte(cmp.Or(f.Metadata["image.levels"], "null")), &m.Config.Levels) != nil {
			return errors.New("its metadata image.levels is damaged")
		}
	}
	if licence := f.Metadata["license"]; licence != "" {
		m.Notes = append(m.Notes, fmt.Sprintf("%s states the licence %.100q", m.File, licence))
	}
	names := given.Classes
	if text := f.Metadata["names"]; names == nil && text != "" {
		names, err = pythonNames(text)
	}
	if err != nil {
		return err
	}
	return m.nameObjects(names, c.Outputs-4)
}

// detectorOf translates a detector's file. A file with a fixed input size keeps that. Any other runs at size, or at its training size if size is 0.
func detectorOf(f *onnxfile.File, size int) (*onnxgraph.Model, error) {
	in, err := onnxgraph.InputOf(f)
	if err != nil {
		return nil, err
	}
	height, width := 640, 640
	_, _ = fmt.Sscanf(f.Metadata["imgsz"], "[%d, %d]", &height, &width) // the default is that of Ultralytics
	height, width = cmp.Or(in.Height, size, height), cmp.Or(in.Width, size, width)
	if err := onnxgraph.CheckDetectorInput(height, width); err != nil {
		return nil, err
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
