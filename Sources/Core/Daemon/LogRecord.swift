import APICore
import Logging

/// One event in a log.
struct LogRecord {
    var time: Timestamp
    var level: Logger.Level
    var logger: String
    var message: String
    var metadata: Logger.Metadata

    /// A metadata key that collides with a standard field gets the prefix `metadata.`.
    var json: JSONValue {
        let standard: JSONValue = [
            "time": .string(time.rfc3339Micro), "level": .string(level.rawValue), "logger": .string(logger),
            "message": .string(message),
        ]
        var json = standard
        for (key, value) in metadata { json[standard[key] == nil ? key : "metadata.\(key)"] = value.json }
        return json
    }

    /// Quotes text with control characters, so that text from a client or a host cannot forge a line.
    var text: String {
        let message = message.utf8.contains { $0 < 0x20 } ? JSONValue.string(message).encodedText : message
        let pairs = metadata.sorted { $0.key < $1.key }.map { " \($0.key)=\($0.value.text)" }
        return "\(time.rfc3339) \(level.rawValue) \(logger): \(message)" + pairs.joined()
    }
}

extension Logger.MetadataValue {
    fileprivate var json: JSONValue {
        switch self {
        case .string(let text): .string(text)
        case .stringConvertible(let value): .string(value.description)
        case .array(let values): .array(values.map(\.json))
        case .dictionary(let fields): .object(JSONObject(fields.map { ($0.key, $0.value.json) }) { $1 })
        }
    }

    /// The value as JSON, except that a single word is not quoted.
    fileprivate var text: String {
        let json = json
        guard let word = json.stringValue, !word.isEmpty,
            word.utf8.allSatisfy({ $0 > 0x20 && $0 != UInt8(ascii: "\"") })
        else { return json.encodedText }
        return word
    }
}
