import CorbelAPI
import Testing

@testable import Simulator

@Suite("Wait reasons")
struct WaitReasonTests {
    @Test("Every wait reason is in exactly one of WaitVerifier's two lists", arguments: WaitReason.allCases)
    func isClassified(reason: WaitReason) {
        #expect(WaitVerifier.verified.contains(reason) != WaitVerifier.unverified.contains(reason))
    }
}
