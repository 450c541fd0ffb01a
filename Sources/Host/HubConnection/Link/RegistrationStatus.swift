public import CorbelAPI

/// Why a host has not registered yet, as a screen of 80 columns and 25 lines for the person at the machine.
public struct RegistrationStatus: Sendable, Hashable {
    public enum State: Sendable, Hashable {
        /// The hub knows the host's key, and waits for a user.
        case unapproved
        /// The hub has refused the host, or is unreachable.
        case failed(StatusError.Reason, message: String)
    }

    // The login prompt needs the last line, and a character in the last column may wrap.
    public static let (width, height) = (79, 24)
    /// The width that a pairing code needs, with its label.
    private static let minimumTextWidth = 33

    public var state: State
    var name: String
    /// The project in which the host can be approved.
    var project: String
    var address: String
    var hubURL: String
    var code: PairingCode
    var hasToken: Bool
    /// The address of the local UI, and the fingerprint of its certificate.
    public var localUI: [ScreenFact] = []

    /// The page of the console that approves the host; `nil` if an approval would not help. Until the hub has
    /// responded, a host with a token knows neither its project nor whether it needs an approval.
    public var approvalURL: String? {
        if case .failed(let reason, _) = state, reason == .forbidden || hasToken && reason != .unauthorized {
            return nil
        }
        return "\(hubURL)/hosts/\(project)/\(name)/pair/\(code.digits)"
    }

    /// Returns the lines of the screen.
    ///
    /// - Parameters:
    ///   - qrCode: The lines of the QR code of ``approvalURL``. It is left out if it does not fit.
    ///   - now: The host's time, of which the minute is shown: a wrong clock prevents the registration.
    public func lines(qrCode: [String], now: Timestamp) -> [String] {
        let textWidth = Self.width - 1 - (qrCode.first?.count ?? 0)
        guard !qrCode.isEmpty, qrCode.count <= Self.height, textWidth >= Self.minimumTextWidth else {
            return text(width: Self.width, hasQRCode: false, now: now)
        }
        let text = text(width: textWidth, hasQRCode: true, now: now)
        return (0..<max(text.count, qrCode.count)).map { row in
            let line = row < text.count ? text[row] : ""
            guard row < qrCode.count else { return line }
            return line + String(repeating: " ", count: textWidth + 1 - line.count) + qrCode[row]
        }
    }

    private func text(width: Int, hasQRCode: Bool, now: Timestamp) -> [String] {
        let facts = [
            ScreenFact("Host", name), ScreenFact("Code", code.description), ScreenFact("Address", address),
            ScreenFact("Hub", hubURL), ScreenFact("Time", now.rfc3339.prefix(16).replacing("T", with: " ") + " UTC"),
        ]
        let lines = ScreenFact.lines(title, facts + localUI, width: width)
        var paragraphs: [String] = []
        if approvalURL != nil {
            paragraphs.append(
                hasQRCode ? "To approve this host, scan the QR code, or run:" : "To approve this host, run:")
            paragraphs.append("corbel host approve \(name) -n \(project) --code \(code)")
        }
        // For a host without a token, the refusal says no more than the lines above.
        if case .failed(let reason, let message) = state, hasToken || reason != .unauthorized {
            paragraphs.append(message)
        }
        return Array((lines + paragraphs.flatMap { [""] + ScreenFact.wrap($0, to: width) }).prefix(Self.height))
    }

    public var title: String {
        switch state {
        case .unapproved, .failed(.unauthorized, _): "waiting for approval"
        case .failed(.conflict, _), .failed(.forbidden, _), .failed(.badRequest, _): "refused by the hub"
        case .failed: "cannot reach the hub"
        }
    }
}
