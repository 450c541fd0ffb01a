import ContentDistribution
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HostLinux
import HostStateMachine
import HostStorage
import ImageFormat
import OCI
import PKI
import Registry
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

/// Hosts that run one real SquashFS image download the next. All of them have the same slots, which are files.
@Suite("Updates of image files", .timeLimit(.minutes(2)))
struct ImageUpdateTests {
    enum Fault: CaseIterable {
        case unsigned, otherKey, truncatedFile, unreadableKey, otherArchitecture, tooLarge, fullDisk
        case otherKind, wrongDigest, changedAfterSigning

        var expected: (kind: HostFailure.Kind, message: String, isDownloaded: Bool) {
            switch self {
            case .unsigned: (.invalid, "is not signed", false)
            case .otherKey: (.invalid, "is signed with the key", false)
            case .truncatedFile: (.invalid, "has no signature", false)
            case .unreadableKey: (.invalid, "fleet.pem is not an Ed25519 public key", false)
            case .otherArchitecture: (.invalid, "is an OS image for s390x", false)
            case .tooLarge: (.invalid, "a slot of this host holds only", false)
            case .fullDisk: (.noSpace, "has room for only 1000", false)
            case .otherKind: (.invalid, "is a Kubernetes image", true)
            case .wrongDigest: (.digestMismatch, "has the digest", true)
            case .changedAfterSigning: (.invalid, "its file system has the digest", true)
            }
        }
    }

    private static let key = Signer()
    private static let slotSize = 1 << 20
    private let files = LinuxFiles()

    /// Returns an image of 20 files. The update changes the size of the first, so all others move.
    private func image(isUpdate: Bool, _ fault: Fault? = nil) async throws -> [UInt8] {
        try await ScratchDirectory.with { directory in
            let script = """
                mkdir root; for i in $(seq 11 \(fault == .tooLarge ? 90 : 30)); do seq ${i}0000 ${i}9999 > root/$i; done
                \(isUpdate ? "seq 7000 > root/11" : "")
                mksquashfs root image -quiet -no-progress "$@"
                """
            let result = try await SubprocessRunner().run(
                Command("sh", ["-ec", script, "sh"] + ImageFile.squashFSOptions, workingDirectory: directory))
            try #require(result.isSuccess, "\(result.failureReason)")
            var header = ImageHeader(kind: fault == .otherKind ? .kubernetes : .system, name: "shop", version: "1")
            if fault == .otherArchitecture { header.architecture = "s390x" }
            let key: Signer? = fault == .unsigned ? nil : fault == .otherKey ? Signer() : Self.key
            try await ImageFile.seal(at: directory + "/image", header: header, key: key, files: files)
            var bytes = try await files.read(directory + "/image", limit: 16 << 20)
            if fault == .truncatedFile { bytes.removeLast(4096) }
            if fault == .changedAfterSigning { bytes[200] ^= 1 }
            return bytes
        }
    }

    /// Runs `body` with a site that trusts the key and whose hub has the update. The running slot must stay as it is.
    private func withSite(
        _ fault: Fault? = nil, serving: [String] = [], _ body: (ContentSite, Descriptor) async throws -> Void
    ) async throws {
        try await ScratchDirectory.with { directory in
            let (a, b) = (directory + "/a", directory + "/b")
            func slots(booted: String) -> PartitionSlots {
                let proc = MemoryFiles(["/proc/cmdline": "corbel.slot=\(booted)"])
                return PartitionSlots(a: a, b: b, devices: LinuxDevices(), files: proc)
            }
            for path in [a, b] {
                try await files.writeDurably(path, [UInt8](repeating: 0, count: Self.slotSize), mode: 0o600)
            }
            let old = try await image(isUpdate: false)
            let writer = try await slots(booted: "B").openInactiveSlot(
                for: SlotImage(version: "1", digest: "\(Digest(of: old))", byteCount: Int64(old.count)))
            try await writer.write(old)
            try await writer.finish()
            let running = Digest(of: try await files.read(a, limit: Self.slotSize))
            try await ContentSite.with(serving: serving, slots: slots(booted: "A")) { site in
                let pem = fault == .unreadableKey ? [] : try Self.key.verifier.pem.bytes
                try await files.makeDirectory(site.keyDirectory, mode: 0o700)
                try await files.writeDurably(site.keyDirectory + "/fleet.pem", pem, mode: 0o600)
                let new = try await image(isUpdate: true, fault)
                let blob = try await site.hub.registry.writeBlob(new, as: .bytes, in: RecordingHub.content)
                try await body(site, blob)
            }
            #expect(Digest(of: try await files.read(a, limit: Self.slotSize)) == running)
        }
    }

    private func download(_ blob: Descriptor, on host: String, of site: ContentSite) async throws {
        let images = ImageDownloader(cache: site[host], effects: try TestHost().effects)
        try await HostFailure.mapping { try await images.download("shop:2", digest: "\(blob.digest)") { _ in } }
    }

    @Test("A site gets the changed chunks from the hub once, and its hosts pass on no more than those")
    func downloadsDeltaOnce() async throws {
        try await withSite(serving: ContentSite.controlPlane) { site, blob in
            site.content.withLock { $0.needed = [.init(name: "r2", systems: [.blob(blob.digest, .systems)])] }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for host in ["w", "b", "a"] { group.addTask { try await download(blob, on: host, of: site) } }
                try await group.waitForAll()
            }
            let ranges = site.hub.ranges.withLock { $0 }
            let sent = Int64(ranges.map(\.count).reduce(0, +))
            #expect(Set(ranges).count == ranges.count && site.hub.sent.count == ranges.count)
            #expect(sent > 10_000 && sent < blob.size / 5, "\(ranges) of \(blob.size)")
            #expect(site.servedBytes.withLock { $0 } == 2 * sent)
        }
    }

    @Test("A truncated download is reported, and continues where it ended")
    func resumesDelta() async throws {
        try await withSite { site, blob in
            site.hub.endsAt.withLock { $0 = 5000 }
            let failure = await #expect(throws: HostFailure.self) { try await download(blob, on: "w", of: site) }
            #expect(failure?.kind == .network && failure?.message.contains("is truncated") == true)
            site.hub.endsAt.withLock { $0 = nil }
            site.hub.ranges.withLock { $0 = [] }
            try await download(blob, on: "w", of: site)
            #expect(site.hub.ranges.withLock { $0.map(\.lowerBound).min() } == 5000)
        }
    }

    @Test("An image that a host must not use is refused, if possible from its footer alone", arguments: Fault.allCases)
    func refuses(fault: Fault) async throws {
        try await withSite(fault) { site, blob in
            if fault == .fullDisk { site.room.withLock { $0 = 1000 } }
            if fault == .wrongDigest {
                try await files.writeInPlace("\(site.directory)/hub/blobs/default/\(blob.digest.hexadecimal)", [0])
            }
            let failure = await #expect(throws: HostFailure.self) { try await download(blob, on: "w", of: site) }
            let expected = fault.expected
            #expect(failure?.kind == expected.kind)
            #expect(failure?.message.contains(expected.message) == true, "\(String(describing: failure))")
            #expect((site.hub.sent.count > 1) == expected.isDownloaded)
        }
    }
}
