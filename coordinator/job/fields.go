package job

func jobFields() []Field {
	return []Field{
		{
			Path: "name", Type: TypeText, Required: true,
			Meaning: "Up to 64 characters without slashes, not starting with '.' or '-'. Its ASCII form names the run and its folder.",
		},
		{
			Path: "seed", Type: TypeInteger, Default: "1", Bounds: atLeast(0),
			Meaning: "Seed of all random numbers.",
		},
		{
			Path: "batch", Type: TypeInteger, Unit: "images", Default: "256", Bounds: closed(1, 1<<20),
			Meaning: "Size of a batch, over all lanes.",
		},
		{
			Path: "lanes", Type: TypeInteger, Default: "8", Bounds: closed(1, 4096),
			Meaning: "The most workers that can share the job (docs/concepts.md). Must divide batch. It changes the student: batch " +
				"norm sees batch / lanes images.",
		},
		{
			Path: "wire", Type: TypeChoice, Values: []string{WireInt32, WireInt16}, Default: WireInt32,
			Meaning: "Integers in which gradients are summed. int16 halves the network traffic, but adds 4 bytes per weight to memory " +
				"and checkpoints, and a worker that dies sends the job back to its newest checkpoint. At most 258 lanes.",
		},
		{
			Path: "bucket", Type: TypeInteger, Unit: "bytes", Default: "0", Bounds: closed(0, 1<<30),
			Meaning: "Size from which gradients are sent, while the backward pass goes on; 0 chooses 64 KB to 1 MB by the network. It " +
				"does not change the student.",
		},
		{
			Path: "steps", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "How long to train. Give this or epochs.",
		},
		{
			Path: "epochs", Type: TypeNumber, Unit: "passes", Default: "0", Bounds: closed(0, 1e6),
			Meaning: "How long to train. Give this or steps. A pass has as many whole batches as dataset.train holds.",
		},
	}
}

func datasetFields() []Field {
	return []Field{
		{
			Path: "dataset", Type: TypeSection, Required: true,
			Meaning: "Packed images, as `coordinator data import` makes them.",
		},
		{
			Path: "dataset.train", Type: TypeLocation, Required: true,
			Meaning: "Images to train on.",
		},
		{
			Path: "dataset.test", Type: TypeLocation, Default: `""`,
			Meaning: "Held-out images with labels, to measure accuracies.",
		},
		{
			Path: "dataset.broken", Type: TypeChoice, Values: []string{BrokenFail, BrokenSkip}, Default: BrokenFail,
			Meaning: "What happens when an image cannot be decoded: the job fails and names it, or the lane's next good image takes " +
				"its place.",
		},
		{
			Path: "dataset.chunk", Type: TypeInteger, Unit: "images", Default: "64", Bounds: closed(1, 1<<20),
			Meaning: "Consecutive images that stay together when an epoch is shuffled. More are quicker to read, fewer mix better.",
		},
	}
}

func networkFields() []Field {
	return []Field{
		{
			Path: "teacher", Type: TypeSection,
			Meaning: "The trained network to learn from. Without it, or with `teacher: null`, the student learns from labels alone.",
		},
		{
			Path: "teacher.model", Type: TypeLocation, Required: true,
			Meaning: "Trained weights: a file, a folder, a name such as resnet50 (docs/networks.md), or " +
				"[hf://OWNER/NAME@REVISION](storage.md#models-from-hugging-face).",
		},
		{
			Path: "teacher.sha256", Type: TypeText, Default: `""`,
			Meaning: "SHA-256 that the file of the weights (or the index of their parts) must have; empty takes any. For hf:// models, `init`, `run` and `submit` fill it in. " +
				"`--set teacher.model` drops it.",
		},
		{
			Path: "teacher.winograd", Type: TypeBoolean, Default: "true",
			Meaning: "Computes 3 x 3 convolutions with fewer multiplications where that is faster. Features change by about 1e-6 of " +
				"their size, and so does the student.",
		},
		{
			Path: "teacher.quantized", Type: TypeBoolean, Default: "false",
			Meaning: "Computes in int8 and int16: [faster on most amd64 CPUs](benchmarks.md#quantized-inference), slower on others. " +
				"`worker inspect JOB --int8` measures how much that changes the teacher's features on the job's pictures.",
		},
		{
			Path: "teacher.int8", Type: TypeBoolean, Default: "false",
			Meaning: "Deprecated: use teacher.quantized, which takes precedence. Rounds all convolutions to int8, which changes features " +
				"[far more](benchmarks.md#quantized-inference). It stays so that jobs that began with it resume to the same weights.",
		},
		{
			Path: "teacher.size", Type: TypeInteger, Unit: "pixels", Default: "0", Bounds: closed(0, maxSize),
			Meaning: "Width and height of the teacher's input, 28 or more; its time grows with the square. 0 takes the size in its config.json, else student.size.",
		},
		{
			Path: "teacher.head", Type: TypeSection,
			Meaning: "For [few labels, or none](few-labels.md): a linear classifier on the teacher's features gives the answers that the student learns.",
		},
		{
			Path: "teacher.head.fit", Type: TypeBoolean, Default: "false",
			Meaning: "Before the first step the teacher sees each training image once, without augmentation, and a head is fitted. Its answers " +
				"are the teacher's logits; views.teacher is not used.",
		},
		{
			Path: "teacher.head.information", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Weight of the prior mutual information of the unlabelled images in that fit; init writes 1. With 0 they do not change the head.",
		},
		{
			Path: "teacher.head.prompt", Type: TypeText, Default: `""`,
			Meaning: "Text with {} for a class's name, as `a photo of a {}.`: SigLIP or CLIP then starts the head from the names.",
		},
		{
			Path: "teacher.head.labelled", Type: TypeInteger, Unit: "images", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "The teacher sees at most this many labelled images, and at least one of each class; the others' answers are their labels. 0 is all.",
		},
		{
			Path: "teacher.only", Type: TypeBoolean, Default: "false",
			Meaning: "For a cluster: the teacher [looks at the images](operations.md#the-teachers-look), and no student is trained.",
		},
		{
			Path: "teacher.store", Type: TypeText, Default: `""`,
			Meaning: "Folder or URL that keeps the features of teacher.head or teacher.only [for later jobs](storage.md#stored-features).",
		},
		{Path: "student", Type: TypeSection, Meaning: "The network to train."},
		{
			Path: "student.architecture", Type: TypeChoice, Values: Architectures(), Default: "mobilenet_v2",
			Meaning: "See docs/networks.md.",
		},
		{
			Path: "student.width", Type: TypeNumber, Default: "1", Bounds: afterTo(0, 16),
			Meaning: "Factor on the number of channels.",
		},
		{
			Path: "student.outputs", Type: TypeInteger, Unit: "classes", Default: "0", Bounds: closed(0, 1<<20),
			Meaning: "Width of the logits; 0 takes the teacher's classes, or without a teacher the dataset's. Without a loss term on " +
				"logits the student has no classifier.",
		},
		{
			Path: "student.projection", Type: TypeBoolean, Default: "true",
			Meaning: "Adds a linear layer that gives the student's pooled features, or its map, the teacher's width for the loss. Without it their " +
				"widths must be equal.",
		},
		{
			Path: "student.size", Type: TypeInteger, Unit: "pixels", Default: "224", Bounds: closed(minSize, maxSize),
			Meaning: "Width and height of the network's input.",
		},
		{
			Path: "student.channels", Type: TypeInteger, Values: []string{"1", "3"}, Default: "3",
			Meaning: "1 is grey, 3 colour. Images are converted.",
		},
		{
			Path: "student.init", Type: TypeLocation, Default: `""`,
			Meaning: "Weights to start from, as in teacher.model; empty is random.",
		},
		{
			Path: "student.init_sha256", Type: TypeText, Default: `""`,
			Meaning: "As teacher.sha256, for init.",
		},
		{
			Path: "student.freeze", Type: TypeInteger, Unit: "stages", Default: "0", Bounds: closed(0, 8),
			Meaning: "The first stages keep the weights of init and have no backward pass, which makes steps faster. A stage begins at each stride; " +
				"MobileNets and ResNets for ImageNet have five.",
		},
		{
			Path: "student.freeze_norms", Type: TypeBoolean, Default: "false",
			Meaning: "All batch norms keep the statistics of init, and use them in training too. That [preserves what the weights know](few-labels.md#the-recipe) " +
				"when there are few images, and needs a lower learning rate.",
		},
		{
			Path: "student.identity_init", Type: TypeBoolean, Default: "false",
			Meaning: "Random weights begin so that residual blocks and depthwise filters pass their input on, instead of as in torchvision. " +
				"MobileNets then [learn much faster](loss.md#a-mobilenet-from-random-weights). The weights of init replace them.",
		},
	}
}

func viewsFields() []Field {
	taught := &Condition{"teacher", []string{"present"}}
	return []Field{
		{
			Path: "views.strength", Type: TypeNumber, Default: "0", Bounds: atLeast(0), Only: taught,
			Meaning: "From 1 on: operations that views.student leaves out are the teacher's, made stronger by this factor " +
				"(docs/views.md). 0 is off. Not with policy same.",
		},
		{
			Path: "views.policy", Type: TypeChoice, Default: PolicyIndependent, Only: taught,
			Values:  []string{PolicyIndependent, PolicyNested, PolicySame},
			Meaning: "Whether the student's view is drawn by itself, cut from the teacher's, or the same (docs/views.md).",
		},
		{
			Path: "views.whole", Type: TypeBoolean, Default: "false",
			Meaning: "Images are squashed to squares, so that the ends of long ones are not cut off: in training, where crop.ratio is then relative to the " +
				"image's shape, and wherever the student is used.",
		},
		{
			Path: "views.background", Type: TypeText, Default: `""`,
			Meaning: "`white`, `black` or `grey`: the colour under transparent pixels, in training and wherever the student is used. Empty is the mean of the normalisation.",
		},
		{
			Path: "views.levels", Type: TypeRange, Default: "[0, 0]", Bounds: closed(-1e30, 1e30),
			Meaning: "The values that become black and white in [16-bit and float images](views.md#what-init-chooses), as [0, 4095] for 12 bits, in training and wherever " +
				"the student is used. [0, 0] takes all 16 bits, and each float image's own range.",
		},
		{
			Path: "views.mix", Type: TypeNumber, Unit: "share", Default: "0", Bounds: closed(0, 0.5),
			Meaning: "Mixup: blends each image and its label with another of the lane, by a random share up to this. Teacher and " +
				"student see the same blend. It helps long trainings on few images.",
		},
		{
			Path: "views.repeat", Type: TypeInteger, Unit: "epochs", Default: "0", Bounds: closed(0, 1<<20), Only: taught,
			Meaning: "After so many epochs the teacher's views come back. What it makes of them is kept on the workers' disks, so it " +
				"computes little after that. 0: never. With policy same the student's come back, too, which [costs accuracy](loss.md#views) if they do so often. Not with mix.",
		},
	}
}

// viewFields documents one of the two views.
func viewFields(path, of string) []Field {
	var fields []Field
	var only *Condition
	if of == "the teacher" {
		only = &Condition{"teacher", []string{"present"}}
		fields = append(fields, Field{
			Path: "views", Type: TypeSection,
			Meaning: "Random changes to each image, drawn anew each time (docs/views.md). The student's should be the stronger ones.",
		})
	}
	return append(fields, []Field{
		{
			Path: path, Type: TypeSection, Only: only,
			Meaning: "What " + of + " sees of an image.",
		},
		{Path: path + ".crop", Type: TypeSection, Meaning: "A random part of the image."},
		{
			Path: path + ".crop.scale", Type: TypeRange, Unit: "share of the area", Default: "[1, 1]", Bounds: afterTo(0, 1),
			Meaning: "Its size.",
		},
		{
			Path: path + ".crop.ratio", Type: TypeRange, Unit: "width / height", Default: "[1, 1]", Bounds: closed(0.01, 100),
			Meaning: "Its shape.",
		},
		{
			Path: path + ".shift", Type: TypeNumber, Unit: "share of the side", Default: "0", Bounds: closed(0, 0.5),
			Meaning: "The most that the view is moved, either way, by whole pixels.",
		},
		{
			Path: path + ".flip", Type: TypeNumber, Unit: "probability", Default: "0", Bounds: closed(0, 1),
			Meaning: "Mirrors left and right.",
		},
		{
			Path: path + ".rotate", Type: TypeNumber, Unit: "degrees", Default: "0", Bounds: closed(0, 180),
			Meaning: "Largest angle, either way.",
		},
		{
			Path: path + ".brightness", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Largest relative change.",
		},
		{
			Path: path + ".contrast", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Largest relative change.",
		},
		{
			Path: path + ".saturation", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Largest relative change. Colour images only.",
		},
		{
			Path: path + ".hue", Type: TypeNumber, Unit: "turns of the colour circle", Default: "0", Bounds: closed(0, 0.5),
			Meaning: "Largest turn, either way. Colour images only.",
		},
		{Path: path + ".occlude", Type: TypeSection, Meaning: "Covers a random rectangle."},
		{
			Path: path + ".occlude.probability", Type: TypeNumber, Unit: "probability", Default: "0", Bounds: closed(0, 1),
			Meaning: "How often.",
		},
		{
			Path: path + ".occlude.scale", Type: TypeRange, Unit: "share of the area", Default: "[0.02, 0.33]",
			Bounds:  afterTo(0, 1),
			Meaning: "Its size.",
		},
		{
			Path: path + ".occlude.ratio", Type: TypeRange, Unit: "height / width", Default: "[0.3, 3.3]", Bounds: closed(0.01,
				100),
			Meaning: "Its shape.",
		},
		{
			Path: path + ".occlude.value", Type: TypeNumber, Default: "0", Bounds: closed(-1e30, 1e30),
			Meaning: "Its colour after normalisation: 0 is the mean.",
		},
		{
			Path: path + ".normalize", Type: TypeSection,
			Meaning: "(x - mean) / std, for pixels x from 0 to 1. By default the teacher's, else the dataset's.",
		},
		{
			Path: path + ".normalize.mean", Type: TypeNumbers, Required: true, Bounds: closed(-1e30, 1e30),
			Meaning: "A value for each channel.",
		},
		{
			Path: path + ".normalize.std", Type: TypeNumbers, Required: true, Bounds: closed(1e-6, 1e30),
			Meaning: "A value for each channel.",
		},
	}...)
}
