package nn

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"pupil/internal/base/schema"
	"pupil/internal/net/arch"
	"pupil/internal/net/blockwise"
	"pupil/internal/net/graph"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// The objects of a model's folder.
const (
	ConfigFile  = "config.json"
	WeightsFile = "model.safetensors"
	PriorFile   = "prior.safetensors" // the prior that a student was trained with; not needed to use it
)

const (
	maxConfigBytes  = 16 << 20
	maxWeightsBytes = 8 << 30
)

// ModelConfig is config.json of a model's folder: the network, and what its user must know.
type ModelConfig struct {
	arch.Config
	Normalize *Normalize `json:"normalize,omitempty"` // of the images that the network was trained on; nil: not known
	Resize    int        `json:"resize,omitempty"`    // see augment.Config; 0: images are cut to squares before the resize
	Rounded   bool       `json:"rounded,omitempty"`   // see augment.Config
	Classes   []string   `json:"classes,omitempty"`   // names of the outputs, in order; empty: not known

	Task string `json:"task,omitempty"` // what the outputs mean; "": classes

	// A network with a decoder was trained on crops of Size, and sees whole images whose shorter side is Resize.
	Aspect float64 `json:"aspect,omitempty"` // their usual width over height, for files with a fixed input; 0: 1

	Letterbox float64 `json:"letterbox,omitempty"` // the side of a file for yolo, over Resize; 0: it just holds an image of that Aspect
	CloseUps  bool    `json:"close_ups,omitempty"` // a detector has also learned objects that fill much of its input

	Interpolation string `json:"interpolation,omitempty"` // of the resize: "bicubic", or "" for bilinear
	Crop          string `json:"crop,omitempty"`          // how the square is cut after Resize: "", "floor" or "squash"; see augment.Cut

	Background string     `json:"background,omitempty"` // see augment.Tones
	Levels     [2]float64 `json:"levels,omitzero"`      // likewise

	Draft bool `json:"draft,omitempty"` // a large JPEG is read as augment.Draft does

	// BGR says that the network takes blue, green and red, which is then also the order of Normalize. It is false in a model that has been opened; see
	// Network.TakeRGB.
	BGR bool `json:"bgr,omitempty"`

	// Landmarks are where a face network wants five points [x, y] of a face, in pixels of its input: the eye on the image's left, the other eye,
	// the nose, and the left and right corners of the mouth. Empty: it is not a face network.
	Landmarks [][2]float64 `json:"landmarks,omitempty"`

	// Int8 says that a transformer is stored in int8, and runs that way. The file of the weights records that, and config.json does not.
	Int8 bool `json:"-"`

	Provenance *Provenance `json:"provenance,omitempty"` // where the weights come from; nil: not known
}

// Provenance says what made the weights of a model.
type Provenance struct {
	Job         string `json:"job"`               // digest of the job
	Dataset     string `json:"dataset"`           // digest of the training images
	Teacher     string `json:"teacher,omitempty"` // digest of the teacher's folder
	Step        int    `json:"step"`              // committed steps
	Seed        uint64 `json:"seed"`
	Average     bool   `json:"average"`      // the weights are the moving average, not the raw ones
	Kernel      string `json:"kernel"`       // kernels that computed them
	CodeVersion string `json:"code_version"` // build that wrote them

	Refit string `json:"refit,omitempty"` // checksum of the held-out images, if the weights have learned them too

	// Lost is the score that training has cost on the split of student.compare_start. If there is any, these are the weights before the first step.
	Lost float64 `json:"lost,omitempty"`

	// Weights is the SHA-256, in hex, of model.safetensors and of prior.safetensors, where there is one, without their metadata
	// (safetensors.Digest); "" in folders of older versions.
	Weights string `json:"weights_sha256,omitempty"`
}

// Normalize is (x - mean) / std for pixels x in [0, 1], a value for each channel.
type Normalize struct {
	Mean []float64 `json:"mean"`
	Std  []float64 `json:"std"`
}

// Validate lists every fault of the fields.
func (c ModelConfig) Validate() error {
	faults := []error{c.Config.Validate()}
	if c.Normalize != nil {
		faults = append(faults, c.Normalize.validate(c.Channels))
	}
	padded := c.Config.Padded() && c.Resize >= c.Size/2
	if c.Resize != 0 && (c.Resize < c.Size && !padded || c.Resize > 2*arch.MaxSize) {
		faults = append(faults, fmt.Errorf("resize is %d; it must be 0, or at least the size %d and at most %d", c.Resize,
			c.Size, 2*arch.MaxSize))
	}
	if c.Interpolation != "" && c.Interpolation != "bilinear" && c.Interpolation != "bicubic" {
		faults = append(faults, fmt.Errorf("interpolation is %.40q; it must be bilinear or bicubic", c.Interpolation))
	}
	if c.Crop != "" && (c.Crop != "floor" && c.Crop != "squash" || c.Resize == 0) {
		faults = append(faults, fmt.Errorf("crop is %.40q; it must be floor or squash, and requires resize", c.Crop))
	}
	if c.Background != "" && c.Background != "white" && c.Background != "black" && c.Background != "grey" {
		faults = append(faults, fmt.Errorf("background is %.40q; it must be white, black or grey", c.Background))
	}
	if c.Levels != [2]float64{} && !(c.Levels[0] < c.Levels[1]) {
		faults = append(faults, fmt.Errorf("levels is %v; it must be [black, white] with black < white", c.Levels))
	}
	if c.Aspect != 0 && !(c.Aspect >= 1.0/64 && c.Aspect <= 64) {
		faults = append(faults, fmt.Errorf("aspect is %v; it must be from 1/64 to 64", c.Aspect))
	}
	if c.BGR && c.Channels != 3 {
		faults = append(faults, fmt.Errorf("bgr is set, but channels is %d", c.Channels))
	}
	if len(c.Landmarks) > 0 {
		faults = append(faults, validateLandmarks(c.Landmarks, c.Size))
	}
	if n := len(c.Classes); n > c.Outputs || n > 0 && n < c.Outputs && c.Decoder == 0 {
		faults = append(faults, fmt.Errorf("classes has %d names; outputs is %d", n, c.Outputs))
	}
	return errors.Join(faults...)
}

func (n *Normalize) validate(channels int) error {
	if len(n.Mean) != channels || len(n.Std) != channels {
		return fmt.Errorf("normalize has %d means and %d deviations; channels is %d", len(n.Mean), len(n.Std), channels)
	}
	for i, mean := range n.Mean {
		if std := n.Std[i]; math.IsInf(mean, 0) || math.IsNaN(mean) || !(std > 0) || math.IsInf(std, 0) {
			return fmt.Errorf("normalize: channel %d has mean %v and deviation %v; "+
				"they must be finite, the deviation above 0", i, mean, std)
		}
	}
	return nil
}

// storedConfig is a ModelConfig with the version of its file.
type storedConfig struct {
	Version int `json:"version,omitempty"`
	ModelConfig
}

// DecodeModelConfig reads and validates a config.json.
func DecodeModelConfig(data []byte) (ModelConfig, error) {
	var c storedConfig
	if err := schema.Config(data, &c); err != nil {
		return ModelConfig{}, err
	}
	if err := c.Validate(); err != nil {
		return ModelConfig{}, err
	}
	return c.ModelConfig, nil
}

// Encode writes a config.json, the same bytes for the same config.
func (c ModelConfig) Encode() ([]byte, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	data, err := json.MarshalIndent(storedConfig{schema.ForTask(0, c.Task), c}, "", "  ")
	return append(data, '\n'), err
}

// LoadFolder reads a model: its config.json and its model.safetensors. The digest names both: it is what
// "sha256sum config.json model.safetensors | sha256sum" prints.
func LoadFolder(ctx context.Context, b storage.Bucket) (*Network, *graph.State, ModelConfig, string, error) {
	fail := func(err error) (*Network, *graph.State, ModelConfig, string, error) {
		return nil, nil, ModelConfig{}, "", err
	}
	data, err := storage.ReadAll(ctx, b, ConfigFile, maxConfigBytes)
	if err != nil {
		return fail(err)
	}
	c, err := DecodeModelConfig(data)
	if err != nil {
		return fail(fmt.Errorf("%s/%s: %w", b.URL(), ConfigFile, err))
	}
	n, err := New(c.Config)
	if err != nil {
		return fail(fmt.Errorf("%s/%s: %w", b.URL(), ConfigFile, err))
	}
	s := n.NewState()
	weights, err := importFolder(ctx, b, func(f *safetensors.File) error {
		c.Int8 = f.Metadata[blockwise.Metadata] != ""
		return n.Import(s, f)
	})
	if err != nil {
		return fail(err)
	}
	n.TakeRGB(s, &c)
	return n, s, c, digest(data, weights), nil
}

// importFolder hands a folder's weights to take, and returns the file's bytes.
func importFolder(ctx context.Context, b storage.Bucket, take func(*safetensors.File) error) ([]byte, error) {
	data, err := storage.ReadAll(ctx, b, WeightsFile, maxWeightsBytes)
	if err != nil {
		return nil, err
	}
	f, err := safetensors.Decode(data)
	if err == nil {
		_, err = blockwise.Unpack(f)
	}
	if err == nil {
		err = take(f)
	}
	if err != nil {
		return nil, fmt.Errorf("%s/%s: %w", b.URL(), WeightsFile, err)
	}
	return data, nil
}

// SaveFolder writes a model: first the weights, with metadata in their file (nil: none), then config.json. The config must be
// that of the network.
func SaveFolder(ctx context.Context, b storage.Bucket, n *Network, s *graph.State, c ModelConfig, metadata map[string]string) error {
	if c.Config != n.config {
		return fmt.Errorf("save %s: the config describes %+v, the network is %+v", b.URL(), c.Config, n.config)
	}
	data, err := c.Encode()
	if err != nil {
		return fmt.Errorf("save %s: %w", b.URL(), err)
	}
	weights := n.Export(s)
	if weights.Metadata = metadata; c.Int8 {
		if err := blockwise.Pack(weights); err != nil {
			return fmt.Errorf("save %s: %w", b.URL(), err)
		}
	}
	if err := safetensors.Put(ctx, b, WeightsFile, weights); err != nil {
		return err
	}
	return storage.WriteAll(ctx, b, ConfigFile, data)
}

func digest(config, weights []byte) string {
	list := fmt.Sprintf("%x  %s\n%x  %s\n", sha256.Sum256(config), ConfigFile, sha256.Sum256(weights), WeightsFile)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(list)))
}
