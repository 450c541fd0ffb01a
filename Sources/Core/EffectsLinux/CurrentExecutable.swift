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
        guard getpgrp() == getpid() else { return }
        _ = setpriority(__priority_which_t(PRIO_PGRP.rawValue), 0, 19)
        // Unless a cgroup decides, Linux divides the processors among sessions, and compares priorities only within
        // each ("The autogroup feature" in sched(7)). So the process needs a session of its own, with a low priority.
        guard let autogroup = try? FileDescriptor.open("/proc/self/autogroup", .writeOnly) else { return }
        defer { try? autogroup.close() }
        // The leader of a group cannot start a session. It ends up leading a group with the same ID as before.
        guard setpgid(0, getpgid(getppid())) == 0, setsid() != -1 else {
            setpgid(0, 0)
            return
        }
        // The kernel accepts one such write every 100 ms from all unprivileged processes together.
        for _ in 0..<10 {
            if (try? autogroup.writeAll("19".utf8)) != nil { return }
            usleep(100_000)
        }
    }
}
