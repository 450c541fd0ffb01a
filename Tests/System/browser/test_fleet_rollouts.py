"""Rollouts in waves, quarantined images, and clusters that follow a profile."""

import subprocess

import pytest

from . import catalogue
from .catalogue import SYSTEM, digest, manifest
from .fleet import PROJECT, Shop, conformance


@pytest.fixture
def shops(browser, new_hub):
    """Two shops with a pending update, at a hub of their own."""
    browser.use_cookie(new_hub.set_password())
    new_hub.add_project(PROJECT, catalogue.objects())
    return [Shop(new_hub, name, "pending", number).open() for number, name in enumerate(["bonn", "ulm"], start=1)]


def path_of_update(shop) -> str:
    return f"{shop.objects}/clusterupdates/{shop.update}"


def declare_safe(shop):
    """Replaces the forecast, which finds that this hub has no images."""
    shop.awaited(path_of_update(shop), "spec", "forecast")
    shop.hub.call(
        "PATCH",
        path_of_update(shop),
        {
            "spec": {
                "forecast": {
                    "safe": True,
                    "ending": "Completes",
                    **dict.fromkeys(["findings", "workloads", "faultScenarios"], []),
                }
            }
        },
    )


def complete(shop):
    assert "FleetRollout spring" in shop.awaited(path_of_update(shop), "spec", "approval")["spec"]["approval"]["by"]
    shop.report(currentRevision=shop.update)
    shop.hub.call("PATCH", f"{path_of_update(shop)}/status", {"status": {"phase": "Completed"}})


def corbel(hub, *words) -> str:
    command = [conformance.program(), *words, "-n", PROJECT, "--kubeconfig", hub.kubeconfig]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120).stdout


def test_a_fleet_rollout_is_started_paused_and_approved_wave_by_wave(browser, new_hub, shops):
    for shop in shops:
        declare_safe(shop)
    assert "spec.waves" in corbel(new_hub, "fleet", "start", "spring", "--all", "--waves", "3,1", "--dry-run")
    new_hub.create(PROJECT, manifest("FleetRollout", "typo", {"updates": ["ulm"]}))
    assert "nothing is approved until" in corbel(new_hub, "fleet", "watch", "typo")
    assert "choose a new name" in corbel(new_hub, "fleet", "start", "typo", "--all")
    corbel(new_hub, "delete", "fleetrollout", "typo")
    draft = corbel(new_hub, "fleet", "start", "spring", "ulm", "bonn", "--dry-run")
    assert draft.index(shops[1].update) < draft.index(shops[0].update)
    browser.open(f"/rollouts?project={PROJECT}")
    browser.click("New rollout")
    browser.submit({"Name": "spring", "Soak time": "0s", "Wait for approval between waves": True}, "Review")
    browser.see("bonn, ulm: Repave")
    browser.click("Start rollout")
    browser.see("1 updating")
    browser.inspect("fleet-rollout")
    browser.click("Pause")
    browser.see("the rollout is paused")
    complete(shops[0])
    browser.click("Resume")
    browser.see("wave 2 requires approval")
    assert browser.texts(".waves .detail") == ["1 updated", "1 pending"]
    browser.click("Approve next wave")
    complete(shops[1])
    browser.see("2 of 2 clusters are updated")


def test_a_quarantine_holds_manual_and_automatic_approvals_until_its_release(browser, new_hub, shops):
    shop = shops[0]
    new_hub.create(
        PROJECT,
        manifest(
            "ImageQuarantine",
            "bad",
            {"image": f"corbel/debian@{digest(SYSTEM['2.5.0'])}", "reason": "it does not boot"},
        ),
    )
    declare_safe(shop)
    new_hub.call(
        "PATCH",
        shop.path,
        {"spec": {"profiles": shop.profiles("latest", "latest"), "update": {"approval": "Automatic"}}},
    )
    for words in [["plan", shop.name], ["approve", shop.name, "--yes", "--no-wait"]]:
        assert "is quarantined: it does not boot" in corbel(new_hub, *words)
    browser.open("/rollouts/quarantine")
    browser.inspect("quarantine")
    assert "approval" not in new_hub.call("GET", path_of_update(shop))["spec"]
    browser.click("Release")
    browser.see("Released")
    assert "automatic approval" in shop.awaited(path_of_update(shop), "spec", "approval")["spec"]["approval"]["by"]
