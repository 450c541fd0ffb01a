import Testing

@testable import EffectsLinux

@Suite("The pace of background transfers")
struct BackgroundPacerTests {
    @Test(
        "A transfer rests for its time on the disk, and for its computation while others wait",
        arguments: [(10, 20, 0, 10), (10, 20, 3, 30), (10, 9000, 1, 60), (5000, 0, 0, 1000)])
    func rests(operation: Int, computation: Int, waiting: Int, expected: Int) {
        let rest = BackgroundPacer.rest(
            after: .milliseconds(operation), computation: .milliseconds(computation), waiting: waiting)
        #expect(rest == .milliseconds(expected))
    }
}
