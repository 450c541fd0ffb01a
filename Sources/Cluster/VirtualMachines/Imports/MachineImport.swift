public import CorbelAPI

/// The import of a guest of VMware, as the ConfigMap at the site that owns its Jobs, its Secret and its OVA file.
///
/// No controller runs an import. Each Job is created at a user's request, and ``ImportState`` follows from the objects
/// that exist. See `docs/decisions/virtual-machines.md`.
public struct MachineImport: Resource {
    /// On an import's objects, with the name of the machine. A VirtualMachine has it until its disks are complete.
    public static let label = "corbel.dev/vm-import"
    /// Leaves room for the suffixes of Jobs, whose names have at most 63 characters.
    public static let nameLimit = 40
    /// On the VirtualMachine: the specs of its claims, by their names.
    static let claimsAnnotation = "corbel.dev/vm-import-claims"

    public enum Source: String, Sendable {
        /// An OVA file that the user uploads.
        case upload
        /// An OVA file that the site downloads.
        case url
        case vCenter = "vcenter"
    }

    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// - Parameters:
    ///   - machine: The name of the VirtualMachine that will be created.
    ///   - guest: The name in vCenter.
    ///   - hasAuthority: Whether the Secret has the CA certificates of the server.
    public init(machine: String, in namespace: String, from source: Source, guest: String, hasAuthority: Bool) {
        let data = ["source": source.rawValue, "guest": guest, "hasAuthority": "\(hasAuthority)"]
        json = ["apiVersion": "v1", "kind": "ConfigMap", "data": JSONValue(data)]
        name = Self.objectName(for: machine)
        self.namespace = namespace
        labels = [Self.label: machine]
    }

    /// Returns the name of the ConfigMap.
    public static func objectName(for machine: String) -> String { "\(machine)-import" }

    public var machineName: String { label(Self.label) ?? "" }
    public var source: Source { json["data", "source"]?.stringValue.flatMap(Source.init) ?? .upload }
    var guest: String { json["data", "guest"]?.stringValue ?? "" }
    var hasAuthority: Bool { json["data", "hasAuthority"] == "true" }

    /// The name of the Secret, and of the claim with the OVA file. Those of an earlier import may still exist.
    public var sourceName: String { "\(name)-\(uid.prefix(5))" }

    /// Returns an object that is deleted with the import.
    func part(_ apiVersion: String, _ kind: String, name: String) -> Unstructured {
        var object = Unstructured(json: ["apiVersion": .string(apiVersion), "kind": .string(kind)])
        object.name = name
        object.namespace = namespace
        object.labels = labels
        object.ownerReferences = [OwnerReference(to: self, isController: false)]
        return object
    }

    /// Returns the Secret of the source. A URL can be a credential too.
    ///
    /// - Parameter authority: The CA certificates of the server, as PEM; empty for the usual ones.
    public func secret(url: String, password: String, authority: String) -> Unstructured {
        var secret = part("v1", "Secret", name: sourceName)
        secret.json["stringData"] = JSONValue(["url": url, "password": password, "ca.crt": authority])
        return secret
    }

    /// Returns the DataVolume or the PersistentVolumeClaim for the OVA file.
    public func archive(gibibytes: Int, on storage: DiskStorage) -> Unstructured {
        let request = storage.forFiles.request(bytes: Int64(gibibytes) << 30)
        guard source == .upload else {
            var claim = part("v1", "PersistentVolumeClaim", name: sourceName)
            claim.spec = request
            return claim
        }
        // An OVA file is a tar archive, and virt-v2v also reads its files from a directory.
        var volume = part("cdi.kubevirt.io/v1beta1", "DataVolume", name: sourceName)
        volume.spec = ["source": DiskSource.upload.json, "contentType": "archive", "storage": request]
        // No pod uses the claim before the upload.
        volume.annotations = ["cdi.kubevirt.io/storage.bind.immediate.requested": "true"]
        return volume
    }

    /// Returns the stopped VirtualMachine for a guest, without interfaces.
    ///
    /// - Parameters:
    ///   - storage: One class for each disk.
    ///   - suffix: Makes the names of the claims unique, since the conversion overwrites them.
    public func machine(for guest: SourceMachine, storage: [DiskStorage], suffix: String) -> VirtualMachine {
        var machine = VirtualMachine(namespace: namespace, name: machineName)
        var claims: JSONValue = [:]
        for (size, storage) in zip(guest.diskSizes, storage) {
            let disk = machine.nextDiskName(isCD: false)
            let claim = "\(machineName)-\(disk)-\(suffix)"
            // CDI reserves as much for a file system.
            claims[claim] = storage.request(bytes: storage.isBlock ? size : size + size / 16 + (64 << 20))
            // The boot loader may be on any disk.
            let device: JSONValue = [
                "disk": ["bus": guest.devices.bus], "bootOrder": JSONValue(machine.disks.count + 1),
            ]
            machine.attach(["persistentVolumeClaim": ["claimName": .string(claim)]], as: disk, device: device)
        }
        machine.labels = labels
        machine.annotations = [Self.claimsAnnotation: claims.encodedText]
        machine.spec["runStrategy"] = "Halted"
        machine.processors = guest.processors
        machine.memoryMiB = guest.memoryMiB
        // virt-v2v puts the boot loader where UEFI looks by default.
        machine.setFirmware(guest.firmware, keepsVariables: false)
        return machine
    }

    /// The merge patch with which a VirtualMachine leaves its import.
    public static func release(starting: Bool) -> JSONValue {
        var patch: JSONValue = ["spec": ["runStrategy": starting ? "Always" : "Halted"]]
        patch["metadata", "labels", label] = .null
        patch["metadata", "annotations", claimsAnnotation] = .null
        return patch
    }
}

extension VirtualMachine {
    /// Whether the disks may be incomplete, so that the machine must not start.
    public var isBeingImported: Bool { label(MachineImport.label) != nil }

    /// The PersistentVolumeClaims that an import fills, in the order of the disks. They are deleted with the machine.
    public var importedClaims: [Unstructured] {
        let specs = annotation(MachineImport.claimsAnnotation).flatMap { try? JSONValue(parsing: Array($0.utf8)) }
        return disks.prefix(SourceMachine.diskLimit).compactMap { disk in
            guard let name = disk.claim, let spec = specs?[name] else { return nil }
            var claim = Unstructured(json: ["apiVersion": "v1", "kind": "PersistentVolumeClaim", "spec": spec])
            claim.name = name
            claim.namespace = namespace
            claim.ownerReferences = [OwnerReference(to: self, isController: false)]
            return claim
        }
    }
}
