"""Measures cleanlab on the labels that `bench check --dump FOLDER` has changed: python cleanlab_peer.py FOLDER FEATURES.npy ...

As in cleanlab's tutorials, it gets the probabilities of scikit-learn's logistic regression in five folds.
"""

import pathlib
import sys

import numpy as np
from cleanlab.filter import find_label_issues
from sklearn.linear_model import LogisticRegression
from sklearn.model_selection import StratifiedKFold, cross_val_predict

# The rows are sorted by their true class, so folds in their order would give the changed labels away.
folds = StratifiedKFold(5, shuffle=True, random_state=0)
for file in map(pathlib.Path, sys.argv[2:]):
    features = np.load(file)
    features -= features.mean(0)
    features *= 3 / np.linalg.norm(features, axis=1).mean()
    for kind in "random", "similar":
        figures = []
        for draw in sorted(pathlib.Path(sys.argv[1]).glob(f"{file.stem}.{kind}.*.txt")):
            true, given = np.loadtxt(draw, dtype=int)
            changed = true != given
            probabilities = cross_val_predict(LogisticRegression(), features, given, cv=folds, method="predict_proba")
            found = find_label_issues(given, probabilities, n_jobs=1)
            first = np.argsort(probabilities[np.arange(len(given)), given])[: changed.sum()]
            figures.append([changed[first].mean(), 2 * (found & changed).sum() / (found.sum() + changed.sum())])
        first, f1 = 100 * np.mean(figures, 0)
        print(f"{file.stem}, {kind} class: {first:.1f}% in the first places, F1 {f1:.1f}")
