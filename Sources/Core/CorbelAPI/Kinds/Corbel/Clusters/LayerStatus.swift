/// The readiness of a layer: an element of `EdgeCluster.status.layers`.
public struct LayerStatus: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>(
            "name", "The layer's name. A removed layer is listed while it has objects left.")
        public let isReady = Field<Bool>("ready", "Whether the layer is applied and its objects are ready.")
        public let message = Field<String?>("message", "What the layer is waiting for.")
        public let workloads = Field<[Workload]>(
            "workloads", "The first 200 Deployments, StatefulSets and DaemonSets of the layer.", .omitEmpty)
        public let leftBehind = Field<[String]>(
            "leftBehind", "The objects that are no longer part of the layer, but were not deleted.", .omitEmpty)
        public let amended = Field<[String]>(
            "amended", "The first 200 objects that existed before the layer, and that it never deletes.", .omitEmpty)
        public let unknownOrigin = Field<[String]>(
            "unknownOrigin", "The first 200 objects that the layer may not have created, and so never deletes.",
            .omitEmpty)
    }

    public struct Workload: NestedObject {
        public final class Fields: Sendable {
            public let kind = Field<String>("kind", "Its kind, in the API group apps.")
            public let namespace = Field<String>("namespace", "Its namespace.")
            public let name = Field<String>("name", "Its name.")
            public let ready = Field<Int>("ready", "The number of its pods that are ready.")
            public let desired = Field<Int>("desired", "The number of pods that it should have.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }

        public var key: ObjectKey {
            ObjectKey(GroupKind(APIGroup.apps, self.kind), namespace: self.namespace, name: self.name)
        }
    }

    /// How many objects each list has at most.
    public static let listLimit = 200

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
