/// A version as defined by semver.org 2.0.0. A leading `v` is accepted where Kubernetes writes one.
public struct SemanticVersion: Sendable, Hashable, CustomStringConvertible {
    public var major: Int
    public var minor: Int
    public var patch: Int
    public var prerelease: [String]
    public var build: [String]

    /// Parses versions such as `1.33.6` and `1.2.3-rc.1+build.5`, and with `allowingV` also `v1.33.6`. Returns `nil`
    /// for anything else.
    public init?(_ text: String, allowingV: Bool = false) {
        var rest = Array(text.utf8)[...]
        if allowingV, rest.first == UInt8(ascii: "v") { rest = rest.dropFirst() }
        let (versionAndPrerelease, build) = rest.split(atFirst: "+")
        let (core, prerelease) = versionAndPrerelease.split(atFirst: "-")
        let numbers = core.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false).map(Self.number)
        guard numbers.count == 3, let major = numbers[0], let minor = numbers[1], let patch = numbers[2],
            let prereleaseParts = Self.identifiers(prerelease, numbersMayStartWithZero: false),
            let buildParts = Self.identifiers(build, numbersMayStartWithZero: true)
        else { return nil }
        self.major = major
        self.minor = minor
        self.patch = patch
        self.prerelease = prereleaseParts
        self.build = buildParts
    }

    /// Finds the first version among the words of a program's output or of an image's tag, without the suffix of its
    /// build: `1.6.20` in `containerd github.com/containerd/containerd 1.6.20~ds1`, and `3.6.5` in `v3.6.5-0`.
    public init?(firstIn text: String) {
        let words = text.split(whereSeparator: \.isWhitespace)
        let numbers = words.map { word in word.drop { $0 == "v" }.prefix { $0.isNumber || $0 == "." } }
        guard let version = numbers.compactMap({ SemanticVersion(String($0)) }).first else { return nil }
        self = version
    }

    /// The release series, such as `1.33`.
    public var series: String { "\(major).\(minor)" }

    /// The number of an image's build: 2 for `1.36.2+2`, and 1 for a version without one.
    public var buildNumber: Int { build.count == 1 ? Self.number(Array(build[0].utf8)[...]) ?? 1 : 1 }

    /// The same release in another build. The first has no number in its version.
    public func withBuildNumber(_ number: Int) -> SemanticVersion {
        var version = self
        version.build = number == 1 ? [] : [String(number)]
        return version
    }

    /// Compares by precedence, and then by ``buildNumber``.
    public func isOlder(than other: SemanticVersion) -> Bool {
        self < other || !(other < self) && buildNumber < other.buildNumber
    }

    public var description: String {
        let tail = prerelease.isEmpty ? "" : "-" + prerelease.joined(separator: ".")
        return "\(major).\(minor).\(patch)" + tail + (build.isEmpty ? "" : "+" + build.joined(separator: "."))
    }

    private static func number(_ text: ArraySlice<UInt8>) -> Int? {
        guard text.allSatisfy(\.isDigit), !text.hasLeadingZero else { return nil }
        return Int(String(decoding: text, as: UTF8.self))
    }

    private static func identifiers(_ text: ArraySlice<UInt8>?, numbersMayStartWithZero: Bool) -> [String]? {
        guard let text else { return [] }
        let parts = text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        let allValid = parts.allSatisfy { part in
            let isNumber = part.allSatisfy(\.isDigit)
            let hasValidZero = numbersMayStartWithZero || !isNumber || !part.hasLeadingZero
            return !part.isEmpty && part.allSatisfy(\.isIdentifierByte) && hasValidZero
        }
        return allValid ? parts.map { String(decoding: $0, as: UTF8.self) } : nil
    }
}

extension String {
    /// A pack's version without its build number: `1.36.2` for `1.36.2+2`. Any other text stays as it is.
    public var withoutBuildNumber: String {
        guard let version = SemanticVersion(self), version.buildNumber > 1 else { return self }
        return version.withBuildNumber(1).description
    }
}

extension SemanticVersion: Comparable {
    /// Precedence by rule 11 of semver.org: build metadata does not count.
    public static func < (left: SemanticVersion, right: SemanticVersion) -> Bool {
        if left.core != right.core { return left.core.lexicographicallyPrecedes(right.core) }
        if left.prerelease.isEmpty || right.prerelease.isEmpty {
            return !left.prerelease.isEmpty && right.prerelease.isEmpty
        }
        if let (one, other) = zip(left.prerelease, right.prerelease).first(where: { $0 != $1 }) {
            return identifier(one, precedes: other)
        }
        return left.prerelease.count < right.prerelease.count
    }

    /// Numbers precede words. A number can have any length but no leading zero, so the shorter one is lower.
    private static func identifier(_ one: String, precedes other: String) -> Bool {
        let (isNumber, otherIsNumber) = (one.utf8.allSatisfy(\.isDigit), other.utf8.allSatisfy(\.isDigit))
        if isNumber != otherIsNumber { return isNumber }
        if isNumber, one.utf8.count != other.utf8.count { return one.utf8.count < other.utf8.count }
        return one < other
    }

    private var core: [Int] { [major, minor, patch] }
}

extension ArraySlice<UInt8> {
    fileprivate var hasLeadingZero: Bool { count > 1 && first == UInt8(ascii: "0") }

    /// Returns the text before and after the first `separator`; the second part is `nil` if there is no separator.
    fileprivate func split(atFirst separator: Unicode.Scalar) -> (Self, Self?) {
        guard let index = firstIndex(of: UInt8(ascii: separator)) else { return (self, nil) }
        return (self[..<index], self[self.index(after: index)...])
    }
}

extension UInt8 {
    fileprivate var isIdentifierByte: Bool {
        isDigit || self == UInt8(ascii: "-") || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self)
            || (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(self)
    }
}
