public import CorbelAPI

/// How far an import is, by the objects at its site.
public struct ImportState: Sendable {
    public enum Stage: Sendable, Hashable {
        /// The OVA file has not arrived.
        case uploading
        /// The next Job has to be started: none has been, or the last one has failed for this reason.
        case idle(failure: String?)
        case inspecting
        /// The user has to choose networks and storage.
        case choosing(SourceMachine)
        case converting
        /// The disks are complete, and the machine can start.
        case converted
    }

    public let stage: Stage
    /// The VirtualMachine, from when the user has chosen until the import is finished.
    public let machine: VirtualMachine?
    /// The newest pod of the current Job.
    public let pod: Pod?
    /// The number of the next Job.
    public let nextJob: Int

    /// - Parameters:
    ///   - objects: The Jobs, the pods and the DataVolumes that have the import's label. Those of an earlier import of
    ///     the same name are ignored.
    ///   - machine: The VirtualMachine with the import's name, if there is one.
    public init(of subject: MachineImport, objects: [Unstructured], machine: VirtualMachine?) {
        let parts = objects.filter { $0.isOwned(by: subject.uid) }
        let number = { (job: Unstructured) in Int(UInt16(job.name.split(separator: "-").last ?? "") ?? 0) }
        let jobs = parts.filter { $0.kind == "Job" }.sorted { number($0) < number($1) }
        let machine = machine.flatMap { $0.isBeingImported && !$0.isDeleting ? $0 : nil }
        let job = jobs.last { $0.label(ImportJob.machineLabel) == machine?.uid }
        let pod = objects.filter { $0.kind == "Pod" && $0.isOwned(by: job?.uid) }
            .max { $0.json.creationText < $1.json.creationText }.map { Pod($0) }
        let isUploaded = parts.contains { $0.kind == "DataVolume" && $0.status["phase"] == "Succeeded" }
        self.machine = machine
        self.pod = pod
        nextJob = (jobs.last.map(number) ?? 0) + 1
        stage =
            job.map { Self.stage(of: $0, pod: pod, isConversion: machine != nil) }
            ?? (subject.source == .upload && !isUploaded ? .uploading : .idle(failure: nil))
    }

    private static func stage(of job: Unstructured, pod: Pod?, isConversion: Bool) -> Stage {
        let message = pod?.status[list: "containerStatuses"].first?["state", "terminated", "message"]?.stringValue
        if job.isTrue(.failed) {
            return .idle(failure: message.flatMap(error) ?? job.condition(.failed)?.message ?? "the Job has failed")
        }
        guard job.isTrue(ConditionType("Complete")) else { return isConversion ? .converting : .inspecting }
        if isConversion { return .converted }
        guard let message else { return .idle(failure: "the pod with the result of the inspection was deleted") }
        return SourceMachine(report: message).map { .choosing($0) }
            ?? .idle(failure: "virt-v2v has not reported the memory and 1 to \(SourceMachine.diskLimit) disks")
    }

    /// Returns virt-v2v's own error without its advice on bug reports, or else the end of the log.
    private static func error(in log: String) -> String? {
        let start = log.firstRange(of: ": error: ")?.upperBound ?? log.startIndex
        let end = log[start...].firstRange(of: "If reporting bugs")?.lowerBound ?? log.endIndex
        let text = log[start..<end].split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return text.isEmpty ? nil : String(text.suffix(800))
    }

    /// Returns what virt-v2v is doing by the end of its log, and while it copies a disk, the percentage of that.
    public static func progress(in log: String) -> (step: String?, percent: Int?) {
        var (step, percent): (String?, Int?)
        for line in log.split(whereSeparator: \.isNewline) {
            if let match = line.wholeMatch(of: /\[ *[0-9.]+\] (.{1,200})/) {
                step = String(match.1)
                percent = nil
            } else if let match = line.firstMatch(of: /([0-9]{1,3})% \[/) {
                percent = Int(match.1)
            }
        }
        return (step, percent)
    }
}

extension Unstructured {
    fileprivate func isOwned(by uid: String?) -> Bool { ownerReferences.contains { $0.uid == uid } }
}

extension JSONValue {
    /// The API server writes times in UTC, so their texts have the same order.
    fileprivate var creationText: String { self["metadata", "creationTimestamp"]?.stringValue ?? "" }
}
