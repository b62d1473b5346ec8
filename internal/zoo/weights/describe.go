package weights

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"pupil/internal/base/schema"
	"pupil/internal/net/arch"
	"pupil/storage/safetensors"
)

// ConfigMetadata is the key of a student's config.json in the metadata of its weights.
const ConfigMetadata = "pupil.config"

// sidecars are texts that are next to weights and describe them; nil: there is none.
type sidecars struct {
	config, preprocessor []byte
	nested               []byte // image_processor of the processorFile
	preprocessorName     string // of its file, if that is not preprocessorFile
	parts                string // files with the weights, where these are cut in several, as sha256sum prints them
}

// or adds the config.json that the weights' own file may have, where none is next to them.
func (b sidecars) or(metadata map[string]string) sidecars {
	if text, ok := metadata[ConfigMetadata]; ok && b.config == nil {
		b.config = []byte(text)
	}
	return b
}

// checkVersion refuses a config.json of Pupil's that a newer build has written. Its weights may then match no network that this build knows.
func (b sidecars) checkVersion() error {
	config := unmarked(b.config)
	if f, err := decodeForeign(config); f != nil || err != nil {
		return nil
	}
	var ours struct{ Architecture string }
	if err := schema.DecodeWithTask(config, 0, &struct{}{}); errors.Is(err, schema.ErrNewer) && json.Unmarshal(config, &ours) == nil && ours.Architecture != "" {
		return fmt.Errorf("%s: %w", ConfigFile, err)
	}
	return nil
}

// preferNested follows the processorFile where that describes the images, as transformers does.
func (b sidecars) preferNested() sidecars {
	if b.nested != nil {
		b.preprocessor, b.preprocessorName = b.nested, processorFile
	}
	return b
}

// digest names the bytes that a model was made of.
func (b sidecars) digest(m *Model, sum string) string {
	list := ""
	if b.config != nil {
		list += fmt.Sprintf("%x  %s\n", sha256.Sum256(b.config), ConfigFile)
	}
	if b.preprocessor != nil && m.Written == nil {
		list += fmt.Sprintf("%x  %s\n", sha256.Sum256(b.preprocessor), preprocessorFile)
	}
	if list += b.parts; list == "" {
		return sum
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(list+sum+"  "+m.File+"\n")))
}

// unmarked is a text without the byte-order mark that editors of Windows begin it with.
func unmarked(text []byte) []byte { return bytes.TrimPrefix(text, []byte("\ufeff")) }

// describe says what the network is, by its weights and by what is next to them.
func (m *Model) describe(match arch.Match, unknown error, b sidecars, o Options) (err error) {
	b.config, b.preprocessor = unmarked(b.config), unmarked(b.preprocessor)
	hints, f, err := m.hints(b)
	if err != nil && !o.Bare {
		return fmt.Errorf("%s: %w", ConfigFile, err)
	}
	from := &match
	if err := match.Adapt(hints); err != nil {
		return unknownNetwork(fmt.Errorf("%s: %w", ConfigFile, err))
	}
	m.Config, m.Epsilon = configOf(match.Config), match.Epsilon
	m.Config.Size = cmp.Or(o.Size, match.Size, imageNetSize)
	if o.Bare { // its user prepares images in its own way, and is only told a normalisation that is written down
		if b.config == nil && b.preprocessor == nil || m.prepare(from, f, b, o) != nil {
			m.Config.Normalize = nil
		}
		return nil
	}
	err = m.prepare(from, f, b, o)
	if m.Written == nil && unknown != nil {
		if name := hints.Name(); name != "" {
			return fmt.Errorf("%s names %.60q: %w", ConfigFile, name, unknown)
		}
		return unknown
	} else if err != nil {
		return err
	}
	if m.Config.Hidden > 0 && b.config == nil {
		m.Notes = append(m.Notes, fmt.Sprintf("the classifier in %s has a hidden layer; assuming that ReLU follows it", m.File))
	}
	m.warn(f)
	return nil
}

// hints are what a config.json says of the network. The foreign one is nil if the file is Pupil's, or missing.
func (m *Model) hints(b sidecars) (h arch.Hints, f *foreign, err error) {
	var named struct{ Architecture string } // timm's, or ours
	if b.config != nil {
		f, err = decodeForeign(unmarked(b.config))
		_ = json.Unmarshal(unmarked(b.config), &named) // err says what is wrong with it
	}
	h.File, h.Architecture = m.File, named.Architecture
	if f != nil {
		h.Keys, h.Timm = f.keys, f.timm()
	}
	return h, f, err
}

// label takes the names of the classes from a foreign config.json. Where timm's has none, timm takes 1,000 outputs for ImageNet's.
func (m *Model) label(f *foreign) {
	m.Config.Classes, m.imageNet = f.classes(m.Config.Outputs), f.timm()
}

// warn notes what the files say and Pupil will most likely get wrong.
func (m *Model) warn(f *foreign) {
	if f != nil && f.Problem == "multi_label_classification" {
		m.Notes = append(m.Notes, ConfigFile+" has problem_type multi_label_classification, but probabilities here add up to 1: rely on their order only")
	}
	if note := m.Config.normalisationWarning(); note != "" {
		m.Notes = append(m.Notes, note)
	}
}

// prepare finds out how the network's images are prepared: as the files next to the weights say, and where they do not, as the library does
// that wrote them.
func (m *Model) prepare(from *arch.Match, f *foreign, b sidecars, o Options) error {
	c, ours := &m.Config, b.config != nil && f == nil
	var given Config // by the user's own file
	if ours {
		whole, err := given.overlay(b.config)
		if err != nil {
			return fmt.Errorf("%s: %w", ConfigFile, err)
		}
		if whole {
			m.Config, m.Written = given, b.config
			return nil
		}
	}
	c.Rounded = true
	if f != nil {
		m.label(f)
	}
	// All published ResNets of transformers have ImageNet's preparation, and not their processor's default.
	bare := from.Library == arch.Transformers && from.Processor() != "ConvNext" && !o.Earlier
	if f != nil || b.preprocessor != nil || bare {
		if err := m.follow(from, f, b, o); err != nil {
			return err
		}
	}
	if c.Normalize == nil && (b.config == nil || ours && !o.Earlier) {
		m.assume(from, given, o)
	}
	if !ours {
		return nil
	}
	if given.Size > 0 && !o.Earlier {
		c.resized(given.Size)
	}
	_, err := c.overlay(b.config)
	return err
}

// follow prepares images as timm or transformers do.
func (m *Model) follow(from *arch.Match, f *foreign, b sidecars, o Options) error {
	preprocessor, how := b.preprocessor, current
	if o.Earlier {
		how = asB87f006
	}
	timm := f != nil && f.timm()
	if preprocessor != nil && o.Earlier || !timm && !o.Earlier {
		class := ""
		if f != nil || from.Library == arch.Transformers {
			class = from.Processor()
		}
		p, err := decodeProcessor(preprocessor, class, o.Size, how)
		if err == nil {
			err = p.apply(&m.Config, o.Earlier)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(b.preprocessorName, preprocessorFile), err)
		}
		if c := m.Config; preprocessor == nil {
			m.Notes = append(m.Notes, fmt.Sprintf("there is no %s next to %s; using the defaults of transformers: %d pixels, mean and std 0.5. "+
				"Most models use other values, so download that file too", preprocessorFile, m.File, c.Size))
		}
	}
	if f == nil || !timm && !o.Earlier {
		return nil
	}
	return m.followTimm(f, o.Earlier)
}

func (m *Model) followTimm(f *foreign, earlier bool) error {
	p := f.timmPreparation
	if f.keys["pretrained_cfg"] != nil {
		p = f.Pretrained
	}
	if err := p.apply(&m.Config, earlier); err != nil {
		return fmt.Errorf("%s: %w", ConfigFile, err)
	}
	return nil
}

// improved finds torchvision's weights IMAGENET1K_V2 by the first digits of their SHA-256, with which their names end. They want 232 pixels.
var improved = regexp.MustCompile(`(^|-)(11ad3fa6|cd907fc2|7ebf99e0|5c1a4163)`)

// assume prepares images as the architecture does, which is known to be right for the published weights of 1,000 classes.
// given is what the user's own config.json says.
func (m *Model) assume(from *arch.Match, given Config, o Options) {
	c := &m.Config
	if c.Channels != 3 || from.Input.Mean == nil {
		return
	}
	c.Normalize = &Normalize{Mean: slices.Clone(from.Input.Mean), Std: slices.Clone(from.Input.Std)}
	if c.Outputs == 1000 && c.Size == from.Input.Size && c.Size >= imageNetSize {
		c.Resize, m.imageNet = from.Input.Resize, true
		if !o.Earlier && (improved.MatchString(m.File) || improved.MatchString(m.Digest)) {
			c.Resize = 232
		}
		if !o.Earlier && from.Library == arch.Timm {
			c.Interpolation = cmp.Or(from.Input.Interpolation, bicubic)
		}
		return
	}
	if given.Normalize != nil {
		return
	}
	taken := "ImageNet's mean and std"
	if !c.Normalize.Like(imageNet().Mean, imageNet().Std) {
		taken = fmt.Sprintf("mean %v and std %v", c.Normalize.Mean, c.Normalize.Std)
	}
	if o.Size == 0 {
		taken += fmt.Sprintf(", and a size of %d x %[1]d pixels", cmp.Or(given.Size, c.Size))
	}
	m.Notes = append(m.Notes, fmt.Sprintf("%s does not specify its preprocessing; assuming %s (to override this, put it in its own folder with a %s)", m.File, taken, ConfigFile))
}

// revise describes the model as this build does, or with Options.Earlier as those up to b87f006 did, and sets Revised if the two differ.
func (m *Model) revise(f *safetensors.File, b sidecars, sum string, o Options) error {
	match, unknown := m.recognise(f.Tensors, o.Bare)
	metadata := f.Metadata
	read := b // by the earlier builds
	if !m.folder {
		read = (sidecars{parts: b.parts})
		if metadata[ConfigMetadata] != "" {
			b = read
		}
	}
	read, earlier := read.or(metadata), *m
	earlier.Notes = slices.Clone(m.Notes)
	refused := earlier.describe(*match, unknown, read, Options{Size: o.Size, Bare: o.Bare, Earlier: true})
	earlier.Digest = read.digest(&earlier, sum)
	m.Digest = earlier.Digest
	if err := m.describe(*match, unknown, b.or(metadata).preferNested(), Options{Size: o.Size, Bare: o.Bare}); err != nil {
		return err
	}
	if refused == nil {
		m.compare(earlier, o)
	}
	return nil
}

// compare sets Revised if an earlier build computed other features, and takes that build's model if the options ask for it.
func (m *Model) compare(earlier Model, o Options) {
	now := m.computation()
	if now == earlier.computation() && m.Config.Transformer.Activation == earlier.Config.Transformer.Activation {
		return
	}
	m.Revised = fmt.Sprintf("%x", sha256.Sum256([]byte(m.Digest+now)))
	if o.Earlier {
		earlier.Revised = m.Revised
		*m = earlier
	}
}

// computation is all that features depend on, besides the weights.
func (m *Model) computation() string {
	c := m.Config
	return fmt.Sprintln(c.Architecture, m.Epsilon, c.Size, c.Resize, c.Rounded, c.Interpolation, c.Crop, c.Normalize)
}
