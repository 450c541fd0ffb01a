/// Why a receiver did not get a notification. The message goes into the receiver's status, so it has no credentials
/// and nothing of a response's body.
public struct DeliveryError: Error, Sendable, Hashable {
    public let message: String

    public init(_ message: String) { self.message = message.asNotificationText }
}
