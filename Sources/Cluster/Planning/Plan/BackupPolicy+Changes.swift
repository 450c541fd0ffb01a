import CorbelAPI

extension BackupPolicy {
    /// Returns a line for each field that differs.
    func changes(from old: BackupPolicy) -> [String] {
        let keys = Set([old, self].flatMap { $0.json.objectValue?.keys ?? [] })
        return keys.sorted().filter { old.json[$0] != json[$0] }.map { key in
            let values = [old, self].map { $0.json[key]?.encodedText ?? "unset" }
            return "~ spec.backup.\(key): \(values.joined(separator: " -> "))"
        }
    }
}
