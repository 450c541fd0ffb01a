import APIMachinery
import CorbelAPI

extension LabelSelector {
    /// Creates the selector in an object's spec. `nil` if there is none, or an invalid one, which selects nothing.
    init?(of object: some Resource) {
        guard let given = object.spec["selector"], let selector = try? Self(object: given, at: "spec.selector") else {
            return nil
        }
        self = selector
    }
}
