"""What the package raises."""


class Error(Exception):
    """Pupil has failed."""


class UsageError(Error, ValueError):
    """An argument, or what it names, is wrong."""


class ImageError(UsageError):
    """An image cannot be used."""


class Cancelled(Error):
    """The run was cancelled on its cluster, and keep_cancelled leaves it so."""
