"""Probes the public declarations of the order book library. It needs the build directory, not only the programs."""

import json
import pathlib
import subprocess
import tempfile

from castle import BUILD, ROOT

MAPS = [ROOT / "Sources/CLinux/include/module.modulemap", ROOT / "Sources/COpenSSL/module.modulemap"]


def library():
    """Returns the declarations of `BareBook`, the only type of CastleEngine that is documented for other packages."""
    target = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["target"]["triple"]
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(
            ["swift", "symbolgraph-extract", "-module-name", "Engine", "-target", target, "-I", BUILD / "Modules",
             "-minimum-access-level", "public", "-skip-synthesized-members", "-output-dir", folder,
             *(word for one in MAPS for word in ("-Xcc", f"-fmodule-map-file={one}"))], check=True)
        symbols = json.loads(pathlib.Path(folder, "Engine.symbols.json").read_text())["symbols"]
    paths = (symbol["pathComponents"] for symbol in symbols)
    return [f"library {'.'.join(path)}" for path in paths if path[0] == "BareBook"]
