// Package teach lets a job's teacher see the images before training. An [Extractor] computes and stores its features or its views, in shards that workers
// share, and fits the head that turns them into [Answers]. [Try] measures a teacher by cross-validation, so that the planner can choose one.
package teach
