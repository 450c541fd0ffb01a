import APIMachinery
import Components
import ControllerRuntime
import CorbelAPI
import Effects
import Logging
import PKI
import ResourceClient
import ResourceStore
import Revisions

/// Re-signs stored revisions whose `objectSignature` is missing or was made with a previous key.
///
/// The old signatures are not checked, because anyone who can write to the store can also read the key
/// (`docs/decisions/signatures.md`).
struct RevisionSigner: Sendable {
    private static let interval = Duration.seconds(600)

    let client: any ResourceClient
    /// The hub's public key.
    let key: SignatureVerifier
    let time: any TimeSource
    let logger: Logger
    /// How many revisions are in memory at a time. Each can have more than a megabyte.
    var pageSize = 20
    /// Remembers the key of the last complete pass, so that the next start does not read all revisions again.
    var records: PrivateRecords?

    /// Runs until it is cancelled. One complete pass is enough, because the key changes only with a restart.
    func run() async throws {
        var isDone = false
        let keyText = try key.pem.text
        if (try? await isFirstPageSigned()) == true {
            isDone = (try? await records?.find("key"))?.text == keyText
            // A start usually keeps the key. Reading all revisions then waits until the hosts have reconnected.
            try await time.sleep(for: Self.interval)
        }
        try await runPeriodically(to: "sign all revisions again", every: Self.interval, time: time, logger: logger) {
            guard !isDone else { return }
            if try await pass() { try await records?.write(keyText, as: "key") }
            isDone = true
        }
    }

    /// Re-signs every revision that needs it, and returns whether none was refused.
    @discardableResult
    func pass() async throws -> Bool {
        var isComplete = true
        var options = ListOptions()
        options.limit = pageSize
        repeat {
            let page = try await client.list(ClusterRevision.groupKind, options)
            for revision in page.items.map({ ClusterRevision($0) }) where !isSigned(revision) {
                if try await !sign(revision) { isComplete = false }
            }
            options.continueToken = page.continueToken
        } while !options.continueToken.isEmpty
        return isComplete
    }

    private func isFirstPageSigned() async throws -> Bool {
        var options = ListOptions()
        options.limit = pageSize
        return try await client.list(ClusterRevision.groupKind, options).items
            .allSatisfy { isSigned(ClusterRevision($0)) }
    }

    private func isSigned(_ revision: ClusterRevision) -> Bool {
        let signature = revision.objectSignature.flatMap { Base64.decode($0) } ?? []
        return key.isValid(signature, for: revision.signedBytes(as: revision.key))
    }

    /// Writes a revision without changing it: `RevisionAdmission` signs whatever is written.
    private func sign(_ revision: ClusterRevision) async throws -> Bool {
        do {
            _ = try await client.patch(
                revision.key, .merge, [:], subresource: nil, WriteOptions(fieldManager: "revision-signer"))
            return true
        } catch let error as StatusError where !error.isTransient {
            await ObjectErrors(of: "revision-signer", client: client, time: time, logger: logger)
                .report(error, about: revision, failedTo: "sign the revision again")
            return false
        }
    }
}
