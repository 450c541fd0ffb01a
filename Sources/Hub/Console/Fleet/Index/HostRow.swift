import CorbelAPI
import Reports
import Revisions
import WebUI

/// What lists show of an EdgeHost. It is far smaller than the object, so the hub keeps one for every host.
struct HostRow: Sendable {
    let namespace: String
    let name: String
    let state: EdgeHost.State
    let status: DisplayStatus
    /// Whether the host sends heartbeats; `nil` if that is not known yet.
    let isReachable: Bool?
    /// When ``isReachable`` last changed.
    let reachabilitySince: Timestamp?
    /// When the host became unreachable; `nil` unless its status is "Unreachable".
    let outageStart: Timestamp?
    /// The name of the cluster that has claimed the host.
    let cluster: String?
    let labels: [String: String]
    let address: String?
    /// The version of the booted operating system.
    let system: String?
    /// The booted slot.
    let slot: Slot?
    let agentVersion: String?
    let processors: Int?
    let memoryBytes: Int64?
    let model: String?
    /// The models, serial numbers and addresses of the machine and its devices, one on each line.
    let hardwareTerms: String
    let created: Timestamp?

    init(_ host: EdgeHost) {
        let (member, os, inventory) = (SiteConnectivity.Member(host), host.os, host.inventory)
        namespace = host.namespace
        name = host.name
        state = host.state
        status = DisplayStatus(host)
        isReachable = member.isReachable
        reachabilitySince = member.since
        outageStart = host.outageStart
        cluster = host.consumerCluster
        labels = host.labels
        address = host.address
        system = os.version
        slot = os.slot
        agentVersion = host.agentVersion
        processors = inventory.processors
        memoryBytes = inventory.memoryBytes
        model = inventory.hardware.model
        hardwareTerms = inventory.hardware.searchTerms.joined(separator: "\n")
        created = host.creationTimestamp
    }

    /// The path of the host's page.
    var path: String { ConsolePath.host(namespace, name) }

    var category: HostCategory { HostCategory(state, isUnreachable: isReachable == false) }

    /// The processors and the memory, in words; `nil` until the host has reported them.
    var hardware: String? {
        let parts = [processors.map { "\($0) CPUs" }, memoryBytes.map(ByteCount.text)].compactMap(\.self)
        return parts.isEmpty ? nil : parts.map { $0.replacing(" ", with: "\u{A0}") }.joined(separator: ", ")
    }
}
