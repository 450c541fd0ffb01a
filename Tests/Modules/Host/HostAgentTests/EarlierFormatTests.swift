import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import HostStateMachine
import HubSync
import TestSupport
import Testing

@testable import ImageFormat

/// The samples are from a running hub and agent of that release. The pivot bundle has lost its Secrets and its
/// `managedFields`.
@Suite("What Corbel 0.1.0 has written")
struct EarlierFormatTests {
    private func bytes(_ name: String) async throws -> [UInt8] {
        try await LinuxFiles().read("\(packageDirectory)/Tests/Modules/Host/Samples/0.1.0/\(name)", limit: 1 << 20)
    }

    private func documents(_ name: String) async throws -> [JSONValue] {
        try await bytes(name).split(separator: UInt8(ascii: "\n")).map { line in
            try JSONValue(parsing: Array(line.drop { $0 != UInt8(ascii: "{") }))
        }
    }

    @Test(
        "Every field is declared",
        arguments: [
            ("Journal", "journal"), ("Session", "session"), ("PivotBundle", "pivot-bundle.json"),
            ("ImageHeader", "image-header.json"),
        ])
    func declaresFields(format: String, sample: String) async throws {
        let schema = try #require(Formats.schemas[format])
        // The query of the service `journal` has a parser of its own.
        for document in try await documents(sample) where document["service"] == nil {
            #expect(schema.prune(document, at: format).unknownFields.map(\.path) == [])
        }
    }

    @Test("A journal resumes the change of an agent, and has its rollback")
    func readsJournal() async throws {
        let journal = try await bytes("journal")
        let whole = HostJournal.replay(journal)
        #expect(whole.damage == nil && whole.entries == 18 && whole.record.finished.last?.phase == .reverted)
        let start = journal.split(separator: UInt8(ascii: "\n")).prefix(15).flatMap { Array($0) + [UInt8(ascii: "\n")] }
        let progress = try #require(HostJournal.replay(start).record.current)
        #expect(progress.step == .switchingAgent && progress.changesAgent && progress.awaitsHub)
    }

    @Test("Each message of a session is written again as it was")
    func readsSession() async throws {
        for message in try await documents("session") { #expect(HubMessage(json: message)?.json == message) }
    }

    @Test("A pivot bundle has its objects, and an image header its kind")
    func readsBundleAndHeader() async throws {
        let bundle = PivotBundle(json: try await documents("pivot-bundle.json")[0])
        #expect(bundle.moved.count == 6 && bundle.copied.map(\.kind) == ["EdgeCluster", "ClusterRevision"])
        let header = ImageHeader(ImageHeaderFormat(json: try await documents("image-header.json")[0]))
        #expect(header == ImageHeader(kind: .agent, name: "agent", version: "0.1.0", architecture: "amd64"))
    }
}
