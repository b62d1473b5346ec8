"""Builds the programs into the wheel, from a clone or from the sdist. This needs Go; installing the wheel does not."""

import contextlib
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

HERE = Path(__file__).resolve().parent

# An sdist has the Go module in a folder of this name, with the version that it was made from.
PACKED = "go-source"
MODULE = HERE / PACKED if (HERE / PACKED).is_dir() else HERE.parent.parent

# The programs are static, so one wheel suits every C library.
PLATFORMS = {
    "linux amd64": "manylinux2014_x86_64.musllinux_1_1_x86_64",
    "linux arm64": "manylinux2014_aarch64.musllinux_1_1_aarch64",
    "darwin amd64": "macosx_12_0_x86_64",
    "darwin arm64": "macosx_12_0_arm64",
}


def output(*command: str, **environment: str) -> str:
    return subprocess.run(command, cwd=MODULE, env=os.environ | environment, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def described() -> str:
    """Returns the version that the programs print."""
    if (MODULE / "VERSION").exists():
        return (MODULE / "VERSION").read_text()
    if given := os.environ.get("PUPIL_BUILD_VERSION"):
        return given
    with contextlib.suppress(OSError, subprocess.CalledProcessError):
        if (MODULE / ".git").exists():  # or git would describe the project that a copy is in
            return output("git", "describe", "--tags", "--always", "--dirty")
    return "unknown"


def sources() -> Iterator[Path]:
    """Lists the files that building the programs and collecting their licences need."""
    yield from (MODULE / name for name in ("go.mod", "go.sum", "LICENSE", "deploy/programs"))
    for folder in ("allreduce", "augment", "coordinator", "deploy/launcher", "deploy/pupil", "internal", "loss", "storage", "worker"):
        for path in sorted((MODULE / folder).rglob("*")):
            if path.is_file() and not re.search(r"_test\.go$|/testdata/|/[._]|^internal/tools/(?!licences/)", path.relative_to(MODULE).as_posix()):
                yield path


def tell(text: str) -> None:
    """Writes to the terminal, if there is one. Installers hide the output of a build."""
    with contextlib.suppress(OSError), open("/dev/tty", "w") as terminal:
        print("\n" + text, file=terminal)


def build(into: Path) -> str:
    """Writes the programs and their licences to a folder, and returns the wheel's platform."""
    if not shutil.which("go"):
        raise RuntimeError("building pupil-vision needs Go; install that, or use a wheel that make wheel has built elsewhere")
    platform = " ".join(output("go", "env", "GOOS", "GOARCH").split())
    if platform not in PLATFORMS:
        raise RuntimeError(f"pupil-vision runs on Linux and macOS, not on {platform}; on Windows, use WSL")
    tell("Compiling Pupil with Go, which takes a few minutes the first time.")
    linker = f"-s -w -X pupil/internal/base/version.version={described()}"
    # A wheel that stays on this machine can be built with Go's defaults, and so from the packages that Go has compiled already.
    flags, environment = ([], {}) if os.environ.get("PUPIL_BUILD_LOCAL") else (["-trimpath"], {"CGO_ENABLED": "0"})
    output("bash", "deploy/programs", f"{into}/bin", "-buildvcs=false", *flags, "-ldflags", linker, LAUNCHERS="1", **environment)
    output("go", "run", "./internal/tools/licences", "--texts", f"{into}/licences", GOOS="", GOARCH="")
    return PLATFORMS[platform]


class Version(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        source = MODULE / "internal/base/version/version.go"
        found = source.exists() and re.search(r'const Release = "(.+)"', source.read_text())
        if not found:
            raise RuntimeError("pupil-vision is built from a whole clone of Pupil; run pip install ./deploy/python there")
        label = re.sub(r"\W+", ".", described())
        metadata["version"] = found[1] if label == "v" + found[1] else f"{found[1]}+{label}"


class Programs(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self.work = tempfile.TemporaryDirectory()
        work = Path(self.work.name)
        if self.target_name == "sdist":
            (work / "VERSION").write_text(described())
            build_data["force_include"] |= {str(path): f"{PACKED}/{path.relative_to(MODULE).as_posix()}" for path in sources()}
            build_data["force_include"][str(work / "VERSION")] = f"{PACKED}/VERSION"
        elif version == "editable":  # which uv add chooses for a clone inside the project
            build(HERE / "pupil_vision")
        else:
            build_data["tag"], build_data["pure_python"] = "py3-none-" + build(work), False
            shutil.copy(MODULE / "LICENSE", work)
            build_data["force_include"] = {str(work): "pupil_vision"}

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.work.cleanup()
