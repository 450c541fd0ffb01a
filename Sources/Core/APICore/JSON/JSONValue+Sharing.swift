extension JSONValue {
    /// Returns an equal value that uses the storage of `other` for all that the two have in common at the same path.
    /// Objects of one kind differ in few of their fields, so a cache of them shrinks to a fraction.
    public func sharingStorage(with other: JSONValue) -> JSONValue { sharing(other).value }

    func sharing(_ other: JSONValue) -> (value: JSONValue, isEqual: Bool) {
        switch (self, other) {
        case (.object(let own), .object(let others)):
            let (object, isEqual) = own.sharingStorage(with: others)
            return (.object(object), isEqual)
        case (.array(var elements), .array(let others)):
            var isEqual = elements.count == others.count
            for index in 0..<min(elements.count, others.count) {
                let shared = elements[index].sharing(others[index])
                elements[index] = shared.value
                isEqual = isEqual && shared.isEqual
            }
            return (isEqual ? other : .array(elements), isEqual)
        default:
            return self == other ? (other, true) : (self, false)
        }
    }
}
