"""The certificate with which the pods verify the admin ports."""

import os
import shlex
import subprocess
from pathlib import Path

import pod
from pod import Failure
from secret_files import COPIES, MOUNTED


def own_files() -> tuple[Path, Path] | None:
    """Returns the admin port's own certificate and key, unless it uses those of tls.existingSecret."""
    if certificate := os.environ.get("EXNODE_ADMIN_TLS_CERTIFICATE"):
        return Path(certificate), Path(os.environ["EXNODE_ADMIN_TLS_KEY"])
    return None


def hosts(voters: list[pod.Voter]) -> list[str]:
    """Returns the names under which pods reach some voters."""
    names = [str(voter.url.hostname) for voter in voters]
    names += [voter.host for voter in voters if voter.region]
    return list(dict.fromkeys(names))


def shared_hosts() -> list[str]:
    """Returns the names for a certificate that all voters use, in all regions."""
    return list(dict.fromkeys([f"{voter.name}.{pod.release()}-nodes" for voter in pod.voters()] + hosts(pod.voters())))


def is_address(host: str) -> bool:
    return host.replace(".", "").isdigit()


def request(names: list[str]) -> list[str]:
    """Returns the command that writes a self-signed pair to the current directory."""
    alternatives = ",".join(f"IP:{name}" if is_address(name) else f"DNS:{name}" for name in names)
    return [
        "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "3650", "-subj", f"/CN={pod.release()}",
        "-addext", "basicConstraints=critical,CA:FALSE", "-addext", f"subjectAltName={alternatives}",
        "-keyout", "tls.key", "-out", "tls.crt"]


def remedy() -> str:
    if not pod.voters()[0].region:
        return "delete the Secret, and the chart generates another"
    command = shlex.join(request(shared_hosts()))
    return f"create the same Secret of type tls in every region, from the files of this command: {command}"


def generate() -> dict[str, bytes]:
    """Returns the content for the Secret NAME-admin-tls if that is missing. This process then uses the new pair."""
    files = own_files()
    if not files or all(file.exists() for file in files):
        return {}
    if pod.voters()[0].region:
        raise Failure(f"the Secret '{pod.release()}-admin-tls' is missing; {remedy()}")
    folder = COPIES / "admin-tls"
    folder.mkdir(parents=True)
    # Services in other namespaces need the longer names.
    domain = f"*.{pod.release()}-nodes.{os.environ['NAMESPACE']}.svc"
    command = request([*shared_hosts(), domain, f"{domain}.cluster.local"])
    subprocess.run(command, cwd=folder, check=True, capture_output=True)
    os.environ.update(EXNODE_ADMIN_TLS_CERTIFICATE=f"{folder}/tls.crt", EXNODE_ADMIN_TLS_KEY=f"{folder}/tls.key")
    return {file.name: file.read_bytes() for file in folder.iterdir()}


def check() -> None:
    """Checks that the pods will trust each other's admin ports."""
    if files := own_files():
        root, chain, names = files[0], files[0], shared_hosts()
        subject, advice = f"the certificate in the Secret '{pod.release()}-admin-tls'", f"; {remedy()}"
    else:
        root, chain, names = MOUNTED / "ca.crt", MOUNTED / "tls.crt", hosts(pod.local_voters())
        subject, advice = "tls.existingSecret: with tls.ports=all, the certificate", ""
    for name in names:
        done = subprocess.run(
            ["openssl", "verify", "-CAfile", root, "-untrusted", chain, "-purpose", "sslserver",
             "-verify_ip" if is_address(name) else "-verify_hostname", name, chain], capture_output=True, text=True)
        if done.returncode != 0:
            raise Failure(f"{subject} must be valid for {name}: {done.stderr.strip()}{advice}")
