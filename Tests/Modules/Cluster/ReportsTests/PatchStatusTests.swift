import CorbelAPI
import Reports
import Testing

@Suite("What is due in a project")
struct PatchStatusTests {
    private static let image = "os:1@sha256:1"
    private static let releases = ReleaseIndex(
        [("kubernetes", "1.33.9"), ("kubernetes", "1.36.2"), ("containerd", "1.7.30"), ("containerd", "2.2.5")].map {
            ScanReport.Series(json: ["component": .string($0), "latest": .string($1)])
        })

    private func status(findings: String?, search: String = "") -> PatchStatus {
        var revision = ClusterRevision(namespace: "north", name: "shop-1-1-a")
        revision.osImage = Self.image
        revision.spec["layers"] = [
            ["layer": "k8s", "type": "k8s", "pack": "edge-k8s", "version": "1.33.6+2"],
            ["layer": "web", "type": "addon", "pack": "web", "version": "1.0.0"],
        ]
        var input = PatchStatus.Input()
        input.sets[SoftwareSet(revision)] = ["shop", "kiosk"]
        input.releases = Self.releases
        input.inventories[Self.image] = ImageInventory(json: ["packageType": "deb", "distribution": "debian-13"])
        input.findings[Self.image] = findings.flatMap { ScanFindings(parsing: Array($0.utf8)) }
        var status = PatchStatus(input, search: search, limit: 10)
        status.databaseTime = Timestamp(seconds: 0)
        return status
    }

    @Test("Without a scan or a list of releases, the answer is unknown", arguments: [nil, "not\tthe template"])
    func unknown(findings: String?) {
        let status = status(findings: findings)
        #expect(status.summary.hasPrefix("Unknown"))
        #expect(status.components.map { $0.patchText } == ["unknown", "1.33.9", "unknown"])
        #expect(status.components[1].newest == "1.36.2" && status.components[1].endOfLife == "2026-06-28")
    }

    @Test("Vulnerabilities with a fix come first, each once, and any of their IDs finds them")
    func orders() {
        let lines =
            "CVE-1\tCritical\ta 1\t\t\nCVE-2\tLow\tb 1\t2 \t\nCVE-3\tHigh\tc 1\t2 \tGHSA-x \nCVE-3\tHigh\td 1\t2 \t\n"
        let all = status(findings: lines)
        #expect(all.vulnerabilities.map { $0.id } == ["CVE-3", "CVE-2", "CVE-1"])
        #expect(all.summary == "3 known vulnerabilities, 2 with a fix.")
        #expect(all.components.first?.patchText == "3 security updates")
        #expect(status(findings: lines, search: "ghsa-X").vulnerabilities.map { $0.clusters } == [["kiosk", "shop"]])
        #expect(status(findings: "").summary == "No known vulnerability.")
    }

    @Test(
        "A Kubernetes image gets a new build only for newer programs",
        arguments: [
            ("1.33.6", ["1.33.6": "1.7.30"], "1.33.6 1.7.30 true"),
            ("1.33.6", ["1.33.6": "1.7.28"], "1.33.6+2 1.7.30 false"),
            ("1.33.6", ["1.33.6": "1.7.28", "1.33.6+2": "1.7.30"], "1.33.6+2 1.7.30 true"),
            ("1.33.9", ["1.33.6": "1.7.30"], "1.33.9 1.7.30 false"),
            ("1.36.2", ["1.33.6": "1.7.30"], "1.36.2 2.2.5 false"),
        ])
    func choosesBuild(kubernetes: String, containerd: [String: String], expected: String) throws {
        let build = KubernetesBuild(
            of: try #require(SemanticVersion(kubernetes)), after: "1.33.6",
            inventories: containerd.mapValues { ImageInventory(json: ["containerd": .string($0)]) },
            releases: Self.releases, isPatch: true)
        #expect("\(build.version) \(build.containerd ?? "") \(build.exists)" == expected)
    }
}
