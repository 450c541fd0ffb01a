"""The tab History of a cluster."""

from .fleet import API, PROJECT


def test_traffic_is_shown_by_month(console, fleet):
    months = [
        {"month": "2026-11", "downloadedBytes": 412_000_000, "uploadedBytes": 21_000_000},
        {"month": "2026-12", "downloadedBytes": 38_000_000, "uploadedBytes": 19_000_000},
    ]
    timeline = {"apiVersion": "corbel.dev/v1alpha1", "kind": "Timeline", "traffic": months}
    fleet.call("PATCH", f"{API}/namespaces/{PROJECT}/timelines/aachen", timeline)
    console.open(f"/clusters/{PROJECT}/aachen/history")
    console.see("412 MB")
    console.inspect("cluster-traffic")
