public import CorbelAPI

extension Unstructured {
    /// Whether the object stays in the cluster when its layer no longer contains it
    /// (https://helm.sh/docs/howto/charts_tips_and_tricks/). So does the Namespace that it is in.
    public var isKept: Bool { annotation("helm.sh/resource-policy")?.lowercased() == "keep" }

    /// The events at which the object runs as a Helm hook, such as `pre-install`; empty for a regular object.
    public var hookEvents: [String] {
        annotation("helm.sh/hook")?.split { $0 == "," || $0.isWhitespace }.map { $0.lowercased() } ?? []
    }
}
