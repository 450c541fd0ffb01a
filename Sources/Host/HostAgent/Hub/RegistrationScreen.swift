import CorbelAPI
import Effects
import Logging

/// Shows a ``RegistrationStatus`` above the login prompt of every console.
///
/// agetty prints the text again whenever it has changed. It contains the time, so a screen that other messages have
/// scrolled is restored within about a minute.
actor RegistrationScreen {
    static let path = "/run/corbel.issue"
    /// The system's link to ``path``. Most versions of agetty ignore `/run/issue.d` if there is an `/etc/issue`.
    static let link = "/etc/issue.d/corbel.issue"
    static let clearScreen = "\u{1B}[H\u{1B}[2J"

    private let effects: HostEffects
    private let logger: Logger
    private var shown: [String]?
    private var qrCode: (url: String, lines: [String])?

    init(effects: HostEffects, logger: Logger) {
        self.effects = effects
        self.logger = logger
    }

    func show(_ status: RegistrationStatus) async {
        await show(status.lines(qrCode: await qrCode(of: status.approvalURL), now: effects.time.now))
    }

    /// Replaces the status, if one was shown since the boot.
    func showSuccess(of registration: HostRegistrationRecord) async {
        guard (try? await effects.files.exists(Self.path)) == true else { return }
        await show(["Corbel: \(registration.name) has registered in the project \(registration.namespace).", ""])
    }

    private func show(_ lines: [String]) async {
        guard lines != shown else { return }
        shown = lines
        do {
            guard try await effects.files.exists(Self.link) else { return }
            let text = Self.clearScreen + lines.map { $0 + "\n" }.joined()
            try await effects.files.writeDurably(Self.path, Array(text.utf8), mode: 0o644)
            try await effects.commands.output(of: "agetty", ["--reload"])
        } catch {
            logger.debug("cannot show the status on the screen", metadata: ["error": "\(error)"])
        }
    }

    /// Returns a QR code in half blocks, which the kernel's own font has; empty on a system without `qrencode`.
    private func qrCode(of url: String?) async -> [String] {
        guard let url else { return [] }
        if let qrCode, qrCode.url == url { return qrCode.lines }
        let output = try? await effects.commands.output(of: "qrencode", ["--type=UTF8", "--margin=2", url])
        let lines = String(decoding: output ?? [], as: UTF8.self).split(separator: "\n").map { String($0) }
        qrCode = (url, lines)
        return lines
    }
}
