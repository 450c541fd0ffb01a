import ContentStore
public import CorbelAPI
public import Effects
public import ImageFormat
public import Logging
import OCI
import PKI
import Registry

/// Which image files this host accepts, and which it has already (`docs/decisions/image-files.md`).
public struct HostImages: Sendable {
    typealias Seed = (digest: Digest?, bytes: ImageBytes)

    /// The most images of the cache that a download takes chunks from.
    private static let seedLimit = 8

    /// The directory of the public keys, one of which has to sign an image.
    let keyDirectory: String
    let files: any FileReader
    let slots: any SlotStore
    let logger: Logger

    public init(keyDirectory: String, files: any FileReader, slots: any SlotStore, logger: Logger) {
        self.keyDirectory = keyDirectory
        self.files = files
        self.slots = slots
        self.logger = logger
    }

    /// Decides from an image's size and footer whether this host can use it.
    ///
    /// - Parameter kind: What the image has to be; `nil` for any kind and either architecture, since the cache
    ///   serves other hosts too.
    /// - Returns: `nil` for a file without a trailer, which only a host without trusted keys accepts.
    /// - Throws: The `StatusError` `notAcceptable`.
    func admit(_ bytes: ImageBytes, as kind: ImageHeader.Kind?) async throws -> ImageFile? {
        let (image, keys) = (try await ImageFile(bytes), try await trustedKeys())
        if let image {
            try image.verify(trusting: keys)
            let served = kind == nil ? Architecture(rawValue: image.header.architecture) : nil
            try image.header.require(kind: kind ?? image.header.kind, architecture: (served ?? .local).rawValue)
        } else if !keys.isEmpty {
            throw StatusError(
                .notAcceptable,
                "the image has no signature, which this host requires: it is truncated, or not from `corbel image`")
        }
        if (image?.header.kind ?? kind ?? .system) == .system, let capacity = try await slots.inactiveSlotCapacity(),
            bytes.size > capacity
        {
            throw StatusError(
                .notAcceptable,
                "the image has \(bytes.size) bytes, but a slot of this host holds only \(capacity): make it smaller")
        }
        return image
    }

    /// Checks a downloaded image before it is used. Its digest proves only that it is what the hub has named, so a
    /// signed image is compared with its header too.
    public func verify(_ bytes: ImageBytes, as kind: ImageHeader.Kind) async throws {
        guard let image = try await admit(bytes, as: kind), image.signer != nil else { return }
        try await image.verifyContent()
    }

    /// Returns the images that a download can take chunks from: those in the slots, then the newest of the cache.
    func seeds(cachedIn registry: Registry, _ area: ContentItem.Area) async throws -> [Seed] {
        var seeds: [Seed] = []
        for slot in [Slot.a, .b] {
            // A slot that cannot be read only makes a download larger.
            guard case .complete(let image)? = try? await slots.content(of: slot), image.byteCount > 0 else { continue }
            let bytes = ImageBytes(size: image.byteCount) { try await slots.read($0, of: slot) }
            seeds.append((Digest(image.digest), bytes))
        }
        return seeds
            + (try await registry.blobs(in: area.repository)).prefix(Self.seedLimit).map {
                ($0.digest, ImageBytes(blob: $0.digest, size: $0.size, in: area.repository, of: registry))
            }
    }

    /// Returns the sorted IDs of the keys that may sign images. Throws `notAcceptable` if a key cannot be read.
    public func trustedKeyIDs() async throws -> [String] { Set(try await trustedKeys().map(\.keyID)).sorted() }

    /// A key that cannot be read is an error, since without keys every image would pass.
    private func trustedKeys() async throws -> [SignatureVerifier] {
        guard try await files.exists(keyDirectory) else { return [] }
        var keys: [SignatureVerifier] = []
        for entry in try await files.list(keyDirectory) where entry.name.hasSuffix(".pem") {
            let path = "\(keyDirectory)/\(entry.name)"
            let pem = PEM(bytes: try await files.read(path, limit: 64 << 10))
            guard let key = try? SignatureVerifier(pem: pem) else {
                throw StatusError(.notAcceptable, "\(path) is not an Ed25519 public key in PEM: replace or delete it")
            }
            keys.append(key)
        }
        return keys
    }
}
