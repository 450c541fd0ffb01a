import CorbelAPI
import Testing

@Suite("Edit distance")
struct EditDistanceTests {
    @Test(
        "Letters that are inserted, removed or replaced count",
        arguments: [("", "abc", 3), ("abc", "abc", 0), ("kitten", "sitting", 3), ("flaw", "lawn", 2)])
    func countsSingleLetterEdits(one: String, other: String, distance: Int) {
        #expect(one.editDistance(to: other) == distance)
    }
}
