import CorbelAPI
import Effects
import EffectsLinux
import HostStorage
import TestSupport
import Testing

@Suite("The documents of the state store")
struct StoredStateTests {
    private let site = SiteAddress(endpoints: ["10.0.0.1:6443"], caBundle: "CA")

    @Test(
        "The copy takes the place of a damaged document, and two damaged ones are an error", arguments: ["", "{", "{}"])
    func survivesDamage(content: String) async throws {
        try await ScratchDirectory.with { directory in
            let store = StateStore(directory: directory, files: LinuxFiles())
            try await store.write(site)
            try await store.files.writeDurably(store.path(of: .site), Array(content.utf8), mode: 0o600)
            #expect(try await store.read(SiteAddress.self) == site)
            try await store.files.writeDurably(store.path(of: .site) + ".last-good", [], mode: 0o600)
            await #expect(throws: EffectError.self) { try await store.read(SiteAddress.self) }
        }
    }

    @Test("A document ends with its lifetime, and leaves no copy")
    func endsWithLifetime() async throws {
        try await ScratchDirectory.with { directory in
            let store = StateStore(directory: directory, files: LinuxFiles())
            try await store.write(site)
            try await store.end(.kubernetes)
            #expect(try await store.read(SiteAddress.self) == site)
            try await store.end(.hub)
            #expect(try await store.files.list(directory).isEmpty)
        }
    }
}
