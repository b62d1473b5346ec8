name: faces
dataset: { train: faces }
student: { outputs: 10 }
lanes: 7
loss:
  - name: prior_mutual_information
  - name: kl
  - name: l2
  - name: cosine
  - name: cross_entropy
