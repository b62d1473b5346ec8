name:
dataset:
teacher:
student: # all of it commented out
  # size: 28
views: { student: { normalize: , rotate: } }
epochs: 1
loss:
