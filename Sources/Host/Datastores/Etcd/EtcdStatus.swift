import CorbelAPI

/// A member's response to the request `Status`, with its numbers as strings.
struct EtcdStatus {
    let json: JSONValue

    /// The leader's ID; `nil` if there is no leader.
    var leader: String? { json["leader"]?.stringValue.flatMap { $0 == "0" ? nil : EtcdGateway.hexadecimal($0) } }
    var revision: Int64 { number("header", "revision") }
    var size: Int64 { number("dbSize") }
    var sizeInUse: Int64 { number("dbSizeInUse") }

    /// The worst alarm of any member.
    var alarm: DatastoreStatus.Alarm? { [.corrupt, .noSpace].first { words.contains("alarm:\($0.rawValue)") } }

    func hasAlarm(of id: String) -> Bool { words.contains("memberID:\(EtcdGateway.decimal(id))") }

    /// An alarm is listed as `memberID:26 alarm:NOSPACE`. The request `Alarm` would write to every member's disk.
    private var words: [Substring] { (json["errors"]?.stringList ?? []).flatMap { $0.split(separator: " ") } }

    private func number(_ path: String...) -> Int64 { json[path: path]?.stringValue.flatMap { Int64($0) } ?? 0 }
}
