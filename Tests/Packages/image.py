"""image.py DOCKERFILE CONTEXT ROOT [WRAPPER ...] -- [ARGUMENT ...]: does the steps of a Dockerfile in a folder with a
new Debian, then runs the image's program with the arguments, by the wrapper if there is one, in a network of its own.
Without the last part, it prints the image's configuration instead.

Not here: FROM (ROOT has to be that system), and everything that the Dockerfile does not use.
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def steps(text: str) -> list[tuple[str, str]]:
    """The instructions with their arguments, as one line each."""
    lines = "\n".join(line for line in text.splitlines() if not line.lstrip().startswith("#"))
    joined = re.sub(r"\\\n\s*", " ", lines)
    return [(word, rest.strip()) for word, _, rest in (line.partition(" ") for line in joined.splitlines()) if word]


def run(
    root: pathlib.Path, arguments: list[str], user: str = "0:0", folder: str = "/", before: tuple[str, ...] = (),
) -> None:
    """Runs a program with ROOT as its root folder; `before`: what starts it."""
    owner, group = user.split(":")
    home = next((line.split(":")[5] for line in (root / "etc/passwd").read_text().splitlines()
                 if line.split(":")[2] == owner), "/")
    subprocess.run(
        [*before, "chroot", f"--userspec={user}", f"--groups={group}", root, "env", "-C", folder, *arguments],
        check=True,
        env={"PATH": PATH, "HOME": home})


def main() -> None:
    dockerfile, context, root = (pathlib.Path(argument) for argument in sys.argv[1:4])
    user, folder, program = "0:0", "/", []
    for word, rest in steps(dockerfile.read_text()):
        match word:
            case "RUN":
                run(root, ["sh", "-c", rest], user, folder)
            case "COPY":
                pattern, target = rest.split()
                for file in context.glob(pattern):
                    shutil.copy(file, root / target.lstrip("/"))
            case "USER":
                user = rest
            case "WORKDIR":
                folder = rest
                (root / rest.lstrip("/")).mkdir(parents=True, exist_ok=True)
            case "ENTRYPOINT":
                program = json.loads(rest)
            case "FROM" | "VOLUME" | "EXPOSE" | "CMD":
                pass
            case _:
                sys.exit(f"image.py: {word} is not known here")
    if "--" not in sys.argv:
        return print(json.dumps({"User": user, "WorkingDir": folder, "Entrypoint": program, "Env": [f"PATH={PATH}"]}))
    end = sys.argv.index("--")
    alone = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")
    run(root, [*sys.argv[4:end], *program, *sys.argv[end + 1:]], user, folder, alone)


if __name__ == "__main__":
    main()
