/// A virtual machine, as its provider reports it.
public struct Instance: Sendable, Hashable {
    public enum PowerState: String, Sendable, Hashable {
        /// Starting or running.
        case on = "On"
        /// Stopped, suspended, or never started.
        case off = "Off"
        /// The provider is deleting it.
        case deleting = "Deleting"
    }

    /// The provider's own identifier, which may be the name.
    public var id: String
    /// The name that it was created with.
    public var name: String
    public var power: PowerState

    public init(id: String, name: String, power: PowerState) {
        self.id = id
        self.name = name
        self.power = power
    }
}

/// What a provider needs to create an ``Instance``.
public struct InstanceRequest: Sendable, Hashable {
    /// A DNS label that starts with `owner` and a dash. It is never used for another machine, so it can serve as an
    /// idempotency key.
    public var name: String
    /// Identifies the cluster among those of all hubs: `corbel-` and ten hexadecimal digits.
    public var owner: String
    public var template: InstanceTemplate
    /// A cloud-config document of a few kilobytes, which also has the host's name. It contains a token.
    public var userData: String

    public init(name: String, owner: String, template: InstanceTemplate, userData: String) {
        self.name = name
        self.owner = owner
        self.template = template
        self.userData = userData
    }
}

/// Why a request to a provider has failed.
public struct ProviderError: Error, Hashable, CustomStringConvertible {
    public enum Reason: Sendable, Hashable {
        /// The credentials are missing or wrong, or lack a permission.
        case unauthorized
        /// A quota or the capacity is exhausted.
        case quotaExceeded
        case networkNotFound
        case imageNotFound
        /// The provider refuses another setting.
        case invalid
        /// A timeout or any other failure. The request may still take effect.
        case unavailable
    }

    public var reason: Reason
    /// What the provider has reported. It appears in a status, so it has no credentials and no user data.
    public var description: String

    public init(_ reason: Reason, _ description: String) {
        self.reason = reason
        self.description = description
    }
}
