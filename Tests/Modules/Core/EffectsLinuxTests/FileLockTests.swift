import Effects
import EffectsLinux
import Glibc
import TestSupport
import Testing

@Suite("Lock of a directory")
struct FileLockTests {
    @Test("A second holder is refused with the directory and the process that holds it")
    func rejectsSecondHolder() async throws {
        try await ScratchDirectory.with { directory in
            let lock = FileLock(directory: directory)
            try await lock.hold {
                let error = await effectError { try await lock.hold {} }
                #expect(error == EffectError(.busy, "\(directory) is in use by process \(getpid())"))
            }
            try await lock.hold {}
        }
    }

    @Test("The lock is released when the body throws")
    func releasesOnError() async throws {
        try await ScratchDirectory.with { directory in
            let lock = FileLock(directory: directory)
            await #expect(throws: CancellationError.self) { try await lock.hold { throw CancellationError() } }
            try await lock.hold {}
        }
    }

    @Test("A lock ends with the last reference to it, and is independent of locks on other files")
    func releasesWithLastReference() async throws {
        try await ScratchDirectory.with { directory in
            let lock = FileLock(directory: directory, name: "store.lock")
            do {
                let held = try lock.acquire()
                #expect(await effectError { try lock.acquire() }?.code == .busy)
                try await FileLock(directory: directory).hold {}
                withExtendedLifetime(held) {}
            }
            _ = try lock.acquire()
        }
    }

    @Test("Another process sees the lock, and its children do not inherit it")
    func excludesOtherProcesses() async throws {
        try await ScratchDirectory.with { directory in
            let attempt = Command("flock", ["-n", "\(directory)/lock", "true"])
            try await FileLock(directory: directory).hold {
                let refused = try await SubprocessRunner().run(attempt)
                #expect(refused.termination == .exited(1))
                let child = try await SubprocessRunner().run(Command("sh", ["-c", "sleep 5 >&- 2>&- &"]))
                #expect(child.isSuccess)
            }
            #expect(try await SubprocessRunner().run(attempt).isSuccess)
        }
    }

    @Test("A holder that has not written its process ID is reported as another process")
    func reportsUnknownHolder() async throws {
        try await ScratchDirectory.with { directory in
            let script = "exec 9>\(directory)/lock; flock 9; sleep 60 >&- 2>&- & echo $!"
            let started = try await SubprocessRunner().run(Command("sh", ["-c", script]))
            let holder = try #require(Int32(String(decoding: started.output.dropLast(), as: UTF8.self)))
            let error = await effectError { try await FileLock(directory: directory).hold {} }
            #expect(error == EffectError(.busy, "\(directory) is in use by another process"))
            #expect(kill(holder, SIGKILL) == 0)
        }
    }

    @Test("The lock can be acquired on a full disk")
    func locksOnFullDisk() throws {
        // Every write to this device fails as on a full disk.
        _ = try FileLock(directory: "/dev", name: "full").acquire()
    }

    @Test("A missing directory cannot be locked")
    func failsForMissingDirectory() async throws {
        let error = await effectError { try await FileLock(directory: "/nowhere").hold {} }
        #expect(error?.code == .notFound)
        #expect(error?.message.contains("/nowhere") == true)
    }
}
