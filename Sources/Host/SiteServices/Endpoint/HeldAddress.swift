import CorbelAPI
import Effects
public import HostStorage
public import Logging

/// The virtual IP that this host has while it leads its site. There are two while the endpoint changes.
///
/// A marker in `/run`, which like the address does not survive a reboot, reveals an address that was not released: a
/// killed agent cannot release it, and a cancelled one can no longer run programs.
public struct HeldAddress: Sendable {
    static let markerPath = "/run/corbel/held-address"

    let ownAddress: String
    let effects: HostEffects
    let logger: Logger

    public init(ownAddress: String, effects: HostEffects, logger: Logger) {
        self.ownAddress = ownAddress
        self.effects = effects
        self.logger = logger
    }

    private var interfaces: NetworkInterfaces { NetworkInterfaces(effects: effects) }

    /// Returns a description of the conflict if a neighbour other than `hosts` has the address. One of `hosts` may be a
    /// former leader that has not released it yet.
    public func conflict(for address: String, besides hosts: [String]) async -> String? {
        do {
            guard let interface = try await interface(with: ownAddress) else { return nil }
            let holders = try await effects.announcer.holders(of: [address], from: nil, on: interface)
            if holders.isEmpty { return nil }
            let known = try await effects.announcer.holders(of: hosts, from: ownAddress, on: interface)
            let foreign = holders.subtracting(known).sorted().joined(separator: ", ")
            return foreign.isEmpty
                ? nil : "\(foreign) on \(interface) has it, and is not a control-plane host of this site"
        } catch {
            return "cannot check whether it is free: \(error)"
        }
    }

    /// Whether a neighbour is known to have the address too.
    func isClaimed(_ address: String) async -> Bool {
        guard let interface = try? await interface(with: ownAddress) else { return false }
        return (try? await effects.announcer.holders(of: [address], from: nil, on: interface))?.isEmpty == false
    }

    /// Adds the address to the interface that has the host's own, and announces it to the neighbours. Returns the
    /// error; `nil` on success.
    func acquire(_ address: String) async -> String? {
        do {
            guard let interface = try await interface(with: ownAddress) else { return "no interface has \(ownAddress)" }
            let marked = try await marked()
            if !marked.contains(address) { try await mark(marked + [address]) }
            let lifetime = address.contains(":") ? Self.deprecated : []
            try await interfaces.run(["address", "replace", Self.prefixed(address), "dev", interface] + lifetime)
            try await effects.announcer.announce(address, on: interface)
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// Repeats the announcement for five seconds. The previous holder keeps the address until this host has it, and
    /// its ARP packets lead neighbours back to it in the meantime.
    func repeatAnnouncement(of addresses: [String]) async throws {
        // `acquire` reports a failure of either call.
        guard let interface = try? await interface(with: ownAddress) else { return }
        for milliseconds in [200, 200, 200, 400, 500, 500, 1000, 1000, 1000] {
            try await effects.time.sleep(for: .milliseconds(milliseconds))
            for address in addresses { try? await effects.announcer.announce(address, on: interface) }
        }
    }

    /// Releases the addresses that this agent or an earlier one has acquired. Returns the error, in which case the
    /// marker stays for the next attempt.
    public func release(keeping kept: [String] = []) async -> String? {
        do {
            let marked = try await marked()
            if marked.allSatisfy(kept.contains) { return nil }
            for address in marked where !kept.contains(address) {
                guard let interface = try await interface(with: address) else { continue }
                try await interfaces.run(["address", "delete", Self.prefixed(address), "dev", interface])
                logger.notice("released the site's endpoint", metadata: ["address": "\(address)"])
            }
            try await mark(marked.filter(kept.contains))
            return nil
        } catch {
            return "\(error)"
        }
    }

    private func marked() async throws -> [String] {
        guard try await effects.files.exists(Self.markerPath) else { return [] }
        let text = String(repairing: try await effects.files.read(Self.markerPath, limit: 256))
        return text.split(separator: ",").map { String($0) }
    }

    private func mark(_ addresses: [String]) async throws {
        if addresses.isEmpty { return try await effects.files.remove(Self.markerPath) }
        try await effects.files.makeDirectory(Self.markerPath.parentDirectory, mode: 0o700)
        let content = Array(addresses.joined(separator: ",").utf8)
        try await effects.files.writeDurably(Self.markerPath, content, mode: 0o600)
    }

    /// Returns the interface that has an address.
    private func interface(with address: String) async throws -> String? {
        try await interfaces.query(["address", "show", "to", address])?.first?["ifname"]?.stringValue
    }

    private static func prefixed(_ address: String) -> String { address + (address.contains(":") ? "/128" : "/32") }

    /// Keeps the kernel from using the address as a source address; it prefers the IPv6 address with the longest
    /// prefix. Other datastore members reject connections from an address that is not in the certificate.
    private static let deprecated = ["preferred_lft", "0"]
}
