name: faces
lr: 0.1
Dataset: { train: faces }
dataset: { trian: faces, tset: faces-test, zzz: 1 }
teacher: { model: teacher, temperature: 4 }
student: { archtecture: resnet18, learning_rate: 0.1 }
views: { stduent: { rotation: 5 }, student: { crop: { scales: [1, 1] }, normalise: { mean: [0] } } }
epochs: 1
loss:
  - { nmae: kl, wieght: 2 }
  - name: kl
    prior: { means: [0] }
optimiser: { name: sgd }
a.b: 1
"": 2
