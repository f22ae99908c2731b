"""An exchange is founded once: empty volumes never become a second one, and wrong values install nothing."""

import json
import re

from castle import ROOT
from installation import VOTERS, eventually, run


def test_a_wrong_value_fails_the_installation_and_is_named(castle):
    castle.set_secret("smtp", {"pasword": "misspelled"})
    mail = {"url": "smtp://mail.example", "from": "a@castle.example", "user": "castle", "existingSecret": "smtp"}
    for values, words in (
        ({"existingSecret": "absent"}, "existingSecret: the Secret 'absent' is missing"),
        ({"publicUrl": "https://castle.example", "mail": mail}, "mail.existingSecret: the Secret 'smtp' has no key"),
        ({"settings": {"leader-timeout-ms": 7}}, "LEADER_TIMEOUT_MS"),
        ({"genesis": '{"clusterId": "x", "asets": []}'}, "asets"),
    ):
        assert words in castle.rejected("upgrade", "--install", **values)
        assert castle.get("statefulsets,pvc")["items"] == []
    assert "secret/castle" not in castle.kubectl("get", "secrets", "-o", "name").split()


def test_a_rehearsed_restore_founds_no_exchange(castle):
    restore = {"enabled": True, "dryRun": True, "url": "s3://absent/castle", "endpoint": "http://127.0.0.1:1"}
    assert "Create the Secret from your copy" in castle.rejected("upgrade", "--install", restore=restore)


def test_one_command_installs_three_voters_in_three_zones(castle):
    genesis = {"clusterId": "own-name", "assets": [{"name": "LTC", "scale": 8}], "symbols": []}
    castle.upgrade(genesis=json.dumps(genesis), nodes={"requireZones": True})
    assert castle.ids() == [1, 2, 3]
    assert {status["clusterId"] for status in castle.statuses()} == {"own-name"}
    assert sorted(castle.worker(pod) for pod in VOTERS) == ["worker1", "worker2", "worker3"]
    # Helm stores its manifests in the cluster, and a rollback would restore them.
    recorded = run("helm", "-n", castle.namespace, "get", "all", "castle")
    assert not any(text.strip() in recorded for text in castle.secret().values())
    assert castle.try_exec("ls", "/var/run/secrets/kubernetes.io").returncode != 0


def test_the_admin_ports_need_the_generated_certificate_which_can_be_replaced(castle):
    def status(*words):
        return castle.exec("curl", "-so", "/dev/null", "-w", "%{http_code}", *words)

    host, old = f"castle-1.castle-nodes.{castle.namespace}.svc:7081", castle.secret("castle-admin-tls")
    assert [status(f"http://{host}{path}") for path in ("/admin/v1/status", "/metrics")] == ["403", "200"]
    assert status("--cacert", "/etc/castle-admin-tls/ca.crt", f"https://{host}/admin/v1/status") == "401"
    castle.kubectl("delete", "secret", "castle-admin-tls")
    castle.upgrade()
    new = castle.secret("castle-admin-tls")["tls.crt"]
    assert new != old["tls.crt"]
    eventually(150, "the old certificate stays", lambda: castle.exec("cat", "/etc/castle-admin-tls/ca.crt") == new)
    castle.wait_ready()


def test_an_upgrade_cannot_rename_the_exchange_or_change_its_volumes(castle):
    assert "would replace the exchange 'castle'" in castle.rejected("upgrade", fullnameOverride="other")
    for key, value in (("size", "200Gi"), ("storageClass", "fast")):
        assert f"nodes.volume.{key} cannot change" in castle.rejected("upgrade", nodes={"volume": {key: value}})
    castle.upgrade(nodes={"requireZones": True, "volume": {"size": "102400Mi"}})


def test_pods_refuse_to_start_after_losing_their_volumes_directly_after_installation(castle):
    castle.lose_volumes(*VOTERS)
    castle.expect_refusal()
    # DNS caches the old pods' addresses for 30 seconds.
    eventually(60, "exctl gives no reason", lambda: "refusing to start" in castle.try_exec("exctl", "status").stderr)


def test_a_reinstallation_founds_no_exchange_and_generates_no_secret(castle):
    secret = castle.secret()
    castle.uninstall()
    castle.kubectl("delete", "pvc", "--all")
    castle.helm("install")
    castle.expect_refusal()
    assert castle.secret() == secret
    castle.uninstall()
    castle.kubectl("delete", "secret", "castle")
    assert "Create the Secret from your copy" in castle.rejected("install")


def test_a_new_exchange_is_founded_on_request(castle):
    castle.uninstall()
    castle.kubectl("delete", "pvc", "-l", "app=castle")
    castle.kubectl("delete", "configmap", "castle-bootstrap")
    castle.upgrade(genesis="")
    assert castle.ids() == [1, 2, 3]
    assert {status["clusterId"] for status in castle.statuses()} == {"castle"}


def test_crashed_voters_are_paused_and_recover_to_an_earlier_index(castle):
    castle.exctl("account", "create", "kept")
    index = max(status["commitIndex"] for status in castle.statuses())
    castle.exctl("account", "create", "discarded")
    castle.exctl("verify")
    guide = (ROOT / "docs/operating/kubernetes.md").read_text().replace("\\\n", "")
    for pod in VOTERS:
        castle.kubectl("debug", pod, *re.search(r"kubectl debug castle-1 (.*)", guide)[1].split())
        eventually(120, "no file", lambda pod=pod: "pause" in castle.exec("ls", "/var/lib/castle", pod=pod))
        castle.kubectl("delete", "pod", "pause")
        castle.try_exec("sh", "-c", "kill -ABRT 1", pod=pod)
        castle.wait_log(pod, "paused for maintenance")
        assert "crash: SIGABRT" in castle.kubectl("logs", "--previous", pod)
    assert "createAccount" in castle.exec(
        "exctl", "recover", "force-new-cluster", "--data-dir", "/var/lib/castle/node1", "--to-index", str(index),
        "--confirm", f"lose everything after {index}")
    castle.lose_volumes("castle-1", "castle-2")
    castle.exec("rm", "/var/lib/castle/pause")
    castle.exec("/etc/castle/join.py")
    castle.wait_ready()
    accounts = castle.exec("exctl", "account", "list", pod="castle-2")
    assert "kept" in accounts and "discarded" not in accounts
