import CorbelAPI
import Revisions

extension ObjectSource {
    /// For each object, the paths of everything that is not the same without the values of sensitive variables; `nil`
    /// if there is nothing to compare the objects with.
    var sensitivePaths: [[ValuePath]]? {
        guard isSensitive else { return objects.map { _ in [] } }
        guard let altered, altered.count == objects.count else { return nil }
        return zip(objects, altered).map { object, counterpart in
            object.json.paths(differingFrom: counterpart.json).filter { path in
                // Some charts produce lists in random order.
                guard let list = object.json[at: path]?.arrayValue, let other = counterpart.json[at: path]?.arrayValue
                else { return true }
                return list.count != other.count || Set(list) != Set(other)
            }
        }
    }

    /// Whether only strings depend on sensitive variables.
    var differsOnlyInStrings: Bool {
        guard let paths = sensitivePaths else { return false }
        return zip(objects, paths).allSatisfy { object, paths in
            paths.allSatisfy { object.json[at: $0]?.stringValue != nil }
        }
    }

    /// Returns as much of Helm's error as the run without sensitive values has reported too. A chart can put a value
    /// into its error in any encoding.
    func publicPart(ofFailure message: String) -> String {
        guard isSensitive, message != neutralFailure else { return message }
        let common = zip(message.split(separator: " "), neutralFailure.split(separator: " ")).prefix { $0.0 == $0.1 }
        return common.map { "\($0.1) " }.joined()
            + "\(RevisionDiff.mask): Helm's error depends on a sensitive variable; to read it, run `helm template` "
            + "with the same values"
    }
}

extension String {
    /// Whether the string contains a ``SecretPlaceholder``.
    var hasPlaceholder: Bool { !SecretPlaceholder.variables(in: .string(self)).isEmpty }
}
