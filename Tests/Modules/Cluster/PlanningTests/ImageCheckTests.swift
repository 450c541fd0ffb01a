import CorbelAPI
import ImageFormat
import Revisions
import Testing

@testable import Planning

@Suite("The kinds of a revision's images")
struct ImageCheckTests {
    private static let osDigest = "sha256:" + String(repeating: "a", count: 64)
    private static let agentDigest = "sha256:" + String(repeating: "b", count: 64)
    private static let (os, agent) = ("r/os:1@\(osDigest)", "r/agent:1@\(agentDigest)")

    private static func summary(
        _ kind: ImageHeader.Kind, for architecture: String = "amd64", signer: String? = "ours"
    ) -> ImageSummary {
        var summary = ImageSummary()
        summary.header = ImageHeader(kind: kind, name: "any", version: "1", architecture: architecture)
        summary.signer = signer
        summary.inventory = ImageInventory()
        return summary
    }

    /// Checks a change that adds an agent image.
    private func check(agent: ImageSummary, os: ImageSummary = summary(.system)) -> ImageCheck {
        var running = ClusterRevision(namespace: "default", name: "any")
        running.osImage = Self.os
        var target = running
        target.agentImage = Self.agent
        return ImageCheck(of: target, after: running, summaries: [Self.os: os, Self.agent: agent])
    }

    @Test("Sound images pass with their signers, and so does the image that the cluster runs")
    func soundImages() {
        let sound = check(agent: Self.summary(.agent, signer: nil), os: Self.summary(.kubernetes))
        #expect(sound.findings == [] && sound.usableInventories.count == 2)
        #expect(sound.signers == [Self.osDigest: "ours", Self.agentDigest: ""])
    }

    @Test("An image of another kind or architecture blocks the change, and its inventory is not used")
    func wrongImage() {
        let wrong = check(agent: Self.summary(.system))
        #expect(
            wrong.findings.map(\.summary) == [
                "blocks: r/agent:1 is an OS image for amd64, but options.agent.uri needs an agent image for amd64"
            ])
        #expect(Array(wrong.usableInventories.keys) == [Self.os])
        var damaged = Self.summary(.agent)
        damaged.damage = "it was changed"
        for agent in [damaged, ImageSummary(), Self.summary(.agent, for: "arm64")] {
            #expect(check(agent: agent).findings.map { $0.reason } == [.imageUnusable])
        }
    }
}
