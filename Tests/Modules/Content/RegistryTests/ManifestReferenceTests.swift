import OCI
import Testing

struct ManifestReferenceTests {
    @Test(arguments: ["1", "_", "v1.2-RC_3", String(repeating: "a", count: 128)])
    func acceptsTag(_ text: String) { #expect(ManifestReference(text) == .tag(text)) }

    @Test(arguments: ["", ".a", "-a", "a/b", "a+b", "a\n", "é", "a\u{301}", "٣", String(repeating: "a", count: 129)])
    func rejectsTag(_ text: String) { #expect(ManifestReference(text) == nil) }
}
