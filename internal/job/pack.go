package job

import (
	"slices"
	"strings"

	"pupil/internal/data/assume"
	"pupil/internal/data/source"
)

// Pack has a cluster's workers pack images into Dataset.Train and Dataset.Test. Such a job trains nothing, unless For says so.
type Pack struct {
	Images     string  `yaml:"images" json:"images"`
	Unlabelled string  `yaml:"unlabelled" json:"unlabelled,omitempty"`
	Classes    string  `yaml:"classes" json:"classes,omitempty"` // with slashes between them
	HoldOut    float64 `yaml:"hold_out" json:"hold_out,omitempty"`

	Sites    string `yaml:"sites" json:"sites,omitempty"`       // see SiteList
	Withheld string `yaml:"withheld" json:"withheld,omitempty"` // the sites whose unlabelled images are not trained on, with slashes between them

	Task        string `yaml:"task" json:"task,omitempty"` // "": it is detected
	Labels      string `yaml:"labels" json:"labels,omitempty"`
	ImageColumn string `yaml:"image_column" json:"image_column,omitempty"`
	LabelColumn string `yaml:"label_column" json:"label_column,omitempty"`
	Encoding    string `yaml:"encoding" json:"encoding,omitempty"`
	Assume      string `yaml:"assume" json:"assume,omitempty"`
	Groups      string `yaml:"groups" json:"groups,omitempty"`
	FindGroups  bool   `yaml:"find_groups" json:"find_groups,omitempty"`

	Limit int `yaml:"limit" json:"limit,omitempty"` // on the training images without a label; 0: none

	Faces string `yaml:"faces" json:"faces,omitempty"` // a folder that says how to cut faces out of the images; "": they are packed whole

	Listing string `yaml:"listing" json:"listing,omitempty"` // a folder in which a plan leaves its listing of the buckets; "": there is none

	For string `yaml:"for" json:"for,omitempty"` // "": for other runs
}

// The values of Pack.For.
const (
	PackForTrain  = "train"  // the same run then trains on the datasets; one that exists is not packed again
	PackForPlan   = "plan"   // all images are counted, but only a sample and those that the workers hold out are packed
	PackForUpdate = "update" // the images keep their bytes, classes and splits
)

// IsLabelKeyword reports whether a value of Pack.Labels says where the classes come from, instead of naming a file.
func IsLabelKeyword(labels string) bool {
	return slices.Contains([]string{source.Folders, source.Subfolders, source.Names, source.None}, labels)
}

// LabelFile returns the URL in Labels, or "" if that is a keyword.
func (p *Pack) LabelFile() string {
	if isURL(p.Labels) {
		return p.Labels
	}
	return ""
}

// PackSite is where the images of a site are.
type PackSite struct{ Name, URL string }

// AddSite adds one to Sites.
func (p *Pack) AddSite(s PackSite) {
	p.Sites = strings.TrimPrefix(p.Sites+" "+s.Name+"="+strings.ReplaceAll(s.URL, " ", "%20"), " ")
}

// SiteList returns the Sites.
func (p *Pack) SiteList() (sites []PackSite) {
	for word := range strings.SplitSeq(p.Sites, " ") {
		if name, url, _ := strings.Cut(word, "="); word != "" {
			sites = append(sites, PackSite{name, url})
		}
	}
	return sites
}

func packFields() []Field {
	text := func(key, meaning string) Field {
		return Field{Path: "pack." + key, Type: TypeText, Default: `""`, Meaning: meaning}
	}
	return []Field{
		{
			Path: "pack", Type: TypeSection,
			Meaning: "A cluster's workers [pack images](cluster.md#images-in-a-bucket) into dataset.train and dataset.test, and a val split beside test into dataset.validation.",
		},
		{Path: "pack.images", Type: TypeLocation, Required: true, Meaning: "Images in [any layout](datasets.md)."},
		{Path: "pack.unlabelled", Type: TypeLocation, Default: `""`, Meaning: "More images, without labels."},
		text("sites", "The images of [sites](sites.md), as NAME=URL with spaces between them. Some of each are held out."),
		text("withheld", "The names of the sites whose unlabelled images are not trained on, separated by slashes."),
		text("classes", "Class names, separated by slashes. Images in other folders are unlabelled."),
		{
			Path: "pack.hold_out", Type: TypeNumber, Default: "0", Bounds: closed(-1, 0.9),
			Meaning: "Share of each class to hold out, unless the images have splits. 0 is automatic, and -1 is none.",
		},
		{
			Path: "pack.limit", Type: TypeInteger, Unit: "images", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Limit on the training images without a label, which are then taken evenly from all. 0 means all.",
		},
		text("task", "As `--task`."),
		text("labels", "As `--labels`: a keyword, or the URL of a file."),
		text("image_column", "That file's column of images."),
		text("label_column", "Its column of labels, or several with commas."),
		text("encoding", "Its text encoding."),
		text("assume", "As `--assume`."),
		text("groups", "As `--groups`."),
		{Path: "pack.find_groups", Type: TypeBoolean, Default: "false", Meaning: "Without pack.groups, use the [groups](accuracy.md#groups) that a table or the paths plainly name."},
		{
			Path: "pack.faces", Type: TypeLocation, Default: `""`,
			Meaning: "Pack the images' aligned faces instead. This folder has YuNet as finder.onnx, and a config.json with the faces' size and landmarks.",
		},
		{
			Path: "pack.listing", Type: TypeLocation, Default: `""`,
			Meaning: "A folder in which a run for a plan leaves its list of the buckets' objects. A later run takes that list, if it is there, instead of making one.",
		},
		{
			Path: "pack.for", Type: TypeChoice, Values: []string{PackForTrain, PackForPlan, PackForUpdate}, Default: `""`,
			Meaning: "With train, the run packs the datasets that do not exist yet, and then trains. Otherwise it only packs: for plan, a sample and the " +
				"held-out images; for update, the images unchanged.",
		},
	}
}

func (d *decoder) checkPack(s *Spec) {
	p := s.Pack
	if p == nil {
		return
	}
	if s.Teacher != nil && !s.Trains() {
		d.fault("pack", "is set, but so is teacher; a job either packs images or uses them, unless it trains a student with pack.for: train")
	}
	if p.Faces != "" && p.For != "" {
		d.fault("pack.faces", "is set, but so is pack.for; pack the faces in a job of their own")
	}
	for _, s := range p.SiteList() {
		if s.Name == "" || strings.Contains(s.Name, "/") || !isURL(s.URL) || hasCredentials(s.URL) {
			d.fault("pack.sites", "must be words such as north=s3://photos/north, with URLs that have no keys")
			break
		}
	}
	if p.Sites != "" && (p.Faces != "" || p.For == PackForUpdate) {
		d.fault("pack.sites", "is set, but faces and the images of an update have no sites; remove it")
	}
	if _, err := assume.Parse(p.Assume); err != nil {
		d.fault("pack.assume", "is wrong: %v", err)
	}
	if p.Labels != "" && !IsLabelKeyword(p.Labels) && (p.LabelFile() == "" || hasCredentials(p.Labels)) {
		d.fault("pack.labels", "must be folders, subfolders, names, none, or a URL without keys that the workers can read")
	}
}
