"""Writes the files in this folder with NumPy. Those in read/ all hold the matrix of npy_test.go."""

from pathlib import Path

import numpy as np

here = Path(__file__).parent
matrix = np.array([[1, -2.5, 2**-24], [65504, np.inf, np.nan]])


def save(name, array, version=None):
    path = here / f"{name}.npy"
    path.parent.mkdir(exist_ok=True)
    with path.open("wb") as file:
        np.lib.format.write_array(file, array, version)


for size in (2, 4, 8):
    save(f"read/little{size}", matrix.astype(f"<f{size}"))
    save(f"read/big{size}-fortran", np.asfortranarray(matrix.astype(f">f{size}")))
save("read/version2", matrix, (2, 0))
save("read/version3", matrix, (3, 0))
save("read/pooled", matrix.reshape(2, 3, 1, 1))
save("read/stacked-fortran", np.asfortranarray(matrix.reshape(2, 1, 3)))

save("refused/objects", matrix.astype(object))
save("refused/records", np.zeros(2, [("name", "U1"), ("features", "f4", 3)]))
save("refused/integers", np.zeros((2, 3), np.int8))
save("refused/vector", matrix[0])
save("refused/tokens", np.zeros((2, 2, 3), np.float16))
save("refused/empty", matrix[:0])
