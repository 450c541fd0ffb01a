public import CorbelAPI

/// What the trailer of a file says about it. Reading it takes two small requests, whatever the size of the file.
public struct ImageSummary: Sendable {
    /// `nil` if the file has no trailer, or a malformed one.
    public var header: ImageHeader?
    /// The ID of the key that has signed the header; `nil` if the file is not signed.
    public var signer: String?
    public var inventory: ImageInventory?
    /// Why the trailer is not valid, as a message that says what to do; `nil` if it is valid or absent.
    public var damage: String?

    /// The summary of a file without a trailer.
    public init() {}

    /// Reads the trailer. Throws only if the bytes cannot be read.
    public init(of bytes: ImageBytes) async throws {
        do {
            guard let file = try await ImageFile(bytes) else { return }
            header = file.header
            inventory = try await file.inventory()
            try file.verifyOwnSignature()
            signer = file.signer
        } catch let error as StatusError where error.reason == .notAcceptable {
            damage = error.message
        }
    }
}
