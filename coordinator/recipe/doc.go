// Package recipe chooses the training settings for a user's images. The result is a job file with a comment that explains each value. It does no I/O, so
// the same [Requirements] always give the same file.
//
// The values come from trials, each with one seed, top-1 on held-out images. CIFAR-10 as JPEG, 48,000 images, ± 0.5 points:
//
//	mobilenet_v2_cifar of half width    8 epochs    78.6    with AdamW, rate 0.005    81.2    with Muon, rate 0.04
//	resnet20 of width 1.5               8 epochs    85.2
//	resnet10_cifar of half width        4 epochs    82.6    cropped from 0.6 of the image on
//	plain8 with fewer channels          4 epochs    84.2    cropped, in as long    86.3    shifted by up to 2 pixels instead
//	                                    8 epochs    87.7    shifted
//	plain8                              4 epochs    87.8    shifted, in as long    18 epochs    90.6
//
// 10,000 of them, with Muon, ± 0.6 points:
//
//	resnet20 of width 1.5     8 epochs    77.1    taught by a network that knows 87.7%    79.3    and with AdamW    71.8
//	plain8                    8 epochs    82.0
//	plain8 of half width     16 epochs    81.0    in two thirds of the time
//
// Colour jitter only slows that down: 58.8 with them, 60.6 without (a mobilenet_v2_cifar in 10 epochs).
//
// docs/loss.md compares what a teacher adds to the labels, by loss.
//
// init makes no teacher: the time is better spent on the student (a mobilenet_v2_cifar with AdamW: 68.6 in 20 epochs, 65.8 with a teacher that was trained first, in as
// long).
//
// 2,763 photographs of flowers, starting from a MobileNetV2 of 0.35 width that knows ImageNet, with AdamW (± 1.6 points):
//
//	crops from 0.6 of the image on    74.5    from 0.25 on, and other colours    76.2    (128 pixels, 30 epochs)
//	40 epochs on 160 pixels             77.7    with mixup                         75.8    taught by the first student    77.8
//
// With half of them, 40 epochs and 96 pixels, ± 1.1 points:
//
//	mobilenet_v2 of half width    65.2    with AdamW    67.7    with Muon
//	resnet10 of half width        72.2    with Muon     73.6    on 128 pixels
//	from the weights above        76.0    with AdamW    69.0    with Muon     (128 pixels, 20 epochs)
//
// Such a mobilenet_v2 gains nothing from more time: 70.0 with all images in 80 epochs, 69.5 in 160 with mixup; with 30 photographs of each kind 57.8 in
// 300 epochs, and 56.4 in 1,200.
package recipe
