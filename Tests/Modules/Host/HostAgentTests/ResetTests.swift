import CorbelAPI
import Effects
import HostStateMachine
import SiteServices
import TestSupport
import Testing

@testable import HostAgent

@Suite("Resetting a control-plane host")
struct ResetTests {
    /// How the cluster's other etcd member behaves.
    enum OtherMember: Sendable, CaseIterable {
        case removesMember
        /// The host's member has been removed before.
        case knowsNoMember
        /// etcd would lose its quorum without the host's member.
        case keepsMember
        case isUnreachable
    }

    /// Creates a host that has joined or initialized its cluster, perhaps not completely.
    private func host(
        _ other: OtherMember, mode: HostConfig.Mode = .join, hasData: Bool = true
    ) throws -> TestHost {
        let settings: JSONValue = [
            "distribution": "kubeadm", "cluster": "shop-1", "role": "control-plane", "mode": .string(mode.rawValue),
        ]
        let site = SiteAddress(endpoints: ["192.0.2.11:6443", "192.0.2.12:6443"], caBundle: "CA")
        var files = TestHost.controlPlaneFiles.merging([
            "/etc/kubernetes/admin.conf": TestHost.kubeconfig, "/var/lib/corbel/site.json": site.json.encodedText,
            "/var/lib/corbel/settings.json": settings.encodedText,
        ]) { $1 }
        if !hasData { files["/var/lib/etcd/member/wal"] = nil }
        let commands = RecordedCommands(.exited(0))
        return try TestHost(files: files, commands: commands) { request in
            guard request.url.hasPrefix("https://192.0.2.12:2379/"), other != .isUnreachable else {
                throw StatusError(.serviceUnavailable, "no response")
            }
            if request.url.hasSuffix("member/list") {
                let own: JSONValue = ["ID": "26", "name": .string(TestHost.name)]
                let others: [JSONValue] = [["ID": "27", "name": "host-2"]]
                return HTTPResponse(["members": .array(other == .knowsNoMember ? others : others + [own])])
            }
            guard request.url.hasSuffix("member/remove") else { return HTTPResponse([:]) }
            #expect(commands.lines == [], "the member is removed while it still runs")
            if other == .removesMember { return HTTPResponse([:]) }
            return HTTPResponse(["message": "etcdserver: unhealthy cluster"], status: 503)
        }
    }

    private func isReset(_ host: TestHost) -> Bool {
        host.commands.lines.contains("kubeadm reset --force") && host.files.texts["/var/lib/etcd/member/wal"] == nil
    }

    @Test("A host that undoes its join is reset once etcd has removed its member")
    func undoesJoin() async throws {
        for other in [OtherMember.removesMember, .knowsNoMember] {
            let host = try host(other)
            _ = try await host.executor.perform(.resetHost) { _ in }
            #expect(host.httpClient.calls.contains { $0.url.hasSuffix("member/remove") } == (other == .removesMember))
            #expect(isReset(host))
        }
    }

    @Test("A host removes its own etcd member through another member")
    func removesOwnMember() async throws {
        let host = try host(.removesMember)
        _ = try await host.executor.perform(.removeDatastoreMember("1a", of: TestHost.name)) { _ in }
        let removals = host.httpClient.calls.filter { $0.url.hasSuffix("member/remove") }
        #expect(removals.map { $0.url.hasPrefix("https://192.0.2.12:2379/") } == [true])
    }

    @Test("A host that has left its cluster runs none of its stages any more, and keeps none of its settings")
    func forgetsSettings() async throws {
        let host = try host(.removesMember)
        let names = ["settings.json", "next-settings.json", "datastore-members", "renewing-certificates"]
        for name in names.dropFirst() {
            try await host.files.writeDurably("/var/lib/corbel/\(name)", Array("{}".utf8), mode: 0o600)
        }
        _ = try await host.executor.perform(.resetHost, isLeavingCluster: true) { _ in }
        #expect(names.filter { host.files.texts["/var/lib/corbel/\($0)"] != nil } == [])
    }

    @Test("A host whose agent does not know the distribution says so, instead of seeming reset")
    func unknownDistribution() async throws {
        let settings = #"{"distribution": "another", "cluster": "shop-1", "role": "worker"}"#
        let host = try TestHost(files: ["/var/lib/corbel/settings.json": settings])
        let failure = await #expect(throws: HostFailure.self) {
            _ = try await host.executor.perform(.resetHost, isLeavingCluster: true) { _ in }
        }
        #expect(failure?.message.contains("another") == true)
        #expect(host.files.texts["/var/lib/corbel/settings.json"] == settings)
    }

    @Test("`forgetSite` deletes the addresses of the site's API servers")
    func forgetsSite() async throws {
        let site = SiteAddress(endpoints: ["192.0.2.12:6443"], caBundle: "CA")
        let host = try TestHost(files: ["/var/lib/corbel/site.json": site.json.encodedText])
        #expect(await host.directory.servers().count == 1)
        _ = try await host.executor.perform(.forgetSite) { _ in }
        #expect(await host.directory.servers().isEmpty)
    }

    @Test("A host that undoes its join keeps its data while etcd needs its member or is unreachable")
    func keepsDataWhileMemberIsNeeded() async throws {
        for other in [OtherMember.keepsMember, .isUnreachable] {
            let host = try host(other)
            let failure = await #expect(throws: HostFailure.self) {
                _ = try await host.executor.perform(.resetHost) { _ in }
            }
            #expect(failure?.kind == .cancelled, "the state machine retries only this kind forever")
            #expect(host.commands.lines == [] && !isReset(host))
        }
    }

    @Test(
        "A host that is leaving, has never voted or was the only member is reset whatever etcd's state",
        arguments: OtherMember.allCases)
    func resetsWithoutWaitingForEtcd(other: OtherMember) async throws {
        let leaving = try host(other)
        _ = try await leaving.executor.perform(.resetHost, isLeavingCluster: true) { _ in }
        #expect(isReset(leaving))
        for host in [try host(other, hasData: false), try host(other, mode: .initialize)] {
            _ = try await host.executor.perform(.resetHost) { _ in }
            #expect(isReset(host))
        }
    }
}
