# A general network learns the teacher's features of aligned faces.
# For example: `--faces --small`
#
# In single runs of 4 epochs at 64 pixels, the nearest person was right for 71.9% of nine actors' faces with a batch of 32, 68.7% with 128 and 47.4% with 256.
# Half the rate with Adam's usual betas cost 2 to 3 points, and a teacher that saw each view cost 4. Projected gradients cost 7, Muon broke down,
# and a weight average gained nothing.
views:
  student:
    flip: 0.5 # probability of a horizontal flip
    shift: 0.02 # slight shifts, which keep the alignment
    brightness: 0.3 # random changes of light
    contrast: 0.3
    saturation: 0.3
loss:
  - name: prior_mutual_information # match the teacher's features
    signed: true # each channel against its own negative, which loses nothing of the features
    start:
      kl: 1 # relative weight of the KL term that comes with it
optimizer:
  name: adamw
  learning_rate: 0.004 # the peak, between warm-up and decay
  weight_decay: 0.05
  betas: [0.9, 0.98] # a short memory suits few steps
schedule:
  warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [there are many images]
optimizer.learning_rate: 0.00566 # the peak, between warm-up and decay
---
when: [the batch is large]
optimizer.betas: [0.8, 0.95] # a short memory suits few steps
schedule.warmup: 0.2 # fraction of the steps in which the learning rate rises; long, since they are few
