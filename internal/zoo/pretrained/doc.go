// Package pretrained finds the published weights of torchvision and YOLOX by network name: in Pupil's cache, in PyTorch's, or else at their makers' public
// address or a mirror.
//
// Downloads go to pupil/weights in the user's cache folder. An interrupted download is resumed, and a file is used only if its SHA-256 is the
// expected one. Concurrent processes download a file only once.
//
//	PUPIL_WEIGHTS_MIRROR   URL below which the files lie, instead of their makers'
//	TORCH_HOME             PyTorch's folder; its cache is hub/checkpoints there (default: torch in XDG_CACHE_HOME or ~/.cache)
package pretrained
