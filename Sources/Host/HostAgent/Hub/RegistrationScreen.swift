import CorbelAPI
import Effects
import HostStorage
import HubConnection
import LocalUI
import Logging
import WebUI

/// Shows a ``RegistrationStatus``, or else the state of the host, above the login prompt of every console.
///
/// agetty prints the text again whenever it has changed. During the registration it contains the time, so a screen
/// that other messages have scrolled is restored within about a minute.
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

    /// Shows the state of a host that has registered, or has no hub.
    func show(_ status: LocalStatus, localUI: [ScreenFact]) async {
        let host = status.host
        var facts = [ScreenFact("Address", host.address ?? "")] + localUI
        if status.canPair { facts.append(ScreenFact("Code", status.pairingCode?.description ?? "")) }
        for slot in Slot.allCases {
            let content = slot == .a ? host.slots?.a : host.slots?.b
            let note = slot == host.slots?.booted ? " (booted)" : ""
            facts.append(ScreenFact("Slot \(slot.rawValue)", (content?.version ?? "empty") + note))
        }
        facts += status.parts.map { ScreenFact($0.name, "\($0.status.label). \($0.status.detail.prefix(160))") }
        if let hold = host.updateHold { facts.append(ScreenFact("Updates", hold.text(on: host.name))) }
        let lines = ScreenFact.lines(host.name, facts, width: RegistrationStatus.width) + [""]
        await show(Array(lines.prefix(RegistrationStatus.height)))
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
        let lines = String(repairing: output ?? []).split(separator: "\n").map { String($0) }
        qrCode = (url, lines)
        return lines
    }
}
