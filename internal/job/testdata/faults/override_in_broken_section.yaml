#--set student.size=28
#--set loss.0.weight=4
name: faces
dataset: { train: faces }
epochs: 10
student: mobilenet_v2
loss: kl
