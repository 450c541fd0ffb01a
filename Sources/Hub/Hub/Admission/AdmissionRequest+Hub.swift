import APIServer
import ClusterControllers
import CorbelAPI

extension AdmissionRequest {
    /// Whether the hub's own controllers have sent the request.
    var isFromHub: Bool { user.name == HubServer.systemUser.name }

    /// Whether a restored hub is adopting the spec that the site reports. That write may combine many valid changes
    /// since the backup, so it is exempt from validation.
    var adoptsSiteSpec: Bool { old?.isRestored == true && isFromHub }

    /// Returns the error that rejects the object because of invalid fields.
    func invalid(_ errors: [FieldError]) -> StatusError { .invalid(object.groupKind, object.name, errors) }
}
