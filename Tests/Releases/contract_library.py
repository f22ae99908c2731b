"""Probes the public declarations of the library CastleEngine. It needs the build directory, not only the programs."""

import json
import pathlib
import subprocess
import tempfile

from castle import BUILD, ROOT

# CastleEngine re-exports these modules.
MODULES = ("Engine", "Schema")
MAPS = [ROOT / "Sources/CLinux/include/module.modulemap", ROOT / "Sources/COpenSSL/module.modulemap"]


def library():
    """Yields each declaration. Enum cases are marked, because an alias cannot replace one in a pattern."""
    target = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["target"]["triple"]
    with tempfile.TemporaryDirectory() as folder:
        for module in MODULES:
            subprocess.run(
                ["swift", "symbolgraph-extract", "-module-name", module, "-target", target, "-I", BUILD / "Modules",
                 "-minimum-access-level", "public", "-skip-synthesized-members", "-output-dir", folder,
                 *(word for one in MAPS for word in ("-Xcc", f"-fmodule-map-file={one}"))], check=True)
        for graph in pathlib.Path(folder).glob("*.symbols.json"):
            for symbol in json.loads(graph.read_text())["symbols"]:
                is_case = symbol["kind"]["identifier"] == "swift.enum.case"
                yield f"library {'case ' if is_case else ''}{'.'.join(symbol['pathComponents'])}"
