package job

import (
	"slices"

	"pupil/internal/net/anchor"
	"pupil/internal/net/arch"
	"pupil/internal/task/detector"
	"pupil/internal/task/tasks"
)

func jobFields() []Field {
	return []Field{
		{
			Path: "name", Type: TypeText, Required: true,
			Meaning: "Names the run and its folder. Up to 64 characters, no slashes, no leading '.' or '-'.",
		},
		{
			Path: "task", Type: TypeChoice, Values: tasks.Names(), Default: `""`,
			Meaning: "What the student learns. Empty means classes: one class per image. See [tags](tags.md), [numbers](tags.md#numbers), [masks](masks.md) and [boxes](boxes.md). The datasets must be labelled for this task.",
		},
		{
			Path: "seed", Type: TypeInteger, Default: "1", Bounds: atLeast(0),
			Meaning: "Random seed.",
		},
		{
			Path: "batch", Type: TypeInteger, Unit: "images", Default: "256", Bounds: closed(1, 1<<20),
			Meaning: "Batch size, across all lanes.",
		},
		{
			Path: "lanes", Type: TypeInteger, Default: "8", Bounds: closed(1, 4096),
			Meaning: "Each batch is split into [lanes](concepts.md#lanes), which limit the number of workers. Must divide batch. Batch norm sees one lane at a time.",
		},
		{
			Path: "wire", Type: TypeChoice, Values: []string{WireInt32, WireInt16}, Default: WireInt32,
			Meaning: "Type of the gradient sums. int16 needs 4 more bytes per weight, allows at most 258 lanes, and " +
				"rolls back to a checkpoint when a worker dies. gradient_bits saves more traffic.",
		},
		{
			Path: "gradient_bits", Type: TypeInteger, Default: "0", Bounds: closed(0, 23),
			Meaning: "Round the gradients of each large tensor so that the largest has this many bits, at least 8, which [saves traffic](operations.md#slow-networks). " +
				"0 keeps as many bits as fit into the sums.",
		},
		{
			Path: "gradient_rank", Type: TypeInteger, Default: "0", Bounds: closed(0, 256),
			Meaning: "Workers exchange [low-rank projections](operations.md#slow-networks) of the weight gradients, " +
				"a tenth to a quarter of the traffic at rank 12. 0 exchanges whole gradients.",
		},
		{
			Path: "projection_rank", Type: TypeInteger, Default: "0", Bounds: closed(0, 256),
			Meaning: "With gradient_rank, the rank for the layer that predicts the teacher's features. 0 exchanges its whole gradient.",
		},
		{
			Path: "wide_statistics", Type: TypeBoolean, Default: "false",
			Meaning: "Sum the batch norms' statistics with 64 bits instead of 32. **Set it if batch norms train on more than two lanes**, since small variances " +
				"can otherwise be rounded to 0, which ruins the student. `init` sets it.",
		},
		{
			Path: "bucket", Type: TypeInteger, Unit: "bytes", Default: "0", Bounds: closed(0, 1<<30),
			Meaning: "Size of the gradient buckets sent during the backward pass. 0 is automatic.",
		},
		{
			Path: "steps", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Training length. Set this or epochs.",
		},
		{
			Path: "epochs", Type: TypeNumber, Default: "0", Bounds: closed(0, 1e6),
			Meaning: "Passes over dataset.train, in whole batches.",
		},
	}
}

func datasetFields() []Field {
	return []Field{
		{
			Path: "dataset", Type: TypeSection, Required: true,
			Meaning: "Datasets packed by `pupil data import`.",
		},
		{
			Path: "dataset.train", Type: TypeLocation, Required: true,
			Meaning: "Training images.",
		},
		{
			Path: "dataset.test", Type: TypeLocation, Default: `""`,
			Meaning: "Held-out images. With teacher.head, unlabelled ones measure how often the student agrees with the teacher.",
		},
		{
			Path: "dataset.validation", Type: TypeLocation, Default: `""`,
			Meaning: "Held-out images that [choose the thresholds and end the run](accuracy.md#your-own-test-set), so that test only measures. Without them, test does both.",
		},
		{
			Path: "dataset.refit", Type: TypeBoolean, Default: "false",
			Meaning: "[Train on test too](accuracy.md#held-out-images) in the last steps. Figures and thresholds are then those of the student before these. Skipped with plateau.",
		},
		{
			Path: "dataset.refit_sha256", Type: TypeText, Default: `""`,
			Meaning: "Checksum of the images that init held out. Any other test set is never trained on, and never ends a run.",
		},
		{
			Path: "dataset.partial", Type: TypeBoolean, Default: "false",
			Meaning: "Required if some masks or boxes [leave classes unknown](update.md#tags-masks-and-boxes).",
		},
		{
			Path: "dataset.assisted", Type: TypeBoolean, Default: "false",
			Meaning: "Some labels of `dataset.train` are guesses that were accepted in the [studio](studio.md#test-set), so no accuracy is estimated by cross-validation.",
		},
		{
			Path: "dataset.faces", Type: TypeBoolean, Default: "false",
			Meaning: "The images are [faces](faces.md), aligned to the teacher's landmarks. The student keeps these landmarks, and its features have the teacher's width.",
		},
		{
			Path: "dataset.sites", Type: TypeText, Default: `""`,
			Meaning: "The [sites](sites.md) of the images that `--site` has added, separated by slashes. The teacher's head adapts to each, and each is measured apart.",
		},
		{
			Path: "dataset.broken", Type: TypeChoice, Values: []string{BrokenFail, BrokenSkip}, Default: BrokenFail,
			Meaning: "Whether an undecodable image fails the job or is replaced by the next one.",
		},
		{
			Path: "dataset.chunk", Type: TypeInteger, Unit: "images", Default: "64", Bounds: closed(1, 1<<20),
			Meaning: "Consecutive images that stay together when shuffling. Larger chunks read faster but mix less.",
		},
	}
}

func networkFields() []Field {
	return []Field{
		{
			Path: "teacher", Type: TypeSection,
			Meaning: "The network to learn from. Without one, the student learns from labels alone.",
		},
		{
			Path: "teacher.model", Type: TypeLocation, Required: true,
			Meaning: "A file, a folder, [a name](networks.md) such as resnet50, [hf://OWNER/NAME@REVISION](storage.md#models-from-hugging-face), " +
				"or [an .npy of features](teachers.md#a-file-of-features), for which `once` is true by default. " +
				"With `head.detect`, an .npy is the copy that `init` makes of [another detector's boxes](boxes.md#from-another-detector).",
		},
		{
			Path: "teacher.sha256", Type: TypeText, Default: `""`,
			Meaning: "Expected hash of the weights file, shard index or .npy. `--set teacher.model` clears it.",
		},
		{
			Path: "teacher.winograd", Type: TypeBoolean, Default: "true",
			Meaning: "Use Winograd's faster 3×3 convolutions. Features change by about 1e-6.",
		},
		{
			Path: "teacher.quantized", Type: TypeBoolean, Default: "false",
			Meaning: "Compute in int8 and int16, which is [faster on most amd64 CPUs](benchmarks.md#quantized-inference). `pupil inspect JOB " +
				"--int8` measures the error.",
		},
		{
			Path: "teacher.coarse", Type: TypeBoolean, Default: "false",
			Meaning: "A quantized transformer sees the augmented views in [coarser integers](defaults.md#coarser-integers), which is faster with VNNI. " +
				"The plain views, which its head is fitted to, do not change.",
		},
		{
			Path: "teacher.int8", Type: TypeBoolean, Default: "false",
			Meaning: "Deprecated: use teacher.quantized, which is far more accurate and takes precedence.",
		},
		{
			Path: "teacher.size", Type: TypeInteger, Unit: "pixels", Default: "0", Bounds: closed(0, maxSize),
			Meaning: "Input size, at least 28. 0 uses the model's config.json, or else student.size.",
		},
		{
			Path: "teacher.head", Type: TypeSection,
			Meaning: "A linear classifier on the teacher's features, for [few labels or none](few-labels.md).",
		},
		{
			Path: "teacher.head.fit", Type: TypeBoolean, Default: "false",
			Meaning: "Fit the head before training and use its predictions as the teacher's logits. Ignores views.teacher.",
		},
		{
			Path: "teacher.head.information", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Weight of the mutual information on unlabelled images. 0 ignores them.",
		},
		{
			Path: "teacher.head.open", Type: TypeBoolean, Default: "false",
			Meaning: "Look for [unlabelled images of other classes](few-labels.md#images-of-other-classes), and leave them out of the fit.",
		},
		{
			Path: "teacher.head.clusters", Type: TypeBoolean, Default: "false",
			Meaning: "At a site, let the prior keep up with the joint, and [check the classes against the clusters](sites.md#how-it-works).",
		},
		{Path: "teacher.head.outliers", Type: TypeBoolean, Default: "false", Meaning: "Give no class to unlabelled images that are [far from all labelled ones](update.md#a-cascades-unsure-images)."},
		{
			Path: "teacher.head.check_claims", Type: TypeBoolean, Default: "false",
			Meaning: "Keep a class with many labels from [claiming the unlabelled images](update.md#a-new-class-beside-unlabelled-images) of one with few.",
		},
		{
			Path: "teacher.head.prompt", Type: TypeText, Default: `""`,
			Meaning: "Template such as `a photo of a {}.`, from which SigLIP or CLIP initialises the head.",
		},
		{
			Path: "teacher.head.labelled", Type: TypeInteger, Unit: "images", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Limit on the labelled images the teacher sees; the rest use their labels. 0 means all.",
		},
		{
			Path: "teacher.head.balance", Type: TypeNumber, Default: "0", Bounds: closed(0, 1),
			Meaning: "Weights each image by its class's label count^-balance, in the head's fit and in kl on logits.",
		},
		{
			Path: "teacher.head.own", Type: TypeBoolean, Default: "false",
			Meaning: "The head is [the teacher's own last layer](teachers.md#your-own-classifier), which must be linear and name all the classes.",
		},
		{
			Path: "teacher.head.label_prior", Type: TypeBoolean, Default: "false",
			Meaning: "Adds the labels' log frequencies to the logits in the head's fit and in kl. The run then aims at [the mean recall](accuracy.md#rare-classes).",
		},
		{
			Path: "teacher.once", Type: TypeBoolean, Default: "false",
			Meaning: "The teacher sees the images before the first step, each once unless views.stored is set. Terms with `features: pooled` use [the stored features](loss.md#the-default).",
		},
		{
			Path: "teacher.patches", Type: TypeInteger, Default: "0", Bounds: closed(0, 1024),
			Meaning: "With once: also store a map of each view, of which terms with `features: map` learn this many [principal components](loss.md#patch-features).",
		},
		{
			Path: "teacher.head.descriptions", Type: TypeText, Default: `""`,
			Meaning: "[Descriptions](few-labels.md#better-names) that replace class names in the prompt, written as in `--classes`.",
		},
		{
			Path: "teacher.head.refine", Type: TypeBoolean, Default: "false",
			Meaning: "[Refine the prompt's scores](few-labels.md#how-it-works), so that similar images agree.",
		},
		{
			Path: "teacher.head.calibrate", Type: TypeBoolean, Default: "false",
			Meaning: "[Correct the prompt's scores by the labels](few-labels.md#name-the-folders), which every class must then have. Requires refine.",
		},
		{
			Path: "teacher.head.other", Type: TypeText, Default: `""`,
			Meaning: "The class of the images that no name fits. Requires refine.",
		},
		{
			Path: "teacher.head.detect", Type: TypeBoolean, Default: "false",
			Meaning: "For [boxes](boxes.md): the teacher is OWL-ViT or OWLv2, and pseudo_labels are the objects that it finds by the prompt.",
		},
		{
			Path: "teacher.head.tiles", Type: TypeInteger, Default: "0", Bounds: closed(0, detector.MaxTiles),
			Meaning: "With detect: the teacher also sees each image in this many tiles along each side, to find small objects.",
		},
		{
			Path: "teacher.head.unlabelled", Type: TypeInteger, Unit: "images", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "With detect: limit on the unlabelled images that the teacher sees and the student learns. 0 means all.",
		},
		{
			Path: "teacher.head.trained", Type: TypeBoolean, Default: "false",
			Meaning: "With detect: the model is a detector with classes of its own, such as a YOLO in ONNX or a student. The classes' names or descriptions choose among those.",
		},
		{
			Path: "teacher.head.native", Type: TypeBoolean, Default: "false",
			Meaning: "With trained: run an ONNX file [as its makers do](boxes.md#from-another-detector). Otherwise images are resized and overlaps suppressed as for a student.",
		},
		{
			Path: "teacher.head.crowds", Type: TypeBoolean, Default: "false",
			Meaning: "With trained: keep up to 1,000 boxes of an image, shared among the job's classes. Otherwise the best 300 or 1,000 of all classes are kept, and the choice follows.",
		},
		{
			Path: "teacher.head.rescale", Type: TypeBoolean, Default: "false",
			Meaning: "With detect: correct the boxes for a teacher.size below the model's own, at which they come out too large.",
		},
		{
			Path: "teacher.head.crops", Type: TypeInteger, Default: "0", Bounds: closed(0, detector.MaxCrops),
			Meaning: "With detect: teacher.second, a SigLIP or CLIP, [decides the class](boxes.md#several-words) of up to this many boxes in each image.",
		},
		{
			Path: "teacher.head.components", Type: TypeInteger, Default: "0", Bounds: closed(0, 256),
			Meaning: "For masks and boxes: this many principal components of [the teacher's patch features](boxes.md#a-teacher-for-annotated-images) " +
				"are stored for terms with `features: map`.",
		},
		{
			Path: "teacher.second", Type: TypeSection,
			Meaning: "[A second network](few-labels.md#two-teachers), whose features the head also takes.",
		},
		{
			Path: "teacher.second.model", Type: TypeLocation, Default: `""`,
			Meaning: "As teacher.model. Empty means none.",
		},
		{
			Path: "teacher.second.sha256", Type: TypeText, Default: `""`,
			Meaning: "As teacher.sha256.",
		},
		{
			Path: "teacher.second.size", Type: TypeInteger, Unit: "pixels", Default: "0", Bounds: closed(0, maxSize),
			Meaning: "As teacher.size.",
		},
		{
			Path: "teacher.second.quantized", Type: TypeBoolean, Default: "false",
			Meaning: "As teacher.quantized.",
		},
		{Path: "teacher.kept", Type: TypeSection, Meaning: "The teacher's features of [a cascade's unsure images](update.md#a-cascades-unsure-images), which are then not computed."},
		{Path: "teacher.kept.features", Type: TypeLocation, Default: `""`, Meaning: "An `.npy` file whose rows are named by the packed images' checksums. Empty means none."},
		{Path: "teacher.kept.sha256", Type: TypeText, Default: `""`, Meaning: "Checksum of that file and its names. Required with it."},
		{
			Path: "teacher.only", Type: TypeBoolean, Default: "false",
			Meaning: "[Extract features](operations.md#feature-extraction) on a cluster without training a student.",
		},
		{
			Path: "teacher.report", Type: TypeChoice, Values: []string{ReportTrial, ReportSample}, Default: `""`,
			Meaning: "With only: the run reports the teacher's speed, and what its head makes of the labelled images (trial) or of the others (sample). " +
				"`train --for-cluster` plans with such runs.",
		},
		{
			Path: "teacher.store", Type: TypeText, Default: `""`,
			Meaning: "Folder or URL for [stored features](storage.md#stored-features).",
		},
		{Path: "student", Type: TypeSection, Meaning: "The network to train."},
		{
			Path: "student.architecture", Type: TypeChoice, Values: slices.Concat(Architectures(), arch.Detectors(), []string{arch.ONNX}), Default: "mobilenet_v2",
			Meaning: "One of the [networks](networks.md). With onnx, the student has the layers of student.init.",
		},
		{
			Path: "student.width", Type: TypeNumber, Default: "1", Bounds: afterTo(0, 16),
			Meaning: "Channel multiplier.",
		},
		{
			Path: "student.widths", Type: TypeText, Default: `""`,
			Meaning: "The channels that a [cut](networks.md#a-cut-student) has left to each convolution and linear layer, with spaces between them. " +
				"0 drops a residual branch or a hidden layer. A student of `--shrink` or for a chip needs `freeze_norms`.",
		},
		{
			Path: "student.outputs", Type: TypeInteger, Unit: "classes", Default: "0", Bounds: closed(0, 1<<20),
			Meaning: "Number of logits. 0 follows the teacher, or else the dataset. Requires a loss term on logits.",
		},
		{
			Path: "student.projection", Type: TypeBoolean, Default: "true",
			Meaning: "Project the features to the teacher's width for the loss. Otherwise the widths must match.",
		},
		{
			Path: "student.size", Type: TypeInteger, Unit: "pixels", Default: "224", Bounds: closed(minSize, maxSize),
			Meaning: "Input width and height.",
		},
		{
			Path: "student.train_size", Type: TypeInteger, Unit: "pixels", Default: "0", Bounds: closed(0, maxSize),
			Meaning: "Width and height of the views in training, if they are [smaller than the input](views.md#smaller-views). 0 means size.",
		},
		{
			Path: "student.half_every", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1000),
			Meaning: "One step in so many sees its views at half their width and height, which trains the [quick student](best.md#the-quick-student). 0 means none.",
		},
		{
			Path: "student.choose_size", Type: TypeBoolean, Default: "false",
			Meaning: "Give the finished student an input of train_size if the held-out images show that it [needs no more pixels](best.md#the-students-pixels).",
		},
		{
			Path: "student.decoder", Type: TypeInteger, Unit: "pixels", Default: "0", Bounds: closed(0, anchor.PyramidStride),
			Meaning: "For masks and boxes: the stride of the output map, 4 or 8. A YOLOX has 32, its coarsest.",
		},
		{
			Path: "student.pyramid", Type: TypeInteger, Unit: "channels", Default: "0", Bounds: closed(0, arch.MaxPyramid),
			Meaning: "For masks and boxes: the width of a decoder with residual blocks, a multiple of 16. It suits pretrained weights with freeze_norms. 0 means a plain decoder.",
		},
		{
			Path: "student.aligned", Type: TypeBoolean, Default: "false",
			Meaning: "For boxes: assign each object to the output cells whose boxes fit it best, and train their scores to predict that fit.",
		},
		{
			Path: "student.resize", Type: TypeInteger, Unit: "pixels", Default: "0", Bounds: closed(0, 4096),
			Meaning: "For masks and boxes: the shorter side that images are resized to. Training sees crops of student.size. 0 means that size. " +
				"With student.pyramid it can be as little as half of that, so that a crop holds a whole image.",
		},
		{
			Path: "student.aspect", Type: TypeNumber, Default: "0", Bounds: closed(0, 64),
			Meaning: "For masks and boxes: width / height of an exported file's input. 0 means square.",
		},
		{
			Path: "student.channels", Type: TypeInteger, Values: []string{"1", "3"}, Default: "3",
			Meaning: "Greyscale or colour. Images are converted.",
		},
		{
			Path: "student.init", Type: TypeLocation, Default: `""`,
			Meaning: "Pretrained weights, named as in teacher.model. Empty means random.",
		},
		{
			Path: "student.init_sha256", Type: TypeText, Default: `""`,
			Meaning: "Expected hash of init.",
		},
		{
			Path: "student.freeze", Type: TypeInteger, Unit: "stages", Default: "0", Bounds: closed(0, 8),
			Meaning: "Number of early stages to freeze. Each stride starts a stage; ImageNet networks have five.",
		},
		{
			Path: "student.freeze_norms", Type: TypeBoolean, Default: "false",
			Meaning: "Keep the pretrained batch norm statistics. Helps with few images, but needs a lower learning rate.",
		},
		{
			Path: "student.continues", Type: TypeBoolean, Default: "false",
			Meaning: "`init` is an earlier student: match its classes by name, and [compare the two](update.md) at the end.",
		},
		{
			Path: "student.origin", Type: TypeText, Default: `""`,
			Meaning: "Checksum of `origin.safetensors` in the folder `init`. The student then [starts afresh](update.md#continuing-or-afresh) from those weights.",
		},
		{
			Path: "student.renamed", Type: TypeTexts, Default: "[]",
			Meaning: "`OLD=NEW` for each class of `init` that was [renamed, split or merged](update.md#other-names-for-old-classes). Only comparisons of the two students read it.",
		},
		{
			Path: "student.letterbox", Type: TypeNumber, Unit: "factor", Default: "0", Bounds: closed(0, 128),
			Meaning: "For boxes: the side of [a file for YOLO](phone.md#programs-for-yolo), as a multiple of resize. 0 means the square that holds a usual image.",
		},
		{
			Path: "student.compare_start", Type: TypeChoice, Default: `""`, Values: []string{"train", "validation", "test"},
			Meaning: "For a YOLOX: score `init` on this split at the end, and [keep it as the student](boxes.md#classes-that-yolox-knows-already) if training has made it worse. " +
				"If the job lacks that split, train takes its place.",
		},
		{
			Path: "student.draft", Type: TypeBoolean, Default: "false",
			Meaning: "The trained student reads [large photographs](student.md#photographs) at a half or a quarter of their size.",
		},
		{
			Path: "student.replaces", Type: TypeBoolean, Default: "false",
			Meaning: "The student [takes the teacher's place](shrink.md#how-it-learns): its features stay in the teacher's space, and the run compares the two. " +
				"Requires `projection: false`.",
		},
		{
			Path: "student.integer", Type: TypeNumber, Unit: "fraction", Default: "0", Bounds: closed(0, 1),
			Meaning: "Train [an integer network](chips.md): round weights and activations to int8 in this last fraction of the steps, and in the refit that follows them.",
		},
		{
			Path: "student.identity_init", Type: TypeBoolean, Default: "false",
			Meaning: "Initialise residual blocks and depthwise filters near the identity. [MobileNets learn faster](loss.md#students-from-random-weights).",
		},
		{
			Path: "student.zero_classifier", Type: TypeBoolean, Default: "false",
			Meaning: "For classes, with init: start a new last layer at zero, so that its noise does not [disturb the pretrained features](defaults.md#the-last-layer).",
		},
		{
			Path: "student.solve", Type: TypeInteger, Unit: "images", Default: "0", Bounds: atLeast(0),
			Meaning: "After the last step, [fit the last layer again](defaults.md#the-last-layer) to up to this many labelled images, as they are seen in use. " +
				"Only for classes that all have labels, and not with integer. Checkpoints do not have that layer.",
		},
	}
}
