import Foundation
import Testing
import WebUI

@testable import Console

@Suite("The colours of the console")
struct ThemeTests {
    private static let tones = ["accent", "danger", "attention", "warning", "neutral", "progress", "success"]

    /// Returns the relative luminance of a colour such as `2a57d6` (WCAG 2.2, "relative luminance").
    private static func luminance(_ colour: Substring) -> Double {
        let rgb = Int(colour, radix: 16) ?? 0
        let channels: [(shift: Int, weight: Double)] = [(16, 0.2126), (8, 0.7152), (0, 0.0722)]
        return channels.reduce(0) { sum, channel in
            let value = Double((rgb >> channel.shift) & 0xFF) / 255
            let linear: Double = value <= 0.04045 ? value / 12.92 : pow((value + 0.055) / 1.055, 2.4)
            return sum + channel.weight * linear
        }
    }

    @Test("Text and the borders of fields have the contrast of WCAG AA", arguments: [false, true])
    func meetsContrast(isDark: Bool) async throws {
        let style = await Reply(reading: Asset.style.response(version: nil)).text
        var luminances: [String: Double] = [:]
        for match in style.matches(of: /--([a-z-]+): light-dark\(#(\w{6}), #(\w{6})\)/) {
            luminances[String(match.1)] = Self.luminance(isDark ? match.3 : match.2)
        }
        func ratio(_ first: String, _ second: String) throws -> Double {
            let (one, other) = (try #require(luminances[first]), try #require(luminances[second]))
            return (max(one, other) + 0.05) / (min(one, other) + 0.05)
        }
        let backgrounds = ["page", "surface", "sunken", "hover"] + Self.tones.map { $0 + "-soft" }
        for text in ["text", "muted"] + Self.tones {
            for background in backgrounds { #expect(try ratio(text, background) >= 4.5, "\(text) on \(background)") }
        }
        for button in ["accent", "danger"] { #expect(try ratio("on-accent", button) >= 4.5, "\(button)") }
        for background in backgrounds.prefix(3) { #expect(try ratio("line-strong", background) >= 3, "\(background)") }
    }
}
