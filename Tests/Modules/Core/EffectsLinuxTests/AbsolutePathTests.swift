import SystemPackage
import Testing

@testable import EffectsLinux

@Suite("Absolute paths")
struct AbsolutePathTests {
    @Test(
        "A path is split as FilePath splits it",
        arguments: ["/", "//", "/a", "/a/", "/a//b///", "/a/.", "/a/..", "/a/../b", "/a/.b", "/a/\u{301}b", "/ä/ö"])
    func agreesWithFilePath(text: String) {
        let (path, peer) = (AbsolutePath(text), FilePath(text))
        #expect(path.string == peer.string)
        #expect(path.parent.string == peer.removingLastComponent().string)
        #expect(path.name == peer.lastComponent?.string ?? "")
        #expect(path.isEntry == (peer.lastComponent?.kind == .regular))
    }
}
