package train

func (t *Trainer) scheduled(step int) int {
	return t.config.Retiming.Scheduled(step, t.config.Schedule.Steps)
}
