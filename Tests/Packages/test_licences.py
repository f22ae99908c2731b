"""The archive's file LICENCES is complete on a machine without Debian's documentation."""

import pathlib
import re

from test_install import said


def test_a_bundled_library_has_its_licence_text_and_its_exact_source(tmp_path):
    for name in ("libqrencode.so.4", "libgmp.so.10", "libswiftCore.so"):
        (tmp_path / name).touch()
    text = said("scripts/licences.sh", tmp_path)

    sources = dict(re.findall(r"^Source code: apt-get source (.+)=(.+)", text, re.M))
    assert sorted(sources) == ["gmp", "qrencode"]
    for package, source in (("libqrencode4", "qrencode"), ("libgmp10", "gmp")):
        assert re.sub(r"\+b\d+$", "", said("dpkg-query", "-W", package).split()[1]) == sources[source]
        assert pathlib.Path(f"/usr/share/doc/{package}/copyright").read_text() in text
    for licence in ("Apache-2.0", "GPL-2", "GPL-3", "LGPL-2.1", "LGPL-3"):
        assert pathlib.Path("/usr/share/common-licenses", licence).read_text() in text, licence
