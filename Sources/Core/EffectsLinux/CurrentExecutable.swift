import APICore
public import Effects
import Glibc
import SystemPackage

/// The executable of this process.
public enum CurrentExecutable {
    /// Returns the path of the executable, with symbolic links resolved. Throws if `/proc` cannot be read.
    public static func path() throws(EffectError) -> String {
        let link = "/proc/self/exe"
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = readlink(link, &buffer, buffer.count)
        guard count > 0 else { throw EffectError(Errno(rawValue: errno), cannot: "read", link) }
        return String(repairing: buffer.prefix(count).map { UInt8(bitPattern: $0) })
    }

    /// Gives this process the lowest processor priority, if it leads its process group. The priority is set for the
    /// whole group because that covers all threads; the process's own would cover only the calling thread.
    public static func lowerPriority() {
        if getpgrp() == getpid() { _ = setpriority(__priority_which_t(PRIO_PGRP.rawValue), 0, 19) }
    }
}
