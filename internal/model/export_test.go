package model

// Probabilities are those of the classes for an image's pooled features. Sums are in float64, in the features' order.
func (h *Head) Probabilities(pooled []float32) []float64 { return Softmax(h.Logits(pooled)) }
