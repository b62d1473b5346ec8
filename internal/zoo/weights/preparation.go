package weights

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/schema"
	"pupil/internal/net/arch"
)

// preprocessorFile says how transformers prepares images.
const preprocessorFile = "preprocessor_config.json"

// processorFile comes before it, if it has an image_processor. transformers 5 writes one for a model that has a tokenizer too.
const processorFile = "processor_config.json"

// reading says whose way of reading those files is wanted; see Options.Earlier.
type reading int

const (
	current reading = iota
	asB87f006
	as77ab16e
)

// timmPreparation is what timm's create_transform reads.
type timmPreparation struct {
	InputSize     []int    `json:"input_size"` // channels, height, width
	Share         float64  `json:"crop_pct"`
	Mode          string   `json:"crop_mode"`
	Interpolation string   `json:"interpolation"`
	Mean          channels `json:"mean"`
	Std           channels `json:"std"`
}

// apply sets the preparation, with timm's defaults for what is not said. For earlier see Options.
func (p timmPreparation) apply(c *Config, earlier bool) error {
	if len(p.InputSize) == 3 {
		c.Size = p.InputSize[1]
	}
	if usual := imageNet(); len(p.Mean) > 0 || c.Channels == 3 && c.Normalize == nil {
		c.Normalize = normalization(c.Channels, p.Mean.or(usual.Mean), p.Std.or(usual.Std), 0, 1)
	}
	if earlier {
		if p.Share > 0 && p.Share < 1 {
			c.Resize = int(float64(c.Size) / p.Share)
		}
		return nil
	}
	p.Share, p.Mode, p.Interpolation = cmp.Or(p.Share, 0.875), cmp.Or(p.Mode, "center"), cmp.Or(p.Interpolation, bicubic)
	switch {
	case p.Mean.short(c.Channels) || p.Std.short(c.Channels):
		return fmt.Errorf("mean is %v and std %v; each needs one value, or one for each of %d channels", p.Mean, p.Std, c.Channels)
	case len(p.InputSize) == 3 && p.InputSize[1] != p.InputSize[2]:
		return fmt.Errorf("input_size is %v, but Pupil supports only square images", p.InputSize)
	case p.Share < 0 || p.Share > 1:
		return fmt.Errorf("crop_pct is %v; Pupil supports 0 to 1", p.Share)
	case p.Mode != "center" && p.Mode != squash:
		return fmt.Errorf("crop_mode is %.40q; Pupil supports center and squash", p.Mode)
	case p.Interpolation != bicubic && p.Interpolation != "bilinear":
		return fmt.Errorf("interpolation is %.40q; Pupil supports bilinear and bicubic", p.Interpolation)
	}
	c.Resize = int(float64(c.Size) / p.Share)
	if p.Mode == squash {
		c.Crop = squash
	}
	if p.Interpolation == bicubic {
		c.Interpolation = bicubic
	}
	return nil
}

// Values of Config.Interpolation and Config.Crop.
const (
	bicubic = "bicubic"
	squash  = "squash"
	floor   = "floor"
)

// processor is what the image processors of transformers read. They compute (scale p - offset - mean) / std of pixels p from 0 to 255.
type processor struct {
	Type      string   `json:"image_processor_type"`
	OlderType string   `json:"feature_extractor_type"`
	Mean      channels `json:"image_mean"`
	Std       channels `json:"image_std"`
	Normalize bool     `json:"do_normalize"`
	Rescale   bool     `json:"do_rescale"`
	Scale     float64  `json:"rescale_factor"`
	Offset    bool     `json:"rescale_offset"`
	Resize    bool     `json:"do_resize"`
	Filter    int      `json:"resample"` // PIL's number
	Size      edge     `json:"size"`
	Square    *bool    `json:"default_to_square"` // a size that is one number means both sides
	Crop      edge     `json:"crop_size"`
	Centre    bool     `json:"do_center_crop"`
	Share     float64  `json:"crop_pct"`
	Flip      bool     `json:"do_flip_channel_order"`
	Top       bool     `json:"include_top"`
	Pad       edge     `json:"pad_size"`
}

// PIL's numbers of filters.
const (
	pilBilinear = 2
	pilBicubic  = 3
)

// convNeXtWhole is the size from which on a processor with crop_pct squashes images, and cuts nothing off.
const convNeXtWhole = 384

// decodeProcessor reads a preprocessor_config.json, which may be nil, over the defaults of its class. Without a name that is the usual
// one of the network. size stands in for the class's if it is above 0.
func decodeProcessor(data []byte, usual string, size int, how reading) (p processor, err error) {
	if data == nil {
		data = []byte("{}")
	}
	if err := schema.One(data, &p); err != nil {
		return p, err
	}
	class, toSquare := cmp.Or(p.Type, p.OlderType, usual), p.Square
	p = processor{Normalize: true, Rescale: true, Scale: 1. / 255, Resize: true, Centre: true, Filter: pilBilinear}
	if how == asB87f006 {
		return p, schema.One(data, &p)
	}
	p.Mean, p.Std = channels{0.5}, channels{0.5}
	square := edge{length: cmp.Or(size, imageNetSize), both: true}
	switch {
	case strings.HasPrefix(class, "ConvNext"):
		p.Filter, p.Size.length, p.Share, p.Centre = pilBicubic, cmp.Or(size, convNeXtWhole), 0.875, false
	case strings.HasPrefix(class, "MobileNet"):
		p.Crop.length = cmp.Or(size, imageNetSize)
		p.Size.length = p.Crop.length * 256 / imageNetSize
	case strings.HasPrefix(class, "ViT"):
		p.Size, p.Centre = square, false
	case strings.HasPrefix(class, "Siglip"):
		p.Size, p.Centre, p.Filter = square, false, pilBicubic
	case strings.HasPrefix(class, "OwlViT"):
		p.Size, p.Centre, p.Filter, p.Mean, p.Std = edge{length: 768, both: true}, false, pilBicubic, arch.CLIPMean, arch.CLIPStd
	case strings.HasPrefix(class, "Owlv2"):
		p.Size, p.Centre, p.Mean, p.Std = edge{length: 960, both: true}, false, arch.CLIPMean, arch.CLIPStd
	case strings.HasPrefix(class, "DINOv3"):
		p.Size, p.Centre, p.Mean, p.Std = square, false, imageNet().Mean, imageNet().Std
	case strings.HasPrefix(class, "CLIP"), strings.HasPrefix(class, "Bit"):
		p.Size.length, p.Crop.length, p.Filter, p.Mean, p.Std = imageNetSize, imageNetSize, pilBicubic, arch.CLIPMean, arch.CLIPStd
	case how == as77ab16e:
	case strings.HasPrefix(class, "DeiT"):
		p.Size, p.Crop, p.Filter = edge{length: square.length * 256 / imageNetSize, both: true}, square, pilBicubic
	case strings.HasPrefix(class, "Beit"):
		p.Size, p.Crop, p.Centre, p.Filter = square, square, false, pilBicubic
	}
	if toSquare != nil && how == current {
		p.Size.both = *toSquare
	}
	return p, schema.One(data, &p)
}

// apply sets the preparation. For earlier see Options.
func (p processor) apply(c *Config, earlier bool) error {
	if !p.Rescale {
		p.Scale, p.Offset = 1, false
	}
	if !(p.Scale > 0) {
		return errors.New("rescale_factor must be above 0")
	}
	if !p.Normalize {
		p.Mean, p.Std = channels{0}, channels{1}
	}
	if offset := 0.0; len(p.Mean) > 0 && len(p.Std) > 0 {
		if p.Offset {
			offset = 1
		}
		c.Normalize = normalization(c.Channels, p.Mean, p.Std, offset, math.Round(255e9*p.Scale)/1e9) // 1/255 is written with few digits, too
	}
	size, resize, whole := p.Size.length, p.Size.length, p.Size.both
	switch {
	case p.Share > 0 && p.Share < 1 && size < convNeXtWhole:
		resize = int(float64(size) / p.Share)
	case p.Crop.length > 0 && p.Centre:
		size = p.Crop.length
	case p.Share > 0:
		whole = true
	}
	if size > 0 {
		c.Size = size
	}
	if earlier {
		if resize > size {
			c.Resize = resize
		}
		return nil
	}
	if p.Mean.short(c.Channels) || p.Std.short(c.Channels) {
		return fmt.Errorf("image_mean is %v and image_std %v; each needs one value, or one for each of %d channels", p.Mean, p.Std, c.Channels)
	}
	if err := p.check(whole, size, resize); err != nil {
		return err
	}
	c.Resize, c.Crop = max(resize, c.Size), floor
	if whole {
		c.Crop = squash
	}
	if p.Filter == pilBicubic {
		c.Interpolation = bicubic
	}
	return nil
}

// check names a key that cannot be followed.
func (p processor) check(whole bool, size, resize int) error {
	for _, c := range []struct {
		wrong bool
		what  string
	}{
		{!p.Resize, "do_resize is false"},
		{!p.Centre && !whole && p.Share == 0, "do_center_crop is false, so images keep their shape"},
		{p.Size.nonSquare || p.Crop.nonSquare && p.Centre, "size or crop_size is not square"},
		{p.Share > 0 && p.Centre && p.Crop.length > 0 && p.Crop.length != size, "crop_pct and crop_size both crop the image"},
		{resize > 0 && resize < size, "crop_size is larger than size"},
		{p.Filter != pilBilinear && p.Filter != pilBicubic, fmt.Sprintf("resample is %d, neither bilinear (2) nor bicubic (3)", p.Filter)},
		{p.Flip, "do_flip_channel_order is true"},
		{p.Top, "include_top is true"},
		{p.Pad.length > 0, "pad_size is set"},
	} {
		if c.wrong {
			return fmt.Errorf("%s; Pupil does not support that preprocessing", c.what)
		}
	}
	return nil
}

// normalization is (x - offset - mean) / std for x from 0 to highest, restated for x from 0 to 1.
func normalization(count int, mean, std channels, offset, highest float64) *Normalize {
	n := &Normalize{}
	for i := range count {
		n.Mean, n.Std = append(n.Mean, (mean.of(i)+offset)/highest), append(n.Std, std.of(i)/highest)
	}
	return n
}

// channels are values of each channel, or one for all.
type channels []float64

// UnmarshalJSON reads a list or a number.
func (c *channels) UnmarshalJSON(data []byte) error {
	var one *float64
	if json.Unmarshal(data, &one) != nil {
		*c = nil
		return json.Unmarshal(data, (*[]float64)(c))
	}
	if one != nil {
		*c = channels{*one}
	}
	return nil
}

func (c channels) of(i int) float64 { return c[min(i, len(c)-1)] }

// short reports whether there are several values, but too few.
func (c channels) short(count int) bool { return len(c) > 1 && len(c) < count }

func (c channels) or(usual channels) channels {
	if len(c) == 0 {
		return usual
	}
	return c
}

// edge is the length of an image's shorter side, or of both.
type edge struct {
	length          int
	both, nonSquare bool
}

// UnmarshalJSON reads a number, whose meaning is the default's, a pair, or what newer versions write: {"shortest_edge": 224} or {"height": 224, "width": 224}.
func (e *edge) UnmarshalJSON(data []byte) error {
	var sides struct {
		Shortest int `json:"shortest_edge"`
		Height   int `json:"height"`
		Width    int `json:"width"`
	}
	if json.Unmarshal(data, &e.length) == nil {
		return nil
	}
	var pair []int
	if json.Unmarshal(data, &pair) == nil && len(pair) == 2 {
		*e = edge{pair[0], true, pair[0] != pair[1]}
		return nil
	}
	err := json.Unmarshal(data, &sides)
	*e = edge{max(sides.Shortest, sides.Height), sides.Height > 0, sides.Height != sides.Width}
	return err
}
