// Package weights opens trained networks in their original formats, without conversion: a PyTorch or safetensors file, a Pupil, timm or Hugging Face
// folder, or a Teachable Machine image model. It reads from any bucket, and leaves addresses and downloads to a [Locator].
//
// [Locator.Open] identifies the architecture by the names and shapes of the tensors, gives these torchvision's names, and takes from a
// config.json what weights do not show. Package internal/zoo/trained makes a network of it.
package weights
