"""Fixtures: one server for all tests, a namespace for each test, and two versions of kubectl."""

import itertools
import re
import shutil

import pytest
from kubernetes import client, config

from corbel_dev.lab import programs
from corbel_dev.lab.cache import CACHE, cached

from ..support import hub as serving
from .kubectl import Kubectl


@pytest.fixture(scope="session")
def hub(tmp_path_factory):
    """The server that the tests share. Tests that stop it, or fill it with arbitrary objects, use `own_hub`."""
    yield from running(tmp_path_factory.mktemp("hub"))


@pytest.fixture
def own_hub(tmp_path):
    yield from running(tmp_path)


def running(directory):
    server = serving.Hub(serving.program(), directory)
    try:
        yield server.start()
        server.stop()
    finally:
        server.kill()


@pytest.fixture(scope="session")
def home(tmp_path_factory):
    return tmp_path_factory.mktemp("home")


@pytest.fixture(scope="session")
def old_program():
    """kubectl 1.20, from Debian 12."""
    root = cached(
        CACHE / "programs/kubectl-1.20",
        lambda root: programs.unpack_debian("bookworm", ["kubernetes-client"], root, dependencies=False),
    )
    return str(root / "usr/bin/kubectl")


_numbers = itertools.count(1)


@pytest.fixture
def namespace(api, request):
    """A new namespace, named after the test."""
    topic = re.sub(r"[^a-z0-9]+", "-", request.node.originalname.removeprefix("test_").lower())[:40].rstrip("-")
    name = f"{topic}-{next(_numbers)}"
    api.create_namespace({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
    return name


@pytest.fixture
def new_kubectl(hub, home, namespace):
    """The installed kubectl in the test's namespace, for features that Debian's version lacks."""
    return Kubectl(shutil.which("kubectl"), hub.kubeconfig, home, namespace)


@pytest.fixture(params=["current", "1.20"])
def kubectl(request, new_kubectl, old_program):
    """Each of the two versions of kubectl: a test that uses this fixture runs twice."""
    if request.param == "current":
        return new_kubectl
    return Kubectl(old_program, new_kubectl.kubeconfig, new_kubectl.home / "1.20", new_kubectl.namespace)


@pytest.fixture(scope="session")
def connection(hub):
    """The official Python client, as the administrator."""
    return config.new_client_from_config(str(hub.kubeconfig))


@pytest.fixture
def own_connection(own_hub):
    return config.new_client_from_config(str(own_hub.kubeconfig))


@pytest.fixture(scope="session")
def api(connection):
    return client.CoreV1Api(connection)
