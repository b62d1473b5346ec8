package job

func viewsFields() []Field {
	taught := &Condition{"teacher", []string{"present"}}
	return []Field{
		{
			Path: "views.strength", Type: TypeNumber, Default: "0", Bounds: atLeast(0), Only: taught,
			Meaning: "If 1 or more, the student inherits the teacher's operations, strengthened by this factor. Not with policy same.",
		},
		{
			Path: "views.policy", Type: TypeChoice, Default: PolicyIndependent, Only: taught,
			Values:  []string{PolicyIndependent, PolicyNested, PolicySame},
			Meaning: "Whether the student's view is drawn separately, cut from the teacher's, or identical.",
		},
		{
			Path: "views.whole", Type: TypeBoolean, Default: "false",
			Meaning: "Squash images to squares instead of cropping, also at inference. crop.ratio is then relative to the image.",
		},
		{
			Path: "views.background", Type: TypeText, Default: `""`,
			Meaning: "`white`, `black` or `grey` behind transparent pixels, also at inference. Empty uses the mean colour.",
		},
		{
			Path: "views.levels", Type: TypeRange, Default: "[0, 0]", Bounds: closed(-1e30, 1e30),
			Meaning: "Black and white points of [16-bit and float images](views.md#what-init-chooses), also at inference. The default is the full range.",
		},
		{
			Path: "views.mix", Type: TypeNumber, Unit: "fraction", Default: "0", Bounds: closed(0, 0.5),
			Meaning: "Mixup: the largest share of a second image. Helps long runs on few images.",
		},
		{
			Path: "views.zoom", Type: TypeNumber, Unit: "factor", Default: "0", Bounds: closed(0, 8),
			Meaning: "For masks and boxes: the most that an image is enlarged or reduced. Up to 1 means not at all.",
		},
		{
			Path: "views.turn", Type: TypeBoolean, Default: "false",
			Meaning: "For masks and boxes: rotate by right angles, for images that can be any way up.",
		},
		{
			Path: "views.paste", Type: TypeNumber, Unit: "probability", Default: "0", Bounds: closed(0, 1),
			Meaning: "For masks and boxes: cover a part of the view with a piece of a labelled image.",
		},
		{
			Path: "views.mosaic", Type: TypeNumber, Unit: "probability", Default: "0", Bounds: closed(0, 1),
			Meaning: "For boxes: replace a labelled view by four pieces, each around an object. Objects of rare classes are drawn more often.",
		},
		{
			Path: "views.mosaic_stop", Type: TypeNumber, Unit: "fraction", Default: "0", Bounds: closed(0, 1),
			Meaning: "With mosaic: use none in this last fraction of the steps, nor in the refit that follows them.",
		},
		{
			Path: "views.close_up", Type: TypeNumber, Unit: "probability", Default: "0", Bounds: closed(0, 1),
			Meaning: "For boxes: replace a labelled view by one that a single object fills in large part, as in [Frigate's regions](phone.md#frigate).",
		},
		{
			Path: "views.repeat", Type: TypeInteger, Unit: "epochs", Default: "0", Bounds: closed(0, 1<<20), Only: taught,
			Meaning: "Repeat the teacher's views with this period and cache its outputs, which [can cost accuracy](loss.md#students-from-random-weights). With mix, it needs stored.",
		},
		{
			Path: "views.stored", Type: TypeBoolean, Default: "false", Only: taught,
			Meaning: "With teacher.once: the teacher sees [each image in `repeat` views](views.md#stored-views) before the first step, of which the first is plain.",
		},
		{
			Path: "views.interval", Type: TypeInteger, Unit: "epochs", Default: "0", Bounds: closed(0, 1<<20), Only: taught,
			Meaning: "With `stored`: training starts with two views of each image, and gets [another every so many epochs](views.md#later-views). 0: all views come first.",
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
			Meaning: "Random [augmentation](views.md). The student's should be the stronger.",
		})
	}
	return append(fields, []Field{
		{
			Path: path, Type: TypeSection, Only: only,
			Meaning: "Augmentation for " + of + ".",
		},
		{Path: path + ".crop", Type: TypeSection, Meaning: "Random resized crop."},
		{
			Path: path + ".crop.scale", Type: TypeRange, Default: "[1, 1]", Bounds: afterTo(0, 1),
			Meaning: "Fraction of the area.",
		},
		{
			Path: path + ".crop.ratio", Type: TypeRange, Default: "[1, 1]", Bounds: closed(0.01, 100),
			Meaning: "Width / height.",
		},
		{
			Path: path + ".shift", Type: TypeNumber, Unit: "fraction of side", Default: "0", Bounds: closed(0, 0.5),
			Meaning: "Maximum translation.",
		},
		{
			Path: path + ".flip", Type: TypeNumber, Unit: "probability", Default: "0", Bounds: closed(0, 1),
			Meaning: "Horizontal flip.",
		},
		{
			Path: path + ".warp", Type: TypeNumber, Default: "0", Bounds: closed(0, 0.45),
			Meaning: "Stretches some parts of the view and squeezes others, typically by this share. It hides nothing.",
		},
		{
			Path: path + ".rotate", Type: TypeNumber, Unit: "degrees", Default: "0", Bounds: closed(0, 180),
			Meaning: "Maximum rotation.",
		},
		{
			Path: path + ".brightness", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Maximum relative change.",
		},
		{
			Path: path + ".contrast", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Maximum relative change.",
		},
		{
			Path: path + ".saturation", Type: TypeNumber, Default: "0", Bounds: closed(0, 100),
			Meaning: "Maximum relative change.",
		},
		{
			Path: path + ".hue", Type: TypeNumber, Unit: "turns", Default: "0", Bounds: closed(0, 0.5),
			Meaning: "Maximum hue rotation.",
		},
		{Path: path + ".degrade", Type: TypeSection, Meaning: "Imitates poor photographs."},
		probability(path+".degrade.tiny", "Keep the detail of only a sixth to a half of the side."),
		probability(path+".degrade.grey", "Remove the colours."),
		probability(path+".degrade.dark", "Keep 15 to 50% of the brightness."),
		probability(path+".degrade.mask", "Cover the nose and mouth of an aligned face."),
		probability(path+".degrade.backdrop", "Replace what lies around an aligned face. The teacher must see this too, so set it in views.teacher."),
		{Path: path + ".occlude", Type: TypeSection, Meaning: "Random erasing."},
		probability(path+".occlude.probability", "Chance per image."),
		{
			Path: path + ".occlude.scale", Type: TypeRange, Default: "[0.02, 0.33]",
			Bounds:  afterTo(0, 1),
			Meaning: "Fraction of the area.",
		},
		{
			Path: path + ".occlude.ratio", Type: TypeRange, Default: "[0.3, 3.3]", Bounds: closed(0.01, 100),
			Meaning: "Height / width.",
		},
		{
			Path: path + ".occlude.value", Type: TypeNumber, Default: "0", Bounds: closed(-1e30, 1e30),
			Meaning: "Fill value after normalisation.",
		},
		{
			Path: path + ".normalize", Type: TypeSection,
			Meaning: "(x - mean) / std, for x in [0, 1]. Defaults to the teacher's, or else the dataset's.",
		},
		{
			Path: path + ".normalize.mean", Type: TypeNumbers, Required: true, Bounds: closed(-1e30, 1e30),
			Meaning: "One per channel.",
		},
		{
			Path: path + ".normalize.std", Type: TypeNumbers, Required: true, Bounds: closed(1e-6, 1e30),
			Meaning: "One per channel.",
		},
	}...)
}

// probability is the key of an operation that is off by default.
func probability(path, meaning string) Field {
	return Field{Path: path, Type: TypeNumber, Unit: "probability", Default: "0", Bounds: closed(0, 1), Meaning: meaning}
}
