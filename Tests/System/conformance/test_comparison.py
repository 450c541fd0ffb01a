"""The hub responds as a real kube-apiserver does, apart from the differences in `comparison_differences`."""

import re

import pytest

from corbel_dev import control_plane
from corbel_dev.lab.shell import PROJECT

from .comparison_cases import CASES
from .comparison_differences import KNOWN
from .conftest import running
from .transcript import Difference, Server, Transcript, differences

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
RULES = [rule for rules in KNOWN.values() for rule in rules]


@pytest.fixture(scope="module")
def new_hub(tmp_path_factory):
    yield from running(tmp_path_factory.mktemp("compared"))


@pytest.fixture(scope="module")
def corbel(new_hub, tmp_path_factory):
    return Server(new_hub.kubeconfig, tmp_path_factory.mktemp("hub"))


@pytest.fixture(scope="module")
def kubernetes(corbel, tmp_path_factory):
    """kube-apiserver, with the hub's definitions of the custom resources that the cases use."""
    with control_plane.running(controllers=["garbagecollector", "namespace"]) as started:
        server = Server(started.kubeconfig, tmp_path_factory.mktemp("kubernetes"))
        for name in ["registrationtokens.corbel.dev", "machinedeployments.cluster.x-k8s.io"]:
            spec = corbel.send("GET", f"{DEFINITIONS}/{name}").json()["spec"]
            created = server.send("POST", DEFINITIONS, {"metadata": {"name": name}, "spec": spec})
            assert created.ok, created.text
            server.wait_for(f"/apis/{spec['group']}/{spec['versions'][0]['name']}", lambda found: found.ok)
        yield server


@pytest.fixture(scope="module")
def compare(corbel, kubernetes):
    """Returns the differences in a case. Each case runs at most once."""
    results = {}

    def transcribe(case: str, server: Server) -> Transcript:
        transcript = Transcript(server, namespace=f"case-{list(CASES).index(case)}")
        created = server.send("POST", "/api/v1/namespaces", {"metadata": {"name": transcript.namespace}})
        assert created.ok, created.text
        CASES[case](transcript)
        return transcript

    def compare(case: str) -> list[Difference]:
        if case not in results:
            results[case] = list(differences(case, transcribe(case, corbel), transcribe(case, kubernetes)))
        return results[case]

    return compare


@pytest.mark.parametrize("case", CASES)
def test_responses_are_the_same(compare, case):
    unknown = [str(found) for found in compare(case) if not any(rule.matches(found) for rule in RULES)]
    assert not unknown, "\n".join(unknown)


@pytest.mark.parametrize("name", KNOWN)
def test_a_known_difference_still_exists(compare, name):
    found = [difference for case in CASES for difference in compare(case)]
    obsolete = [rule for rule in KNOWN[name] if not any(map(rule.matches, found))]
    assert not obsolete, f"the servers no longer differ here; remove {obsolete}"


def test_the_documentation_explains_the_known_differences():
    page = (PROJECT / "docs/development/conformance.md").read_text()
    table = page.partition("| difference |")[2].partition("\n\n")[0]
    assert re.findall(r"^\| (.+?) \|", table, re.MULTILINE) == list(KNOWN)
