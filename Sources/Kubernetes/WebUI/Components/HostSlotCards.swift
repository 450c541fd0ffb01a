public import CorbelAPI
public import HTML

/// A picture of a host's two slots: what each holds, which is booted, and which is known to be good.
public struct HostSlotCards {
    private let host: EdgeHost

    public init(host: EdgeHost) { self.host = host }

    private var booted: Slot? { host.slots?.booted ?? host.os.slot }

    public var html: HTML {
        guard booted != nil else { return .paragraph("The host has not reported its slots yet.") }
        return HTML("ul", .class("host-slots"), Attribute("aria-label", "Slots")) { HTML(Slot.allCases.map(card)) }
    }

    private func card(_ slot: Slot) -> HTML {
        let content = content(of: slot)
        let version = content?.version ?? (slot == booted ? host.os.version : nil)
        let digest = content?.digest ?? (slot == booted ? host.os.digest : nil)
        let (status, classes) = (self.status(of: slot), slot == booted ? "booted" : version == nil ? "unused" : "")
        let title = "Slot \(slot.rawValue)"
        return HTML("li", .class(classes)) {
            HTML("header") { HTML([HTML("span") { title }, status.badge]) }
            if let version { HTML("strong") { version } }
            if let digest { HTML("code", Attribute("title", digest)) { String(digest.prefix(19)) } }
            HTML.detail(status.detail)
        }
    }

    private func content(of slot: Slot) -> SlotStatus.Content? { slot == .a ? host.slots?.a : host.slots?.b }

    private func status(of slot: Slot) -> DisplayStatus {
        let committed = host.slots?.committed
        if slot == booted {
            return committed == slot.other
                ? DisplayStatus(.progress, "Booted, not committed", detail: "The host can still return to the other.")
                : DisplayStatus(.success, "Booted", detail: "Updates never write to this slot.")
        }
        if slot == committed {
            return DisplayStatus(.success, "Committed", detail: "The OS image that is known to work.")
        }
        guard let content = content(of: slot) else {
            return DisplayStatus(.neutral, host.slots == nil ? "Not reported" : "Empty", detail: Self.target)
        }
        return content.state == .complete
            ? DisplayStatus(.neutral, "Inactive", detail: Self.target)
            : DisplayStatus(.warning, "Incomplete", detail: "It is being written, or writing was interrupted.")
    }

    private static let target = "The next OS image is written here."
}
