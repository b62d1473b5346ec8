package weights

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/schema"
	"pupil/internal/net/arch"
)

// Config says what a network is and what its images must be: the fields, names and JSON of a model's config.json.
type Config struct {
	Architecture string     `json:"architecture"`
	Width        float64    `json:"width"`
	Outputs      int        `json:"outputs"` // 0: no classifier
	Size         int        `json:"size"`    // height and width of the images; not to be seen in weights
	Channels     int        `json:"channels"`
	Projection   int        `json:"projection,omitempty"`
	Embedding    bool       `json:"embedding,omitempty"`
	Hidden       int        `json:"hidden,omitempty"`
	Decoder      int        `json:"decoder,omitempty"`
	Pyramid      int        `json:"pyramid,omitempty"`
	Aspect       float64    `json:"aspect,omitempty"`
	CloseUps     bool       `json:"close_ups,omitempty"`
	Normalize    *Normalize `json:"normalize,omitempty"`
	Resize       int        `json:"resize,omitempty"`
	Rounded      bool       `json:"rounded,omitempty"`
	Classes      []string   `json:"classes,omitempty"`

	Task string `json:"task,omitempty"`

	Interpolation string `json:"interpolation,omitempty"`
	Crop          string `json:"crop,omitempty"`

	Background string     `json:"background,omitempty"`
	Levels     [2]float64 `json:"levels,omitzero"`
	Draft      bool       `json:"draft,omitempty"`

	BGR       bool         `json:"bgr,omitempty"`       // the network takes blue first, and Normalize is in that order
	Landmarks [][2]float64 `json:"landmarks,omitempty"` // where it wants the eyes, the nose and the corners of the mouth, in pixels of its input

	Transformer arch.Transformer `json:"transformer,omitzero"`
	Listing     arch.Listing     `json:"graph,omitempty"`
	Widths      arch.Widths      `json:"widths,omitempty"`
}

// Normalize is (x - mean) / std for pixels x in [0, 1], a value for each channel.
type Normalize struct {
	Mean []float64 `json:"mean"`
	Std  []float64 `json:"std"`
}

// Like says whether a network notices no difference to other values, which are for as many channels.
func (n *Normalize) Like(mean, std []float64) bool {
	const near = 0.05
	for i := range n.Mean {
		if math.Abs(n.Mean[i]-mean[i]) > near || math.Abs(n.Std[i]-std[i]) > near {
			return false
		}
	}
	return true
}

// imageNetSize is that of the images where nothing says it.
const imageNetSize = 224

// imageNet is the mean and the deviation of ImageNet's images, which the networks of torchvision were trained with.
func imageNet() *Normalize {
	return &Normalize{Mean: []float64{0.485, 0.456, 0.406}, Std: []float64{0.229, 0.224, 0.225}}
}

// own are the fields of a config.json of Pupil's without which it does not describe a network.
var own = []string{"architecture", "width", "size", "channels"}

// overlay lets a config.json of Pupil's win wherever it says something. whole: it says all that is needed.
func (c *Config) overlay(data []byte) (whole bool, err error) {
	var fields map[string]json.RawMessage
	if err := schema.One(data, &fields); err != nil {
		return false, err
	}
	var points [][]float64 // an array of Go would drop or make up numbers
	if json.Unmarshal(fields["landmarks"], &points) == nil && slices.ContainsFunc(points, func(p []float64) bool { return len(p) != 2 }) {
		return false, errors.New("landmarks must be five points [x, y]")
	}
	both := struct {
		*Config
		Version    int             `json:"version"`
		Provenance json.RawMessage `json:"provenance"`
	}{Config: c}
	return !slices.ContainsFunc(own, func(key string) bool { return fields[key] == nil }), schema.Config(data, &both)
}

// resized is the preparation for another size, which shows the same part of an image.
func (c *Config) resized(size int) {
	c.Size, c.Resize = size, c.Resize*size/c.Size
}

// normalisationWarning says that the normalisation next to the weights is most likely wrong: the network would see nearly constant images.
func (c *Config) normalisationWarning() string {
	n := c.Normalize
	if n == nil || !slices.ContainsFunc(n.Mean, func(v float64) bool { return v > 1 }) {
		return ""
	}
	return fmt.Sprintf("the normalisation that comes with the weights has mean %v and std %v, which are for pixels from 0 to 255; here pixels are from 0 to 1, "+
		"so the network sees nearly constant images: divide both by 255", n.Mean, n.Std)
}
