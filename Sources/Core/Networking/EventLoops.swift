import NIOCore
import NIOPosix

/// The threads that serve all connections of the process.
public enum EventLoops {
    /// Returns once each of them has run a task, and never if one hangs.
    public static func ping() async {
        for loop in MultiThreadedEventLoopGroup.singleton.makeIterator() { try? await loop.submit {}.get() }
    }
}
