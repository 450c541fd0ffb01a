import Dispatch
import Glibc

/// Ends a child process together with its parent. The child's standard input is a pipe that is never written to, and
/// closes when the parent ends. Other mechanisms miss a parent that was killed with SIGKILL, or also fire when only
/// the thread that started the child has ended.
public enum ParentMonitor {
    /// Makes this process end at once when its standard input closes, with its whole process group if it leads one,
    /// so that no process that it has started stays behind.
    public static func exitWhenInputCloses() {
        DispatchQueue(label: "corbel.parent-monitor").async {
            var byte: UInt8 = 0
            while true {
                let count = Glibc.read(STDIN_FILENO, &byte, 1)
                if count > 0 || (count < 0 && errno == EINTR) { continue }
                // Zero stands for the current process group, which is another process's unless this one leads it.
                _ = Glibc.kill(getpgrp() == getpid() ? 0 : getpid(), SIGKILL)
            }
        }
    }

    /// Makes this process end at once when its standard output can no longer be read: a pipe whose reader has ended.
    /// For a child that uses its standard input for data.
    public static func exitWhenOutputCloses() {
        DispatchQueue(label: "corbel.parent-monitor").async {
            // Without requested events, `poll` returns only when the reader of a pipe has ended; for anything but a
            // pipe, never.
            var output = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
            while true {
                let count = poll(&output, 1, -1)
                if count < 0, errno == EINTR || errno == EAGAIN { continue }
                guard count > 0 else { return }
                _ = Glibc.kill(getpgrp() == getpid() ? 0 : getpid(), SIGKILL)
            }
        }
    }
}
