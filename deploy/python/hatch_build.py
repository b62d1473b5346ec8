"""Builds both programs into the wheel. This needs Go and a whole clone; installing the wheel needs neither."""

import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

CLONE = Path(__file__).resolve().parents[2]

# The programs are static, so one wheel suits every C library.
PLATFORMS = {
    "linux amd64": "manylinux2014_x86_64.musllinux_1_1_x86_64",
    "linux arm64": "manylinux2014_aarch64.musllinux_1_1_aarch64",
    "darwin amd64": "macosx_12_0_x86_64",
    "darwin arm64": "macosx_12_0_arm64",
}


def output(*command: str, **environment: str) -> str:
    return subprocess.run(command, cwd=CLONE, env=os.environ | environment, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def described() -> str:
    """Returns the version that the programs print."""
    try:
        return output("git", "describe", "--tags", "--always", "--dirty")
    except (OSError, subprocess.CalledProcessError):
        return "unknown"


class Version(MetadataHookInterface):
    def update(self, metadata: dict[str, Any]) -> None:
        source = CLONE / "internal/base/version/version.go"
        found = source.exists() and re.search(r'const Release = "(.+)"', source.read_text())
        if not found:
            raise RuntimeError("pupil-vision is built from a whole clone of Pupil; run pip install ./deploy/python there")
        build = re.sub(r"\W+", ".", described())
        metadata["version"] = found[1] if build == "v" + found[1] else f"{found[1]}+{build}"


class Programs(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if version == "editable":
            raise RuntimeError("pupil-vision cannot be installed as editable, since it holds compiled programs; leave out -e")
        if not shutil.which("go"):
            raise RuntimeError("building pupil-vision needs Go; install that, or use a wheel that make wheel has built elsewhere")
        platform = " ".join(output("go", "env", "GOOS", "GOARCH").split())
        if platform not in PLATFORMS:
            raise RuntimeError(f"pupil-vision runs on Linux and macOS, not on {platform}; on Windows, use WSL")
        self.work = tempfile.TemporaryDirectory()
        programs, licences = f"{self.work.name}/bin/", f"{self.work.name}/licences"
        linker = f"-s -w -X pupil/internal/base/version.version={described()}"
        output("go", "build", "-buildvcs=false", "-trimpath", "-ldflags", linker, "-o", programs, "./coordinator", "./worker", CGO_ENABLED="0")
        output("go", "run", "./internal/tools/licences", "--texts", licences, GOOS="", GOARCH="")
        build_data["force_include"] = {programs: "pupil_vision/bin", licences: "pupil_vision/licences", str(CLONE / "LICENSE"): "pupil_vision/LICENSE"}
        build_data["tag"], build_data["pure_python"] = "py3-none-" + PLATFORMS[platform], False

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.work.cleanup()
