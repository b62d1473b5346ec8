package job

import "slices"

func lossFields() []Field {
	mutual := &Condition{"loss.*.name", []string{TermPriorMutualInformation}}
	guessed := &Condition{"loss.*.name", []string{TermPseudoLabels}}
	contrastive := Condition{"loss.*.name", []string{TermContrastive}}
	taught := []string{TermPriorMutualInformation, TermKL, TermL2, TermCosine}
	soft := &Condition{"loss.*.name", taught[:2]}
	pooled := Condition{"loss.*.features", []string{FeaturesPooled, FeaturesMap}}
	return append([]Field{
		{
			Path: "loss", Type: TypeList, Default: "[{}]",
			Meaning: "A list of [weighted terms](loss.md), numbered from 0: `loss.0.weight`.",
		},
		{Path: "loss.*", Type: TypeSection, Meaning: "One term."},
		{
			Path: "loss.*.name", Type: TypeChoice, Default: TermPriorMutualInformation,
			Values:  append(slices.Clone(taught), TermCrossEntropy, TermPseudoLabels, TermContrastive),
			Else:    []Alternative{{Condition{"teacher", []string{"absent"}}, TermCrossEntropy}},
			Meaning: "All but cross_entropy, [contrastive](loss.md#the-contrastive-term) and [pseudo_labels](masks.md#how-it-learns) need a teacher. Only one term may be prior_mutual_information.",
		},
		{
			Path: "loss.*.features", Type: TypeChoice, Values: []string{FeaturesLogits, FeaturesPooled, FeaturesMap},
			Default: FeaturesLogits, Else: []Alternative{{*mutual, FeaturesPooled}, {contrastive, FeaturesPooled}},
			Meaning: "What to compare. cross_entropy requires logits, and contrastive pooled. A teacher cannot teach both pooled and map.",
		},
		{
			Path: "loss.*.weight", Type: TypeNumber, Default: "1", Bounds: atLeast(0),
			Meaning: "Weight in the sum.",
		},
		{
			Path: "loss.*.ramp", Type: TypeSection,
			Meaning: "Scales the weight linearly during training.",
		},
		{
			Path: "loss.*.ramp.from", Type: TypeNumber, Default: "1", Bounds: atLeast(0),
			Meaning: "Initial factor.",
		},
		{
			Path: "loss.*.ramp.to", Type: TypeNumber, Default: "1", Bounds: atLeast(0),
			Meaning: "Final factor.",
		},
		{
			Path: "loss.*.ramp.begin", Type: TypeNumber, Unit: "progress", Default: "0", Bounds: closed(0, 1),
			Meaning: "When the ramp starts.",
		},
		{
			Path: "loss.*.ramp.end", Type: TypeNumber, Unit: "progress", Default: "1", Bounds: closed(0, 1),
			Meaning: "When it ends.",
		},
		{
			Path: "loss.*.feature_groups", Type: TypeInteger, Unit: "groups", Default: "0", Bounds: closed(0, 1<<20), Only: soft,
			Meaning: "Channel groups, each with its own softmax. 0 means one group for logits, otherwise about 8 channels each.",
		},
		{
			Path: "loss.*.feature_order", Type: TypeChoice, Values: []string{OrderContiguous, OrderPermuted},
			Default: OrderContiguous, Only: soft,
			Meaning: "Channel order before grouping.",
		},
		{
			Path: "loss.*.signed", Type: TypeBoolean, Default: "false", Only: soft,
			Meaning: "In place of the groups, give each channel [a softmax with its own negative](loss.md#signed-codes).",
		},
		{
			Path: "loss.*.standardize", Type: TypeBoolean, Default: "false", Only: &Condition{"loss.*.name", taught},
			Else:    []Alternative{{pooled, "true"}},
			Meaning: "Standardise each of the teacher's channels.",
		},
		{
			Path: "loss.*.teacher_temperature", Type: TypeNumber, Default: "1", Bounds: above(0), Only: soft,
			Meaning: "Softmax temperature.",
		},
		{
			Path: "loss.*.student_temperature", Type: TypeNumber, Default: "1", Bounds: above(0),
			Only:    &Condition{"loss.*.name", append(slices.Clone(soft.Values), TermCrossEntropy, TermContrastive)},
			Else:    []Alternative{{contrastive, "0.07"}},
			Meaning: "Softmax temperature.",
		},
		{
			Path: "loss.*.label_smoothing", Type: TypeNumber, Unit: "fraction", Default: "0", Bounds: toBefore(0, 1),
			Only:    &Condition{"loss.*.name", []string{TermCrossEntropy}},
			Meaning: "Probability spread over all classes.",
		},
		{
			Path: "loss.*.balance", Type: TypeNumber, Default: "0", Bounds: closed(0, 1),
			Only:    &Condition{"loss.*.name", []string{TermCrossEntropy}},
			Meaning: "Weights each image by class frequency^-balance, so 1 weights all classes equally.",
		},
		{
			Path: "loss.*.label_prior", Type: TypeBoolean, Default: "false",
			Only:    &Condition{"loss.*.name", []string{TermCrossEntropy}},
			Meaning: "Adds the labels' log frequencies to the logits in training. The run then aims at [the mean recall](accuracy.md#rare-classes).",
		},
		{
			Path: "loss.*.confidence", Type: TypeNumber, Default: "0", Bounds: closed(0, 1), Only: guessed,
			Meaning: "Guesses are left out below this score of a box, or this probability of a pixel's best class against the second.",
		},
		{
			Path: "loss.*.trust", Type: TypeNumber, Default: "0", Bounds: closed(0, 1), Only: guessed,
			Meaning: "Weight of the teacher's prediction in a pseudo-label.",
		},
		{
			Path: "loss.*.joint", Type: TypeChoice, Values: []string{JointProduct, JointSymmetric}, Default: JointProduct,
			Only:    mutual,
			Meaning: "Form of the joint distribution.",
		},
		{
			Path: "loss.*.posterior", Type: TypeChoice, Default: PosteriorConditional, Only: mutual,
			Values:  []string{PosteriorConditional, PosteriorSample, PosteriorMixture},
			Else:    []Alternative{{pooled, PosteriorMixture}},
			Meaning: "Estimator of p(student | teacher).",
		},
	}, priorFields(mutual, pooled)...)
}

func priorFields(mutual *Condition, pooled Condition) []Field {
	return []Field{
		{
			Path: "loss.*.prior", Type: TypeSection, Only: mutual,
			Meaning: "The student's expected class frequencies, as in [the formula](loss.md#prior-mutual-information).",
		},
		{
			Path: "loss.*.prior.distribution", Type: TypeChoice, Values: []string{PriorGaussian, PriorLaplace},
			Default: PriorGaussian,
			Meaning: "Distribution of a.",
		},
		{
			Path: "loss.*.prior.groups", Type: TypeInteger, Default: "1", Bounds: closed(1, 1024),
			Meaning: "Number of groups g.",
		},
		{
			Path: "loss.*.prior.weights", Type: TypeNumbers, Default: "[]", Bounds: closed(-1e6, 1e6),
			Meaning: "w per group. Empty means 1.",
		},
		{
			Path: "loss.*.prior.mean", Type: TypeNumbers, Default: "[]", Bounds: anyNumber(),
			Meaning: "Initial m per class or channel. Empty means 0.",
		},
		{
			Path: "loss.*.prior.deviation", Type: TypeNumber, Default: "0.1", Bounds: anyNumber(),
			Meaning: "Initial d.",
		},
		{
			Path: "loss.*.prior.update", Type: TypeChoice, Default: UpdateNatural,
			Values:  []string{UpdateNatural, UpdateMaximize, UpdateMinimize, UpdateNone},
			Meaning: "How m and d learn. Use natural.",
		},
		{
			Path: "loss.*.prior.rate", Type: TypeNumber, Default: "1", Bounds: above(0),
			Else:    []Alternative{{Condition{"loss.*.prior.update", []string{UpdateMaximize, UpdateMinimize}}, "0.1"}},
			Only:    &Condition{"loss.*.prior.update", []string{UpdateNatural, UpdateMaximize, UpdateMinimize}},
			Meaning: "Step size; below 2 for natural.",
		},
		{
			Path: "loss.*.prior.bound", Type: TypeNumber, Unit: "nats", Default: "4", Bounds: above(0),
			Only:    &Condition{"loss.*.prior.update", []string{UpdateMinimize}},
			Meaning: "Limit on the prior's logits.",
		},
		{
			Path: "loss.*.start", Type: TypeSection, Only: mutual,
			Meaning: "A KL term that keeps the classes apart.",
		},
		{
			Path: "loss.*.start.kl", Type: TypeNumber, Default: "1", Else: []Alternative{{pooled, "3"}}, Bounds: atLeast(0),
			Meaning: "Initial weight, relative to the term's.",
		},
		{
			Path: "loss.*.start.share", Type: TypeNumber, Unit: "progress", Default: "0.3", Bounds: afterTo(0, 1),
			Only:    &Condition{"loss.*.start.hold", []string{"false"}},
			Meaning: "When the weight reaches 0.",
		},
		{
			Path: "loss.*.start.hold", Type: TypeBoolean, Default: "false", Else: []Alternative{{pooled, "true"}},
			Meaning: "Keep the weight constant.",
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
			Meaning: "Muon learns sooner than AdamW, both from random weights and, with `relative`, from pretrained ones. AdamW is better on very few images, and " +
				"LARS suits large batches.",
		},
		{
			Path: "optimizer.learning_rate", Type: TypeNumber, Default: "0.001", Else: []Alternative{{sgd, "0.1"}, {lars, "1"}, {muon, "0.04"}},
			Bounds:  above(0),
			Meaning: "Peak learning rate.",
		},
		{
			Path: "optimizer.weight_decay", Type: TypeNumber, Default: "0.01", Else: []Alternative{{classic, "0.0005"}},
			Bounds:  atLeast(0),
			Meaning: "Excludes biases and norms. Decoupled in AdamW and Muon.",
		},
		{
			Path: "optimizer.layer_decay", Type: TypeNumber, Default: "0", Bounds: closed(0, 1),
			Meaning: "Factor on the learning rate of the first trained layer. It rises geometrically to 1 at the classifier. 0 disables this.",
		},
		{
			Path: "optimizer.relative", Type: TypeBoolean, Default: "false",
			Meaning: "Multiply each tensor's learning rate by the root mean square of its initial values, over the square root of its fan-in (at least 64). " +
				"It suits [folded weights](shrink.md#how-it-learns), at a rate near 0.03. Without `student.replaces`, the heads get 0.2 times the rate.",
		},
		{
			Path: "optimizer.dense", Type: TypeBoolean, Default: "false",
			Meaning: "Muon also takes the dense layers, which it otherwise leaves to AdamW. A new classifier then grows about ten times as fast.",
		},
		{
			Path: "optimizer.clip_norm", Type: TypeNumber, Default: "0", Bounds: atLeast(0),
			Meaning: "Maximum global gradient norm. 0 disables clipping.",
		},
		{
			Path: "optimizer.momentum", Type: TypeNumber, Default: "0.9", Bounds: toBefore(0, 1), Only: &momentum,
			Meaning: "Momentum factor.",
		},
		{
			Path: "optimizer.nesterov", Type: TypeBoolean, Default: "false", Only: &classic,
			Meaning: "Use Nesterov momentum.",
		},
		{
			Path: "optimizer.trust_coefficient", Type: TypeNumber, Default: "0.001", Bounds: above(0), Only: &lars,
			Meaning: "Scales each tensor's learning rate.",
		},
		{
			Path: "optimizer.betas", Type: TypePair, Default: "[0.9, 0.999]", Bounds: toBefore(0, 1), Only: &adamw,
			Meaning: "Decay rates of Adam's moments.",
		},
		{
			Path: "optimizer.epsilon", Type: TypeNumber, Default: "1e-8", Bounds: above(0), Only: &adamw,
			Meaning: "Added to Adam's denominator.",
		},
	}
}

func scheduleFields() []Field {
	cosine := Condition{"schedule.name", []string{ScheduleCosine}}
	steps := Condition{"schedule.name", []string{ScheduleStep}}
	cycle := Condition{"schedule.name", []string{ScheduleOneCycle}}
	return []Field{
		{Path: "schedule", Type: TypeSection, Meaning: "The learning rate schedule."},
		{
			Path: "schedule.name", Type: TypeChoice, Default: ScheduleCosine,
			Values:  []string{ScheduleConstant, ScheduleCosine, ScheduleOneCycle, ScheduleStep},
			Meaning: "Shape after the warm-up.",
		},
		{
			Path: "schedule.warmup", Type: TypeNumber, Unit: "progress", Default: "0.05",
			Else: []Alternative{{cycle, "0"}}, Bounds: closed(0, 1),
			Meaning: "Length of the linear warm-up.",
		},
		{
			Path: "schedule.final", Type: TypeNumber, Default: "0.01", Bounds: closed(0, 1),
			Only:    &cosine,
			Meaning: "Final rate / peak.",
		},
		{
			Path: "schedule.milestones", Type: TypeNumbers, Unit: "progress", Default: "[0.5, 0.75]",
			Bounds: toBefore(0, 1), Only: &steps,
			Meaning: "When to multiply by gamma.",
		},
		{
			Path: "schedule.gamma", Type: TypeNumber, Default: "0.1", Bounds: afterTo(0, 1), Only: &steps,
			Meaning: "Decay factor.",
		},
		{
			Path: "schedule.pct_start", Type: TypeNumber, Unit: "fraction", Default: "0.3", Bounds: closed(0, 1),
			Only:    &cycle,
			Meaning: "When the rate peaks.",
		},
		{
			Path: "schedule.div_factor", Type: TypeNumber, Default: "25", Bounds: atLeast(1), Only: &cycle,
			Meaning: "Peak / initial rate.",
		},
		{
			Path: "schedule.final_div_factor", Type: TypeNumber, Default: "10000", Bounds: atLeast(1), Only: &cycle,
			Meaning: "Initial / final rate.",
		},
		{
			Path: "average", Type: TypeSection,
			Meaning: "Saves an exponential moving average of the weights as the student.",
		},
		{
			Path: "average.decay", Type: TypeNumber, Default: "0", Bounds: toBefore(0, 1),
			Meaning: "Decay per step, often 0.999. 0 disables averaging.",
		},
		{
			Path: "average.warmup", Type: TypeBoolean, Default: "true",
			Meaning: "Cap the decay at (1 + step) / (10 + step).",
		},
	}
}

func runFields() []Field {
	taught := &Condition{"teacher", []string{"present"}}
	return []Field{
		{
			Path: "collapse", Type: TypeSection,
			Meaning: "Stops a job whose student merges classes. 0 disables a threshold.",
		},
		{
			Path: "collapse.used_classes", Type: TypeNumber, Unit: "fraction", Default: "0.2", Bounds: closed(0, 1),
			Only:    taught,
			Meaning: "Minimum share of the teacher's classes in use.",
		},
		{
			Path: "collapse.information", Type: TypeNumber, Unit: "fraction", Default: "0", Bounds: toBefore(0, 1), Only: taught,
			Meaning: "Minimum mutual information, relative to log C.",
		},
		{
			Path: "collapse.effective_rank", Type: TypeNumber, Default: "0", Bounds: atLeast(0),
			Meaning: "Minimum effective rank of the student's features.",
		},
		{
			Path: "collapse.patience", Type: TypeInteger, Unit: "steps", Default: "100", Bounds: closed(1, 1e9),
			Meaning: "How long a value may stay below its threshold.",
		},
		{
			Path: "plateau", Type: TypeSection,
			Meaning: "Early stopping on dataset.validation, or else on dataset.test, whose score is then slightly optimistic. Use a constant or step schedule.",
		},
		{
			Path: "plateau.patience", Type: TypeInteger, Unit: "evaluations", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Stop after this many without improvement. 0 disables it.",
		},
		{
			Path: "plateau.every", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Interval between evaluations on up to 1,000 images. 0 means 5% of the job.",
		},
		{
			Path: "cooldown", Type: TypeSection,
			Meaning: "[Decays the learning rate and ends the run](accuracy.md#ending-early) once it stops gaining on dataset.validation, or else dataset.test. Skipped with plateau.",
		},
		{
			Path: "cooldown.patience", Type: TypeInteger, Unit: "evaluations", Default: "0", Bounds: closed(0, 100),
			Meaning: "Cool down when the mean score of the last N evaluations is no better than that of the N before. 0 disables it.",
		},
		{
			Path: "cooldown.every", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Interval between evaluations on up to 1,000 images. 0 means 2.5% of the job, or more if they would slow it down.",
		},
		{
			Path: "cooldown.shared", Type: TypeBoolean, Default: "false",
			Meaning: "Divide each evaluation among the workers, instead of repeating it on each. This does not change the student.",
		},
		{
			Path: "retime", Type: TypeSection,
			Meaning: "Changes the job's length part of the way through, as `train` does [to end on time](recipe.md#ending-on-time). Not with plateau.",
		},
		{
			Path: "retime.after", Type: TypeNumbers, Unit: "steps", Default: "[]", Bounds: closed(1, 1<<30),
			Meaning: "The steps after which the length changes.",
		},
		{
			Path: "retime.steps", Type: TypeNumbers, Unit: "steps", Default: "[]", Bounds: closed(1, 1<<30),
			Meaning: "The job's length from each of these on. The rest of the schedule is stretched to fit.",
		},
		{Path: "health", Type: TypeSection, Meaning: "Extra measurements."},
		{
			Path: "health.rank_every", Type: TypeInteger, Unit: "steps", Default: "100", Bounds: closed(0, 1e9),
			Meaning: "Interval for measuring the effective rank. 0 disables it.",
		},
		{Path: "checkpoint", Type: TypeSection, Meaning: "When [checkpoints](storage.md#checkpoints) are saved and which are kept."},
		{
			Path: "checkpoint.every", Type: TypeInteger, Unit: "steps", Default: "100", Bounds: closed(1, 1e9),
			Meaning: "Save interval. The last step is always saved.",
		},
		{
			Path: "checkpoint.keep", Type: TypeInteger, Unit: "checkpoints", Default: "3", Bounds: closed(1, 1e9),
			Meaning: "How many recent ones to keep.",
		},
		{
			Path: "checkpoint.keep_every", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Also keep multiples of this step.",
		},
		{
			Path: "checkpoint.keep_best", Type: TypeInteger, Unit: "checkpoints", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Also keep this many of the best.",
		},
		{
			Path: "checkpoint.metric", Type: TypeChoice, Default: MetricLoss,
			Values:  []string{MetricLoss, MetricInformation, MetricAccuracy, MetricRank, MetricHeldOut},
			Meaning: "What keep_best ranks by. held_out_accuracy is the [validation score](accuracy.md#ending-early).",
		},
		{
			Path: "checkpoint.unsaved", Type: TypeInteger, Unit: "steps", Default: "0", Bounds: closed(0, 1e9),
			Meaning: "Fail after this long without a successful save. 0 means ten save intervals.",
		},
		{Path: "evaluate", Type: TypeSection, Meaning: "The final evaluation on dataset.test."},
		{
			Path: "evaluate.neighbors", Type: TypeInteger, Unit: "images", Default: "20", Bounds: closed(1, 1<<20),
			Meaning: "k of the k-NN classifier.",
		},
		{
			Path: "evaluate.temperature", Type: TypeNumber, Default: "0.07", Bounds: above(0),
			Meaning: "T in a neighbour's vote, exp(similarity / T).",
		},
		{
			Path: "evaluate.bank", Type: TypeInteger, Unit: "images", Default: "0", Bounds: atLeast(0),
			Meaning: "Training images for k-NN and the linear probe. 0 means all.",
		},
		{
			Path: "evaluate.baselines", Type: TypeBoolean, Default: "true",
			Meaning: "Also evaluate the teacher and the untrained student.",
		},
		{
			Path: "evaluate.quick", Type: TypeBoolean, Default: "false",
			Meaning: "Use samples: 10,000 training images (teacher: 2,000) and, for baselines, 1,000 held-out ones. Skips linear probes above 300 " +
				"classes. Always on above 2,000 classes.",
		},
		{
			Path: "evaluate.brief", Type: TypeBoolean, Default: "false",
			Meaning: "End the run with only what its verdict needs: no linear probes of the baselines, and one fit for the untrained student. " +
				"`pupil eval` still measures everything.",
		},
		{
			Path: "evaluate.exemplars", Type: TypeInteger, Unit: "images", Default: "0", Bounds: atLeast(0),
			Meaning: "Images per class to keep in the run's folder, for [updates](update.md#without-the-old-images).",
		},
		{
			Path: "evaluate.quick_student", Type: TypeBoolean, Default: "false",
			Meaning: "Keep a [quick student](best.md#the-quick-student) that answers the easy images first, if it saves a fifth of the time.",
		},
		{
			Path: "evaluate.best", Type: TypeChoice, Values: BestValues(), Default: `""`,
			Meaning: "Leave this [model](best.md) in the run's folder `best`. `auto` chooses by the held-out images.",
		},
		{
			Path: "evaluate.max_ms", Type: TypeNumber, Default: "0", Bounds: atLeast(0),
			Meaning: "Mean milliseconds per image that this model may take, on one core of the worker that evaluates it. 0 means any.",
		},
		{
			Path: "evaluate.max_mb", Type: TypeNumber, Default: "0", Bounds: atLeast(0),
			Meaning: "Megabytes that its weights may take. 0 means any.",
		},
		{
			Path: "evaluate.min_accuracy", Type: TypeNumber, Default: "0", Bounds: toBefore(0, 1),
			Meaning: "The [accuracy](best.md#an-accuracy) that it should have on new images. `auto` then takes the fastest model that has it. 0 means any.",
		},
		{
			Path: "evaluate.min_recall", Type: TypeText, Default: `""`,
			Meaning: "The [recalls](inspection.md#choose-the-recall) that the run's models have by default, such as `scratch=0.98,dent=0.9`.",
		},
	}
}
