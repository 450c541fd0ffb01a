public import CorbelAPI
import Effects

/// The hub's requests about passwords, sessions and API keys, which are not plain writes of objects.
///
/// Their paths have the form of resource paths, so that the audit log names the tenant's system namespace and the user.
/// Below `/apis/accounts.corbel.dev/v1alpha1/namespaces/NAMESPACE/`:
///
/// | Request | Effect |
/// |---|---|
/// | `GET signins` | Describes how users of `default` can sign in. |
/// | `POST signins/USER` | Signs in with a password, and the code of a second factor. |
/// | `POST tokensignins` | Checks a bearer token. |
/// | `GET providersignins`, `POST providersignins` | Starts and completes a sign-in at the identity provider. |
/// | `POST setupcodes`, `POST setups` | Creates a one-time code, and uses it. |
/// | `PUT passwords/USER`, `DELETE lockouts/USER` | Sets a password, and lifts a lockout. |
/// | `GET`, `PUT` and `DELETE secondfactors/USER` | Proposes a TOTP key, adds it, and removes it. |
/// | `POST clustertokens` | Starts a session that reaches only one cluster, for a kubeconfig. |
/// | `POST apikeys` | Creates an API key. |
/// | `GET apikeys`, `DELETE apikeys/NAME`; the same for `sessions` | Lists and deletes them. |
public enum AccountAPI {
    public static let group = "accounts.corbel.dev"
    public static let pathPrefix = "/apis/\(group)/"
    /// Followed by `PROJECT/NAME`, it is the path of a cluster's Kubernetes API at the site gateway.
    public static let clusterPrefix = "/sites/v1alpha1/clusters/"

    /// Returns the `otpauth` URI with which an authenticator app adds a key.
    public static func authenticatorURI(key: String, user: String, tenant: TenantName) -> String {
        "otpauth://totp/Corbel:\(PercentEncoding.encode("\(user)@\(tenant)"))?secret=\(key)&issuer=Corbel"
    }

    /// Returns why a password is not allowed, without repeating it; `nil` if it is allowed.
    public static func problem(ofPassword password: String) -> FieldError? {
        let allowed = User.passwordLength
        guard !allowed.contains(password.unicodeScalars.count) else { return nil }
        return FieldError(.invalid, "password", "must have \(allowed.lowerBound) to \(allowed.upperBound) characters")
    }
}

extension StatusError {
    /// Whether a sign-in has failed only for the code of the user's second factor.
    public var needsOneTimeCode: Bool { reason == .invalid && causes.contains { $0.field == "code" } }

    /// The key for the user's authenticator app, if a sign-in has failed because the user has to add a second factor.
    public var proposedSecondFactor: String? { causes.first { $0.reason == Self.enrollmentReason }?.message }

    private static let enrollmentReason = "SecondFactorRequired"

    /// Creates the error that has a ``proposedSecondFactor``. The key is not in the message, which may be logged.
    public init(proposingSecondFactor key: String) {
        self.init(
            .forbidden, "your tenant requires a second factor; add one by signing in at the console or in a terminal",
            causes: [Cause(reason: Self.enrollmentReason, message: key, field: "key")])
    }
}
