public import CorbelAPI

/// Makes the Jobs that run virt-v2v. Their pods meet the Pod Security Standard `restricted`, and have no token.
public struct ImportJob: Sendable {
    /// The ConfigMap of the profile `vm-migration`, whose key `image` names an image with virt-v2v.
    public static let settings = (namespace: "vm-migration", name: "virt-v2v")
    /// On a Job that converts: the UID of the VirtualMachine.
    static let machineLabel = "corbel.dev/vm-import-target"
    /// The user as which KubeVirt and CDI read and write disks.
    private static let user = 107

    private let subject: MachineImport
    private let image: String
    private let usesKVM: Bool

    /// - Parameter usesKVM: virt-v2v boots a small machine of its own, which is ten times slower without KVM.
    public init(for subject: MachineImport, image: String, usesKVM: Bool) {
        self.subject = subject
        self.image = image
        self.usesKVM = usesKVM
    }

    /// Returns the Job that finds the guest's hardware, and whether it can be converted. It changes nothing.
    ///
    /// - Parameter number: Counts the import's Jobs, so that a request that is sent twice starts only one.
    public func inspection(number: Int) -> Unstructured {
        // The kubelet reports at most 4,096 bytes.
        let script = """
            virt-v2v --print-source "$@" > source
            virt-v2v-inspector --root first -O inspection "$@"
            {
                grep -E '^ *(memory|nr vCPUs|firmware): |^\\s*(Bridge|Network) "' source
                grep -E '<(virtual-size|firmware|name|distro|product_name)[ >]' inspection
                [ ! -e /usr/share/virtio-win ] || echo virtio-win
            } > /dev/termination-log
            """
        return job(number: number, script: script, claims: [])
    }

    /// Returns the Job that adapts the guest to KVM, and writes its disks to the machine's claims.
    public func conversion(number: Int, into machine: VirtualMachine) -> Unstructured {
        let claims = machine.importedClaims
        let links = zip(claims.enumerated(), "abcdefghijklmnopqrstuvwxyz").map { disk, letter in
            "ln -sf /disks/\(disk.offset)\(disk.element.isBlock ? "" : "/disk.img") disk-sd\(letter)\n"
        }
        // The progress bar ends with a carriage return, and a log gets only whole lines.
        let convert = #"virt-v2v --root first -o local -os . -of raw -on disk "$@" 2>&1 | stdbuf -oL tr '\r' '\n'"#
        let script = links.joined() + convert
        var job = job(number: number, script: script, claims: claims)
        job.labels[Self.machineLabel] = machine.uid
        return job
    }

    /// Sets the positional parameters to virt-v2v's options for the source.
    private var preamble: String {
        switch subject.source {
        case .upload: "set -- -i ova /source\n"
        case .url:
            // The URL is on standard input, since it can be a credential.
            """
            if [ ! -e /source/guest.ova ]; then
                echo '[ 0.0] Downloading the OVA file'
                printf 'url = "%s"' "$(cat /secret/url)" | curl --config - --fail --location --globoff \\
                    --no-progress-meter --retry 5 --continue-at - --output /source/partial
                mv /source/partial /source/guest.ova
            fi
            set -- -i ova /source/guest.ova

            """
        case .vCenter: #"set -- -ic "$(cat /secret/url)" -ip /secret/password -- "$GUEST""# + "\n"
        }
    }

    private func job(number: Int, script: String, claims: [Unstructured]) -> Unstructured {
        var container: JSONValue = [
            "name": "virt-v2v", "image": .string(image), "workingDir": "/var/tmp",
            "command": ["bash", "-o", "pipefail", "-ec", .string(preamble + script)],
            "terminationMessagePolicy": "FallbackToLogsOnError",
            "env": [["name": "HOME", "value": "/var/tmp"], ["name": "GUEST", "value": .string(subject.guest)]],
            "resources": ["requests": ["cpu": "250m", "memory": "1Gi", "ephemeral-storage": "2Gi"]],
            "securityContext": ["allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]]],
        ]
        if usesKVM { container["resources", "limits"] = ["devices.kubevirt.io/kvm": "1"] }
        var volumes: [JSONValue] = []
        func mount(_ name: String, _ volume: JSONValue, at path: String, isBlock: Bool = false) {
            var volume = volume
            volume["name"] = .string(name)
            volumes.append(volume)
            var use: JSONValue = ["name": .string(name)]
            use[isBlock ? "devicePath" : "mountPath"] = .string(path)
            container[list: isBlock ? "volumeDevices" : "volumeMounts"].append(use)
        }
        let claim = { (name: String) -> JSONValue in ["persistentVolumeClaim": ["claimName": .string(name)]] }
        mount("scratch", ["emptyDir": [:]], at: "/var/tmp")
        if subject.source != .vCenter { mount("source", claim(subject.sourceName), at: "/source") }
        if subject.source != .upload {
            mount("secret", ["secret": ["secretName": .string(subject.sourceName)]], at: "/secret")
        }
        if subject.hasAuthority {
            // libvirt and nbdkit take no other file.
            container[list: "volumeMounts"].append([
                "name": "secret", "subPath": "ca.crt", "mountPath": "/etc/ssl/certs/ca-certificates.crt",
            ])
        }
        for (index, disk) in claims.enumerated() {
            mount("disk-\(index)", claim(disk.name), at: "/disks/\(index)", isBlock: disk.isBlock)
        }
        let user = JSONValue(Self.user)
        let pod: JSONValue = [
            "restartPolicy": "Never", "terminationGracePeriodSeconds": 1, "automountServiceAccountToken": false,
            "enableServiceLinks": false,
            "securityContext": [
                "runAsNonRoot": true, "runAsUser": user, "runAsGroup": user, "fsGroup": user,
                "seccompProfile": ["type": "RuntimeDefault"],
            ], "containers": [container], "volumes": .array(volumes),
        ]
        var job = subject.part("batch/v1", "Job", name: "\(subject.sourceName)-\(number)")
        // After a drain, the Job starts again, but only once the first pod has stopped writing.
        job.spec = [
            "backoffLimit": 0, "template": ["metadata": ["labels": JSONValue(subject.labels)], "spec": pod],
            "podFailurePolicy": ["rules": [["action": "Ignore", "onPodConditions": [["type": "DisruptionTarget"]]]]],
        ]
        return job
    }
}

extension Unstructured {
    fileprivate var isBlock: Bool { spec["volumeMode"] == "Block" }
}
