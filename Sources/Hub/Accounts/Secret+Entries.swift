public import CorbelAPI

extension Secret {
    /// Creates a Secret from entries in plain text.
    public init(namespace: String, name: String, entries: [String: String]) {
        self.init(namespace: namespace, name: name)
        self.encodedData = entries.mapValues { Base64.encode(Array($0.utf8)) }
    }
}
