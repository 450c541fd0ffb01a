import CorbelAPI
import HTML
import Reports
import VirtualMachines
import WebUI

/// Uploads the content of a virtual machine's disk or CD.
enum DiskUpload {
    static func page(_ context: PageContext) async throws -> any Page {
        let page = try await MachineFrame(context)
        let volume = try await page.site.find(.dataVolume, in: page.machine.namespace, name: try claim(context, page))
        let content =
            if let volume, !volume.awaitsUpload {
                HTML.notice("This disk takes no upload now.") { HTML.link(page.path(), "Go to \(page.machine.name)") }
            } else if !page.machine.isWanted, volume?.isReadyForUpload != true {
                HTML.notice("Start the machine, so that its disks are created.") {
                    HTML.link(page.path("start"), "Start")
                }
            } else {
                form(for: volume, label: "Disk image or ISO", cancel: page.path(), context.form)
            }
        var result = page.frame.page("Upload a disk of \(page.machine.name)", content: content)
        result.isLive = volume?.isReadyForUpload != true
        return result
    }

    /// Returns the form, or what it waits for. Rendering a page again would drop the file that the user has chosen.
    static func form(for volume: Unstructured?, label: String, cancel: String, _ form: FormState) -> HTML {
        guard volume?.isReadyForUpload == true else {
            return HTML.card("The site prepares the volume", subtitle: "This page changes when it is ready.") {
                form.summary
                volume.map { WorkloadState(of: $0).html } ?? HTML.badge("Pending", .progress)
            }
        }
        let hint = "The file goes through the hub to the site. Keep this page open: an interrupted upload starts again."
        return form.render(submit: "Upload", cancel: cancel, showsYAML: false, isUpload: true) {
            HTML([failure(of: volume), HTML.card { form.file("file", label, hint: hint) }])
        }
    }

    /// CDI accepts a file before it converts it. If that fails, its pod restarts, and it waits for another file.
    private static func failure(of volume: Unstructured?) -> HTML {
        guard let volume, volume.status["restartCount"]?.intValue ?? 0 > 0 else { return HTML() }
        let command = "kubectl logs --previous -n \(volume.namespace) cdi-upload-\(volume.name)"
        return HTML.notice("For the cause, run `\(command)`.", .warning, title: "An earlier upload has failed")
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let page = try await MachineFrame(context)
        let name = try claim(context, page)
        return Submission([]) { _ in
            try await send(context, to: name, in: page.machine.namespace, at: page.site)
            return .redirect(page.path(), notice: "The file has arrived. \(page.machine.name) starts once it is ready.")
        }
    }

    static func send(_ context: PageContext, to name: String, in namespace: String, at site: SiteClient) async throws {
        guard let file = context.upload else { throw FormError("Choose a file.", field: "file") }
        try await site.upload(file, to: ObjectKey(WorkloadKind.dataVolume.groupKind, namespace: namespace, name: name))
    }

    private static func claim(_ context: PageContext, _ page: MachineFrame) throws -> String {
        let name = context.parameter("volume")
        guard page.machine.disks.contains(where: { $0.claim == name }) else { throw StatusError.noSuchPage }
        return name
    }
}

/// The upload of a DataVolume.
extension Unstructured {
    var awaitsUpload: Bool { spec["source", "upload"] != nil && status["phase"] != "Succeeded" }
    var isReadyForUpload: Bool { status["phase"] == "UploadReady" }
}
