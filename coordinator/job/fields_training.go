package job

import "slices"

func lossFields() []Field {
	mutual := &Condition{"loss.*.name", []string{TermPriorMutualInformation}}
	taught := []string{TermPriorMutualInformation, TermKL, TermL2, TermCosine}
	soft := &Condition{"loss.*.name", taught[:2]}
	pooled := Condition{"loss.*.features", []string{FeaturesPooled, FeaturesMap}}
	return append([]Field{
		{
			Path: "loss", Type: TypeList, Default: "[{}]",
			Meaning: "A list of terms, added up by weight (docs/loss.md).",
		},
		{Path: "loss.*", Type: TypeSection, Meaning: "One term."},
		{
			Path: "loss.*.name", Type: TypeChoice, Default: TermPriorMutualInformation,
			Values:  append(slices.Clone(taught), TermCrossEntropy),
			Else:    []Alternative{{Condition{"teacher", []string{"absent"}}, TermCrossEntropy}},
			Meaning: "All but cross_entropy need a teacher. At most one term is prior_mutual_information.",
		},
		{
			Path: "loss.*.features", Type: TypeChoice, Values: []string{FeaturesLogits, FeaturesPooled, FeaturesMap},
			Default: FeaturesLogits, Else: []Alternative{{*mutual, FeaturesPooled}},
			Meaning: "What the term compares: the classifiers' outputs, the means of the last feature maps, or these maps cell by cell " +
				"(docs/loss.md). cross_entropy takes logits only. A job has pooled or map, not both.",
		},
		{
			Path: "loss.*.weight", Type: TypeNumber, Default: "1", Bounds: atLeast(0),
			Meaning: "Factor of the term in the sum.",
		},
		{
			Path: "loss.*.ramp", Type: TypeSection,
			Meaning: "Changes the weight during the job by a factor.",
		},
		{
			Path: "loss.*.ramp.from", Type: TypeNumber, Default: "1", Bounds: atLeast(0),
			Meaning: "The factor until begin.",
		},
		{
			Path: "loss.*.ramp.to", Type: TypeNumber, Default: "1", Bounds: atLeast(0),
			Meaning: "The factor from end on; it is linear between the two.",
		},
		{
			Path: "loss.*.ramp.begin", Type: TypeNumber, Unit: "share of all steps", Default: "0", Bounds: closed(0, 1),
			Meaning: "Where the factor starts to change.",
		},
		{
			Path: "loss.*.ramp.end", Type: TypeNumber, Unit: "share of all steps", Default: "1", Bounds: closed(0, 1),
			Meaning: "Where it stops; after begin.",
		},
		{
			Path: "loss.*.feature_groups", Type: TypeInteger, Unit: "groups", Default: "0", Bounds: closed(0, 1<<20), Only: soft,
			Meaning: "Cuts the channels into groups of equal width, which are compared one by one. 0 is one group for logits, and " +
				"groups of 8 channels (or the next number that divides the width) for other features.",
		},
		{
			Path: "loss.*.feature_order", Type: TypeChoice, Values: []string{OrderContiguous, OrderPermuted},
			Default: OrderContiguous, Only: soft,
			Meaning: "Order in which channels are grouped: as they are, or drawn from the seed.",
		},
		{
			Path: "loss.*.standardize", Type: TypeBoolean, Default: "false", Only: &Condition{"loss.*.name", taught},
			Else:    []Alternative{{pooled, "true"}},
			Meaning: "Brings each channel of the teacher's features to mean 0 and deviation 1.",
		},
		{
			Path: "loss.*.teacher_temperature", Type: TypeNumber, Default: "1", Bounds: above(0), Only: soft,
			Meaning: "Divides the teacher's features before the softmax.",
		},
		{
			Path: "loss.*.student_temperature", Type: TypeNumber, Default: "1", Bounds: above(0),
			Only:    &Condition{"loss.*.name", append(slices.Clone(soft.Values), TermCrossEntropy)},
			Meaning: "Divides the student's.",
		},
		{
			Path: "loss.*.label_smoothing", Type: TypeNumber, Unit: "share", Default: "0", Bounds: toBefore(0, 1),
			Only:    &Condition{"loss.*.name", []string{TermCrossEntropy}},
			Meaning: "Part of the target that is spread over all classes.",
		},
		{
			Path: "loss.*.balance", Type: TypeNumber, Default: "0", Bounds: closed(0, 1),
			Only: &Condition{"loss.*.name", []string{TermCrossEntropy}},
			Meaning: "How much more an image of a rare class counts, by its class's share to the power of minus this: 0 weighs all " +
				"images alike, 1 all classes.",
		},
		{
			Path: "loss.*.joint", Type: TypeChoice, Values: []string{JointProduct, JointSymmetric}, Default: JointProduct,
			Only:    mutual,
			Meaning: "Joint distribution of teacher and student; symmetric is for networks whose classes have the same order.",
		},
		{
			Path: "loss.*.posterior", Type: TypeChoice, Default: PosteriorConditional, Only: mutual,
			Values:  []string{PosteriorConditional, PosteriorSample, PosteriorMixture},
			Else:    []Alternative{{pooled, PosteriorMixture}},
			Meaning: "How p(student | teacher) is estimated.",
		},
	}, priorFields(mutual, pooled)...)
}

func priorFields(mutual *Condition, pooled Condition) []Field {
	return []Field{
		{
			Path: "loss.*.prior", Type: TypeSection, Only: mutual,
			Meaning: "How often the student is expected to use each class: softmax of the sum over groups of w (m + d a).",
		},
		{
			Path: "loss.*.prior.distribution", Type: TypeChoice, Values: []string{PriorGaussian, PriorLaplace},
			Default: PriorGaussian,
			Meaning: "Of a, which is drawn once from the seed.",
		},
		{
			Path: "loss.*.prior.groups", Type: TypeInteger, Default: "1", Bounds: closed(1, 1024),
			Meaning: "Number of (w, m, d, a).",
		},
		{
			Path: "loss.*.prior.weights", Type: TypeNumbers, Default: "[]", Bounds: closed(-1e6, 1e6),
			Meaning: "w of each group; empty is 1.",
		},
		{
			Path: "loss.*.prior.mean", Type: TypeNumbers, Default: "[]", Bounds: anyNumber(),
			Meaning: "Initial m of each class, or of each channel with other features than logits; empty is 0. Lower values strengthen rare classes.",
		},
		{
			Path: "loss.*.prior.deviation", Type: TypeNumber, Default: "0.1", Bounds: anyNumber(),
			Meaning: "Initial d.",
		},
		{
			Path: "loss.*.prior.update", Type: TypeChoice, Default: UpdateNatural,
			Values:  []string{UpdateNatural, UpdateMaximize, UpdateMinimize, UpdateNone},
			Meaning: "How m and d learn: use natural; the others are for comparison.",
		},
		{
			Path: "loss.*.prior.rate", Type: TypeNumber, Default: "1", Bounds: above(0),
			Else:    []Alternative{{Condition{"loss.*.prior.update", []string{UpdateMaximize, UpdateMinimize}}, "0.1"}},
			Only:    &Condition{"loss.*.prior.update", []string{UpdateNatural, UpdateMaximize, UpdateMinimize}},
			Meaning: "natural: share of the way to the student's frequencies in each step, below 2. Others: learning rate.",
		},
		{
			Path: "loss.*.prior.bound", Type: TypeNumber, Unit: "nats", Default: "4", Bounds: above(0),
			Only:    &Condition{"loss.*.prior.update", []string{UpdateMinimize}},
			Meaning: "The prior's logits stay between minus and plus this.",
		},
		{
			Path: "loss.*.start", Type: TypeSection, Only: mutual,
			Meaning: "A KL term that keeps the classes apart while the mutual information is small.",
		},
		{
			Path: "loss.*.start.kl", Type: TypeNumber, Default: "1", Else: []Alternative{{pooled, "3"}}, Bounds: atLeast(0),
			Meaning: "Its weight at first, relative to the term's; 0 is none.",
		},
		{
			Path: "loss.*.start.share", Type: TypeNumber, Unit: "share of all steps", Default: "0.3", Bounds: afterTo(0, 1),
			Only:    &Condition{"loss.*.start.hold", []string{"false"}},
			Meaning: "When its weight, which falls linearly, reaches 0.",
		},
		{
			Path: "loss.*.start.hold", Type: TypeBoolean, Default: "false", Else: []Alternative{{pooled, "true"}},
			Meaning: "Keeps the weight to the end.",
		},
	}
}

func optimizerFields() []Field {
	sgd := Condition{"optimizer.name", []string{OptimizerSGD}}
	lars := Condition{"optimizer.name", []string{OptimizerLARS}}
	muon := Condition{"optimizer.name", []string{OptimizerMuon}}
	classic := Condition{"optimizer.name", []string{OptimizerSGD, OptimizerLARS}}
	momentum := Condition{"optimizer.name", []string{OptimizerSGD, OptimizerLARS, OptimizerMuon}}
	adamw := Condition{"optimizer.name", []string{OptimizerAdamW, OptimizerMuon}}
	return []Field{
		{Path: "optimizer", Type: TypeSection, Meaning: "Updates the weights."},
		{
			Path: "optimizer.name", Type: TypeChoice, Values: []string{OptimizerAdamW, OptimizerLARS, OptimizerMuon, OptimizerSGD},
			Default: OptimizerAdamW,
			Meaning: "Muon learns more in short trainings from random weights (Jordan et al. 2024). LARS is for large batches (You et al. 2017).",
		},
		{
			Path: "optimizer.learning_rate", Type: TypeNumber, Default: "0.001", Else: []Alternative{{sgd, "0.1"}, {lars, "1"}, {muon, "0.04"}},
			Bounds:  above(0),
			Meaning: "The peak of the schedule.",
		},
		{
			Path: "optimizer.weight_decay", Type: TypeNumber, Default: "0.01", Else: []Alternative{{classic, "0.0005"}},
			Bounds:  atLeast(0),
			Meaning: "Not for biases and norms. Decoupled in AdamW and Muon, added to the gradient in SGD and LARS.",
		},
		{
			Path: "optimizer.clip_norm", Type: TypeNumber, Default: "0", Bounds: atLeast(0),
			Meaning: "Longest gradient, over all weights; longer ones are scaled down. 0 is off.",
		},
		{
			Path: "optimizer.momentum", Type: TypeNumber, Default: "0.9", Bounds: toBefore(0, 1), Only: &momentum,
			Meaning: "Share of the last update that is kept.",
		},
		{
			Path: "optimizer.nesterov", Type: TypeBoolean, Default: "false", Only: &classic,
			Meaning: "Nesterov's momentum, which Muon always has; needs a momentum above 0.",
		},
		{
			Path: "optimizer.trust_coefficient", Type: TypeNumber, Default: "0.001", Bounds: above(0), Only: &lars,
			Meaning: "Multiplies each tensor's rate by trust_coefficient |weights| / (|gradient| + weight_decay |weights|).",
		},
		{
			Path: "optimizer.betas", Type: TypePair, Default: "[0.9, 0.999]", Bounds: toBefore(0, 1), Only: &adamw,
			Meaning: "Decay of the running means of the gradient and of its square.",
		},
		{
			Path: "optimizer.epsilon", Type: TypeNumber, Default: "1e-8", Bounds: above(0), Only: &adamw,
			Meaning: "Added to the root of the mean square.",
		},
	}
}

func scheduleFields() []Field {
	cosine := Condition{"schedule.name", []string{ScheduleCosine}}
	steps := Condition{"schedule.name", []string{ScheduleStep}}
	cycle := Condition{"schedule.name", []string{ScheduleOneCycle}}
	return []Field{
		{Path: "schedule", Type: TypeSection, Meaning: "The learning rate over the job."},
		{
			Path: "schedule.name", Type: TypeChoice, Default: ScheduleCosine,
			Values: []string{ScheduleConstant, ScheduleCosine, ScheduleOneCycle, ScheduleStep},
			Meaning: "What follows the warm-up. one_cycle rises to the peak and then falls (Smith and Topin 2018); step multiplies by " +
				"gamma at each milestone.",
		},
		{
			Path: "schedule.warmup", Type: TypeNumber, Unit: "share of all steps", Default: "0.05",
			Else: []Alternative{{cycle, "0"}}, Bounds: closed(0, 1),
			Meaning: "Where the linear rise from 0 ends.",
		},
		{
			Path: "schedule.final", Type: TypeNumber, Unit: "share of the peak", Default: "0.01", Bounds: closed(0, 1),
			Only:    &cosine,
			Meaning: "The rate at the end.",
		},
		{
			Path: "schedule.milestones", Type: TypeNumbers, Unit: "shares of all steps", Default: "[0.5, 0.75]",
			Bounds: toBefore(0, 1), Only: &steps,
			Meaning: "Where gamma applies: rising, and after the warm-up.",
		},
		{
			Path: "schedule.gamma", Type: TypeNumber, Default: "0.1", Bounds: afterTo(0, 1), Only: &steps,
			Meaning: "Factor at each milestone.",
		},
		{
			Path: "schedule.pct_start", Type: TypeNumber, Unit: "share of the cycle", Default: "0.3", Bounds: closed(0, 1),
			Only:    &cycle,
			Meaning: "Where the peak is.",
		},
		{
			Path: "schedule.div_factor", Type: TypeNumber, Default: "25", Bounds: atLeast(1), Only: &cycle,
			Meaning: "Peak / first rate.",
		},
		{
			Path: "schedule.final_div_factor", Type: TypeNumber, Default: "10000", Bounds: atLeast(1), Only: &cycle,
			Meaning: "First rate / last rate.",
		},
		{
			Path: "average", Type: TypeSection,
			Meaning: "The finished student is an exponential moving average of weights and running statistics.",
		},
		{
			Path: "average.decay", Type: TypeNumber, Default: "0", Bounds: toBefore(0, 1),
			Meaning: "What the average keeps of itself in a step, often 0.999; 0 is no average.",
		},
		{
			Path: "average.warmup", Type: TypeBoolean, Default: "true",
			Meaning: "Keeps less at first, (1 + step) / (10 + step), to forget the random start.",
		},
	}
}

func runFields() []Field {
	taught := &Condition{"teacher", []string{"present"}}
	return []Field{
		{
			Path: "collapse", Type: TypeSection,
			Meaning: "Stops a job whose student merges the classes. Each bound is off at 0.",
		},
		{
			Path: "collapse.used_classes", Type: TypeNumber, Unit: "share", Default: "0.2", Bounds: closed(0, 1),
			Only:    taught,
			Meaning: "Least share of the teacher's classes that the student uses.",
		},
		{
			Path: "collapse.information", Type: TypeNumber, Unit: "share", Default: "0", Bounds: toBefore(0, 1), Only: taught,
			Meaning: "Least mutual information with the teacher (joint: product), as a share of its highest value, log C.",
		},
		{
			Path: "collapse.effective_rank", Type: TypeNumber, Default: "0", Bounds: atLeast(0),
			Meaning: "Least effective rank of the student's features, measured every health.rank_every steps.",
		},
		{
			Path: "collapse.patience", Type: TypeInteger, Unit: "steps", Default: "100", Bounds: closed(1, 1e9),
			Meaning: "Steps in a row below a bound that stop the job. Each measured rank counts until the next.",
		},
		{
			Path: "plateau", Type: TypeSection,
			Meaning: "Ends a job early when it gets no better on dataset.test, where its accuracy is then a little too good. Use a " +
				"constant or step schedule: with the others most of the gain comes at the end.",
		},
		{
			Path: "plateau.patience", Type: TypeInteger, Unit: "measurements", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Measurements in a row without a new best that end the job; 0 is off.",
		},
		{
			Path: "plateau.every", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "From one measurement, on up to 1,000 images, to the next; 0 is a twentieth of the job.",
		},
		{Path: "health", Type: TypeSection, Meaning: "What is measured beside the loss. It does not change the student."},
		{
			Path: "health.rank_every", Type: TypeInteger, Unit: "steps", Default: "100", Bounds: closed(0, 1e9),
			Meaning: "How often the effective rank of the student's features is measured; 0 is never.",
		},
		{Path: "checkpoint", Type: TypeSection, Meaning: "How often the state is saved, and how long it is kept."},
		{
			Path: "checkpoint.every", Type: TypeInteger, Unit: "steps", Default: "100", Bounds: closed(1, 1e9),
			Meaning: "From one checkpoint to the next. The last step has one, too.",
		},
		{
			Path: "checkpoint.keep", Type: TypeInteger, Unit: "checkpoints", Default: "3", Bounds: closed(1, 1e9),
			Meaning: "The newest ones that are kept.",
		},
		{
			Path: "checkpoint.keep_every", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Keeps those whose step is a multiple of this, too; 0 is off.",
		},
		{
			Path: "checkpoint.keep_best", Type: TypeInteger, Unit: "checkpoints", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Keeps so many of the best by metric, too.",
		},
		{
			Path: "checkpoint.metric", Type: TypeChoice, Default: MetricLoss,
			Values: []string{MetricLoss, MetricInformation, MetricAccuracy, MetricRank, MetricHeldOut},
			Meaning: "The smallest loss is best, and the largest of the others. held_out_accuracy tries each checkpoint on up to 1,000 " +
				"images of dataset.test; events and curves show it.",
		},
		{
			Path: "checkpoint.unsaved", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Steps without a checkpoint, because the storage refuses it, until the job fails. At least checkpoint.every; 0 is " +
				"ten times that.",
		},
		{Path: "evaluate", Type: TypeSection, Meaning: "What is measured on dataset.test when the job ends."},
		{
			Path: "evaluate.neighbors", Type: TypeInteger, Unit: "images", Default: "20", Bounds: closed(1, 1<<20),
			Meaning: "k of the k-nearest-neighbour classifier.",
		},
		{
			Path: "evaluate.temperature", Type: TypeNumber, Default: "0.07", Bounds: above(0),
			Meaning: "T in a neighbour's vote exp(similarity / T).",
		},
		{
			Path: "evaluate.bank", Type: TypeInteger, Unit: "images", Default: "0", Bounds: atLeast(0),
			Meaning: "Training images for k-NN and linear probe, spread evenly over the dataset; 0 is all. Time and memory grow with it.",
		},
		{
			Path: "evaluate.baselines", Type: TypeBoolean, Default: "true",
			Meaning: "Measures the teacher and the untrained student, too. For the verdict, one that lacks the classes gets a classifier as from worker fit-head, which often beats its linear probe. false saves the time.",
		},
		{
			Path: "evaluate.quick", Type: TypeBoolean, Default: "false",
			Meaning: "Measures samples of all classes, in a minute or two: 10,000 training images (2,000 for the teacher; or bank), " +
				"and 1,000 held-out ones for the teacher and the untrained student. Above 300 classes it fits no linear probes; above 2,000 it is always on.",
		},
	}
}
