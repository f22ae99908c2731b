"""Stands in for a CSI driver: gives each claim a new directory on the worker that the scheduler has chosen."""

import json
import time

from castle import ROOT, Worker
from installation import run

FOLDER = ROOT / ".build" / "kubernetes" / "state" / "volumes"
CLASS = {
    "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "castle.test/directories",
    "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
    "volumeBindingMode": "WaitForFirstConsumer"}


class Provisioner(Worker):
    def __enter__(self):
        run("kubectl", "apply", "-f", "-", input=json.dumps(CLASS))
        return super().__enter__()

    def one(self):
        time.sleep(2)
        for claim in json.loads(run("kubectl", "get", "pvc", "--all-namespaces", "-o", "json"))["items"]:
            worker = claim["metadata"].get("annotations", {}).get("volume.kubernetes.io/selected-node")
            if worker and not (FOLDER / claim["metadata"]["uid"]).exists():
                self.provide(claim["metadata"], claim["spec"], worker)

    def provide(self, claim, wanted, worker):
        path = FOLDER / claim["uid"]
        path.mkdir(parents=True)
        workers = [f"worker{n}" for n in (1, 2, 3)] if "ReadWriteMany" in wanted["accessModes"] else [worker]
        place = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": workers}]}
        run("kubectl", "create", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": claim["uid"]},
            "spec": {
                "capacity": wanted["resources"]["requests"], "accessModes": wanted["accessModes"],
                "storageClassName": "local", "local": {"path": str(path)},
                "claimRef": {key: claim[key] for key in ("namespace", "name", "uid")},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [place]}}}}))
