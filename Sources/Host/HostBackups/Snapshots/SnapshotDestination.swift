import CorbelAPI
import HostStorage

/// Where a host copies its archives. It is kept on the disk, because it is needed most while Kubernetes is down.
struct SnapshotDestination: Sendable, Equatable {
    var clusterName: String
    /// `nil` for the hub's registry.
    var bucket: SnapshotBucket?
    /// The credentials of the bucket; `nil` if the site lacks them.
    var secret: Secret?
}

extension SnapshotDestination {
    init(json: JSONValue) {
        clusterName = json["clusterName"]?.stringValue ?? ""
        bucket = json["bucket"].map { SnapshotBucket(json: $0) }
        secret = json["secret"].map { Secret(json: $0) }
    }

    var json: JSONValue {
        var json: JSONValue = ["clusterName": .string(clusterName)]
        json["bucket"] = bucket?.json
        json["secret"] = secret?.json
        return json
    }
}

extension SnapshotDestination: StoredState { static var file: StateFile { .snapshotDestination } }
