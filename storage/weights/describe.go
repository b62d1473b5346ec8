package weights

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// ConfigMetadata is the key of a student's config.json in the metadata of its weights.
const ConfigMetadata = "pupil.config"

// beside are texts that lie beside weights and describe them; nil: there is none.
type beside struct {
	config, preprocessor []byte
	parts                string // files with the weights, where these are cut in several, as sha256sum prints them
}

// or adds the config.json that the weights' own file may have, where none lies beside them.
func (b beside) or(metadata map[string]string) beside {
	if text, ok := metadata[ConfigMetadata]; ok && b.config == nil {
		b.config = []byte(text)
	}
	return b
}

// digest names the bytes that a model was made of.
func (b beside) digest(m *Model, data []byte) string {
	sum := fmt.Sprintf("%x", sha256.Sum256(data))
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

// describe says what the network is, by its weights and by what lies beside them.
func (m *Model) describe(from library, b beside, o Options) (err error) {
	b.config, b.preprocessor = unmarked(b.config), unmarked(b.preprocessor)
	if !o.Bare {
		m.leaveClassifier()
	}
	c, unknown := recognise(m.Tensors)
	c.Size = cmp.Or(o.Size, c.Size, imageNetSize)
	m.Config = c
	var f *foreign
	if b.config != nil {
		if f, err = decodeForeign(b.config); err != nil && !o.Bare {
			return fmt.Errorf("%s: %w", ConfigFile, err)
		}
	}
	if err := m.variant(from, f, b.config); err != nil {
		return err
	}
	if o.Bare { // its user prepares images in its own way, and is only told a normalisation that is written down
		if b.config == nil && b.preprocessor == nil || m.prepare(from, f, b, o) != nil {
			m.Config.Normalize = nil
		}
		return nil
	}
	if err = m.prepare(from, f, b, o); m.Written == nil && unknown != nil {
		return unknown
	} else if err != nil {
		return err
	}
	if m.Config.Hidden > 0 && b.config == nil {
		m.Notes = append(m.Notes, fmt.Sprintf("the classifier in %s has a hidden layer, behind which ReLU is taken to be", m.File))
	}
	if f != nil && f.Problem == "multi_label_classification" {
		m.Notes = append(m.Notes, ConfigFile+" has problem_type multi_label_classification, but probabilities here add up to 1: rely on their order only")
	}
	if note := m.Config.doubt(); note != "" {
		m.Notes = append(m.Notes, note)
	}
	return nil
}

// variant tells how the network computes where that does not show in its weights: its padding, and its batch norms' epsilon.
func (m *Model) variant(from library, f *foreign, config []byte) error {
	var named struct{ Architecture string } // timm's, or ours
	_ = json.Unmarshal(config, &named)      // what is wrong with it has been said
	if f == nil {
		f = &foreign{Padding: true, Epsilon: 1e-3}
	}
	m.Epsilon = 1e-5
	switch {
	case from == timmV3 && (strings.HasPrefix(named.Architecture, "tf_") || strings.HasPrefix(m.File, "tf_")):
		m.Epsilon = 1e-3
		m.Config.Architecture += tensorFlow
	case from == timmV3:
	case from == transformersMobile:
		m.Epsilon = f.Epsilon
		if f.Padding {
			m.Config.Architecture += tensorFlow
		}
	case strings.HasSuffix(named.Architecture, tensorFlow) || strings.HasPrefix(m.Config.Architecture, "mobilenet_v3"):
		m.Epsilon = 1e-3
	}
	if epsilon, ok := f.Arguments["bn_eps"].(float64); ok {
		m.Epsilon = float32(epsilon)
	}
	return f.check(from)
}

// prepare finds out how the network's images are prepared: as the files beside the weights say, and where they do not, as the library does
// that wrote them.
func (m *Model) prepare(from library, f *foreign, b beside, o Options) error {
	c, ours := &m.Config, b.config != nil && f == nil
	given := *c
	if ours {
		if whole, err := given.overlay(b.config); err != nil {
			return fmt.Errorf("%s: %w", ConfigFile, err)
		} else if whole {
			m.Config, m.Written = given, b.config
			return nil
		}
	}
	if f != nil {
		c.Classes = f.classes(c.Outputs)
	}
	c.Rounded = true
	switch {
	case f != nil && (f.timm() || o.Earlier) || b.preprocessor != nil || !o.Earlier && (f != nil || from == transformersMobile):
		if err := m.follow(from, f, b.preprocessor, o); err != nil {
			return err
		}
		if b.config == nil && c.Normalize == nil {
			m.assume(from, given, o)
		}
	case !ours || !o.Earlier:
		m.assume(from, given, o)
	}
	if !ours {
		return nil
	}
	if !o.Earlier && given.Size != c.Size && bytes.Contains(b.config, []byte(`"size"`)) {
		c.resized(given.Size)
	}
	_, err := c.overlay(b.config)
	return err
}

// follow prepares images as timm or transformers do.
func (m *Model) follow(from library, f *foreign, preprocessor []byte, o Options) error {
	timm := f != nil && f.timm()
	if f != nil {
		from = cmp.Or(map[string]library{"resnet": transformersResNet, "mobilenet_v2": transformersMobile}[f.Type], from)
	}
	if preprocessor != nil && o.Earlier || !timm && !o.Earlier {
		p, err := decodeProcessor(preprocessor, from, o.Size, o.Earlier)
		if err == nil {
			err = p.apply(&m.Config, o.Earlier)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", preprocessorFile, err)
		}
		if c := m.Config; preprocessor == nil {
			m.Notes = append(m.Notes, fmt.Sprintf("there is no %s beside %s, so the defaults of transformers are taken: %d pixels, mean and "+
				"deviation 0.5. Most models have other values: fetch that file, too", preprocessorFile, m.File, c.Size))
		}
	}
	if f == nil || !timm && !o.Earlier {
		return nil
	}
	p := f.timmPreparation
	if f.keys["pretrained_cfg"] != nil {
		p = f.Pretrained
	}
	if err := p.apply(&m.Config, o.Earlier); err != nil {
		return fmt.Errorf("%s: %w", ConfigFile, err)
	}
	return nil
}

// improved finds torchvision's weights IMAGENET1K_V2 by the first digits of their SHA-256, with which their names end. They want 232 pixels.
var improved = regexp.MustCompile(`(^|-)(11ad3fa6|cd907fc2|7ebf99e0|5c1a4163)`)

// assume prepares images as for ImageNet, which is known to be right for the weights of 1,000 classes that torchvision and timm publish.
// given is what the user's own config.json says.
func (m *Model) assume(from library, given Config, o Options) {
	c := &m.Config
	if c.Channels != 3 || given.Normalize != nil { // whoever writes that down knows the preparation
		return
	}
	c.Normalize = imageNet()
	if c.Outputs == 1000 && c.Size == imageNetSize {
		c.Resize = 256
		if !o.Earlier && (improved.MatchString(m.File) || improved.MatchString(m.Digest)) {
			c.Resize = 232
		}
		if !o.Earlier && (from == timmV2 || from == timmV3) {
			c.Interpolation = bicubic
		}
		return
	}
	taken := "ImageNet's mean and deviation are taken"
	if o.Size == 0 {
		taken = fmt.Sprintf("ImageNet's mean and deviation, and a size of %d x %d pixels are taken", given.Size, given.Size)
	}
	m.Notes = append(m.Notes, fmt.Sprintf("%s does not say what its images were like; %s (a %s beside it, in a folder of their own, can say "+
		"otherwise)", m.File, taken, ConfigFile))
}

// revise describes the model as this build does, or with Options.Earlier as those up to b87f006 did, and sets Revised if the two differ.
func (m *Model) revise(from library, b beside, metadata map[string]string, data []byte, o Options) error {
	read := b // by the earlier builds
	if !m.folder {
		if read = (beside{parts: b.parts}); metadata[ConfigMetadata] != "" {
			b = read
		}
	}
	read, earlier := read.or(metadata), *m
	earlier.Tensors, earlier.Notes = slices.Clone(m.Tensors), slices.Clone(m.Notes)
	refused := earlier.describe(from, read, Options{Size: o.Size, Bare: o.Bare, Earlier: true})
	earlier.Digest = read.digest(&earlier, data)
	m.Digest = earlier.Digest
	if err := m.describe(from, b.or(metadata), Options{Size: o.Size, Bare: o.Bare}); err != nil {
		return err
	}
	if now := m.computation(); refused == nil && now != earlier.computation() {
		m.Revised = fmt.Sprintf("%x", sha256.Sum256([]byte(m.Digest+now)))
	}
	if o.Earlier && m.Revised != "" {
		earlier.Revised = m.Revised
		*m = earlier
	}
	return nil
}

// computation is all that features depend on, beside the weights.
func (m *Model) computation() string {
	c := m.Config
	return fmt.Sprintln(c.Architecture, m.Epsilon, c.Size, c.Resize, c.Rounded, c.Interpolation, c.Crop, c.Normalize)
}
