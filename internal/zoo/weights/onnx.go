package weights

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/net/arch"
	"pupil/internal/net/encode"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
	"pupil/storage"
	"pupil/storage/location"
)

const (
	onnxFile   = "model.onnx" // the name of a network in ONNX, in its folder
	onnxFolder = "onnx"       // where the hub's repositories keep that file, below their config.json
)

// openONNX takes a network in ONNX. Its graph does not say how images are prepared, so something else must.
func (m *Model) openONNX(ctx context.Context, c content, b sidecars, o Options) error {
	left := int64(maxWeights - len(c.data))
	var external error // of the store, which is not the file's fault
	f, err := onnxfile.Decode(c.data, func(name string) ([]byte, error) {
		name = path.Join(path.Dir(m.File), name)
		if err := m.checkInside(name); err != nil {
			return nil, err
		}
		part, err := m.readWeights(ctx, name, left)
		if errors.Is(err, storage.ErrNotFound) {
			return nil, errors.New("the file is missing; copy it along with the model")
		}
		external, left, b.parts = err, left-int64(len(part.data)), b.parts+part.sum+"  "+name+"\n"
		return part.data, err
	})
	if err != nil && external == nil {
		return mark{err, ErrFormat}
	} else if err != nil {
		return err
	}
	if f.Metadata[encode.CascadeKey] != "" {
		return mark{errors.New("it is an exported cascade, which only other programs can run; give the folder that it was exported from"), ErrUnknown}
	}
	b = b.preferNested()
	m.Digest, m.Config, m.metadata = b.digest(m, c.sum), Config{Architecture: arch.ONNX, Width: 1}, f.Metadata
	if is, err := m.openYOLOX(f, b.config); is || o.Bare {
		return err
	}
	notes := m.Notes
	err = m.describeONNX(f, c.sum, b, o.Earlier) // a config.json may take features from a detector
	if err != nil && onnxgraph.SeemsToDetect(f) && (f.Metadata[studentMetadata] == "" || f.Metadata["task"] == "detect") {
		m.Notes = notes
		err = m.openUltralytics(f, b.config)
	}
	if err != nil {
		return mark{err, ErrUnknown}
	}
	// Features that an earlier release has cached must not be found, so the Digest itself changes.
	if revised := fmt.Sprintf("%x", sha256.Sum256([]byte(m.Digest+" before its scores"))); o.Earlier {
		m.Revised = revised
	} else if m.ONNX.Revised {
		m.Superseded, m.Digest, m.Revised = m.Digest, revised, revised
	}
	return nil
}

// checkInside refuses a file of this machine that is a link out of the model's folder. The hub's cache links both the model and its data to one folder.
func (m *Model) checkInside(name string) error {
	u, err := url.Parse(m.Folder.URL())
	if err != nil || !location.Local(u.String()) {
		return nil
	}
	resolved := func(name string) string {
		target, _ := system.RealPath(system.FilePath(u.Path + "/" + name)) // reading says what is wrong with it
		return target
	}
	data := resolved(name)
	inside := strings.HasPrefix(data, strings.TrimSuffix(resolved("."), string(filepath.Separator))+string(filepath.Separator))
	if data != "" && !inside && filepath.Dir(data) != filepath.Dir(resolved(m.File)) {
		return errors.New("it is a link to a file outside the model's folder; copy that file into the folder")
	}
	return nil
}

func (m *Model) describeONNX(f *onnxfile.File, sum string, b sidecars, earlier bool) error {
	in, err := onnxgraph.InputOf(f)
	if err != nil {
		return err
	}
	if in.Height != in.Width {
		return fmt.Errorf("it takes images of %d x %d pixels, but Pupil supports only square images", in.Width, in.Height)
	}
	c := &m.Config
	c.Size, c.Channels, c.Rounded = in.Height, in.Channels, true
	if err := m.recogniseONNX(f, sum); err != nil {
		return err
	}
	o, err := m.prepareONNX(b)
	if err != nil {
		return err
	}
	if in.Height > 0 && c.Size != in.Height || c.Channels != in.Channels {
		return fmt.Errorf("%s has images of %d pixels and %d channels, but the network takes %d and %d", ConfigFile, c.Size, c.Channels,
			cmp.Or(in.Height, c.Size), in.Channels)
	}
	o.Features, o.Logits = cmp.Or(o.Features, f.Metadata[onnxgraph.FeaturesKey]), cmp.Or(o.Logits, f.Metadata[onnxgraph.LogitsKey])
	o.Size, o.BGR, o.Outputs, o.Earlier = cmp.Or(c.Size, imageNetSize), c.BGR, cmp.Or(c.Outputs, len(c.Classes)), earlier
	o.Classifier, o.Embedding, o.Independent = o.Classifier && o.Outputs > 0, o.Embedding || len(c.Landmarks) > 0, c.Task != ""
	net, err := onnxgraph.NewModel(f, o)
	switch {
	case err != nil && c.Size > 0:
		return fmt.Errorf("%w. Otherwise, %s", err, anyNetwork)
	case err != nil:
		return fmt.Errorf("%w (it was tried at %d pixels, since no %s gives its size). Otherwise, %s", err, imageNetSize, ConfigFile, anyNetwork)
	case c.Normalize == nil || c.Size == 0:
		return m.askForConfig(b)
	}
	if err := m.labelONNX(net, o); err != nil {
		return err
	}
	c.Architecture, c.Width, c.Outputs, c.Projection, c.Hidden, m.ONNX = arch.ONNX, 1, net.Config.Outputs, 0, 0, net
	c.Listing, c.Widths = "", "" // of a student's config.json that was copied next to its export
	if c.Decoder != 0 || c.Transformer != (arch.Transformer{}) {
		return fmt.Errorf("%s describes a decoder or a transformer, which a network in ONNX cannot have", ConfigFile)
	}
	for _, note := range net.Notes {
		m.Notes = append(m.Notes, m.File+" "+note)
	}
	m.warn(nil)
	return nil
}

// prepareONNX follows the files next to the network: Pupil's config.json, or timm's, or the image processor of transformers.
// The options have what these say of its outputs.
func (m *Model) prepareONNX(b sidecars) (o onnxgraph.Options, err error) {
	c := &m.Config
	b.config, b.preprocessor = unmarked(b.config), unmarked(b.preprocessor)
	_, f, err := m.hints(b)
	if err == nil {
		o, b.config, err = outputKeys(b.config, f == nil)
	}
	if err != nil {
		return o, fmt.Errorf("%s: %w", ConfigFile, err)
	}
	if f != nil {
		classes, _ := f.keys["num_classes"].(float64)
		c.Outputs, m.imageNet = int(max(0, min(classes, arch.MaxOutputs))), f.timm()
		c.Classes = f.classes(cmp.Or(c.Outputs, len(f.ByID)))
	}
	switch timm := f != nil && f.timm(); {
	case timm && len(f.Mean)+len(f.Pretrained.Mean) > 0:
		err = m.followTimm(f, false)
	case !timm && b.preprocessor != nil:
		c.Size = cmp.Or(c.Size, imageNetSize)
		err = m.follow(&arch.Match{}, nil, b, Options{Size: c.Size})
	}
	if err != nil || f != nil || b.config == nil {
		return o, err
	}
	if _, err := c.overlay(b.config); err != nil {
		return o, fmt.Errorf("%s: %w", ConfigFile, err)
	}
	return o, nil
}

// askForConfig shows the config.json that a network needs.
func (m *Model) askForConfig(b sidecars) error {
	c, where := m.Config, "write a "+ConfigFile+" next to it"
	if b.config != nil {
		where = "its " + ConfigFile + " must say that"
	} else if path.Base(m.Folder.URL()) == onnxFolder && m.File == onnxFile {
		where = "give the folder above " + onnxFolder + " if that has the publisher's " + ConfigFile + ", or " + where
	} else if !m.folder && m.File != onnxFile {
		where = fmt.Sprintf("put it in a folder of its own as %s, with a %s", onnxFile, ConfigFile)
	}
	example := `"normalize": {"mean": [0.485, 0.456, 0.406], "std": [0.229, 0.224, 0.225]}`
	if c.Channels == 1 {
		example = `"normalize": {"mean": [0.5], "std": [0.5]}`
	}
	return fmt.Errorf(`an ONNX file does not say how its images are prepared, so %s. Use the values that the network was trained with, in this form:
    {"size": %d, %s}
The network gets (x - mean) / std of pixels x from 0 to 1, so for 0 to 255 give mean 0 and std 0.00392157. Add "bgr": true if blue comes first, `+
		`"outputs": N for a classifier of N classes, and "landmarks" for a face network`, where, cmp.Or(c.Size, imageNetSize), example)
}

// recogniseONNX prepares images for a well-known file, or as one of Pupil's own exports says.
func (m *Model) recogniseONNX(f *onnxfile.File, sum string) error {
	c, says := &m.Config, f.Metadata
	m.StandIn = says[StandInMetadata]
	if n, known := faceNetworkOf(sum); known {
		c.Normalize, c.Landmarks = n.normalize(), slices.Clone(arcFaceLandmarks)
		return nil
	}
	if says[studentMetadata] == "" {
		return nil
	}
	if task := says["pupil.task"]; task != "" {
		return fmt.Errorf("it is Pupil's export of a student for the task %.40q; give the student's folder instead", task)
	}
	c.Normalize, c.Crop, c.Background = unscaled(c.Channels), says["image.crop"], says["image.background"]
	c.Rounded, c.BGR = says["image.rounded"] == "true", says["image.colours"] == "BGR"
	if strings.Contains(says["image.fit"], bicubic) {
		c.Interpolation = bicubic
	}
	for key, into := range map[string]any{
		"image.mean": &c.Normalize.Mean, "image.std": &c.Normalize.Std, "image.resize": &c.Resize, "image.levels": &c.Levels, "classes": &c.Classes,
		"image.landmarks": &c.Landmarks, "image.size": &c.Size,
	} {
		if text, ok := says[key]; ok && json.Unmarshal([]byte(text), into) != nil {
			return fmt.Errorf("its metadata %s is damaged", key)
		}
	}
	m.Notes = append(m.Notes, m.File+" is an export, so only its network is used; the student's folder also has its thresholds and its check for unfamiliar images")
	return nil
}
