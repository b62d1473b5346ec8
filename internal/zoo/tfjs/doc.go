// Package tfjs reads TensorFlow.js layers models: model.json, which describes the layers and the layout of the weights, and the weights files next to
// it. It executes nothing from them.
package tfjs
