"""The CRDs of storage systems and KubeVirt, from the directory in CRDS. docs/development/lab.md lists its files."""

import json
import os
import re
import textwrap
from pathlib import Path

from corbel_dev.lab.api import kubectl, name
from corbel_dev.lab.shell import LabError

DIRECTORY = os.environ.get("CRDS")
NAMES = {
    "volumes.longhorn.io",
    "cephclusters.ceph.rook.io",
    "storageclusters.core.libopenstorage.org",
    "storagenodes.core.libopenstorage.org",
    "volumesnapshots.snapshot.storage.k8s.io",
    "kubevirts.kubevirt.io",
    "virtualmachineinstances.kubevirt.io",
}
KUBEVIRT_CRD = """\
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {{name: {plural}.kubevirt.io}}
spec:
  group: kubevirt.io
  scope: Namespaced
  names: {{kind: {kind}, plural: {plural}}}
  versions:
  - name: v1
    served: true
    storage: true
    schema:
{schema}
"""


def load() -> list[dict]:
    """Returns the CRDs in NAMES, without their descriptions."""
    if not DIRECTORY:
        raise LabError("name the directory of the CRDs: make e2e SCENARIO=storage-gates CRDS=DIR")
    texts = [path.read_text() for path in sorted(Path(DIRECTORY).glob("*.yaml"))]
    source = (Path(DIRECTORY) / "validations_generated.go").read_text()
    texts += [_kubevirt_crd(kind, source) for kind in ["KubeVirt", "VirtualMachineInstance"]]
    documents = [document for text in texts for document in re.split(r"^---\s*$", text, flags=re.MULTILINE)]
    wanted = [
        document
        for document in documents
        if "\nkind: CustomResourceDefinition" in document and any(f"name: {crd}" in document for crd in NAMES)
    ]
    crds = [_parse(document) for document in wanted]
    if missing := NAMES - set(map(name, crds)):
        raise LabError(f"{DIRECTORY} lacks the CRDs {', '.join(sorted(missing))}")
    return crds


def _kubevirt_crd(kind: str, source: str) -> str:
    """KubeVirt's operator creates its CRDs at run time, from schemas in its source."""
    schema = re.search(rf'"{kind.lower()}": `(.*?)`', source, re.DOTALL)[1]
    return KUBEVIRT_CRD.format(kind=kind, plural=f"{kind.lower()}s", schema=textwrap.indent(schema, 6 * " "))


def _parse(document: str) -> dict:
    def without_description(item: dict) -> dict:
        return {key: value for key, value in item.items() if key != "description" or not isinstance(value, str)}

    words = ["patch", "--local", "--filename", "-", "--type", "merge", "--patch", '{"status": null}', "-o", "json"]
    return json.loads(kubectl(Path(os.devnull), *words, input=document), object_hook=without_description)
