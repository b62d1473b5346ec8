apiVersion: v2
name: pupil
description: Distil image models on a cluster of CPU machines, with the same result on any number of workers.
type: application
version: 0.10.0
appVersion: "0.10.0"
kubeVersion: ">=1.27.0-0"
keywords: [distillation, training, mobilenet, resnet]
