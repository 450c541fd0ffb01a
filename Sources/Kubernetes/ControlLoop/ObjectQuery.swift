public import CorbelAPI

/// An object or a list that reconcilers need although they do not watch its kind, so that it has to be polled.
public struct ObjectQuery: Sendable, Hashable {
    /// The objects, or why they could not be read.
    public typealias Response = Result<[Unstructured], StatusError>

    /// Without a name, the query is for a list. Without a namespace too, the list covers all namespaces.
    public var key: ObjectKey
    /// The label selector of a list.
    public var labelSelector: String
    /// Asks for the end of a pod's log instead of the pod. The response is one object with the text in `log`.
    public var log: PodLogOptions?

    public init(_ key: ObjectKey, labelSelector: String = "") {
        self.key = key
        self.labelSelector = labelSelector
    }

    public var isList: Bool { key.name.isEmpty }
}
