package job

import "pupil/internal/net/arch"

// Values of dataset.broken.
const (
	BrokenFail = "fail"
	BrokenSkip = "skip"
)

// Values of wire.
const (
	WireInt32 = "int32"
	WireInt16 = "int16"
)

// Values of loss.*.features.
const (
	FeaturesLogits = "logits"
	FeaturesPooled = "pooled"
	FeaturesMap    = "map"
)

// Values of views.policy.
const (
	PolicyIndependent = "independent"
	PolicyNested      = "nested"
	PolicySame        = "same"
)

// Names of the terms of the loss.
const (
	TermPriorMutualInformation = "prior_mutual_information"
	TermKL                     = "kl"
	TermL2                     = "l2"
	TermCosine                 = "cosine"
	TermCrossEntropy           = "cross_entropy"
	TermContrastive            = "contrastive"
	TermPseudoLabels           = "pseudo_labels"
)

// Values of loss.*.feature_order.
const (
	OrderContiguous = "contiguous"
	OrderPermuted   = "permuted"
)

// Values of loss.*.joint, posterior, prior.distribution and prior.update.
const (
	JointProduct   = "product"
	JointSymmetric = "symmetric"

	PosteriorConditional = "conditional"
	PosteriorSample      = "sample"
	PosteriorMixture     = "mixture"

	PriorGaussian = "gaussian"
	PriorLaplace  = "laplace"

	UpdateNatural  = "natural"
	UpdateMaximize = "maximize"
	UpdateMinimize = "minimize"
	UpdateNone     = "none"
)

// Names of the optimisers and schedules.
const (
	OptimizerAdamW = "adamw"
	OptimizerLARS  = "lars"
	OptimizerMuon  = "muon"
	OptimizerSGD   = "sgd"

	ScheduleConstant = "constant"
	ScheduleCosine   = "cosine"
	ScheduleOneCycle = "one_cycle"
	ScheduleStep     = "step"
)

// Values of checkpoint.metric.
const (
	MetricLoss        = "loss"
	MetricInformation = "mutual_information"
	MetricAccuracy    = "accuracy"       // of the student's logits on the labels of a batch
	MetricRank        = "effective_rank" // of the student's features
	MetricHeldOut     = "held_out_accuracy"
)

// Architectures lists the names that student.architecture may have besides onnx, sorted. A name ending in _cifar is the variant for
// small images: its stem keeps their resolution; _tf pads as TensorFlow does.
func Architectures() []string { return arch.Names() }

// Pretrained lists the names that teacher.model and student.init accept besides locations, sorted: networks whose weights
// torchvision or YOLOX publishes.
func Pretrained() []string {
	return []string{"mobilenet_v2", "mobilenet_v3_large", "mobilenet_v3_small", "resnet101", "resnet18", "resnet34", "resnet50", "yolox_nano", "yolox_tiny"}
}

// Moments returns how many values an optimiser keeps for each weight, or 0 for an unknown one.
func Moments(optimizer string) int {
	return map[string]int{OptimizerAdamW: 2, OptimizerMuon: 2, OptimizerLARS: 1, OptimizerSGD: 1}[optimizer]
}
