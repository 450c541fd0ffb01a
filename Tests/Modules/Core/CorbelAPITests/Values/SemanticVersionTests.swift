import CorbelAPI
import Testing

@Suite("Semantic versions")
struct SemanticVersionTests {
    static let valid = [
        "0.0.0", "1.2.3", "10.20.30", "1.33.6", "1.0.0-alpha", "1.0.0-alpha.1", "1.0.0-0.3.7", "1.0.0-x-y-z.--",
        "1.0.0-0A.is.legal", "1.0.0--1", "1.0.0-rc.1+build.5", "1.0.0+001", "1.0.0+21AF26D3---117B344092BD",
        "1.0.0+a-b.c", "1.31.4+rke2r1", "9223372036854775807.0.0",
    ]

    static let invalid = [
        "", "1", "1.2", "1.2.3.4", "01.2.3", "1.02.3", "1.2.03", "-1.2.3", "1.2.-3", "+1.2.3", "1..3", ".1.2", "1.2.3-",
        "1.2.3+", "1.2.3-+b", "1.2.3-a..b", "1.2.3-.a", "1.2.3-01", "1.2.3-a.01", "1.2.3-a_b", "1.2.3+a+b",
        "1.2.3+a..b",
        "1.2.3-é", "1.2.٣", " 1.2.3", "1.2.3 ", "1.2.3\n", "V1.2.3", "v1.2.3", "alpha", "1.x.0",
    ]

    @Test("Valid versions survive a round trip", arguments: valid)
    func validVersionsRoundTrip(text: String) {
        #expect(SemanticVersion(text)?.description == text)
        #expect(SemanticVersion("v" + text, allowingV: true)?.description == text)
        #expect(SemanticVersion(text, allowingV: true)?.description == text)
        #expect(SemanticVersion("v" + text) == nil)
    }

    @Test("Invalid versions are refused", arguments: invalid)
    func rejectsInvalidVersions(text: String) { #expect(SemanticVersion(text) == nil) }

    @Test("A second v, and a number beyond the range of integers, are refused")
    func refusesFurther() {
        #expect(SemanticVersion("vv1.2.3", allowingV: true) == nil)
        #expect(SemanticVersion("v", allowingV: true) == nil)
        #expect(SemanticVersion("9223372036854775808.0.0") == nil)
    }

    @Test("The parts of a version")
    func exposesVersionParts() throws {
        let version = try #require(SemanticVersion("1.20.3-rc.1-x.0+build.05"))
        #expect([version.major, version.minor, version.patch] == [1, 20, 3])
        #expect(version.prerelease == ["rc", "1-x", "0"])
        #expect(version.build == ["build", "05"])
    }

    /// The examples of rule 11 of semver.org, and versions between them.
    private static let ascending = [
        "0.9.9", "1.0.0-0", "1.0.0-2", "1.0.0-10", "1.0.0-99999999999999999999", "1.0.0-100000000000000000000",
        "1.0.0--5", "1.0.0-1a", "1.0.0-Beta", "1.0.0-alpha", "1.0.0-alpha.1", "1.0.0-alpha.1.0", "1.0.0-alpha.beta",
        "1.0.0-beta", "1.0.0-beta.2", "1.0.0-beta.11", "1.0.0-rc.1", "1.0.0", "1.0.1-rc.1", "1.0.1", "1.0.10", "1.2.0",
        "1.10.0", "2.0.0", "2.1.0", "2.1.1", "10.0.0",
    ]

    @Test("Versions are ordered by precedence")
    func ordersByPrecedence() {
        let versions = Self.ascending.compactMap { SemanticVersion($0) }
        #expect(versions.count == Self.ascending.count)
        for (lower, left) in versions.enumerated() {
            for (upper, right) in versions.enumerated() {
                #expect((left < right) == (lower < upper), "\(left) and \(right)")
            }
        }
    }

    @Test("The build does not affect precedence")
    func precedenceIgnoresBuild() throws {
        let left = try #require(SemanticVersion("1.0.0+a"))
        let right = try #require(SemanticVersion("1.0.0+b"))
        #expect(!(left < right) && !(right < left))
        #expect(left != right)
    }

    @Test("The schema for the version of a profile accepts the same versions")
    func profileSchemaAcceptsSameVersions() throws {
        let spec = ClusterProfile.definition.schema.properties["spec"]
        let pattern = try Regex(#require(spec?.properties["version"]?.pattern))
        for text in Self.valid { #expect(text.contains(pattern), "\(text)") }
        // In some engines, `$` also matches before a trailing line break. All engines refuse the other texts.
        for text in Self.invalid where !text.hasSuffix("\n") { #expect(!text.contains(pattern), "\(text)") }
    }
}
