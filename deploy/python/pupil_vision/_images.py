"""Turns what callers give as images into the bytes of files, without losing a bit."""

import io
import os
import warnings
from collections.abc import Iterable
from typing import IO, Any

import numpy as np
import PIL.ExifTags
import PIL.Image
import PIL.ImageFile
import PIL.ImageOps
from numpy.typing import NDArray

from ._errors import ImageError
from ._types import Text

Image = Text | bytes | IO[bytes] | PIL.Image.Image | NDArray[np.uint8]
Images = Image | Iterable[Image]
"""One image or many. A path may also name a folder, an archive, a glob or a bucket, and an array of four dimensions is a batch."""

# Python reads these files itself, which is quickest for a single one. Pupil opens all other paths.
USUAL = (".jpg", ".jpeg", ".png", ".webp", ".bmp")


def is_single(images: Any) -> bool:
    if isinstance(images, str | os.PathLike | bytes | bytearray | memoryview | PIL.Image.Image) or hasattr(images, "read"):
        return True
    return not isinstance(images, Iterable) or (hasattr(images, "ndim") and images.ndim not in (1, 4))


def name_of(image: object, number: int) -> str:
    """Returns an image's path, or the name of the file or upload that it was opened from, or else its place in the call."""
    if isinstance(image, str | os.PathLike):
        return os.fsdecode(image)
    name = getattr(image, "filename", getattr(image, "name", None))
    return os.fsdecode(name) if isinstance(name, str | os.PathLike) and name else f"image {number}"


def encode(image: Any, name: str, bgr: bool = False) -> bytes | None:
    """Returns None for a path that Pupil is to open."""
    try:
        if isinstance(image, str | os.PathLike):
            if not (name.lower().endswith(USUAL) and os.path.isfile(name)):
                return None
            with open(name, "rb") as file:
                return file.read()
        if isinstance(image, bytes | bytearray | memoryview):
            return bytes(image)
        if isinstance(image, PIL.Image.Image):
            return encode_pillow(image, name)
        if isinstance(image, np.ndarray):
            return encode_array(image[..., ::-1] if bgr and image.ndim == 3 else image, name)
        if hasattr(image, "read"):
            return read(getattr(image, "file", image), name)  # FastAPI's upload wraps a file
    except ImageError:
        raise
    except (OSError, ValueError, SyntaxError) as error:  # Pillow raises all three for damaged files
        raise ImageError(f"{name}: {getattr(error, 'strerror', None) or error}") from error
    if image is None:
        raise ImageError(f"{name} is a NoneType, which is what OpenCV returns for a file or a frame that it cannot read")
    raise ImageError(f"{name} is a {type(image).__name__}; give a path, bytes, an open file, a Pillow image or a NumPy array")


def read(file: Any, name: str) -> bytes:
    """Reads an open file from its start, as Pillow does."""
    if isinstance(file, io.TextIOBase):
        raise ImageError(f"{name} is open as text; open it with the mode 'rb'")
    if hasattr(file, "seekable") and file.seekable():
        file.seek(0)
    data = file.read()
    if not isinstance(data, bytes):
        raise ImageError(f"{name} is a {type(file).__name__}, whose read() gives no bytes; read it yourself, and give the bytes")
    return data


def encode_pillow(image: PIL.Image.Image, name: str) -> bytes:
    if image.mode in ("I", "F"):
        raise ImageError(f"{name} has the mode {image.mode}, whose range of values is unknown; scale it to 0..255 and convert it to L")
    image = upright(image)
    if image.has_transparency_data or image.mode.startswith("I;16"):  # Pupil then treats it as it would its file
        file = io.BytesIO()
        (image.convert("RGBA") if image.has_transparency_data else image).save(file, "PNG", compress_level=0)
        return file.getvalue()
    return encode_array(np.asarray(image if image.mode in ("L", "RGB") else image.convert("RGB")), name)


def upright(image: PIL.Image.Image) -> PIL.Image.Image:
    """Turns an image as its Exif data says. Pillow copies that data to an image that the caller has turned already, which only its shape can reveal."""
    image.load()  # which turns a TIFF
    exif, tags = image.getexif(), PIL.ExifTags.Base
    orientation = exif.get(tags.Orientation, 1)
    if orientation not in range(2, 9):
        return image
    if isinstance(image, PIL.ImageFile.ImageFile):  # as it came from its file
        return PIL.ImageOps.exif_transpose(image)
    width, height = (exif.get_ifd(PIL.ExifTags.IFD.Exif).get(tag) for tag in (tags.ExifImageWidth, tags.ExifImageHeight))
    as_stored = turned = False
    if orientation > 4 and isinstance(width, int) and isinstance(height, int) and min(width, height) > 0:
        as_stored, turned = (abs(image.width / image.height / ratio - 1) < 0.02 for ratio in (width / height, height / width))
    if turned and not as_stored:
        warnings.warn("a Pillow image seems to be upright already, so its Exif orientation is ignored", stacklevel=2)
        return image
    if turned or not as_stored:
        warnings.warn(
            "an edited Pillow image is turned as its Exif orientation says, which is wrong if you have turned it already; "
            "apply PIL.ImageOps.exif_transpose when you open it",
            stacklevel=2,
        )
    return PIL.ImageOps.exif_transpose(image)


def encode_array(pixels: NDArray[Any], name: str) -> bytes:
    if pixels.dtype != np.uint8:
        raise ImageError(f"{name} is an array of {pixels.dtype}, whose range is unknown; give uint8 from 0 to 255, such as (255 * image).astype('uint8')")
    if pixels.ndim == 3 and pixels.shape[0] in (1, 3, 4):
        raise ImageError(f"{name} has the shape {pixels.shape}, so its channels may come first; give (height, width, 3), such as image.transpose(1, 2, 0)")
    if pixels.size == 0 or pixels.ndim < 2 or pixels.shape[2:] not in ((), (1,), (3,)):
        raise ImageError(f"{name} has the shape {pixels.shape}; give (height, width, 3) in RGB, (height, width) in grey, or a list of such arrays")
    return b"P%d %d %d 255\n" % (6 if pixels.shape[2:] == (3,) else 5, pixels.shape[1], pixels.shape[0]) + pixels.tobytes()
