import CorbelAPI
import HTML
import OCI
import Reports
import WebUI

/// Creates a virtual machine from an image.
enum VirtualMachineForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let (frame, form) = (try await WorkloadFrame(context), context.form)
        let html = form.render(submit: "Create", cancel: ConsolePath.workloads(of: frame.cluster, "virtual-machines")) {
            HTML.card {
                HTML.fieldRow {
                    HTML([
                        form.text("name", "Name", isRequired: true),
                        form.text("namespace", "Namespace", value: "default", isRequired: true),
                    ])
                }
                form.text(
                    "image", "Image", hint: "A container image that contains a disk, or the URL of a disk image.",
                    placeholder: "quay.io/containerdisks/debian:12", isRequired: true)
                HTML.fieldRow {
                    form.text("cores", "Processors", value: "1", kind: .number, isRequired: true)
                    form.text("memory", "Memory in GiB", value: "2", kind: .number, isRequired: true)
                }
                form.text(
                    "disk", "Disk in GiB", value: "20", kind: .number,
                    hint: "Needs CDI and a default StorageClass. Without a size, the disk is discarded at each stop.")
                form.text("key", "SSH public key", hint: "For the image's default user, if the image has cloud-init.")
            }
        }
        return frame.page("Create a virtual machine", content: html)
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (frame, object) = (try await WorkloadFrame(context), try machine(in: context.form).object)
        return Submission([.display(object)]) { _ in
            try await frame.site.write("POST", WorkloadKind.virtualMachine.path(in: object.namespace), object.json)
            return .redirect(
                ConsolePath.workloads(of: frame.cluster, "virtual-machines"), notice: "\(object.name) is created.")
        }
    }

    static func machine(in form: FormState) throws -> NewVirtualMachine {
        func number(_ field: String, upTo limit: Int) throws -> Int? {
            guard let value = try form.integer(field) else { return nil }
            guard (1...limit).contains(value) else {
                throw FormError("Enter a number from 1 to \(limit).", field: field)
            }
            return value
        }
        func name(_ field: String) throws -> String {
            let name = try form.required(field)
            guard name.wholeMatch(of: /[a-z0-9]([-a-z0-9]{0,56}[a-z0-9])?/) != nil else {
                throw FormError("Use at most 58 lower-case letters, digits and inner hyphens.", field: field)
            }
            return name
        }
        var machine = NewVirtualMachine()
        (machine.name, machine.namespace, machine.image) = try (name("name"), name("namespace"), form.required("image"))
        machine.cores = try number("cores", upTo: 512) ?? machine.cores
        machine.memoryGiB = try number("memory", upTo: 8192) ?? machine.memoryGiB
        (machine.diskGiB, machine.sshKey) = (try number("disk", upTo: 1 << 20), form.nonEmpty("key"))
        guard machine.isImageURL || ImageReference(machine.image) != nil else {
            throw FormError("Enter the name of a container image, or a URL that starts with https://.", field: "image")
        }
        guard !machine.isImageURL || machine.diskGiB != nil else {
            throw FormError("An image from a URL needs a disk.", field: "disk")
        }
        guard machine.sshKey.map({ key in ["ssh-", "ecdsa-", "sk-"].contains(where: key.hasPrefix) }) ?? true else {
            throw FormError("Enter a public key, such as the line in id_ed25519.pub.", field: "key")
        }
        return machine
    }
}
