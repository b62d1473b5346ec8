// Package shrink cuts a trained convolutional network to a share of its multiply-adds, and keeps the space of its features. It needs a few images, but
// neither labels nor gradients.
//
// [Measure] does the work that all shares have in common:
//
//  1. It finds the sets of channels that can only be cut together, also through concatenations, and the residual branches that can be dropped.
//  2. It ranks each set's channels by how well the others stand in for them.
//  3. It cuts one set or drops one branch at a time, and measures the damage to the features.
//
// [Survey.Cut] then chooses the cuts that do the least damage for the time or the weights they save, and refits one layer after another to the teacher's outputs.
// [Survey.Allot] chooses them for the bytes they save on a chip instead.
//
// The result depends on the network, the images and the class of kernels, but not on the number of threads.
package shrink
