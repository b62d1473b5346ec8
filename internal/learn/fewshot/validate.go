package fewshot

import "context"

// Validate returns the share of the labelled images that a head classifies correctly when it is fitted without them, and how many it has tried. Images
// that are alone in their class are not tried.
//
// Each fold takes consecutive images of each class. In the order of their names, images of one series then mostly stay together.
func Validate(ctx context.Context, p Problem) (share float64, tried int, err error) {
	const folds = 5
	counts, seen, fold := make([]int, p.Classes), make([]int, p.Classes), make([]int, len(p.Labels))
	for _, label := range p.Labels {
		if label >= 0 {
			counts[label]++
		}
	}
	for image, label := range p.Labels {
		fold[image] = -1
		if label >= 0 && counts[label] > 1 {
			fold[image] = (seen[label]*folds/counts[label] + label) % folds // small classes fill other folds in turn
			seen[label]++
		}
	}
	right := 0
	for held := range folds {
		without := Problem{Width: p.Width, Classes: p.Classes, Features: p.Features, Read: p.Read, Labels: make([]int, len(p.Labels)), Balance: p.Balance, Threads: p.Threads}
		for image, label := range p.Labels {
			without.Labels[image] = label
			if fold[image] == held {
				without.Labels[image] = -1
			}
		}
		f, err := fitFold(ctx, without)
		if err != nil {
			return 0, 0, err
		}
		h, err := f.head()
		if err != nil {
			return 0, 0, err
		}
		for image, label := range p.Labels {
			if fold[image] != held {
				continue
			}
			tried++
			if best(h.Answers[image*p.Classes:][:p.Classes]) == label {
				right++
			}
		}
	}
	return float64(right) / float64(max(1, tried)), tried, nil
}

// fitFold stops at the means of the classes if there are many: five whole fits would take minutes.
func fitFold(ctx context.Context, p Problem) (*fit, error) {
	const many = 300
	if p.Classes <= many || len(p.Labels) == 0 {
		return descended(ctx, p, nil)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return newFit(p, nil)
}

func best(answer []float32) (class int) {
	for k, p := range answer {
		if p > answer[class] {
			class = k
		}
	}
	return class
}
