// Package weights opens trained networks as others leave them, without a conversion: a file of PyTorch or safetensors, a
// folder of Pupil, timm or Hugging Face, an image model of Teachable Machine, or the name of a network that torchvision or the
// Hugging Face hub publishes.
//
// [Open] tells the architecture by the names and shapes of the tensors, gives these torchvision's names, and takes from a
// config.json what weights do not show. Package worker/model makes a network of it.
package weights
