"""What `make install` puts down works by itself, wherever it is moved, and others can build on this package.

Not here: the same in a system where nothing else is (scripts/test-packages.sh).
"""

import fnmatch
import gzip
import json
import pathlib
import re
import shutil
import subprocess

import pytest
from castle import BUILD, ROOT
from contract import assert_still_offered
from test_demo import Demo, demo_ports

PROGRAMS = ("exnode", "exctl", "exbench", "excustody")


def said(*command: str | pathlib.Path, cwd: pathlib.Path = ROOT) -> str:
    """What a program prints; it has to succeed."""
    done = subprocess.run(command, check=False, cwd=cwd, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize("program", PROGRAMS)
def test_a_program_has_its_swift_library_beside_it(prefix, program):
    loaded = re.findall(r"=> (\S*(?:swift|Foundation|dispatch|Blocks)\S*)", said("ldd", prefix / "bin" / program))
    assert loaded
    for library in loaded:
        assert pathlib.Path(library).resolve().parent == prefix / "lib/castle"


def test_manual_and_completions_know_every_verb(prefix):
    with gzip.open(prefix / "share/man/man1/exctl.1.gz", "rt") as page:
        manual = page.read().replace("\\-", "-")
    completions = prefix / "share/bash-completion/completions/exctl"
    said("bash", "-n", completions)
    verbs = re.findall(r"^  ([a-z]+) ", said(prefix / "bin/exctl", "--help").split("SUBCOMMANDS:")[1], re.MULTILINE)
    assert len(verbs) > 20
    for verb in verbs:
        assert f".SS exctl {verb}" in manual and verb in completions.read_text()


def words(text):
    """Returns the words of a text, without the marks of comments and of the copyright file's empty lines."""
    return " ".join(word for word in text.split() if word not in (".", "*"))


def test_the_licence_notices_cover_every_package_and_library(prefix):
    notices = (prefix / "share/doc/castle/copyright").read_text()
    patterns = " ".join(re.findall(r"^Files: (.*)", notices, re.M)).split()
    resolved = {pin["identity"] for pin in json.loads((ROOT / "Package.resolved").read_text())["pins"]}
    assert {pattern.split("/")[1] for pattern in patterns if pattern.startswith("packages/")} == resolved
    for library in (path.relative_to(prefix) for path in prefix.glob("lib/castle/*.so*")):
        assert any(library.match(pattern) for pattern in patterns if pattern != "*"), library

    for folder in (ROOT / ".build" / "checkouts" / package for package in resolved):
        licence, = folder.glob("LICENSE*")
        assert "Apache License Version 2.0" in words(licence.read_text()), folder.name
        for notice in folder.glob("NOTICE*"):
            assert words(notice.read_text()) in words(notices), f"copy {notice} into deploy/deb/copyright"
        # Code under a licence that requires its text to be reproduced.
        for path in (path for path in (folder / "Sources").rglob("*") if path.is_file()):
            terms = re.search(rb"(Permission is hereby|Permission to use|Redistribution and use).{600}",
                              path.read_bytes(), re.S)
            if terms:
                name = f"packages/{path.relative_to(folder.parent)}"
                assert any(fnmatch.fnmatch(name, one) for one in patterns if "/Sources/" in one), name
                assert words(terms[0].decode()) in words(notices), name


def test_the_unit_starts_the_program_that_was_installed(prefix):
    assert "\nExecStart=/opt/castle/bin/exnode " in (prefix / "lib/systemd/system/castle.service").read_text()


def test_the_manual_and_the_scripts_that_it_uses_are_installed(prefix):
    pages = [page.read_text() for page in (prefix / "share/doc/castle/manual").rglob("*.md")]
    assert len(pages) == len(list((ROOT / "docs").rglob("*.md")))
    examples = "".join(block for page in pages for block in re.findall(r"```sh\n(.*?)```", page, re.S))
    used = set(re.findall(r"\$tools/(\S+)", examples))
    assert "../../" not in examples and len(used) >= 5
    assert not [name for name in used if not (prefix / "lib/castle" / name).is_file()]


@pytest.mark.parametrize("name", ["order-entry.xml", "market-data.xml"])
def test_the_fix_dictionaries_are_installed(prefix, name):
    assert (prefix / "share/castle/fix" / name).read_bytes() == (ROOT / "deploy/fix" / name).read_bytes()


def test_the_connector_has_a_unit_a_manual_and_a_valid_example(prefix, tmp_path):
    unit = (prefix / "lib/systemd/system/castle-custody@.service").read_text()
    assert "\nExecStart=/opt/castle/bin/excustody run --config " in unit
    with gzip.open(prefix / "share/man/man1/excustody.1.gz", "rt") as page:
        assert ".SS excustody reconcile" in page.read()
    shutil.copy(ROOT / "deploy/deb/custody.conf", tmp_path)
    (tmp_path / "btc.token").touch(0o600)
    (tmp_path / "btc.token").write_text("token")
    checked = said(prefix / "bin/excustody", "config", "check", "--offline", "--config", tmp_path / "custody.conf")
    assert checked.startswith("asset = BTC\n") and checked.endswith("configuration: ok\n")


def test_the_ethereum_example_needs_only_its_secrets_and_two_values(prefix, tmp_path):
    hot = said(prefix / "bin/excustody", "mnemonic", "generate", tmp_path / "eth.words").split()[2]
    example = (ROOT / "deploy/deb/custody-ethereum.conf").read_text()
    config = example.replace("start-block =", "start-block = 1").replace("hot-address =", f"hot-address = {hot}")
    for name, text in {"eth.conf": config, "eth.token": "token", "eth.url": "https://127.0.0.1/key"}.items():
        (tmp_path / name).touch(0o600)
        (tmp_path / name).write_text(text)
    checked = said(prefix / "bin/excustody", "config", "check", "--offline", "--config", tmp_path / "eth.conf")
    assert checked.endswith("configuration: ok\n")


def test_the_demonstration_starts_without_the_sources(prefix, tmp_path):
    demo = Demo(tmp_path, demo_ports(), command=[prefix / "bin/exctl", "demo"])
    try:
        demo.wait("Castle is ready.")
        assert demo.depth()["lastUpdateId"] > 0
        assert str(prefix / "bin/exnode") in (tmp_path / "node1.sh").read_text()
    finally:
        demo.stop()


def test_a_package_that_depends_on_this_one_gets_the_engine_alone(tmp_path):
    folder = tmp_path / "checkouts/castle"
    folder.mkdir(parents=True)
    shutil.copy(ROOT / "Package.swift", folder)
    (tmp_path / "workspace-state.json").touch()
    manifest = json.loads(said("swift", "package", "dump-package", cwd=folder))
    assert sorted(product["name"] for product in manifest["products"]) == ["CastleEngine", "castle-match"]
    assert manifest["dependencies"] == []
    assert "unsafeFlags" not in json.dumps(manifest)


def test_the_dependency_in_the_readme_resolves(tmp_path):
    """`make test-packages` also builds this package."""
    manifest = (ROOT / "Tests/Packages/Match/Package.swift").read_text()
    shown = re.findall(r"\.(?:package|product)\(.*?\)", (ROOT / "README.md").read_text())
    assert len(shown) == 2 and all(line in manifest for line in shown), shown
    said("git", "clone", "--quiet", "--depth=1", f"file://{ROOT}", tmp_path / "castle")
    said("git", "checkout", "--quiet", "-B", "main", cwd=tmp_path / "castle")
    (tmp_path / "match/Sources/match").mkdir(parents=True)
    (tmp_path / "match/Sources/match/main.swift").touch()
    (tmp_path / "match/Package.swift").write_text(manifest)
    found = said("swift", "package", "show-dependencies", "--format", "flatlist", cwd=tmp_path / "match")
    assert found.split() == ["castle"]


def test_the_library_has_its_listed_declarations():
    assert_still_offered("library")


def test_the_lines_of_the_readme_match_two_orders(tmp_path):
    lines = re.search(r"```swift\n(import CastleEngine.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
    assert lines
    (tmp_path / "main.swift").write_text(lines[1])
    objects = [file for room in ("CastleEngine", "Engine", "Schema", "Wire", "CLinux")
               for file in (BUILD / f"{room}.build").rglob("*.o")]
    maps = [ROOT / "Sources/CLinux/include/module.modulemap", ROOT / "Sources/COpenSSL/module.modulemap"]
    said("swiftc", tmp_path / "main.swift", "-o", tmp_path / "match", "-I", BUILD / "Modules",
         *(word for one in maps for word in ("-Xcc", f"-fmodule-map-file={one}")), *objects, "-lcrypto")
    assert said(tmp_path / "match") == "3 at 20001 from order 1\n"
