import CorbelAPI
import HTML
import Revisions
import WebUI

/// The model of a host, its disks, network ports and GPUs.
enum HostHardwarePage {
    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let hardware = frame.host.inventory.hardware
        return frame.tab {
            for fault in hardware.faults { HTML.notice(fault.asSentence, .warning) }
            HTML.card("Machine") {
                HTML.facts {
                    HTML.fact("Maker", hardware.vendor ?? "")
                    HTML.fact("Model", hardware.model ?? "")
                    HTML.fact("Serial number", hardware.serialNumber ?? "")
                    HTML.fact("Firmware", hardware.firmware ?? "")
                    HTML.fact("GPUs", hardware.gpus.joined(separator: ", "))
                }
            }
            card("Disks", ["Disk", "Model", "Serial number", "Size", "SMART"], hardware.disks.map(row))
            card("Network ports", ["Port", "MAC address", "Bond", "Link"], hardware.ports.map(row))
        }
    }

    private static func card(_ title: String, _ headings: [String], _ rows: [[HTML]]) -> HTML {
        .card(title) { rows.isEmpty ? HTML.paragraph("The host has reported none.") : HTML.table(headings, rows) }
    }

    private static func row(_ disk: HostHardware.Disk) -> [HTML] {
        let state = disk.passesSMART.map { HTML.badge($0 ? "Passed" : "Failing", $0 ? .success : .danger) }
        return [
            .code(disk.name), .value(disk.model), .value(disk.serialNumber), .value(disk.bytes.map(ByteCount.text)),
            state ?? .muted("Not known"),
        ]
    }

    private static func row(_ port: HostHardware.Port) -> [HTML] {
        let up = HTML.badge(port.speed.map { "\($0) Mbit/s" } ?? "Up", .success)
        let link = port.hasCarrier ? up : .badge("No link", port.bond == nil ? .neutral : .danger)
        return [.code(port.name), .value(port.macAddress), .value(port.bond), link]
    }
}
