import Effects
import EffectsLinux
import Glibc

/// Tells systemd that the process still works, so that systemd restarts one that hangs.
///
/// Source: sd_notify(3) and sd_watchdog_enabled(3).
public enum Watchdog {
    /// Sends `WATCHDOG=1` four times in each period, until it is cancelled. It returns at once if the unit has no
    /// `WatchdogSec`. It is an ordinary task, so the messages stop when other tasks occupy all threads.
    ///
    /// - Parameter check: Is called before each message, and returns only while the process works.
    public static func run(check: () async -> Void) async {
        func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
        guard let path = variable("NOTIFY_SOCKET"), let period = variable("WATCHDOG_USEC").flatMap({ Int64($0) }),
            variable("WATCHDOG_PID").map({ $0 == String(getpid()) }) ?? true
        else { return }
        // It stays open, since a process that has run out of descriptors does not hang.
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(descriptor) }
        while !Task.isCancelled {
            await check()
            send("WATCHDOG=1", from: descriptor, to: path)
            try? await SystemClock().sleep(for: .microseconds(period / 4))
        }
    }

    private static func send(_ message: String, from descriptor: Int32, to path: String) {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var name = Array(path.utf8.prefix(MemoryLayout.size(ofValue: address.sun_path)))
        // A socket in the abstract namespace; see unix(7).
        if name.first == UInt8(ascii: "@") { name[0] = 0 }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
        withUnsafeBytes(of: address) { bytes in
            let target = bytes.assumingMemoryBound(to: sockaddr.self).baseAddress
            _ = sendto(descriptor, message, message.utf8.count, Int32(MSG_DONTWAIT), target, length)
        }
    }
}
