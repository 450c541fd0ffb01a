public import CorbelAPI
public import ImageFormat
import Revisions

/// Whether the image files of a revision are what their fields need. Each host decides that again when it downloads
/// an image, since it does not trust the hub.
public struct ImageCheck: Sendable {
    /// An image, and what its field of the revision needs it to be.
    private struct Use: Hashable {
        let image: String
        let kind: ImageHeader.Kind
        let architecture: Architecture
    }

    /// The problems of the images that the change adds.
    public private(set) var findings: [Finding] = []
    /// The inventories by the references of their images. That of an image with a problem would only mislead.
    public private(set) var usableInventories: [String: ImageInventory]
    /// The value of `ContentCheck.imageSigners`, without the images that have a problem.
    public private(set) var signers: [String: String] = [:]

    /// - Parameters:
    ///   - running: The revision that the cluster runs; `nil` for a new cluster.
    ///   - summaries: Those of the images that the hub has, by their references. A missing image has a finding of its
    ///     own, and gets none here.
    public init(of target: ClusterRevision, after running: ClusterRevision?, summaries: [String: ImageSummary]) {
        usableInventories = summaries.compactMapValues(\.inventory)
        let known = Set(running.map(Self.uses) ?? [])
        for use in Self.uses(in: target) {
            guard let summary = summaries[use.image], let digest = ImageDigest.of(reference: use.image) else {
                continue
            }
            if !known.contains(use), let finding = Self.problem(of: summary, in: use) {
                findings.append(finding)
                usableInventories[use.image] = nil
            } else {
                signers[digest] = summary.signer ?? ""
            }
        }
    }

    private static func uses(in revision: ClusterRevision) -> [Use] {
        let (amd64, arm64) = (revision.imageFiles(for: .amd64), revision.imageFiles(for: .arm64))
        let fields: [(kind: ImageHeader.Kind, amd64: String?, arm64: String?)] = [
            (.system, amd64.system, arm64.system), (.kubernetes, amd64.kubernetes, arm64.kubernetes),
            (.agent, amd64.agent, arm64.agent),
        ]
        return fields.flatMap { kind, amd64, arm64 in
            // An image that is named for both architectures is one for ARM64.
            let images: [(String?, Architecture)] = [(amd64 == arm64 ? nil : amd64, .amd64), (arm64, .arm64)]
            return images.compactMap { image, architecture in
                image.map { Use(image: $0, kind: kind, architecture: architecture) }
            }
        }
    }

    private static func problem(of summary: ImageSummary, in use: Use) -> Finding? {
        let name = use.image.prefix { $0 != "@" }
        // Hosts without trusted keys accept a plain file system, but only a header states the version of an agent.
        let absence = use.kind == .agent && summary.header == nil ? "it is truncated, or no agent image" : nil
        if let damage = summary.damage ?? absence {
            return Finding(.blocks, .imageUnusable, message: "\(name): \(damage)", remedy: "name another image")
        }
        guard let header = summary.header, header.kind != use.kind || header.architecture != use.architecture.rawValue
        else { return nil }
        let field = "options.\(use.kind.rawValue).\(use.architecture == .arm64 ? "arm64Uri" : "uri")"
        return Finding(
            .blocks, .imageUnusable,
            message: "\(name) is \(header.kind.noun) for \(header.architecture), but \(field) needs "
                + "\(use.kind.noun) for \(use.architecture.rawValue)",
            remedy: "name another image in \(field); `corbel image list -o wide` shows the project's images")
    }
}
