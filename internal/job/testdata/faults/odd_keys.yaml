name: faces
dataset: { train: a }
epochs: 1
[a, b]: 1
{ c: d }: 2
3: 4
null: 5
