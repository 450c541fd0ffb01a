import APIMachinery
import CorbelAPI
import ResourceStore

/// The parameters of a write, apart from the object.
struct WriteContext: Sendable {
    var user: UserInfo
    /// The manager that owns the written fields.
    var manager: String
    var validation: FieldValidation = .warn
    /// The paths of duplicate fields in the body.
    var duplicateFields: [String] = []
    var isDryRun = false
    /// Whether an apply takes fields from their current owners.
    var force = false
    /// `status`, `scale`, `approval`, `finalize` or empty.
    var subresource = ""
    /// Why an apply may not create the object; `nil` if it may.
    var createError: StatusError?
}

/// The result of a write.
struct WriteResult: Sendable {
    var object: Unstructured
    /// The stored entry, if anything was written. The response is built from its bytes.
    var entry: StoreEntry?
    var isCreated = false
    /// Whether the object was removed, rather than marked for deletion.
    var isRemoved = false
    var warnings: [String] = []
}

/// One object of one kind.
struct Target: Sendable {
    var definition: ResourceDefinition
    var namespace: String
    var name: String
}
