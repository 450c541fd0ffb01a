import TestSupport
import Testing

@testable import CLI

@Suite("The kubectl of `corbel connect`")
struct KubectlSelectorTests {
    /// It has kubectl 1.34.
    private let tools = "\(packageDirectory)/.build/tools"

    @Test("A kubectl fits within one minor version, and the user's own comes first", arguments: 32...36)
    func skew(minor: Int) async {
        let version = "v1.\(minor).0"
        let fits = (33...35).contains(minor)
        let own = await KubectlSelector(version: version, environment: ["PATH": tools])?.searchPath(trying: [tools])
        #expect(own == (fits ? tools : nil))
        let other = await KubectlSelector(version: version, environment: ["PATH": "/none"])?.searchPath(trying: [tools])
        #expect(other == (fits ? "\(tools):/none" : nil))
    }
}
