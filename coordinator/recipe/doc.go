// Package recipe chooses the training settings for a user's images. The result is a job file with a comment that explains each value. It does no I/O, so
// the same [Requirements] always give the same file.
//
// docs/recipe.md gives the reasons for the default recipe, and docs/loss.md compares what a teacher adds to the labels. The recipes for other weights rest
// on single runs, whose accuracies are good to about a point:
//
//   - On small images, plain8 learns most in a given time. With 10,000 images of CIFAR-10 and 8 epochs it reached 82.0, and a resnet20 of width 1.5 77.1.
//   - Small images are shifted instead of cropped (86.3 against 84.2), and many of them get no colour jitter (60.6 against 58.8).
//   - From random weights, Muon is 2 to 5 points ahead of AdamW. From a narrow MobileNetV2 for ImageNet, AdamW was ahead on flowers (76.0 against 69.0).
//   - On photographs, a resnet10 of half width from random weights beats a MobileNetV2 of half width (72.2 against 67.7), which gains nothing from more time.
//   - Crops from a quarter of the area, with colour jitter, beat those from 0.6 of it (76.2 against 74.5).
//   - A teacher is never trained first, since the time is better spent on the student (68.6 against 65.8).
package recipe
