"""Turns what callers give as images into the bytes of files, without losing a bit."""

import io
import os
from collections.abc import Iterable, Iterator
from typing import Any

import numpy as np
import PIL.Image
import PIL.ImageOps
from numpy.typing import NDArray

from ._command import ImageError, Text

Image = Text | bytes | PIL.Image.Image | NDArray[np.uint8]
Images = Image | Iterable[Image]
"""One image or many. A path may also name a folder, an archive, a glob or a bucket, and an array of four dimensions is a batch."""

# Python reads these files itself, which is quickest for a single one. Pupil opens all other paths.
USUAL = (".jpg", ".jpeg", ".png", ".webp", ".bmp")


def each(images: Images) -> Iterator[Any]:
    single = isinstance(images, str | os.PathLike | bytes | bytearray | memoryview | PIL.Image.Image)
    if single or not isinstance(images, Iterable) or (hasattr(images, "ndim") and images.ndim not in (1, 4)):
        return iter([images])
    return iter(images)


def encode(image: object, name: str) -> bytes | None:
    """Returns None for a path that Pupil is to open."""
    if isinstance(image, str | os.PathLike):
        if not (name.lower().endswith(USUAL) and os.path.isfile(name)):
            return None
        try:
            with open(name, "rb") as file:
                return file.read()
        except OSError as error:
            raise ImageError(f"{name}: {error.strerror}") from error
    if isinstance(image, bytes | bytearray | memoryview):
        return bytes(image)
    if isinstance(image, PIL.Image.Image):
        return encode_pillow(image, name)
    if isinstance(image, np.ndarray):
        return encode_array(image, name)
    raise ImageError(f"{name} is a {type(image).__name__}; give a path, bytes, a Pillow image or a NumPy array")


def encode_pillow(image: PIL.Image.Image, name: str) -> bytes:
    if image.mode in ("I", "F"):
        raise ImageError(f"{name} has the mode {image.mode}, whose range of values is unknown; scale it to 0..255 and convert it to L")
    if image.getexif():
        image = PIL.ImageOps.exif_transpose(image)
    if image.has_transparency_data or image.mode.startswith("I;16"):  # Pupil then treats it as it would its file
        file = io.BytesIO()
        (image.convert("RGBA") if image.has_transparency_data else image).save(file, "PNG", compress_level=0)
        return file.getvalue()
    return encode_array(np.asarray(image if image.mode in ("L", "RGB") else image.convert("RGB")), name)


def encode_array(pixels: NDArray[Any], name: str) -> bytes:
    if pixels.dtype != np.uint8:
        raise ImageError(f"{name} is an array of {pixels.dtype}, whose range is unknown; give uint8 from 0 to 255, such as (255 * image).astype('uint8')")
    if pixels.ndim == 3 and pixels.shape[0] in (1, 3, 4):
        raise ImageError(f"{name} has the shape {pixels.shape}, so its channels may come first; give (height, width, 3), such as image.transpose(1, 2, 0)")
    if pixels.size == 0 or pixels.ndim < 2 or pixels.shape[2:] not in ((), (1,), (3,)):
        raise ImageError(f"{name} has the shape {pixels.shape}; give (height, width, 3) in RGB, (height, width) in grey, or a list of such arrays")
    return b"P%d %d %d 255\n" % (6 if pixels.shape[2:] == (3,) else 5, pixels.shape[1], pixels.shape[0]) + pixels.tobytes()
