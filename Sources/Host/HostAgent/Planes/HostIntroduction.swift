import APIMachinery
import CorbelAPI
import Effects
import HostStateMachine
import ResourceClient

/// Reports the host's agent version, boot, operating system and size to the hub, when the agent starts and once an
/// hour.
struct HostIntroduction: Sendable {
    let registration: HostRegistrationRecord
    let facts: HostFacts
    let effects: HostEffects
    let record: HostRecordFiles
    let hub: HubLink

    /// The granularity in bytes of the reported room for images, so that small changes cause no write.
    private static let roomStep: Int64 = 256 << 20

    /// Reports until it is cancelled. A hub that was restored from a backup thus learns of the host too.
    func run() async throws {
        let key = EdgeHost.key(namespace: registration.namespace, name: registration.name)
        while true {
            let patch: JSONValue = ["status": try await status()]
            do {
                _ = try await hub.client().patch(
                    key, .merge, patch, subresource: .status, WriteOptions(fieldManager: "corbel-agent"))
                try await effects.time.sleep(for: .seconds(3600))
            } catch let error as StatusError where error.isTransient {
                try await effects.time.sleep(for: max(.seconds(30), error.retryAfter ?? .zero))
            }
        }
    }

    private func status() async throws -> JSONValue {
        var os: JSONValue = ["slot": .string(facts.booted.rawValue)]
        if let content = facts.slots[facts.booted] {
            os["version"] = .string(content.version)
            os["digest"] = .string(content.digest)
        }
        return [
            "agentVersion": .string(CorbelVersion.current), "bootID": .string(facts.bootID), "os": os,
            "inventory": try await inventory(),
        ]
    }

    /// The host's size. Memory and processors are left out on a machine without the files of `/proc`.
    private func inventory() async throws -> JSONValue {
        var inventory: JSONValue = .object([:])
        inventory["memoryBytes"] = try await effects.files.memory("MemTotal").map { .integer($0) }
        let processors = try await lines("/proc/cpuinfo").count { $0.hasPrefix("processor") }
        if processors > 0 { inventory["processors"] = JSONValue(processors) }
        inventory["slotBytes"] = try await effects.slots.inactiveSlotCapacity().map { .integer($0) }
        inventory["imageRoomBytes"] = .integer(try await record.imageRoom() / Self.roomStep * Self.roomStep)
        return inventory
    }

    private func lines(_ path: String) async throws -> [Substring] {
        guard try await effects.files.exists(path) else { return [] }
        return String(decoding: try await effects.files.read(path, limit: 4 << 20), as: UTF8.self).split(
            separator: "\n")
    }
}
