package plan

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/data/matters"
	"pupil/internal/data/site"
	"pupil/internal/job/wire"
	"pupil/internal/net/blockwise"
	"pupil/internal/zoo/stock"
)

// This file holds the race that chooses a teacher. The candidates are cross-validated on growing samples of the labelled images, and those that are clearly
// behind drop out. The untrained student runs too, and stands for having no teacher.

const (
	firstMegabytes, rivalMegabytes = 88, 372                                                            // of DINOv2, and of SigLIP's network for images
	firstDelivered, rivalDelivered = blockwise.Share * firstMegabytes, blockwise.Share * rivalMegabytes // in int8

	slower = 3 // how many times as long SigLIP takes as DINOv2

	// Names added 5 points on waste and 2 on cats. Learning about 340 images instead of 1,200 cost 10.6 points on waste and 1.5 on cats, in single
	// runs of 150 steps with DINOv2.
	namesGain = 0.03 // the accuracy that a head gains from meaningful names
	scarcity  = 2.2  // the accuracy that a student loses against its teacher, times the square root of its images
)

// forecast estimates a student's accuracy from that of its teacher, if the teacher has some pace and has seen some labelled images already. Only the difference
// of two forecasts means anything. The forecast is -Inf if the time does not suffice for the labels and a fair number of unlabelled images.
func forecast(accuracy, pace float64, seen int, s split, left allowance) float64 {
	labelled := s.enoughLabelled()
	more, _ := left.afford(pace, labelled+s.unlabelled-seen)
	if seen+more < labelled+min(s.unlabelled, threshold.LeastUnlabelled) {
		return math.Inf(-1)
	}
	return accuracy - scarcity/math.Sqrt(float64(seen+more))
}

// contender is a network in the race.
type contender struct {
	name string
	teaching
	trial *wire.Look // the latest
	out   bool       // it has dropped out

	swallowed float64 // the share of the sites' images that a rival gives to classes which this one has lost there
}

// accuracy is what the contender's head should reach at home or at the sites, whichever is less. There its coherence stands in for the accuracy, less the
// images of swallowed classes, since merging two classes only raises the coherence.
func (c *contender) accuracy() float64 {
	sum, sites := 0.0, 0.0
	for _, s := range c.trial.Sites {
		if s.Coherence > 0 {
			sum, sites = sum+s.Coherence, sites+1
		}
	}
	if sites == 0 {
		return c.atHome()
	}
	return min(c.atHome(), sum/sites-c.swallowed)
}

// losesClasses reports whether its head gives some class next to nothing at a site. Only another teacher can tell whether the class is absent or swallowed.
func (c *contender) losesClasses() bool {
	return slices.ContainsFunc(c.trial.Sites, func(s wire.SiteLook) bool { return site.Lost(s.Classes) > 0 })
}

// compareSites finds what each teacher has swallowed, by the classes that the others have found on the same images.
func (r *race) compareSites() {
	for _, c := range r.field {
		c.swallowed = 0
		for _, other := range r.field {
			share := 0.0
			for i, s := range c.trial.Sites[:min(len(c.trial.Sites), len(other.trial.Sites))] {
				share += site.Swallowed(s.Classes, other.trial.Sites[i].Classes) / float64(len(c.trial.Sites))
			}
			c.swallowed = max(c.swallowed, share)
		}
	}
}

// atHome is what its head should reach on images like the labelled ones.
func (c *contender) atHome() float64 {
	if c.calibrate {
		return min(1, max(c.trial.Accuracy, c.trial.Named)+namesGain)
	}
	return c.trial.Accuracy
}

// unbeatable reports whether no rival could gain enough to pay for its time.
func (c *contender) unbeatable() bool {
	return c.accuracy() > 1-threshold.RivalGain && !c.losesClasses()
}

// margin is about two standard errors of the difference between two contenders.
func (c *contender) margin(other *contender) float64 {
	variance := func(c *contender) float64 {
		p := min(max(c.accuracy(), 0), 1)
		return p * (1 - p) / float64(max(1, c.trial.Tried))
	}
	return 2 * math.Sqrt(variance(c)+variance(other))
}

// labelledIn counts the labelled images that a trial has seen.
func labelledIn(trial *wire.Look) int {
	seen := trial.Seen
	for _, s := range trial.Sites {
		seen -= s.Images
	}
	return seen
}

// race is one under way.
type race struct {
	*selector
	draft     draft
	field     []*contender // the teachers, in the order of their entry
	untrained *contender   // nil: the student is not compared
	advice    string       // as in Result
}

// firstSample is the number of labelled images with which a race begins. Cross-validation needs two of each class.
func firstSample(d draft) int { return max(120, 2*len(d.split.classes)) }

// holdRace tries the draft's teacher, and its rival unless the user has chosen it. It returns the winner's teaching and last trial.
func (s *selector) holdRace(ctx context.Context, d draft) (_ teaching, _ *wire.Look, err error) {
	first := &contender{name: stock.DINOv2.Name}
	images := firstSample(d)
	if s.executor.speed().uploads || !d.traits().Raced { // each of a cluster's trials has an overhead
		images = trialImages(d)
	}
	minutes := trialShare * s.share(d).minutes
	if d.split.adapts() { // whose images it sees too
		minutes *= 2
	}
	if first.teaching, first.trial, err = s.tryWithNames(ctx, d, images, minutes, 0); err != nil {
		return first.teaching, nil, err
	}
	if s.tooSlow(d, first.pace) {
		return first.dismissed(), nil, nil
	}
	if first.trial.Tried == 0 {
		first.chooseHead()
		return first.teaching, first.trial, nil
	}
	if d.traits().Raced && first.accuracy() < threshold.HardAccuracy {
		s.noteHard(d, first.pace)
	}
	r, open := &race{selector: s, draft: d, field: []*contender{first}}, s.Teacher == "" && s.Classes == nil
	if open {
		if err = r.confirmFirst(ctx); err == nil {
			images, err = max(images, labelledIn(first.trial)), r.enterRival(ctx)
		}
	}
	if err == nil {
		err = r.enterUntrained(ctx)
	}
	for most := min(trialImages(d), d.split.labelled()); err == nil && images < most && r.undecided() && r.affords(min(2*images, most)); {
		images = min(2*images, most)
		err = r.round(ctx, images)
	}
	if err != nil {
		return first.teaching, nil, err
	}
	winner := r.leader()
	winner.chooseHead()
	if open {
		r.report(winner)
	}
	if winner.refusals = r.judge(winner); len(winner.refusals) > 0 {
		return winner.teaching, winner.trial, nil
	}
	return r.weigh(winner), winner.trial, nil
}

// confirmFirst tries the first teacher on the largest sample, if the first one had so few images of each class that it understates every teacher. The new
// trial counts only if it leaves a rival nothing to gain.
func (r *race) confirmFirst(ctx context.Context) error {
	const ample = 4 // images of each class
	d, first := r.draft, r.field[0]
	most := min(trialImages(d), d.split.labelled())
	if r.hard || first.unbeatable() || labelledIn(first.trial) >= min(most, ample*len(d.split.classes)) || !r.affords(most) {
		return nil
	}
	trial, err := r.try(ctx, d.with(first.teaching), most, 0)
	if err == nil && (&contender{trial: trial}).unbeatable() {
		first.trial = trial
	}
	return err
}

// images is how many the winner must see.
func (r *race) images() int {
	return r.draft.split.unlabelled + r.draft.split.enoughLabelled()
}

func (r *race) forecast(c *contender) float64 {
	return forecast(c.accuracy(), c.pace, c.trial.Seen, r.draft.split, r.left())
}

// doubted is the forecast for a teacher if each class that it has lost at a site is swallowed, and is of average size there.
func (r *race) doubted(c *contender) float64 {
	forecast := r.forecast(c)
	for _, s := range c.trial.Sites {
		forecast -= site.Lost(s.Classes) / float64(len(c.trial.Sites))
	}
	return forecast
}

// leader is the teacher whose student should be best. A slower one may have to win with only a part of the unlabelled images.
func (r *race) leader() (best *contender) {
	for _, c := range r.field {
		if !c.out && (best == nil || r.forecast(c) > r.forecast(best)+threshold.RivalGain) {
			best = c
		}
	}
	return best
}

// enterRival tries SigLIP on the images of the first trial, if it could win in the time that is left.
func (r *race) enterRival(ctx context.Context) (err error) {
	const poor = 0.9
	d, first, c := r.draft, r.field[0], &contender{name: stock.SigLIP.Name, teaching: r.draft.teacher}
	skip := func(why string, args ...any) error {
		r.explain(c.name + " is not tried: " + fmt.Sprintf(why, args...))
		return ctx.Err()
	}
	pace, left := r.expect(ctx)
	passes := 1.0
	if r.optional(d) && d.traits().Raced && !r.hard { // on easy classes, one view from so slow a teacher gains less than the steps that it costs
		passes = 2
	}
	switch {
	case d.asked.Best.Admits(firstDelivered) && !d.asked.Best.Admits(rivalDelivered):
		return skip("it is larger than --max-mb")
	case first.unbeatable():
		return skip("it could not do much better")
	case forecast(1, pace, 0, d.split, left) <= r.doubted(first)+threshold.RivalGain, !left.covers(pace, 2*first.trial.Seen), // its trial gets half of the time
		passes > 1 && !left.covers(passes*pace, r.images()):
		if first.accuracy() < poor {
			r.advice = r.adviseMinutes(d, passes*pace, r.images(), "SigLIP, which is often the better teacher, could be tried on all images")
		}
		return skip("it would take too much of the time (raise --minutes to try it)")
	}
	if c.model, err = r.fetchOptional(ctx, d, "another teacher to try", stock.SigLIP); ctx.Err() != nil {
		return ctx.Err()
	} else if err != nil {
		r.fallBack("the larger teacher %s is not tried: %v", c.name, err)
		return nil
	}
	if c.network, err = r.quantize(ctx, d.with(c.teaching)); err != nil {
		return err
	}
	if c.teaching, c.trial, err = r.tryWithNames(ctx, d.with(c.teaching), labelledIn(first.trial), r.left().minutes/2, first.trial.Accuracy); err != nil {
		return err
	} else if c.trial.Seen < first.trial.Seen {
		return skip("it is too slow for the time budget (raise --minutes to try it)")
	}
	r.field = append(r.field, c)
	r.eliminate()
	return nil
}

// expect estimates the rival's pace from the first trial, and the time that will be left once the rival is loaded. Before a download or an upload, it
// errs on the slow side.
func (r *race) expect(ctx context.Context) (each float64, left allowance) {
	const (
		loading   = 0.25      // minutes to read the weights and try int8
		usualPace = 0.16 / 60 // minutes that DINOv2 takes for an image on one core; see docs/benchmarks.md
		timed     = 32        // images that it takes to measure a pace
	)
	first := r.field[0].trial
	each, left = pace(first), r.left()
	if speed := r.executor.speed(); !speed.stocked && !stock.SigLIP.Cached(ctx) || speed.uploads {
		if left.minutes -= loading / speed.speedup; each == 0 || first.Seen-first.Cached < timed {
			each = max(each, usualPace/speed.whole())
		}
	}
	return slower * each, left
}

// enterUntrained tries the student's initial weights, unless they have learned these classes already.
func (r *race) enterUntrained(ctx context.Context) (err error) {
	d, start := r.draft, r.draft.student.start
	if start == nil || !d.requirements().Stored() || d.survey.knowsClasses(start, d.split.classes) || r.takeExam() {
		return nil
	}
	r.untrained = &contender{model: start, head: true}
	r.untrained.trial, err = r.try(ctx, d.with(r.untrained.teaching), labelledIn(r.field[0].trial), 0)
	return err
}

func (r *race) eliminate() {
	r.compareSites()
	leader := r.leader()
	for _, c := range r.field {
		c.out = c.out || r.forecast(c) < r.forecast(leader)-c.margin(leader)
	}
}

func (r *race) remaining() []*contender {
	return slices.DeleteFunc(slices.Clone(r.field), func(c *contender) bool { return c.out })
}

// lead is how far a teacher is from being weak, in accuracy. Fine-tuning will improve on the untrained student, so a teacher that is not clearly ahead of it
// would hold the student back.
func (r *race) lead(c *contender) float64 {
	share := threshold.WeakErrors
	if r.optional(r.draft) && r.draft.views.Matters.Any(matters.Edges) {
		share = threshold.WeakErrorsInDetail
	}
	return share*(1-r.untrained.accuracy()) - (1 - c.accuracy())
}

// undecided reports whether a larger sample could change the winner, or whether that counts as weak.
func (r *race) undecided() bool {
	leader := r.leader()
	return len(r.remaining()) > 1 && !leader.unbeatable() || r.untrained != nil && leader.exam == nil && math.Abs(r.lead(leader)) < leader.margin(r.untrained)/2
}

// affords reports whether a round on so many images leaves the winner enough time.
func (r *race) affords(images int) bool {
	const share = 0.2 // of the time that is left
	pace := 0.0
	for _, c := range r.remaining() {
		pace += c.pace
	}
	return r.left().covers(pace/share, images-labelledIn(r.leader().trial))
}

func (r *race) round(ctx context.Context, images int) error {
	for _, c := range append(r.remaining(), r.untrained) {
		if c == nil {
			continue
		}
		trial, err := r.try(ctx, r.draft.with(c.teaching), images, 0)
		if err != nil {
			return err
		}
		c.trial = trial
	}
	r.eliminate()
	return nil
}

func (r *race) report(winner *contender) {
	for _, c := range r.field {
		winner.trials = append(winner.trials, Trial{c.name, c.trial.Accuracy, c.trial.Tried, c == winner})
		var text strings.Builder
		fmt.Fprintf(&text, "cross-validated on %s, %s reaches %s", plural.Count(c.trial.Tried, "image"), c.name, figure(c.trial))
		for _, s := range c.trial.Sites {
			if s.Coherence > 0 {
				fmt.Fprintf(&text, ", and a coherence of %.0f%% at %s", 100*s.Coherence, s.Site)
			}
		}
		if c == winner {
			text.WriteString("; it is the best teacher in the time")
		} else if c.accuracy() >= winner.accuracy()+2*threshold.RivalGain {
			r.advice = r.adviseMinutes(r.draft, c.pace, r.images(), c.name+", which did better on your labels, could be the teacher")
		}
		r.explain(text.String())
	}
}

// weigh decides by the winner's lead over the untrained student how much of a say it gets.
func (r *race) weigh(winner *contender) teaching {
	t, d := winner.teaching, r.draft
	if t.advice, t.distils = r.advice, true; t.calibrate {
		r.explain(fmt.Sprintf("the teacher gets %.0f%% of the labels right from the names of the classes alone", 100*winner.trial.Named))
	}
	if t.calibrate && d.split.unlabelled == 0 { // the names have no images to label
		t.names = names{}
	}
	if r.untrained == nil {
		return t
	}
	t.weak = r.lead(winner) < 0
	t.distils = !t.weak
	found := fmt.Sprintf("the teacher's features reach %s and the untrained student's %s", figure(winner.trial), figure(r.untrained.trial))
	switch {
	case t.weak && (r.optional(d) || t.exam != nil && r.dispensable(d)) && d.traits().Raced:
		r.notice("training on the labels only, which is a better use of the time: on a sample, " + found)
		return t.dismissed()
	case t.weak:
		found += ", so they get a low weight in the loss"
	}
	r.explain(found)
	if d.traits().StudentFeatures && d.split.unlabelled > 0 && !t.ownHead { // they cost little, and gain a point or two
		t.second = r.untrained.network
		r.explain("the features of the teacher and of the untrained student label the images together")
	}
	return t
}
