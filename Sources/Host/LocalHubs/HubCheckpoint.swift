import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubSync

/// A copy of the hub's data from before a new OS image has first run it, which the previous OS image puts back after a
/// rollback (`docs/decisions/local-management.md`). Every step can be interrupted and repeated.
///
///     VERSION, pki/   of the hub's data directory
///     data/           of its etcd, if this host is the only member
///     slot            the slot on trial; written last and removed first
struct HubCheckpoint: Sendable {
    /// Whether the running system may still be rolled back.
    enum Trial: Sendable {
        case over
        /// Other hubs keep the store, so this one may serve.
        case open
        /// A rollback would undo writes, so the hub must accept none from other machines.
        case closed
    }

    let hub: LocalHub

    private var files: any FileStore { hub.effects.files }
    private var directory: String { hub.layout.directory + "/checkpoint" }
    private var marker: String { directory + "/slot" }

    /// Creates, restores or drops the copy. Call it before the hub starts, and until the trial is over.
    func reconcile(_ placement: HubPlacement) async throws -> Trial {
        let (booted, loader) = (try await hub.effects.slots.bootedSlot(), hub.effects.bootLoader)
        let blocks = try? await BootBlocks(first: loader.readCopy(0), second: loader.readCopy(1))
        let variables = blocks?.current
        return try await reconcile(placement, booted: booted, isGood: variables?[booted].isSuccessful)
    }

    /// - Parameter isGood: Whether the booted slot has passed its validation; `nil` if that is not known.
    func reconcile(_ placement: HubPlacement, booted: Slot, isGood: Bool?) async throws -> Trial {
        let slot = Array(booted.rawValue.utf8)
        if try await files.exists(marker) {
            if try await files.read(marker, limit: 16) != slot {
                try await restore(placement)
            } else if isGood != true {
                return try await trial()
            }
            try await files.remove(marker)
        }
        try await files.remove(directory)
        guard isGood == false, placement.role == .voter else { return .over }
        try await hub.stop()
        try await files.makeDirectory(directory, mode: 0o700)
        for part in parts(placement) { try await replace(part.copy, with: part.original) }
        try await files.writeDurably(marker, slot, mode: 0o600)
        return try await trial()
    }

    private func trial() async throws -> Trial { try await files.exists(directory + "/data") ? .closed : .open }

    private func restore(_ placement: HubPlacement) async throws {
        guard placement.role == .voter else { return }
        try await hub.stop()
        for part in parts(placement) { try await replace(part.original, with: part.copy) }
    }

    /// One of several members of etcd must never forget what it has acknowledged.
    private func parts(_ placement: HubPlacement) -> [(original: String, copy: String)] {
        var parts = ["/VERSION", "/pki"].map { (original: hub.layout.hub + $0, copy: directory + $0) }
        if placement.hubs.count <= 1 { parts.append((original: hub.layout.storeData, copy: directory + "/data")) }
        return parts
    }

    private func replace(_ target: String, with source: String) async throws {
        guard try await files.exists(source) else { return }
        try await files.remove(target)
        try await hub.effects.commands.output(of: "cp", ["--archive", source, target])
        try await hub.effects.commands.output(of: "sync", ["--file-system", target])
    }
}
