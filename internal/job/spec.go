package job

import (
	"slices"
	"strings"

	"pupil/internal/net/arch"
)

// Spec is a whole job. Types, units, defaults and bounds of every key are in [Fields], and from there in docs/job.md;
// the comments here are reminders for readers of the code.
//
// A Spec that [Decode] returned has every default filled in. Its JSON is itself a job file.
type Spec struct {
	Name           string     `yaml:"name" json:"name"`                                 // names the run's folder; not part of the digest
	Task           string     `yaml:"task" json:"task,omitempty"`                       // "": classes
	Seed           uint64     `yaml:"seed" json:"seed"`                                 // of all randomness
	Dataset        Dataset    `yaml:"dataset" json:"dataset"`                           //
	Pack           *Pack      `yaml:"pack" json:"pack,omitempty"`                       // nil: the datasets are there
	Teacher        *Teacher   `yaml:"teacher" json:"teacher"`                           // nil: supervised training on labels
	Student        Student    `yaml:"student" json:"student"`                           //
	Views          Views      `yaml:"views" json:"views"`                               //
	Batch          int        `yaml:"batch" json:"batch"`                               // images per step, across all lanes
	Lanes          int        `yaml:"lanes" json:"lanes"`                               // divides Batch
	Wire           string     `yaml:"wire" json:"wire"`                                 // WireInt32 or WireInt16: of the gradients' sums
	GradientBits   int        `yaml:"gradient_bits" json:"gradient_bits,omitempty"`     // to which the largest gradient of a large tensor is rounded; 0: all that fit
	GradientRank   int        `yaml:"gradient_rank" json:"gradient_rank,omitempty"`     // of the projections that are summed in place of weight gradients; 0: none
	ProjectionRank int        `yaml:"projection_rank" json:"projection_rank,omitempty"` // the same for Student.Projection, with a GradientRank
	WideStatistics bool       `yaml:"wide_statistics" json:"wide_statistics,omitempty"` // the batch norms' statistics are summed with 64 bits
	Bucket         int        `yaml:"bucket" json:"bucket"`                             // bytes of gradients that are sent together; 0: automatic
	Steps          int        `yaml:"steps" json:"steps"`                               // optimiser steps; 0: Epochs says how long
	Epochs         float64    `yaml:"epochs" json:"epochs"`                             // passes over the dataset; 0: Steps says how long
	Loss           []Term     `yaml:"loss" json:"loss"`                                 // summed by weight; never empty
	Optimizer      Optimizer  `yaml:"optimizer" json:"optimizer"`                       //
	Schedule       Schedule   `yaml:"schedule" json:"schedule"`                         // of the learning rate
	Average        Average    `yaml:"average" json:"average"`                           // of the weights over the steps
	Collapse       Collapse   `yaml:"collapse" json:"collapse"`                         // when to stop a job whose student merges the classes
	Plateau        Plateau    `yaml:"plateau" json:"plateau,omitzero"`                  // early stopping
	Cooldown       Cooldown   `yaml:"cooldown" json:"cooldown,omitzero"`                // an early end with a decay
	Retime         Retime     `yaml:"retime" json:"retime,omitzero"`                    // changes of the length during the run
	Health         Health     `yaml:"health" json:"health"`                             // extra measurements
	Checkpoint     Checkpoint `yaml:"checkpoint" json:"checkpoint"`                     //
	Evaluate       Evaluate   `yaml:"evaluate" json:"evaluate"`                         // what is measured at the end
}

// Dataset says where the packed images are. Load turns paths into URLs.
type Dataset struct {
	Train  string `yaml:"train" json:"train"`   //
	Test   string `yaml:"test" json:"test"`     // held-out images; "" skips the evaluation
	Broken string `yaml:"broken" json:"broken"` // BrokenFail or BrokenSkip: how to handle an undecodable image
	Chunk  int    `yaml:"chunk" json:"chunk"`   // consecutive images of a shard that stay together in an epoch's order

	Validation string `yaml:"validation" json:"validation,omitempty"` // held-out images that make the run's choices, so that Test only measures; "": Test does both

	Refit       bool   `yaml:"refit" json:"refit,omitempty"`               // the last steps also train on Test
	RefitSHA256 string `yaml:"refit_sha256" json:"refit_sha256,omitempty"` // but only if its images have this checksum; "": any

	Partial bool `yaml:"partial" json:"partial,omitempty"` // some masks or boxes leave classes unknown
	Faces   bool `yaml:"faces" json:"faces,omitempty"`     // the images are faces, aligned to the teacher's landmarks

	Assisted bool `yaml:"assisted" json:"assisted,omitempty"` // some labels of Train are a model's guesses, so no accuracy is estimated from them

	Sites string `yaml:"sites" json:"sites,omitempty"` // where some of the images were taken, with slashes between the names; "": all are from home
}

// SiteNames returns the names in Sites.
func (d Dataset) SiteNames() []string {
	return strings.FieldsFunc(d.Sites, func(r rune) bool { return r == '/' })
}

// Teacher is a trained network: a folder with model.safetensors and config.json.
type Teacher struct {
	Model    string `yaml:"model" json:"model"`         // URL; Load converts a path
	Winograd bool   `yaml:"winograd" json:"winograd"`   // use Winograd's algorithm for 3 x 3 convolutions
	Int8     bool   `yaml:"int8" json:"int8,omitempty"` // the coarser forerunner of Quantized
	Size     int    `yaml:"size" json:"size,omitempty"` // input height and width in pixels; 0: the model's, else the student's

	Quantized bool `yaml:"quantized" json:"quantized,omitempty"` // it computes in int8 and int16
	Coarse    bool `yaml:"coarse" json:"coarse,omitempty"`       // The integers are coarser for the views that only the student learns from.

	Head    Head   `yaml:"head" json:"head,omitzero"`
	Second  Second `yaml:"second" json:"second,omitzero"`
	Kept    Kept   `yaml:"kept" json:"kept,omitzero"`
	Once    bool   `yaml:"once" json:"once,omitempty"`       // it sees each image once, and terms on pooled features compare the stored ones
	Patches int    `yaml:"patches" json:"patches,omitempty"` // with Once: principal components of its stored maps, which terms on the map compare; 0: none
	Only    bool   `yaml:"only" json:"only,omitempty"`       // the run ends after feature extraction
	Report  string `yaml:"report" json:"report,omitempty"`   // with Only: ReportTrial or ReportSample; "": none
	Store   string `yaml:"store" json:"store,omitempty"`     // URL of the extracted features; "": in the run's storage

	SHA256 string `yaml:"sha256" json:"sha256,omitempty"` // expected hash of the weights file; "": any
}

// The values of Teacher.Report.
const (
	ReportTrial  = "trial"  // a head is cross-validated on the labelled images
	ReportSample = "sample" // a head labels the other images
)

// Second is another network whose features the Head takes along with the teacher's. Its fields are as in Teacher.
type Second struct {
	Model     string `yaml:"model" json:"model,omitempty"` // "": there is none
	SHA256    string `yaml:"sha256" json:"sha256,omitempty"`
	Size      int    `yaml:"size" json:"size,omitempty"`
	Quantized bool   `yaml:"quantized" json:"quantized,omitempty"`
}

// Kept is a file with the teacher's features of some of the images, which are then not computed.
type Kept struct {
	Features string `yaml:"features" json:"features,omitempty"` // URL of an .npy whose names are checksums; "": there is none
	SHA256   string `yaml:"sha256" json:"sha256,omitempty"`     // of that file and its names
}

// Head gives a teacher the dataset's classes. The teacher then sees each image once, before the first step, and the student learns the head's
// predictions.
type Head struct {
	Fit         bool    `yaml:"fit" json:"fit,omitempty"`
	Information float64 `yaml:"information" json:"information,omitempty"` // weight of the prior mutual information of unlabelled images
	Prompt      string  `yaml:"prompt" json:"prompt,omitempty"`           // template for class names, for a teacher with a text tower; "": none
	Labelled    int     `yaml:"labelled" json:"labelled,omitempty"`       // limit on the labelled images that the teacher sees; 0: all
	Balance     float64 `yaml:"balance" json:"balance,omitempty"`         // as Term.Balance, for the head and for kl on its logits
	LabelPrior  bool    `yaml:"label_prior" json:"label_prior,omitempty"` // as Term.LabelPrior, for the head and for kl on its logits

	Own bool `yaml:"own" json:"own,omitempty"` // the teacher's last layer takes the place of the fitted one

	Open     bool `yaml:"open" json:"open,omitempty"`         // some unlabelled images may be of other classes
	Clusters bool `yaml:"clusters" json:"clusters,omitempty"` // at a site, the prior keeps up with the joint, and the classes are checked against the clusters
	Outliers bool `yaml:"outliers" json:"outliers,omitempty"` // those that are far from all labelled images get no class

	CheckClaims bool `yaml:"check_claims" json:"check_claims,omitempty"` // a class gives back the unlabelled images of one with fewer labels

	Descriptions string `yaml:"descriptions" json:"descriptions,omitempty"` // read in place of class names: "cat=tabby cat|kitten,dog=puppy"
	Refine       bool   `yaml:"refine" json:"refine,omitempty"`             // make the zero-shot scores of similar images agree
	Calibrate    bool   `yaml:"calibrate" json:"calibrate,omitempty"`       // correct those scores by the labels first
	Other        string `yaml:"other" json:"other,omitempty"`               // the class of the images that no name fits; "": none

	Detect     bool `yaml:"detect" json:"detect,omitempty"`         // the teacher finds the objects that the prompt names
	Tiles      int  `yaml:"tiles" json:"tiles,omitempty"`           // along a side, in which it also sees each image; 0: none
	Unlabelled int  `yaml:"unlabelled" json:"unlabelled,omitempty"` // limit on the unlabelled images that it sees; 0: all
	Trained    bool `yaml:"trained" json:"trained,omitempty"`       // it has classes of its own, which the names choose among
	Native     bool `yaml:"native" json:"native,omitempty"`         // such a detector's ONNX file runs as in its makers' programs
	Crowds     bool `yaml:"crowds" json:"crowds,omitempty"`         // up to 1,000 of its boxes are kept, after the choice of classes
	Rescale    bool `yaml:"rescale" json:"rescale,omitempty"`       // correct its boxes for an input that is smaller than its own
	Crops      int  `yaml:"crops" json:"crops,omitempty"`           // limit on an image's boxes that Teacher.Second names; 0: none

	Components int `yaml:"components" json:"components,omitempty"` // principal ones of the patch features, which terms on the map compare; 0: none
}

// FitsHead reports whether the teacher's logits come from a Head.
func (s *Spec) FitsHead() bool { return s.Teacher != nil && s.Teacher.Head.Fit }

// AimsAtRecall reports whether the job's student is to find all classes equally well. Its decisions then go by the mean recall, and not by the accuracy.
func (s *Spec) AimsAtRecall() bool {
	return s.FitsHead() && s.Teacher.Head.LabelPrior || slices.ContainsFunc(s.Loss, func(t Term) bool { return t.LabelPrior })
}

// Balance is how far the job makes its classes count alike, from 0 to 1.
func (s *Spec) Balance() (balance float64) {
	if s.AimsAtRecall() {
		return 1
	} else if s.FitsHead() {
		balance = s.Teacher.Head.Balance
	}
	for _, t := range s.Loss {
		balance = max(balance, t.Balance)
	}
	return balance
}

// LearnsStored reports whether the student learns the teacher's stored features.
func (s *Spec) LearnsStored() bool {
	return s.Teacher != nil && s.Teacher.Once && (s.Uses(FeaturesPooled) || s.Patches() > 0)
}

// Patches is teacher.patches, or 0 if the job's student has no use for the teacher's maps.
func (s *Spec) Patches() int {
	if s.Teacher == nil || !s.Teacher.Only && !s.Uses(FeaturesMap) {
		return 0
	}
	return s.Teacher.Patches
}

// Trains reports whether the job has a student to train.
func (s *Spec) Trains() bool {
	return (s.Pack == nil || s.Pack.For == PackForTrain) && (s.Teacher == nil || !s.Teacher.Only)
}

// Looks reports whether the job starts with feature extraction, in which the teacher sees each image once.
func (s *Spec) Looks() bool {
	return s.Teacher != nil && (s.Teacher.Head.Fit || s.Teacher.Once || s.Teacher.Only)
}

// Student is the network to train.
type Student struct {
	Architecture string  `yaml:"architecture" json:"architecture"` // one of Architectures, or onnx
	Width        float64 `yaml:"width" json:"width"`               // width multiplier
	Outputs      int     `yaml:"outputs" json:"outputs"`           // of the logits; 0: the teacher's or the dataset's
	Projection   bool    `yaml:"projection" json:"projection"`     // a linear layer between pooled features and the loss
	Size         int     `yaml:"size" json:"size"`                 // input height and width in pixels
	Channels     int     `yaml:"channels" json:"channels"`         // 1 or 3
	Init         string  `yaml:"init" json:"init"`                 // URL of a folder with model.safetensors; "": random

	TrainSize int `yaml:"train_size" json:"train_size,omitempty"` // height and width of the views in training; 0: Size
	HalfEvery int `yaml:"half_every" json:"half_every,omitempty"` // One step in so many halves them, as a quick student does; 0: none.

	ChooseSize bool `yaml:"choose_size" json:"choose_size,omitempty"` // The finished student has TrainSize in place of Size if it gives the same answers there.

	Widths string `yaml:"widths" json:"widths,omitempty"` // of a cut network's layers; see arch.Widths

	IdentityInit bool `yaml:"identity_init" json:"identity_init,omitempty"` // random weights begin close to the identity

	ZeroClassifier bool `yaml:"zero_classifier" json:"zero_classifier,omitempty"` // A last layer that Init lacks starts at zero.
	Solve          int  `yaml:"solve" json:"solve,omitempty"`                     // The last layer is fitted again to so many images after the last step.

	Freeze      int  `yaml:"freeze" json:"freeze,omitempty"`             // stages, from the first, that keep the weights of Init
	FreezeNorms bool `yaml:"freeze_norms" json:"freeze_norms,omitempty"` // batch norms keep the statistics of Init
	Continues   bool `yaml:"continues" json:"continues,omitempty"`       // Init is an earlier student, whose classes keep their weights
	Replaces    bool `yaml:"replaces" json:"replaces,omitempty"`         // the student keeps the teacher's feature space, and can take its place

	Integer float64 `yaml:"integer" json:"integer,omitempty"` // the last share of the steps, which round weights and activations to int8

	Draft bool `yaml:"draft" json:"draft,omitempty"` // the trained student reads large JPEGs at a fraction of their size

	// Of masks and boxes:
	Decoder int     `yaml:"decoder" json:"decoder,omitempty"` // stride of the map of logits
	Pyramid int     `yaml:"pyramid" json:"pyramid,omitempty"` // channels of a decoder with residual blocks; 0: the plain decoder
	Aligned bool    `yaml:"aligned" json:"aligned,omitempty"` // a cell's score learns how well its box fits
	Resize  int     `yaml:"resize" json:"resize,omitempty"`   // pixels of an image's shorter side, of which Size is a crop; 0: Size
	Aspect  float64 `yaml:"aspect" json:"aspect,omitempty"`   // the images' usual width / height, for exports; 0: 1

	Letterbox    float64 `yaml:"letterbox" json:"letterbox,omitempty"`         // side of a file for yolo, over Resize; 0: that of a usual image
	CompareStart string  `yaml:"compare_start" json:"compare_start,omitempty"` // the split on which Init must not beat the trained detector; "": none

	InitSHA256 string `yaml:"init_sha256" json:"init_sha256,omitempty"` // expected hash of Init's weights file; "": any
	Origin     string `yaml:"origin" json:"origin,omitempty"`           // checksum of the weights beside Init that the student starts from; "": Init's own

	// Renamed has OLD=NEW for each class of Init that has another name now. A split class has several pairs, among them OLD=OLD if a part keeps the name.
	Renamed []string `yaml:"renamed" json:"renamed,omitempty"`
}

// Backbone describes the student's network without its heads.
func (s Student) Backbone() arch.Config {
	return arch.Config{Architecture: s.Architecture, Width: s.Width, Widths: arch.Widths(s.Widths), Size: s.Size, Channels: s.Channels}
}

// Views are the two augmentations of one image. Without a teacher only the student's is used, whatever the policy.
// Student already has what [Decode] derived by Strength, which only says where the numbers came from.
type Views struct {
	Teacher  View    `yaml:"teacher" json:"teacher"`
	Student  View    `yaml:"student" json:"student"`
	Strength float64 `yaml:"strength" json:"strength"`           // that Student was derived with; 0: it was not
	Policy   string  `yaml:"policy" json:"policy"`               // PolicyIndependent, PolicyNested or PolicySame
	Mix      float64 `yaml:"mix" json:"mix,omitempty"`           // mixup: the highest share of another image in each
	Repeat   int     `yaml:"repeat" json:"repeat,omitempty"`     // epochs after which the teacher's views repeat; 0: never
	Stored   bool    `yaml:"stored" json:"stored,omitempty"`     // the teacher sees those views before the first step, and its features of them are stored
	Interval int     `yaml:"interval" json:"interval,omitempty"` // epochs after which each image gets another stored view; 0: it has all from the start
	Whole    bool    `yaml:"whole" json:"whole,omitempty"`       // images are squashed to squares, not cropped

	// Of masks and boxes:
	Zoom   float64 `yaml:"zoom" json:"zoom,omitempty"`     // the largest factor by which an image is enlarged or reduced; 0: 1
	Turn   bool    `yaml:"turn" json:"turn,omitempty"`     // by right angles
	Paste  float64 `yaml:"paste" json:"paste,omitempty"`   // probability that a piece of a labelled image covers a part of the view
	Mosaic float64 `yaml:"mosaic" json:"mosaic,omitempty"` // probability that a view is four pieces, each around an object

	MosaicStop float64 `yaml:"mosaic_stop" json:"mosaic_stop,omitempty"` // the last share of the schedule, which has no mosaics; nor has a refit
	CloseUp    float64 `yaml:"close_up" json:"close_up,omitempty"`       // probability that one object fills much of a view

	Background string     `yaml:"background" json:"background,omitempty"` // under transparent pixels; "": the mean colour
	Levels     [2]float64 `yaml:"levels" json:"levels,omitzero"`          // black and white points of 16-bit and float images; zeros: the defaults
}

// View is one augmentation. Its operations run in the order of the fields, except that normalisation comes before
// occlusion. Parameters have torchvision's meanings.
type View struct {
	Crop       Crop       `yaml:"crop" json:"crop"`                       // RandomResizedCrop: crop, then resize
	Shift      float64    `yaml:"shift" json:"shift,omitempty"`           // share of the side: the most that the view is moved, either way
	Flip       float64    `yaml:"flip" json:"flip"`                       // probability of a horizontal flip
	Warp       float64    `yaml:"warp" json:"warp,omitempty"`             // share by which parts of the view are stretched or squeezed
	Rotate     float64    `yaml:"rotate" json:"rotate"`                   // degrees: the angle is uniform in [-Rotate, Rotate]
	Brightness float64    `yaml:"brightness" json:"brightness"`           // b: the factor is uniform in [max(0, 1-b), 1+b]
	Contrast   float64    `yaml:"contrast" json:"contrast,omitempty"`     // as Brightness, of the distance from the mean grey
	Saturation float64    `yaml:"saturation" json:"saturation,omitempty"` // as Brightness, of the distance from grey
	Hue        float64    `yaml:"hue" json:"hue,omitempty"`               // turns: the angle is uniform in [-Hue, Hue]
	Degrade    Degrade    `yaml:"degrade" json:"degrade,omitzero"`        // imitations of poor photographs
	Occlude    Occlude    `yaml:"occlude" json:"occlude"`                 // RandomErasing
	Normalize  *Normalize `yaml:"normalize" json:"normalize"`             // nil: the teacher's, else the dataset's
}

// Crop is a random part of the image, resized to the network's input. Scale and Ratio [1, 1] take the largest centred
// square.
type Crop struct {
	Scale [2]float64 `yaml:"scale" json:"scale"` // share of the area, lowest and highest
	Ratio [2]float64 `yaml:"ratio" json:"ratio"` // width / height, lowest and highest
}

// Degrade has the probabilities that a view is changed in each of these ways.
type Degrade struct {
	Tiny float64 `yaml:"tiny" json:"tiny,omitempty"`
	Grey float64 `yaml:"grey" json:"grey,omitempty"`
	Dark float64 `yaml:"dark" json:"dark,omitempty"`
	Mask float64 `yaml:"mask" json:"mask,omitempty"`

	Backdrop float64 `yaml:"backdrop" json:"backdrop,omitempty"`
}

// Occlude replaces a random rectangle by a value.
type Occlude struct {
	Probability float64    `yaml:"probability" json:"probability"` //
	Scale       [2]float64 `yaml:"scale" json:"scale"`             // share of the area, lowest and highest
	Ratio       [2]float64 `yaml:"ratio" json:"ratio"`             // height / width, lowest and highest
	Value       float64    `yaml:"value" json:"value"`             // after normalisation, so 0 is the mean colour
}

// Normalize is (x - mean) / std for x in [0, 1], with a value for each channel.
type Normalize struct {
	Mean []float64 `yaml:"mean" json:"mean"`
	Std  []float64 `yaml:"std" json:"std"`
}

// Term is one term of the loss. Keys that do not apply to it keep their defaults.
type Term struct {
	Name               string  `yaml:"name" json:"name"`                               // one of the Term names
	Features           string  `yaml:"features" json:"features"`                       // FeaturesLogits, FeaturesPooled or FeaturesMap
	Weight             float64 `yaml:"weight" json:"weight"`                           //
	Ramp               Ramp    `yaml:"ramp" json:"ramp"`                               // a factor on Weight
	FeatureGroups      int     `yaml:"feature_groups" json:"feature_groups"`           // with a softmax each; 0: as the features suggest
	FeatureOrder       string  `yaml:"feature_order" json:"feature_order"`             // before they are cut in groups
	Standardize        bool    `yaml:"standardize" json:"standardize"`                 // the teacher's, by channel
	TeacherTemperature float64 `yaml:"teacher_temperature" json:"teacher_temperature"` // T in softmax(f / T)
	StudentTemperature float64 `yaml:"student_temperature" json:"student_temperature"` // T in softmax(f / T)
	LabelSmoothing     float64 `yaml:"label_smoothing" json:"label_smoothing"`         // cross_entropy
	Balance            float64 `yaml:"balance" json:"balance,omitempty"`               // cross_entropy: how much more images of rare classes count
	LabelPrior         bool    `yaml:"label_prior" json:"label_prior,omitempty"`       // cross_entropy: the labels' log frequencies are added to the logits
	Joint              string  `yaml:"joint" json:"joint"`                             // mutual information: product, ...
	Posterior          string  `yaml:"posterior" json:"posterior"`                     // likewise: conditional, ...
	Prior              Prior   `yaml:"prior" json:"prior"`                             // likewise
	Start              Start   `yaml:"start" json:"start"`                             // likewise

	Signed bool `yaml:"signed" json:"signed,omitempty"` // in place of the feature groups, each channel is set against its negative

	Confidence float64 `yaml:"confidence" json:"confidence,omitempty"` // pseudo_labels: below it a guess is left out
	Trust      float64 `yaml:"trust" json:"trust,omitempty"`           // likewise: the teacher's say, against the averaged student's
}

// Ramp is a factor on a term's weight as training progresses from 0 to 1: From until Begin, To after End, linear between.
type Ramp struct {
	From  float64 `yaml:"from" json:"from"`
	To    float64 `yaml:"to" json:"to"`
	Begin float64 `yaml:"begin" json:"begin"`
	End   float64 `yaml:"end" json:"end"`
}

// Prior is the student's learnable prior: softmax(sum_g w_g (m_g + d_g a_g)), groups g.
type Prior struct {
	Distribution string    `yaml:"distribution" json:"distribution"` // of a, which is drawn once: gaussian, laplace
	Groups       int       `yaml:"groups" json:"groups"`             // G
	Weights      []float64 `yaml:"weights" json:"weights"`           // w_g, a value for each group; empty: all 1
	Mean         []float64 `yaml:"mean" json:"mean"`                 // initial m, a value for each class; empty: all 0
	Deviation    float64   `yaml:"deviation" json:"deviation"`       // initial d
	Update       string    `yaml:"update" json:"update"`             // natural, maximize, minimize, none
	Rate         float64   `yaml:"rate" json:"rate"`                 // natural: eta; maximize, minimize: learning rate
	Bound        float64   `yaml:"bound" json:"bound"`               // minimize: |z| is kept within it, in nats
}

// Start keeps the classes apart while the mutual information is still small: a term KL(teacher || student) whose weight
// falls linearly from KL to 0 over the first Share of all steps.
type Start struct {
	KL    float64 `yaml:"kl" json:"kl"`       // weight at step 0, relative to the term's own; 0 starts cold
	Share float64 `yaml:"share" json:"share"` // of all steps, in (0, 1]
	Hold  bool    `yaml:"hold" json:"hold"`   // the weight does not fall; Share is then not used
}

// Optimizer updates the weights.
type Optimizer struct {
	Name             string     `yaml:"name" json:"name"`                           // adamw, lars, muon, sgd
	LearningRate     float64    `yaml:"learning_rate" json:"learning_rate"`         // at its peak
	WeightDecay      float64    `yaml:"weight_decay" json:"weight_decay"`           // not on biases and norms
	ClipNorm         float64    `yaml:"clip_norm" json:"clip_norm"`                 // of the whole gradient; 0: no bound
	Momentum         float64    `yaml:"momentum" json:"momentum"`                   // sgd, lars, muon
	Nesterov         bool       `yaml:"nesterov" json:"nesterov"`                   // sgd, lars
	TrustCoefficient float64    `yaml:"trust_coefficient" json:"trust_coefficient"` // lars
	Betas            [2]float64 `yaml:"betas" json:"betas"`                         // adamw, muon
	Epsilon          float64    `yaml:"epsilon" json:"epsilon"`                     // adamw, muon

	LayerDecay float64 `yaml:"layer_decay" json:"layer_decay,omitempty"` // the first trained layer's share of the learning rate; 0: all of it
	Relative   bool    `yaml:"relative" json:"relative,omitempty"`       // each tensor's rate follows the scale of its initial values
	Dense      bool    `yaml:"dense" json:"dense,omitempty"`             // Muon also takes the dense layers.
}

// Schedule is the factor on the learning rate.
type Schedule struct {
	Name           string    `yaml:"name" json:"name"`                         // one of the Schedule names
	Warmup         float64   `yaml:"warmup" json:"warmup"`                     // share of all steps with a rising rate
	Final          float64   `yaml:"final" json:"final"`                       // cosine: share of the peak at the end
	Milestones     []float64 `yaml:"milestones" json:"milestones"`             // step: shares of all steps
	Gamma          float64   `yaml:"gamma" json:"gamma"`                       // step: factor at each milestone
	PctStart       float64   `yaml:"pct_start" json:"pct_start"`               // one_cycle: share with a rising rate
	DivFactor      float64   `yaml:"div_factor" json:"div_factor"`             // one_cycle: begins at peak / div_factor
	FinalDivFactor float64   `yaml:"final_div_factor" json:"final_div_factor"` // one_cycle: ends at that / this
}

// Average is an exponential moving average of the weights and running statistics, which the finished student has.
type Average struct {
	Decay  float64 `yaml:"decay" json:"decay"`   // what it keeps in a step; 0: no average
	Warmup bool    `yaml:"warmup" json:"warmup"` // keep less in the first steps
}

// Collapse stops a job whose student merges the classes, before a night of training is wasted. A bound of 0 is off.
type Collapse struct {
	UsedClasses   float64 `yaml:"used_classes" json:"used_classes"`     // minimum share of those that the teacher uses
	Information   float64 `yaml:"information" json:"information"`       // minimum I / log C, in [0, 1)
	EffectiveRank float64 `yaml:"effective_rank" json:"effective_rank"` // minimum, of the student's features
	Patience      int     `yaml:"patience" json:"patience"`             // steps in a row
}

// Health says extra measurements.
type Health struct {
	RankEvery int `yaml:"rank_every" json:"rank_every"` // steps from one effective rank to the next; 0: never
}

// Plateau ends a job successfully once its validation score stops improving.
type Plateau struct {
	Patience int `yaml:"patience" json:"patience,omitempty"` // measurements in a row without a new best; 0: off
	Every    int `yaml:"every" json:"every,omitempty"`       // steps from one to the next; 0: a twentieth of the job
}

// Cooldown shortens a job whose validation scores have stopped improving: its learning rate decays, and its refit follows.
type Cooldown struct {
	Patience int  `yaml:"patience" json:"patience,omitempty"` // scores whose mean must beat that of as many before them; 0: off
	Every    int  `yaml:"every" json:"every,omitempty"`       // steps between scores; 0: automatic
	Shared   bool `yaml:"shared" json:"shared,omitempty"`     // each worker scores its lanes' part of the images
}

// Checkpoint says how often the state is saved.
type Checkpoint struct {
	Every int `yaml:"every" json:"every"` // steps
	Keep  int `yaml:"keep" json:"keep"`   // number of recent checkpoints to keep

	KeepEvery int    `yaml:"keep_every" json:"keep_every"` // also keep multiples of this step; 0: none
	KeepBest  int    `yaml:"keep_best" json:"keep_best"`   // also keep this many with the best Metric
	Metric    string `yaml:"metric" json:"metric"`
	Unsaved   int    `yaml:"unsaved" json:"unsaved"` // limit on steps without a checkpoint; 0: ten times Every
}

// NeedsTeacher reports whether the term compares the student with a teacher.
func (t Term) NeedsTeacher() bool {
	return t.Name != TermCrossEntropy && t.Name != TermContrastive && t.Name != TermPseudoLabels
}

// groups is the number of feature groups if the job file determines it, or 0 if it depends on the width of pooled features.
func (t Term) groups() int {
	if t.FeatureGroups == 0 && (t.Features == FeaturesLogits || t.Signed) {
		return 1
	}
	return t.FeatureGroups
}

// GroupsOf is the number of feature groups of features of some width. Where the file leaves it open, logits are one group,
// and other features are cut into groups of 8 channels, or of the next number that divides the width.
func (t Term) GroupsOf(width int) int {
	const channels = 8
	if n := t.groups(); n > 0 {
		return n
	}
	for n := channels; n < width; n++ {
		if width%n == 0 {
			return width / n
		}
	}
	return 1
}

// Learns reports whether the term's weight is above 0 at some step.
func (t Term) Learns() bool { return t.Weight > 0 && (t.Ramp.From > 0 || t.Ramp.To > 0) }

// Uses reports whether any term uses these features: FeaturesLogits, FeaturesPooled or FeaturesMap. A contrastive term does not count, since it needs
// neither the teacher's features nor a projection.
func (s *Spec) Uses(features string) bool {
	return slices.ContainsFunc(s.Loss, func(t Term) bool { return t.Features == features && t.Name != TermContrastive })
}

// Contrasts reports whether the loss has a contrastive term.
func (s *Spec) Contrasts() bool {
	return slices.ContainsFunc(s.Loss, func(t Term) bool { return t.Name == TermContrastive })
}
