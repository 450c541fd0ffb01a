/// What one host keeps in its cache. Only control-plane hosts keep revisions.
public struct ContentPlan: Sendable, Hashable {
    /// Items that are fetched together.
    struct Step: Sendable, Hashable {
        /// The revision that the host reports once it has the items; `nil` for an image file.
        /// Each host fetches those in its own task, so no update has to wait for them.
        var revision: String?
        var items: [ContentItem]
        /// Whether container images are also fetched for the hosts of the other architecture.
        var isMixed = false
    }

    var needed: [SiteContent.Revision] = []
    var previous: [SiteContent.Revision] = []
    /// The OS image that the host's task downloads.
    var ownSystem: ContentItem?
    /// The Kubernetes images and agent images that the host runs and that its task downloads.
    var ownPrograms: [ContentItem] = []

    /// What to fetch, the most urgent first.
    var steps: [Step] {
        let revisions = needed + previous
        return revisions.map { Step(revision: $0.name, items: $0.items, isMixed: $0.isMixed) }
            + revisions.flatMap(\.hostImages).map { Step(items: [$0]) }
    }

    /// What not to remove.
    var items: Set<ContentItem> { Set(steps.flatMap(\.items) + [ownSystem].compactMap(\.self) + ownPrograms) }

    /// Returns the layer content and the container images of some revisions.
    func items(of revisions: [String]) -> Set<ContentItem> {
        Set((needed + previous).filter { revisions.contains($0.name) }.flatMap(\.items))
    }
}
