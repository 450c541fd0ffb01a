import ControlLoop
import CorbelAPI
import Synchronization
import Testing

@testable import ControllerRuntime

@Suite("Reflectors")
struct ReflectorsTests {
    private final class Reports: Sendable {
        let count = Mutex(0)
    }

    private let kind = ConfigMap.groupKind
    private let reports = Reports()
    private let reflectors: Reflectors

    init() { reflectors = Reflectors { [reports] _ in reports.count.withLock { $0 += 1 } } }

    @Test("A reflector stays until its list has arrived, since a slow list would never finish if it were repeated")
    func keepsListingReflector() throws {
        let first = try #require(reflectors.replace(kind))
        #expect(reflectors.replace(kind) == nil)
        reflectors.report(.listed(kind, [], resourceVersion: "1"), of: kind, by: first)
        #expect(reflectors.replace(kind) != nil)
    }

    @Test("A reflector that was replaced is ignored, since the newer list is more recent")
    func ignoresReplacedReflector() throws {
        let first = try #require(reflectors.replace(kind))
        reflectors.report(.listed(kind, [], resourceVersion: "1"), of: kind, by: first)
        let second = try #require(reflectors.replace(kind))
        reflectors.report(.watched(kind, .bookmark(resourceVersion: "2")), of: kind, by: first)
        #expect(reports.count.withLock { $0 } == 1)
        reflectors.report(.listed(kind, [], resourceVersion: "3"), of: kind, by: second)
        #expect(reports.count.withLock { $0 } == 2)
    }

    @Test("A watch that lasted restarts the count of early expiries")
    func countsConsecutiveExpiries() throws {
        _ = try #require(reflectors.replace(kind))
        let rows = [true, true, true, false, true].map { reflectors.countExpiry(of: kind, isSoon: $0) }
        #expect(rows == [0, 1, 2, 0, 1])
    }
}
