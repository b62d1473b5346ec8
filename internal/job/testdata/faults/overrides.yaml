#--set steps
#--set =4
#--set optimiser.name=sgd
#--set optimizer.nmae=sgd
#--set zzz=1
#--set batch=
#--set batch=[
#--set lanes=many
#--set dataset.train.x=1
#--set loss.first.weight=1
#--set loss.2.weight=1
#--set loss.*.weight=1
#--set loss.0.weigth=1
#--set loss.0.name=
#--set student={size: 20, colour: 1}
#--set loss.0.ramp.form=0
#--set teacher.modle=x
#--set views.student.crop.scale=[1, 0.5]
#--set views.student.normalize={mean: &a [0, 0, 0], std: [1, 1, 1]}
#--set epochs=1
#--set steps=1
name: faces
dataset: { train: faces }
epochs: 10
loss: [{ name: kl }]
