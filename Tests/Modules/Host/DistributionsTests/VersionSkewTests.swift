import CorbelAPI
import Distributions
import Testing

@Suite("Version skew")
struct VersionSkewTests {
    @Test(
        "A kubelet is not newer than the API server and at most three minor versions older",
        arguments: [
            ("1.33.6", "1.33.6", true), ("1.33.9", "1.33.6", true), ("1.30.0", "1.33.6", true),
            ("1.29.9", "1.33.6", false),
            ("1.34.0", "1.33.6", false), ("2.33.6", "1.33.6", false), ("x", "1.33.6", false), ("1.33.6", "", false),
        ])
    func limitsKubeletSkew(_ kubelet: String, _ server: String, _ isAllowed: Bool) {
        #expect(VersionSkew.check(kubelet: kubelet, apiServer: server).isEmpty == isAllowed)
    }

    @Test(
        "kubeadm upgrades by at most one minor version, and downgrades only within one",
        arguments: [
            ("1.33.6", "1.33.6", true), ("1.33.6", "1.33.9", true), ("1.33.6", "1.34.0", true),
            ("1.33.6", "1.35.0", false),
            ("1.33.6", "1.33.5", true), ("1.33.6", "1.32.9", false), ("1.33.6", "2.0.0", false),
            ("1.33.6", "v1.34.0", false),
        ])
    func limitsUpgradeStep(_ current: String, _ target: String, _ isAllowed: Bool) {
        #expect(VersionSkew.check(upgradeFrom: current, to: target).isEmpty == isAllowed)
    }

    @Test(
        "API servers are at most one minor version apart",
        arguments: [
            (["1.33.6", "1.34.0"], true), ([], true), (["1.32.1", "1.34.0", "1.33.0"], false),
            (["1.33.0", "?"], false),
        ])
    func limitsAPIServerSkew(_ versions: [String], _ isAllowed: Bool) {
        #expect(VersionSkew.check(apiServers: versions).isEmpty == isAllowed)
    }
}
